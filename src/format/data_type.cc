#include "format/data_type.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
using TypeKind = DataType::Kind;

// The first name of a kind is the one that is written.
constexpr std::pair<const char*, TypeKind> kTypeNames[] = {
    {"any", TypeKind::kAny},
    {"boolean", TypeKind::kBoolean},
    {"tinyint", TypeKind::kInt8},
    {"smallint", TypeKind::kInt16},
    {"integer", TypeKind::kInt32},
    {"int", TypeKind::kInt32},
    {"bigint", TypeKind::kInt64},
    {"utinyint", TypeKind::kUint8},
    {"usmallint", TypeKind::kUint16},
    {"uinteger", TypeKind::kUint32},
    {"ubigint", TypeKind::kUint64},
    {"float", TypeKind::kFloat},
    {"double", TypeKind::kDouble},
    {"decimal", TypeKind::kDecimal},
    {"text", TypeKind::kText},
    {"varchar", TypeKind::kText},
    {"json", TypeKind::kJson},
    {"blob", TypeKind::kBlob},
    {"uuid", TypeKind::kUuid},
    {"date", TypeKind::kDate},
    {"time", TypeKind::kTime},
    {"timestamp", TypeKind::kTimestamp},
    {"timestamptz", TypeKind::kTimestampUtc},
    {"timestamp_ns", TypeKind::kTimestampNanos},
    {"timestamptz_ns", TypeKind::kTimestampNanosUtc},
    {"timetz", TypeKind::kTimeUtc},
    {"time_ns", TypeKind::kTimeNanos},
    {"interval", TypeKind::kInterval},
    {"duration", TypeKind::kDuration},
    {"hugeint", TypeKind::kInt128},
    {"null", TypeKind::kNull},
    {"list", TypeKind::kList},
    {"map", TypeKind::kMap},
    {"struct", TypeKind::kStruct},
    {"union", TypeKind::kUnion},
};

// These names stand for a kind with certain parameters.
constexpr const char *kNumericName = "numeric", *kVersionName = "version", *kAmbiguousDateName = "ambiguous_date";

bool is_type_word_byte(char c) { return absl::ascii_isalnum(c) || c == '_' || static_cast<uint8_t>(c) >= 0x80; }

class TypeParser {
 public:
  explicit TypeParser(std::string_view text) : rest_(text) {}

  StatusOr<DataType> columns() {
    DataType all{TypeKind::kStruct};
    if (!rest_.empty()) RS_RETURN_IF_ERROR(members(&all, 0));
    skip_spaces();
    if (!rest_.empty()) return expected("a comma");
    return all;
  }

  StatusOr<DataType> one_type() {
    DataType only;
    RS_RETURN_IF_ERROR(type(&only, 0));
    skip_spaces();
    if (!rest_.empty()) return expected("nothing more");
    return only;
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
    RS_RETURN_IF_ERROR(named_type(to, depth));
    to->is_inferred = take('?');
    return Ok();
  }

  Status named_type(DataType* to, size_t depth) {
    if (depth > kTypeDepthLimit) return expected("less nesting");
    const std::string_view start = rest_;
    const std::string spelled = absl::AsciiStrToLower(word());
    if (spelled == kNumericName || spelled == kVersionName || spelled == kAmbiguousDateName) {
      to->kind = spelled == kNumericName ? TypeKind::kDecimal : TypeKind::kText;
      if (spelled == kVersionName) to->collation = DataType::Collation::kVersions;
      if (spelled == kAmbiguousDateName) to->collation = DataType::Collation::kAmbiguousDates;
      return Ok();
    }
    const auto* found = std::ranges::find_if(kTypeNames, [&](const auto& kind) { return spelled == kind.first; });
    if (found == std::end(kTypeNames)) {
      rest_ = start;
      return expected("the name of a type");
    }
    to->kind = found->second;
    if (!to->is_nested() && to->kind != TypeKind::kDecimal) return Ok();
    if (!take('(')) return expected("a `(`");
    RS_RETURN_IF_ERROR(arguments(to, depth));
    return take(')') ? Ok() : expected("a `)`");
  }

  Status arguments(DataType* to, size_t depth) {
    if (to->kind >= TypeKind::kStruct) return members(to, depth);
    if (to->kind == TypeKind::kDecimal) {
      const bool read = absl::SimpleAtoi(word(), &to->precision) && take(',') && absl::SimpleAtoi(word(), &to->scale);
      const bool fits = to->precision >= std::max(1, to->scale) && to->precision <= kDecimalTypeDigits;
      return read && fits ? Ok() : expected("a precision from 1 to 38 and a scale that is no greater");
    }
    RS_RETURN_IF_ERROR(type(&to->children.emplace_back(), depth + 1));
    if (to->kind == TypeKind::kList) return Ok();
    if (to->children[0].is_nested()) return expected("a plain type for the keys of the map");
    return take(',') ? type(&to->children.emplace_back(), depth + 1) : expected("the type of the map's values");
  }

  std::string_view rest_;
};

std::string quoted_member(const std::string& name, const std::string& quote) {
  if (!name.empty() && std::ranges::all_of(name, is_type_word_byte)) return name;
  return quote + absl::StrReplaceAll(name, {{quote, quote + quote}}) + quote;
}

const char* name_of_kind(TypeKind kind) {
  const auto* found = std::ranges::find(kTypeNames, kind, &std::pair<const char*, TypeKind>::second);
  RS_CHECK(found != std::end(kTypeNames), "each kind has a name");
  return found->first;
}

std::string text_of_kind(const DataType& type) {
  if (type.is_numeric()) return kNumericName;
  if (type.collation == DataType::Collation::kVersions) return kVersionName;
  if (type.collation == DataType::Collation::kAmbiguousDates) return kAmbiguousDateName;
  if (type.kind == TypeKind::kDecimal) return absl::StrCat("decimal(", type.precision, ",", type.scale, ")");
  if (!type.is_nested()) return name_of_kind(type.kind);
  if (type.kind >= TypeKind::kStruct) return absl::StrCat(name_of_kind(type.kind), "(", schema_text(type), ")");
  RS_CHECK(type.children.size() == (type.kind == TypeKind::kMap ? 2u : 1u), "a list or a map has its types");
  const std::string values = type.kind == TypeKind::kMap ? "," + data_type_text(type.children[1]) : "";
  return absl::StrCat(name_of_kind(type.kind), "(", data_type_text(type.children[0]), values, ")");
}
}  // namespace

std::strong_ordering DataType::operator<=>(const DataType& other) const {
  const auto own_fields = [](const DataType& type) {
    return std::tie(type.kind, type.name, type.precision, type.scale, type.is_inferred, type.collation, type.spelling);
  };
  if (const std::strong_ordering order = own_fields(*this) <=> own_fields(other); order != 0) return order;
  return std::lexicographical_compare_three_way(children.begin(), children.end(), other.children.begin(),
                                                other.children.end());
}

DataType stored_type(DataType type) {
  if (type.kind == TypeKind::kInt128) {
    type.kind = TypeKind::kDecimal;
    type.precision = kDecimalTypeDigits;
  }
  if (type.kind == TypeKind::kNull) type.kind = TypeKind::kAny;
  type.collation = DataType::Collation::kBytes;
  type.spelling = DataType::Spelling::kCanonical;
  for (DataType& child : type.children) child = stored_type(std::move(child));
  return type;
}

const DataType* DataType::member(std::string_view member_name) const {
  const auto found = std::ranges::find(children, member_name, &DataType::name);
  return kind < Kind::kStruct || found == children.end() ? nullptr : &*found;
}

StatusOr<DataType> parse_schema(std::string_view text) { return TypeParser(text).columns(); }
StatusOr<DataType> parse_data_type(std::string_view text) { return TypeParser(text).one_type(); }

std::string schema_text(const DataType& columns) {
  RS_CHECK(columns.kind >= TypeKind::kStruct, "columns are the members of a struct");
  std::string text;
  for (const DataType& column : columns.children) {
    absl::StrAppend(&text, text.empty() ? "" : ",", quoted_member(column.name, "`"), ":", data_type_text(column));
  }
  return text;
}

std::string data_type_text(const DataType& type) { return text_of_kind(type) + (type.is_inferred ? "?" : ""); }

std::string sql_type_name(const DataType& type) {
  if (type.kind == TypeKind::kList) return sql_type_name(type.children.at(0)) + "[]";
  if (type.is_nested()) {
    const auto put_child = [&type](std::string* out, const DataType& child) {
      if (type.kind != TypeKind::kMap) absl::StrAppend(out, quoted_member(child.name, "\""), " ");
      *out += sql_type_name(child);
    };
    return absl::StrCat(absl::AsciiStrToUpper(name_of_kind(type.kind)), "(",
                        absl::StrJoin(type.children, ", ", put_child), ")");
  }
  constexpr std::pair<TypeKind, const char*> kOtherNames[] = {{TypeKind::kText, "VARCHAR"},
                                                              {TypeKind::kTimestampUtc, "TIMESTAMP WITH TIME ZONE"},
                                                              {TypeKind::kTimeUtc, "TIME WITH TIME ZONE"},
                                                              {TypeKind::kDuration, "INTERVAL"}};
  const auto* other = std::ranges::find(kOtherNames, type.kind, &std::pair<TypeKind, const char*>::first);
  return other != std::end(kOtherNames) ? other->second : absl::AsciiStrToUpper(text_of_kind(type));
}
}  // namespace rs
