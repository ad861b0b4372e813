#include "format/data_type.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
using ParquetKind = DataType::Kind;

// The first name of a kind is the one that is written.
constexpr std::pair<const char*, ParquetKind> kParquetKinds[] = {
    {"any", ParquetKind::kAny},
    {"boolean", ParquetKind::kBoolean},
    {"tinyint", ParquetKind::kInt8},
    {"smallint", ParquetKind::kInt16},
    {"integer", ParquetKind::kInt32},
    {"int", ParquetKind::kInt32},
    {"bigint", ParquetKind::kInt64},
    {"utinyint", ParquetKind::kUint8},
    {"usmallint", ParquetKind::kUint16},
    {"uinteger", ParquetKind::kUint32},
    {"ubigint", ParquetKind::kUint64},
    {"float", ParquetKind::kFloat},
    {"double", ParquetKind::kDouble},
    {"decimal", ParquetKind::kDecimal},
    {"text", ParquetKind::kText},
    {"varchar", ParquetKind::kText},
    {"json", ParquetKind::kJson},
    {"blob", ParquetKind::kBlob},
    {"uuid", ParquetKind::kUuid},
    {"date", ParquetKind::kDate},
    {"time", ParquetKind::kTime},
    {"timestamp", ParquetKind::kTimestamp},
    {"timestamptz", ParquetKind::kTimestampUtc},
    {"timestamp_ns", ParquetKind::kTimestampNanos},
    {"timestamptz_ns", ParquetKind::kTimestampNanosUtc},
    {"list", ParquetKind::kList},
    {"map", ParquetKind::kMap},
    {"struct", ParquetKind::kStruct},
};

bool is_type_word_byte(char c) { return absl::ascii_isalnum(c) || c == '_' || static_cast<uint8_t>(c) >= 0x80; }

class ParquetTypeParser {
 public:
  explicit ParquetTypeParser(std::string_view text) : rest_(text) {}

  StatusOr<DataType> columns() {
    DataType all{ParquetKind::kStruct};
    if (!rest_.empty()) RS_RETURN_IF_ERROR(members(&all, 0));
    skip_spaces();
    if (!rest_.empty()) return expected("a comma");
    return all;
  }

 private:
  Status expected(const char* what) const {
    const std::string place = rest_.empty() ? "at the end" : "at `" + std::string(rest_.substr(0, 30)) + "`";
    return make_error(ErrorId::kBadValue, absl::StrCat("types= needs ", what, " ", place),
                      {{"next",
                        "write it like types=id:bigint,name:text,price:decimal(10,2); other types are boolean, "
                        "integer, double, date, timestamptz, json, list(TYPE) and struct(NAME:TYPE)"}});
  }
  void skip_spaces() {
    while (rest_.starts_with(' ')) rest_.remove_prefix(1);
  }
  bool take(char c) {
    skip_spaces();
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::string word() {
    skip_spaces();
    std::string text(rest_.begin(), std::ranges::find_if_not(rest_, is_type_word_byte));
    rest_.remove_prefix(text.size());
    return text;
  }

  bool name(std::string* to) {
    if (!take('`')) {
      *to = word();
      return !to->empty();
    }
    for (size_t end = rest_.find('`'); end != rest_.npos; end = rest_.find('`')) {
      const bool doubled = rest_.substr(end).starts_with("``");
      to->append(rest_.substr(0, end + doubled));
      rest_.remove_prefix(end + doubled + 1);
      if (!doubled) return true;
    }
    return false;
  }

  Status members(DataType* to, size_t depth) {
    std::set<std::string> names;
    do {
      DataType& member = to->children.emplace_back();
      const std::string_view start = rest_;
      if (!name(&member.name) || !take(':') || !names.insert(member.name).second) {
        rest_ = start;
        return expected("a new name and a colon");
      }
      RS_RETURN_IF_ERROR(type(&member, depth + 1));
    } while (take(','));
    return Ok();
  }

  Status type(DataType* to, size_t depth) {
    if (depth > kTypeDepthLimit) return expected("less nesting");
    const std::string_view start = rest_;
    const std::string spelled = absl::AsciiStrToLower(word());
    const auto* found = std::ranges::find_if(kParquetKinds, [&](const auto& kind) { return spelled == kind.first; });
    if (found == std::end(kParquetKinds)) {
      rest_ = start;
      return expected("the name of a type");
    }
    to->kind = found->second;
    if (!to->is_nested() && to->kind != ParquetKind::kDecimal) return Ok();
    if (!take('(')) return expected("a `(`");
    RS_RETURN_IF_ERROR(arguments(to, depth));
    return take(')') ? Ok() : expected("a `)`");
  }

  Status arguments(DataType* to, size_t depth) {
    if (to->kind == ParquetKind::kStruct) return members(to, depth);
    if (to->kind == ParquetKind::kDecimal) {
      const bool read = absl::SimpleAtoi(word(), &to->precision) && take(',') && absl::SimpleAtoi(word(), &to->scale);
      const bool fits = to->precision >= std::max(1, to->scale) && to->precision <= kDecimalTypeDigits;
      return read && fits ? Ok() : expected("a precision from 1 to 38 and a scale that is no greater");
    }
    RS_RETURN_IF_ERROR(type(&to->children.emplace_back(), depth + 1));
    if (to->kind == ParquetKind::kList) return Ok();
    if (to->children[0].is_nested()) return expected("a plain type for the keys of the map");
    return take(',') ? type(&to->children.emplace_back(), depth + 1) : expected("the type of the map's values");
  }

  std::string_view rest_;
};
}  // namespace

const DataType* DataType::member(std::string_view member_name) const {
  const auto found = std::ranges::find(children, member_name, &DataType::name);
  return kind != Kind::kStruct || found == children.end() ? nullptr : &*found;
}

StatusOr<DataType> parse_schema(std::string_view text) { return ParquetTypeParser(text).columns(); }

std::string schema_text(const DataType& columns) {
  RS_CHECK(columns.kind == ParquetKind::kStruct, "columns are the members of a struct");
  std::string text;
  for (const DataType& column : columns.children) {
    const bool is_word = !column.name.empty() && std::ranges::all_of(column.name, is_type_word_byte);
    const std::string name = is_word ? column.name : "`" + absl::StrReplaceAll(column.name, {{"`", "``"}}) + "`";
    absl::StrAppend(&text, text.empty() ? "" : ",", name, ":", data_type_text(column));
  }
  return text;
}

std::string data_type_text(const DataType& type) {
  const auto* found = std::ranges::find(kParquetKinds, type.kind, &std::pair<const char*, ParquetKind>::second);
  RS_CHECK(found != std::end(kParquetKinds), "each kind has a name");
  if (type.kind == ParquetKind::kDecimal) return absl::StrCat("decimal(", type.precision, ",", type.scale, ")");
  if (type.kind == ParquetKind::kStruct) return "struct(" + schema_text(type) + ")";
  if (!type.is_nested()) return found->first;
  RS_CHECK(type.children.size() == (type.kind == ParquetKind::kMap ? 2u : 1u), "a list or a map has its types");
  const std::string values = type.kind == ParquetKind::kMap ? "," + data_type_text(type.children[1]) : "";
  return absl::StrCat(found->first, "(", data_type_text(type.children[0]), values, ")");
}
}  // namespace rs
