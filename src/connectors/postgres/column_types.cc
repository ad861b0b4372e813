#include "connectors/postgres/column_types.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/statements.h"
#include "connectors/postgres/value_converter.h"
#include "format/data_type.h"
#include "rows/value/convert.h"
#include "rows/value/times.h"

namespace rs::postgres {
namespace {
// The kinds of values that a column has in the sample, as bits.
enum Seen : unsigned {
  kSeenBoolean = 1,
  kSeenInteger = 2,
  kSeenNumber = 4,
  kSeenJson = 8,
  kSeenDate = 16,
  kSeenTime = 32,
  kSeenTimeWithoutYear = 64,
  kSeenText = 128,
  kSeenMissing = 256,  // Such as NA.
};

unsigned kind_of_string(const std::string& text) {
  if (rows::is_missing_text(text)) return kSeenMissing;
  const std::optional<rows::Ticks> time = rows::parse_time(text);
  if (!time) return kSeenText;
  if (time->form != rows::Ticks::Form::kComplete) return kSeenTimeWithoutYear;
  if (text.size() < 10 || text[4] != '-' || text[7] != '-') return kSeenText;
  return text.size() == 10 ? kSeenDate : kSeenTime;
}

unsigned kind_of_value(const JsonSpan& value, std::string_view line) {
  constexpr size_t kBigintDigits = 18;
  switch (value.kind) {
    case JsonSpan::Kind::kFalse:
    case JsonSpan::Kind::kTrue:
      return kSeenBoolean;
    case JsonSpan::Kind::kInteger:
      return value.in(line).size() <= kBigintDigits && value.in(line) != "-0" ? kSeenInteger : kSeenNumber;
    case JsonSpan::Kind::kNumber:
    case JsonSpan::Kind::kNotFinite:
      return kSeenNumber;
    case JsonSpan::Kind::kObject:
    case JsonSpan::Kind::kArray:
      return kSeenJson;
    case JsonSpan::Kind::kString:
    case JsonSpan::Kind::kEscapedString:
      return kind_of_string(json_string_content(value, line));
    default:
      return 0;
  }
}

// Integers become numeric, because a later value may have a fraction. The job compares keys as text, so a key gets no
// type in which two spellings, such as 1.0 and 1.00, would be equal.
const char* sampled_type(unsigned seen, bool is_key) {
  if ((seen & kSeenJson) != 0 && !is_key) return "jsonb";
  if (seen == kSeenBoolean) return "boolean";
  if (is_key) return seen == kSeenInteger ? "bigint" : seen == kSeenDate ? "date" : "text";
  const auto has_only = [seen](unsigned kinds) { return (seen & kinds) != 0 && (seen & ~(kinds | kSeenMissing)) == 0; };
  if (has_only(kSeenInteger | kSeenNumber)) return "numeric";
  if (has_only(kSeenDate)) return "date";
  return has_only(kSeenDate | kSeenTime) ? "timestamptz" : "text";
}

// An inferred type counts as one more value of the sample. So its column is as wide as one that is guessed, and takes
// the same later values.
unsigned kind_of_inferred(const DataType& type) {
  if (type.kind == DataType::Kind::kAny) return 0;
  if (type.kind == DataType::Kind::kBoolean) return kSeenBoolean;
  if (type.is_number()) return type.is_integer() ? kSeenInteger : kSeenNumber;
  if (type.kind == DataType::Kind::kDate) return kSeenDate;
  if (type.is_timestamp()) return kSeenTime;
  return type.is_nested() || type.kind == DataType::Kind::kJson ? kSeenJson : kSeenText;
}

// Without Rules::has_final_types, a source's numbers get wide types, and its nested values are JSON. The sample decides
// for a key in which the table might take two values for one.
DataType widened_source_type(const DataType& type, bool is_key) {
  using Kind = DataType::Kind;
  const bool is_json = type.is_nested() || type.kind == Kind::kJson;
  const bool has_nanos = type.kind == Kind::kTimestampNanos || type.kind == Kind::kTimestampNanosUtc;
  if (is_key && (is_json || has_nanos || type.is_floating())) return {};
  if (type.kind == Kind::kUint64 || type.kind == Kind::kDecimal) return {Kind::kDecimal};
  if (type.is_number()) return {type.is_integer() ? Kind::kInt64 : Kind::kDouble};
  return is_json ? DataType{Kind::kJson} : type;
}

struct NewColumn {
  std::string name;
  unsigned seen = 0;
  size_t rank = SIZE_MAX;  // Its place in the order in which the sample has its first values.

  std::string sql_type(const TableShape& shape, const DataType& types) const {
    const bool is_key = std::ranges::count(shape.key, name) > 0;
    DataType type = types.member(name) != nullptr ? *types.member(name) : DataType();
    const auto planned = std::ranges::find(shape.columns, name, &TableShape::Column::name);
    const bool is_computed = planned != shape.columns.end() && planned->type.is_final();
    if (!shape.has_final_types && !is_computed) type = widened_source_type(type, is_key);
    if (!type.is_final()) return sampled_type(seen | kind_of_inferred(type), is_key);
    return type.is_timestamp() && (seen & kSeenTimeWithoutYear) != 0 ? "text" : final_sql_type(type);
  }
};

// The types of open rows have more than the fixed columns only if a source has declared the members of its records.
bool has_declared_members(const TableShape& shape, const DataType& types) {
  return shape.has_final_types && shape.open && types.children.size() > shape.columns.size();
}

bool is_column_name(std::string_view name) {
  constexpr std::string_view kSystemColumns[] = {"tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"};
  return is_valid_name(name) && std::ranges::count(kSystemColumns, name) == 0;
}

Status no_column_error(ErrorId id, std::string_view name) {
  if (is_column_name(name))
    return make_error(id, absl::StrCat("the rows have more than ", kMaxColumns, " different columns"),
                      {{"next", with_new_start("choose the columns with `select`")}});
  const std::string reason = is_valid_name(name) ? ", because PostgreSQL has a system column of that name"
                                                 : absl::StrCat(", which takes 1 to ", kMaxNameBytes, " bytes of text");
  return make_error(
      id,
      absl::StrCat("\"", absl::Utf8SafeCEscape(std::string(name.substr(0, 100))), "\" cannot name a column", reason),
      {{"next", with_new_start("rename or drop it with `select`")}});
}

// Collects the names that the table lacks.
class NewColumns {
 public:
  explicit NewColumns(const TableColumns& existing) {
    for (const TableColumn& column : existing) positions_[column.name] = kExists;
  }

  // Returns null if the table has the column, or cannot have it.
  NewColumn* find(const std::string& name) {
    if (!has(name) && (positions_.size() >= kMaxColumns || !is_column_name(name))) return nullptr;
    const auto [position, is_new] = positions_.try_emplace(name, found.size());
    if (is_new) found.push_back({name});
    return position->second == kExists ? nullptr : &found[position->second];
  }
  bool has(const std::string& name) const { return positions_.contains(name); }

  std::vector<NewColumn> found;
  size_t sampled = 0;  // The number of those that occur in the sample.

 private:
  static constexpr size_t kExists = SIZE_MAX;
  std::map<std::string, size_t> positions_;
};

void add_sample(std::string_view sample, bool has_signs, NewColumns* columns) {
  RS_CHECK(sample.empty() || sample.back() == '\n', "the lines are complete");
  JsonScanner scanner({});
  std::vector<JsonSpan> children;
  while (!sample.empty()) {
    std::string_view line = sample.substr(0, sample.find('\n'));
    sample.remove_prefix(line.size() + 1);
    if (has_signs) line = line.substr(1);
    if (!scanner.scan_children(line, &children) || scanner.whole().kind != JsonSpan::Kind::kObject) continue;
    for (size_t i = 0; i < children.size(); i += 2) {
      if (children[i + 1].kind == JsonSpan::Kind::kNull) continue;
      NewColumn* const column = columns->find(json_string_content(children[i], line));
      if (column == nullptr) continue;
      if (column->seen == 0) column->rank = columns->sampled++;
      column->seen |= kind_of_value(children[i + 1], line);
    }
  }
}
}  // namespace

// The inner lists of a list may differ in length, which the dimensions of an array cannot.
std::string final_sql_type(const DataType& type) {
  using Kind = DataType::Kind;
  if (type.kind == Kind::kDecimal && !type.is_numeric())
    return absl::StrCat("numeric(", type.precision, ",", type.scale, ")");
  if (type.kind == Kind::kList && type.children.at(0).is_final() && !type.children[0].is_nested())
    return final_sql_type(type.children[0]) + "[]";
  if (type.is_timestamp()) return type.has_zone() ? "timestamptz" : "timestamp";
  if (type.is_time_of_day()) return type.has_zone() ? "timetz" : "time";
  if (type.is_interval()) return "interval";
  constexpr std::pair<Kind, const char*> kNames[] = {{Kind::kBoolean, "boolean"},
                                                     {Kind::kInt8, "smallint"},
                                                     {Kind::kInt16, "smallint"},
                                                     {Kind::kInt32, "integer"},
                                                     {Kind::kInt64, "bigint"},
                                                     {Kind::kUint8, "smallint"},
                                                     {Kind::kUint16, "integer"},
                                                     {Kind::kUint32, "bigint"},
                                                     {Kind::kUint64, "numeric(20,0)"},
                                                     {Kind::kInt128, "numeric"},
                                                     {Kind::kDecimal, "numeric"},
                                                     {Kind::kFloat, "real"},
                                                     {Kind::kText, "text"},
                                                     {Kind::kDouble, "double precision"},
                                                     {Kind::kBlob, "bytea"},
                                                     {Kind::kUuid, "uuid"},
                                                     {Kind::kDate, "date"}};
  for (const auto& [kind, name] : kNames)
    if (kind == type.kind) return name;
  return "jsonb";
}

// The server spells some types differently.
bool has_type(const TableColumn& existing, const std::string& type) {
  return existing.type == type ||
         absl::StrReplaceAll(existing.type, {{" with time zone", "tz"}, {" without time zone", ""}}) == type;
}

Status no_room_for_column(std::string_view name) { return no_column_error(ErrorId::kRowRejected, name); }

bool has_all_types(const TableShape& shape) {
  const DataType types = column_types_of(shape);
  return (!shape.open || has_declared_members(shape, types)) &&
         std::ranges::count(types.children, DataType::Kind::kAny, &DataType::kind) == 0;
}

StatusOr<TableColumns> missing_columns(const TableColumns& existing, const TableShape& shape, std::string_view sample) {
  NewColumns columns(existing);
  const DataType types = column_types_of(shape);
  const bool is_declared = has_declared_members(shape, types);
  for (const DataType& member : types.children)
    if (is_declared) columns.find(member.name);
  for (const TableShape::Column& planned : shape.columns)
    if (columns.find(planned.name) == nullptr && !columns.has(planned.name))
      return no_column_error(ErrorId::kTableUnfit, planned.name);
  for (const std::string& name : shape.key)
    if (columns.find(name) == nullptr && !columns.has(name)) return no_column_error(ErrorId::kTableUnfit, name);
  add_sample(sample, shape.has_signs, &columns);
  if (shape.open && !is_declared) std::ranges::stable_sort(columns.found, {}, &NewColumn::rank);
  TableColumns missing;
  for (const NewColumn& column : columns.found) missing.push_back({column.name, column.sql_type(shape, types)});
  return missing;
}
}  // namespace rs::postgres
