#include "format/table/directory_columns.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/table/cells.h"

namespace rs {
namespace {
struct NamedDirectory {
  std::string name;
  std::optional<std::string> value;
};

template <class Number>
std::optional<Number> number_in_directory(std::string_view text, int base = 10) {
  Number number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (read.ec != std::errc() || read.ptr != text.data() + text.size()) return std::nullopt;
  return number;
}

std::string unescaped_directory(std::string_view text) {
  std::string bytes, utf8;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool may_escape = text[at] == '%' && at + 2 < text.size();
    const auto byte = number_in_directory<uint8_t>(may_escape ? text.substr(at + 1, 2) : "", 16);
    bytes += static_cast<char>(byte.value_or(text[at]));
    if (byte) at += 2;
  }
  put_as_utf8(bytes, Encoding::kAuto, &utf8);
  return utf8;
}

std::vector<NamedDirectory> named_directories(std::string_view path) {
  std::vector<NamedDirectory> found;
  for (size_t slash = path.find('/'); slash != path.npos; slash = path.find('/')) {
    const std::string_view part = path.substr(0, slash);
    path.remove_prefix(slash + 1);
    const size_t equals = part.find('=');
    if (equals == 0 || equals == part.npos || equals != part.rfind('=')) continue;
    const std::string_view value = part.substr(equals + 1);
    NamedDirectory directory{unescaped_directory(part.substr(0, equals)), std::nullopt};
    RS_CHECK(!directory.name.empty(), "an escape stands for a byte");
    if (value != "null" && value != "__HIVE_DEFAULT_PARTITION__")
      directory.value = value == "%empty" ? "" : unescaped_directory(value);
    std::erase_if(found, [&](const NamedDirectory& outer) { return outer.name == directory.name; });
    found.push_back(std::move(directory));
  }
  return found;
}

// A number with a leading zero stays text, which equals both '03' and 3 in a condition.
DataType::Kind kind_of_directory(std::string_view value) {
  const std::optional<int64_t> number = number_in_directory<int64_t>(value);
  if (number && std::to_string(*number) == value) return DataType::Kind::kInt64;
  if (value.size() != 10 || value[4] != '-' || value[7] != '-') return DataType::Kind::kText;
  const auto part = [value](size_t at, size_t size) {
    return number_in_directory<uint16_t>(value.substr(at, size)).value_or(0);
  };
  const bool is_date = part(0, 4) > 0 && (std::chrono::year(part(0, 4)) / part(5, 2) / part(8, 2)).ok();
  return is_date ? DataType::Kind::kDate : DataType::Kind::kText;
}

// Commas separate the names in `list`.
std::string listed_file_name(std::string_view list, size_t file) {
  for (; file > 0; --file) list.remove_prefix(std::min(list.find(','), list.size() - 1) + 1);
  return unescaped_directory(list.substr(0, list.find(',')));
}

std::string quoted_directory(std::string_view text) {
  std::string json = "\"";
  for (const char c : text) {
    if (static_cast<uint8_t>(c) < ' ')
      absl::StrAppend(&json, "\\u", absl::Hex(c, absl::kZeroPad4));
    else
      json.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  }
  return json + '"';
}
}  // namespace

std::vector<DirectoryColumn> directory_columns(std::string_view path) {
  const std::string paths[] = {std::string(path)};
  return directory_columns(path, directory_schema(paths));
}

std::vector<DirectoryColumn> directory_columns(std::string_view path, const DataType& columns, size_t file) {
  RS_CHECK(columns.kind == DataType::Kind::kStruct, "the columns are the members of a struct");
  const std::vector<NamedDirectory> directories = named_directories(path);
  std::vector<DirectoryColumn> values;
  for (const DataType& column : columns.children) {
    DirectoryColumn& value = values.emplace_back(DirectoryColumn{column.name, "null"});
    const auto found = std::ranges::find(directories, column.name, &NamedDirectory::name);
    if (!is_file_name_column(column)) {
      if (found == directories.end() || !found->value) continue;
      value.cell = *found->value;
    } else if (column.children[0].name.empty()) {
      put_as_utf8(path, Encoding::kAuto, &value.cell);
    } else {
      value.cell = listed_file_name(column.children[0].name, file);
    }
    const std::optional<int64_t> number = number_in_directory<int64_t>(value.cell);
    value.json =
        number && column.kind == DataType::Kind::kInt64 ? std::to_string(*number) : quoted_directory(value.cell);
    std::ranges::replace(value.cell, '\n', kCellBreak);
  }
  return values;
}

DataType file_name_column(std::string name, std::span<const std::string> files) {
  std::string list;
  for (const std::string& file : files) {
    if (&file != files.data()) list += ',';
    for (const char c : file) {
      const auto byte = static_cast<uint8_t>(c);
      if (byte <= ' ' || byte > '~' || c == ',' || c == '%')
        absl::StrAppend(&list, "%", absl::Hex(byte, absl::kZeroPad2));
      else
        list += c;
    }
  }
  return {.kind = DataType::Kind::kStruct, .name = std::move(name), .children = {{DataType::Kind::kText, list}}};
}

DataType directory_schema(std::span<const std::string> paths) {
  using Kind = DataType::Kind;
  DataType all{Kind::kStruct};
  std::map<std::string, size_t> positions;
  for (const std::string& path : paths) {
    for (const NamedDirectory& directory : named_directories(path)) {
      const auto [position, is_new] = positions.emplace(directory.name, all.children.size());
      if (is_new) all.children.push_back({Kind::kAny, directory.name});
      if (!directory.value) continue;
      Kind& kind = all.children[position->second].kind;
      const Kind own = kind_of_directory(*directory.value);
      kind = kind == Kind::kAny || kind == own ? own : Kind::kText;
    }
  }
  RS_CHECK(positions.size() == all.children.size(), "each name is one column");
  for (DataType& column : all.children)
    if (column.kind == Kind::kAny) column.kind = Kind::kText;
  return all;
}

std::string json_key_of(const DirectoryColumn& column) { return quoted_directory(column.name); }
}  // namespace rs
