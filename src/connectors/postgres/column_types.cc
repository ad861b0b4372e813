#include "connectors/postgres/column_types.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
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

// Numbers get wide types, because a schema may evolve. Returns null if the sample must decide.
const char* declared_sql_type(const DataType& type, bool is_key) {
  using Kind = DataType::Kind;
  constexpr struct {
    Kind first, last;
    const char* name;
    bool suits_keys = true;
  } kTypes[] = {{Kind::kBoolean, Kind::kBoolean, "boolean"},
                {Kind::kInt8, Kind::kUint32, "bigint"},
                {Kind::kUint64, Kind::kUint64, "numeric"},
                {Kind::kFloat, Kind::kDouble, "double precision", false},
                {Kind::kDecimal, Kind::kDecimal, "numeric"},
                {Kind::kText, Kind::kText, "text"},
                {Kind::kJson, Kind::kJson, "jsonb", false},
                {Kind::kBlob, Kind::kBlob, "bytea"},
                {Kind::kUuid, Kind::kUuid, "uuid"},
                {Kind::kDate, Kind::kDate, "date"},
                {Kind::kTime, Kind::kTime, "time"},
                {Kind::kTimestamp, Kind::kTimestamp, "timestamp"},
                {Kind::kTimestampUtc, Kind::kTimestampUtc, "timestamptz"},
                {Kind::kTimestampNanos, Kind::kTimestampNanos, "timestamp", false},
                {Kind::kTimestampNanosUtc, Kind::kTimestampNanosUtc, "timestamptz", false},
                {Kind::kList, Kind::kStruct, "jsonb", false}};
  for (const auto& each : kTypes)
    if (type.kind >= each.first && type.kind <= each.last) return each.suits_keys || !is_key ? each.name : nullptr;
  RS_CHECK(type.kind == Kind::kAny, "each type has a counterpart");
  return nullptr;
}

struct NewColumn {
  std::string name;
  ColumnType planned = ColumnType::kUnknown;
  unsigned seen = 0;
  size_t rank = SIZE_MAX;  // Its place in the order in which the sample has its first values.

  const char* type(const DataType* declared, bool is_key) const {
    switch (planned) {
      case ColumnType::kUnknown:
        break;
      case ColumnType::kBoolean:
        return "boolean";
      case ColumnType::kInteger:
        return "bigint";
      case ColumnType::kNumber:
        return "numeric";
      case ColumnType::kFloat:
        return "double precision";
      case ColumnType::kTime:
        return (seen & kSeenTimeWithoutYear) != 0 ? "text" : "timestamptz";
      case ColumnType::kDuration:
        return "interval";
      case ColumnType::kText:
        return "text";
      case ColumnType::kJson:
        return "jsonb";
    }
    const char* const name = declared != nullptr ? declared_sql_type(*declared, is_key) : nullptr;
    return name != nullptr ? name : sampled_type(seen, is_key);
  }
};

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

Status no_room_for_column(std::string_view name) { return no_column_error(ErrorId::kRowRejected, name); }

StatusOr<TableColumns> missing_columns(const TableColumns& existing, const TableShape& shape, std::string_view sample) {
  NewColumns columns(existing);
  for (const TableShape::Column& planned : shape.columns) {
    if (NewColumn* column = columns.find(planned.name)) column->planned = planned.type;
    if (!columns.has(planned.name)) return no_column_error(ErrorId::kTableUnfit, planned.name);
  }
  for (const std::string& name : shape.key)
    if (columns.find(name) == nullptr && !columns.has(name)) return no_column_error(ErrorId::kTableUnfit, name);
  add_sample(sample, shape.has_signs, &columns);
  if (shape.open) std::ranges::stable_sort(columns.found, {}, &NewColumn::rank);
  const DataType declared = parse_schema(shape.schema).value_or(DataType());
  TableColumns missing;
  for (const NewColumn& column : columns.found)
    missing.push_back(
        {column.name, column.type(declared.member(column.name), std::ranges::count(shape.key, column.name) > 0)});
  return missing;
}
}  // namespace rs::postgres
