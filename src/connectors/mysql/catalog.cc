#include "connectors/mysql/catalog.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "connectors/capture/table_review.h"
#include "connectors/mysql/log/table_map.h"
#include "connectors/postgres/statements.h"

namespace rs::mysql {
namespace {
using postgres::Obstacle;
using postgres::TableState;
using TableStates = std::map<TableName, TableState>;

// In each query, $0 is a database, and $1 a condition on the names of its tables.
constexpr const char* kCatalogColumns = R"(SELECT c.table_name, column_name, data_type, column_type LIKE '% unsigned%',
  numeric_precision, coalesce(numeric_scale, datetime_precision), c.character_set_name, maxlen, is_nullable = 'NO',
  column_default IS NOT NULL, generation_expression <> '', engine
FROM information_schema.columns c JOIN information_schema.tables t USING (table_schema, table_name)
LEFT JOIN information_schema.character_sets s ON s.character_set_name = c.character_set_name
WHERE table_schema = $0 AND ($1) AND table_type = 'BASE TABLE' ORDER BY c.table_name, ordinal_position)";
enum CatalogColumn : uint8_t {
  kOfTable,
  kColumnName,
  kDataType,
  kIsUnsigned,
  kPrecision,
  kScale,
  kCharsetName,
  kCharacterBytes,
  kIsNotNull,
  kHasDefault,
  kIsGenerated,
  kEngine,
  kCatalogWidth,
};

constexpr const char* kCatalogKeys =
    R"(SELECT table_name, column_name, seq_in_index, sub_part IS NULL AND collation = 'A'
FROM information_schema.statistics WHERE table_schema = $0 AND ($1) AND index_name = 'PRIMARY')";

constexpr const char* kCatalogCascades =
    R"(SELECT table_name, constraint_name FROM information_schema.referential_constraints
WHERE constraint_schema = $0 AND ($1)
  AND (update_rule IN ('CASCADE', 'SET NULL') OR delete_rule IN ('CASCADE', 'SET NULL')))";

uint32_t catalog_number(const std::string& text) {
  uint32_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

// For these types, a literal compares with the column as its index is ordered.
bool is_ordered_type(const Session::Row& row) {
  const std::string& type = row[kDataType];
  return (type.ends_with("int") && !type.ends_with("point")) || type == "decimal" || type.starts_with("date") ||
         type == "timestamp" || type.ends_with("binary") ||
         (type.ends_with("char") && row[kCharsetName].starts_with("utf8"));
}

class CatalogReader {
 public:
  CatalogReader(Session* session, const Subscription& subscription) : session_(*session), subscription_(subscription) {}

  Status read_database(const std::string& database, const std::set<std::string>& conditions) {
    const auto query = [&](const char* sql, size_t width) {
      return session_.query(absl::Substitute(sql, text_literal(database), absl::StrJoin(conditions, " OR ")), width);
    };
    RS_ASSIGN_OR_RETURN(keys, query(kCatalogKeys, 4));
    for (const Session::Row& row : keys) keys_[{{database, row[0]}, row[1]}] = {catalog_number(row[2]), row[3] == "1"};
    RS_ASSIGN_OR_RETURN(columns, query(kCatalogColumns, kCatalogWidth));
    for (const Session::Row& row : columns)
      if (const TableName name{database, row[kOfTable]}; follows_table(subscription_, name)) add_column(name, row);
    RS_ASSIGN_OR_RETURN(cascades, query(kCatalogCascades, 2));
    for (const Session::Row& row : cascades) add_cascade({database, row[0]}, row[1]);
    return Ok();
  }

  StatusOr<std::vector<TableState>> finish() && {
    std::vector<TableState> all;
    std::set<uint32_t> oids;
    for (auto& [name, state] : states_) {
      if (!postgres::is_valid_name(name.name) || !oids.insert(state.oid).second)
        return postgres::not_followed({.name = name},
                                      {"its name has more than 63 bytes, or the hash of another table's name",
                                       "rename it, or leave it out with except="});
      if (std::ranges::none_of(state.columns, &TableState::Column::place_in_key))
        refuse(&state, "it has no primary key",
               "run ALTER TABLE " + quoted_table(name) +
                   " ADD COLUMN my_row_id bigint AUTO_INCREMENT PRIMARY KEY INVISIBLE");
      all.push_back(std::move(state));
    }
    return all;
  }

 private:
  static void refuse(TableState* state, std::string why, std::string next) {
    if (!state->obstacle) state->obstacle = Obstacle{std::move(why), std::move(next)};
  }

  void add_column(const TableName& table, const Session::Row& row) {
    const uint32_t oid = oid_of(table);
    TableState& state =
        states_.try_emplace(table, TableState{.name = table, .oid = oid, .files = {{oid, oid}}, .membership = 1})
            .first->second;
    const std::string& name = row[kColumnName];
    const auto alter = [&table] { return "run ALTER TABLE " + quoted_table(table); };
    if (row[kEngine] != "InnoDB")
      refuse(&state, "its engine " + row[kEngine] + " has no snapshots", alter() + " ENGINE = InnoDB");
    if (!postgres::is_valid_name(name))
      return refuse(&state, "the name of its column " + name + " has more than 63 bytes", "rename that column");
    std::optional<NativeType> type = type_named(row[kDataType]);
    if (!type)
      return refuse(&state, "the job cannot read the type " + row[kDataType] + " of its column " + name,
                    "change that type");
    if (catalog_number(row[kCharacterBytes]) > 1 && !row[kCharsetName].starts_with("utf8"))
      refuse(&state,
             "the job cannot read the character set " + row[kCharsetName] + " of its column " + name + " from the log",
             alter() + " CONVERT TO CHARACTER SET utf8mb4");
    type->is_unsigned = row[kIsUnsigned] == "1";
    type->precision = catalog_number(row[kPrecision]);
    type->scale = catalog_number(row[kScale]);
    TableState::Column& column = state.columns.emplace_back(column_of(name, *type));
    column.number = state.last_number = static_cast<uint32_t>(state.columns.size());
    column.is_sent = row[kIsGenerated] == "1";
    column.has_default = row[kHasDefault] == "1" || row[kIsNotNull] == "1" || column.is_sent;
    if (const auto key = keys_.find({table, name}); key != keys_.end()) {
      column.place_in_key = key->second.place;
      state.has_ordered_key &= key->second.is_whole_and_ascending && is_ordered_type(row);
    }
  }

  void add_cascade(const TableName& table, const std::string& constraint) {
    const auto minds = [&table](const postgres::SourceInput& input) {
      return !input.is_dropped && !input.ignores_cascades && input.table.matches(table);
    };
    if (states_.contains(table) && std::ranges::any_of(subscription_.inputs, minds))
      refuse(&states_[table],
             "its foreign key " + constraint + " cascades, and the log lacks the changes that this makes",
             "let that key RESTRICT; or add cascades=ignore after the source if it never takes effect");
  }

  struct KeyPart {
    uint32_t place = 0;
    bool is_whole_and_ascending = false;
  };
  Session& session_;
  const Subscription& subscription_;
  std::map<std::pair<TableName, std::string>, KeyPart> keys_;
  TableStates states_;
};

// Returns null unless the server has sent one character for each byte.
std::shared_ptr<const Charset> charset_of(std::string_view all_characters) {
  auto charset = std::make_shared<Charset>();
  for (const char byte : all_characters) {
    if ((byte & 0xc0) != 0x80 || charset->characters.empty()) charset->characters.emplace_back();
    charset->characters.back().push_back(byte);
  }
  return charset->characters.size() == 256 ? charset : nullptr;
}
}  // namespace

bool follows_table(const Subscription& subscription, const TableName& table) {
  return std::ranges::any_of(subscription.inputs, [&table](const postgres::SourceInput& input) {
    return !input.is_dropped && input.table.matches(table);
  });
}

// The condition for a pattern may select more tables than it matches.
StatusOr<std::vector<TableState>> read_tables(Session* session, const Subscription& subscription) {
  std::map<std::string, std::set<std::string>> conditions;
  for (const postgres::SourceInput& input : subscription.inputs) {
    const TableName& name = input.table.name;
    if (input.is_dropped) continue;
    conditions[name.schema].insert(input.table.capture.is_pattern
                                       ? "table_name LIKE " +
                                             text_literal(absl::StrReplaceAll(name.name, {{"*", "%"}, {"\\", "_"}}))
                                       : "table_name = " + text_literal(name.name));
  }
  CatalogReader reader(session, subscription);
  for (const auto& [database, names] : conditions) RS_RETURN_IF_ERROR(reader.read_database(database, names));
  return std::move(reader).finish();
}

StatusOr<Charsets> read_charsets(Session* session) {
  RS_ASSIGN_OR_RETURN(collations, session->query(R"(SELECT id, character_set_name FROM information_schema.collations
JOIN information_schema.character_sets USING (character_set_name)
WHERE (maxlen = 1 OR character_set_name LIKE 'utf8%') AND character_set_name <> 'binary')",
                                                 2));
  std::string bytes, sql = "SELECT 0";
  for (int byte = 0; byte < 256; ++byte) absl::StrAppend(&bytes, absl::Hex(byte, absl::kZeroPad2));
  std::map<std::string, size_t> columns;
  for (const Session::Row& row : collations)
    if (!row[1].starts_with("utf8") && row[1] != "ascii" && columns.emplace(row[1], columns.size() + 1).second)
      absl::StrAppend(&sql, ", CONVERT(CONVERT(X'", bytes, "' USING ", quoted_name(row[1]), ") USING utf8mb4) AS c");
  RS_ASSIGN_OR_RETURN(converted, session->query_row(sql, columns.size() + 1));
  std::vector<std::shared_ptr<const Charset>> tables = {std::make_shared<Charset>()};
  for (size_t i = 1; i <= columns.size(); ++i) tables.push_back(charset_of(converted[i]));
  Charsets charsets;
  for (const Session::Row& row : collations)
    if (const auto& table = tables[columns[row[1]]]) charsets[catalog_number(row[0])] = table;
  return charsets;
}
}  // namespace rs::mysql
