#include "cli/result/records.h"

#include "base/check.h"
#include "format/json/text.h"

namespace rs {
size_t RecordReader::column_named(const std::string& name) {
  const size_t column = places_.try_emplace(name, columns_.size()).first->second;
  if (column == columns_.size()) columns_.push_back(name);
  return column;
}

const std::vector<std::string_view>& RecordReader::values_of(std::string_view line) {
  values_.clear();
  const size_t first = line.find_first_not_of(" \t\r");
  if (first == line.npos || line[first] != '{' || !scanner_.scan_children(line, &members_)) return values_;
  RS_CHECK(members_.size() % 2 == 0, "each key has a value");
  values_.resize(columns_.size(), "null");
  for (size_t i = 0; 2 * i < members_.size(); ++i) {
    const std::string_view key = members_[2 * i].in(line);
    const bool is_in_place =
        i < columns_.size() && key.substr(1, key.size() - 2) == columns_[i] && key.find('\\') == key.npos;
    const size_t column = is_in_place ? i : column_named(text_of_value(key));
    if (column == values_.size()) values_.emplace_back();
    values_[column] = members_[2 * i + 1].in(line);
  }
  return values_;
}

std::string text_of_value(std::string_view json) {
  if (!json.starts_with('"')) return json == "null" ? "" : std::string(json);
  const std::string_view escaped = json.substr(1, json.size() - 2);
  std::string text(escaped);
  if (escaped.find('\\') != escaped.npos)
    text.resize(static_cast<size_t>(unescape_json(escaped, text.data()) - text.data()));
  return text;
}

std::string marked_value(std::string_view json) {
  if (json == "null") return "NULL";
  return json == "\"NULL\"" ? std::string(json) : text_of_value(json);
}
}  // namespace rs
