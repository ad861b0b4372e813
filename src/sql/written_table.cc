#include "sql/written_table.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "base/error.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"

namespace rs::sql {
namespace {
Status refused_definition(uint32_t at, const std::string& message, const char* next, const char* state = "0A000") {
  return rows::with_offset(make_error(ErrorId::kQuery, message, {{"next", next}, {kStateDetail, state}}), at);
}

// Equal values of a key must have equal bytes, which 0 and -0, or 1.0 and 1.00, do not.
bool can_be_key(const DataType& type) {
  return !type.is_floating() && !type.is_numeric() && !type.is_interval() && !type.is_nested() &&
         type.kind != DataType::Kind::kJson;
}

// These are the types that clients are told as they are.
bool can_be_written(const DataType& type) {
  using enum DataType::Kind;
  const DataType& element = type.kind == kList ? type.children.at(0) : type;
  constexpr DataType::Kind kKinds[] = {kBoolean, kInt16, kInt32, kInt64, kFloat, kDouble,    kDecimal,      kText,
                                       kJson,    kBlob,  kUuid,  kDate,  kTime,  kTimestamp, kTimestampUtc, kInterval};
  return std::ranges::contains(kKinds, element.kind) &&
         (type.kind != kList || (element.kind != kJson && element.kind != kBlob));
}

StatusOr<WrittenTable::Column> column_of(const ColumnDefinition& written, const DataType& type) {
  WrittenTable::Column column{written.type, 0, written.is_required, written.default_value};
  if (!can_be_written(type))
    return refused_definition(written.name.at, "a table without a source cannot have the type " + written.type,
                              "use a type of PostgreSQL, such as bigint, text, timestamptz, jsonb or text[]");
  const bool is_list = type.kind == DataType::Kind::kList;
  if ((is_list ? type.children[0] : type).kind != DataType::Kind::kText) return column;
  bool is_padded = false;
  for (rows::Lexeme word; (word = rows::next_lexeme(written.type, word.end, rows::Dialect::kSql)).begin < word.end;) {
    is_padded = word.keyword != "varying" && (is_padded || word.keyword == "char" || word.keyword == "character");
    if (word.kind == rows::Lexeme::Kind::kNumber && !absl::SimpleAtoi(word.text, &column.most_characters))
      is_padded = true;
  }
  if (is_padded || (is_list && column.most_characters > 0))
    return refused_definition(written.name.at, "a table without a source cannot have the type " + written.type,
                              "use text, varchar(n) or text[]");
  column.type = is_list ? "text[]" : "text";
  return column;
}
}  // namespace

StatusOr<WrittenTable> written_table(const Statement& statement) {
  WrittenTable table{{statement.definition.name.text, {DataType::Kind::kStruct}}};
  std::vector<DataType>& types = table.definition.columns.children;
  const auto find = [&types](const std::string& name) {
    return std::ranges::find_if(types, [&](const DataType& each) { return absl::EqualsIgnoreCase(each.name, name); });
  };
  for (const ColumnDefinition& written : statement.columns) {
    if (written.type.empty())
      return refused_definition(written.name.at, "each column of a table without a source needs a type",
                                "write it like (id bigint PRIMARY KEY, note text)", "42601");
    if (find(written.name.text) != types.end())
      return refused_definition(written.name.at, "this column appears twice", "remove one of them", "42701");
    RS_ASSIGN_OR_RETURN(type, parse_type_name(written.type));
    RS_ASSIGN_OR_RETURN(column, column_of(written, type));
    types.push_back(type.named(written.name.text));
    table.columns.push_back(std::move(column));
  }
  const uint32_t at = statement.definition.name.at;
  for (const std::string& name : statement.primary_key) {
    const auto place = static_cast<uint32_t>(find(name) - types.begin());
    if (place == types.size() || std::ranges::contains(table.definition.key, place))
      return refused_definition(at, "the primary key cannot have `" + name + "`", "name each of its columns once",
                                "42703");
    if (!can_be_key(types[place]))
      return refused_definition(at, "a primary key cannot have the type " + table.columns[place].type,
                                "use an integer, a text, a uuid, a time, or a decimal with a scale");
    if (name.contains(','))  // A plan lists the columns of a key with commas.
      return refused_definition(at, "a column of a primary key cannot have a comma in its name", "rename it");
    table.definition.key.push_back(place);
    table.columns[place].is_required = true;
  }
  if (statement.watermark && find(statement.watermark->name.text) != types.end())
    table.columns[static_cast<size_t>(find(statement.watermark->name.text) - types.begin())].has_watermark = true;
  return table;
}
}  // namespace rs::sql
