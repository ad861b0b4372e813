#include "connectors/postgres/column_types.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/copy_encoder.h"
#include "connectors/postgres/statements.h"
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
      return value.in(line).size() <= kBigintDigits ? kSeenInteger : kSeenNumber;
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

struct NewColumn {
  std::string name;
  ColumnType planned = ColumnType::kUnknown;
  unsigned seen = 0;

  const char* type(bool is_key) const {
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
    return sampled_type(seen, is_key);
  }
};

// Collects the names that the table lacks, in the order in which they first occur.
class NewColumns {
 public:
  explicit NewColumns(const TableColumns& existing) {
    for (const TableColumn& column : existing) positions_[column.name] = kExists;
  }

  NewColumn* find(const std::string& name) {  // Null if the table has it.
    const auto [position, is_new] = positions_.try_emplace(name, found.size());
    if (is_new) found.push_back({name});
    return position->second == kExists ? nullptr : &found[position->second];
  }
  bool exceeds_limit() const { return positions_.size() > kMaxColumns; }

  std::vector<NewColumn> found;

 private:
  static constexpr size_t kExists = SIZE_MAX;
  std::map<std::string, size_t> positions_;
};

void add_sample(std::string_view sample, NewColumns* columns) {
  RS_CHECK(sample.empty() || sample.back() == '\n', "the lines are complete");
  JsonScanner scanner({});
  std::vector<JsonSpan> children;
  while (!sample.empty() && !columns->exceeds_limit()) {
    const std::string_view line = sample.substr(0, sample.find('\n'));
    sample.remove_prefix(line.size() + 1);
    if (!scanner.scan_children(line, &children) || scanner.whole().kind != JsonSpan::Kind::kObject) continue;
    for (size_t i = 0; i < children.size(); i += 2) {
      if (children[i + 1].kind == JsonSpan::Kind::kNull) continue;
      if (NewColumn* column = columns->find(json_string_content(children[i], line)))
        column->seen |= kind_of_value(children[i + 1], line);
    }
  }
}
}  // namespace

Status check_column_name(std::string_view name) {
  if (is_valid_name(name)) return Ok();
  return make_error(ErrorId::kTableUnfit,
                    absl::StrCat("\"", absl::Utf8SafeCEscape(std::string(name.substr(0, 100))),
                                 "\" cannot name a column, which takes 1 to ", kMaxNameBytes, " bytes of text"),
                    {{"next", "rename or drop it with `select`"}});
}

StatusOr<TableColumns> missing_columns(const TableColumns& existing, const TableShape& shape, std::string_view sample) {
  NewColumns columns(existing);
  if (shape.open) add_sample(sample, &columns);
  for (const TableShape::Column& planned : shape.columns)
    if (NewColumn* column = columns.find(planned.name)) column->planned = planned.type;
  for (const std::string& name : shape.key) columns.find(name);
  if (!shape.open) add_sample(sample, &columns);
  if (columns.exceeds_limit())
    return make_error(ErrorId::kTableUnfit, absl::StrCat("the rows have more than ", kMaxColumns, " different columns"),
                      {{"next", "choose the columns with `select`"}});
  TableColumns missing;
  for (const NewColumn& column : columns.found) {
    RS_RETURN_IF_ERROR(check_column_name(column.name));
    missing.push_back({column.name, column.type(std::ranges::count(shape.key, column.name) > 0)});
  }
  return missing;
}
}  // namespace rs::postgres
