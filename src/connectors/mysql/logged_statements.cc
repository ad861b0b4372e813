#include "connectors/mysql/logged_statements.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "connectors/capture/table_review.h"

namespace rs::mysql {
namespace {
using postgres::FollowedTable;
using postgres::FollowedTables;

bool names_table(const Statement& statement, const TableName& table) {
  return std::ranges::any_of(statement.tables, [&table](const TableName& named) {
    return named.schema == table.schema && (named.name.empty() || named.name == table.name);
  });
}

// The job stops reading a column that it does not use, instead of copying the table. A generated column may depend on
// any other.
void apply_altered_column(const std::string& name, size_t index, FollowedTables* tables) {
  const postgres::SourceInput& input = tables->input_of(index);
  const FollowedTable& followed = (*tables)[index];
  const TableState* const state = tables->state_of(followed.table.name);
  const std::vector<SourceColumn>& columns = followed.table.columns;
  const auto column =
      std::ranges::find(columns, name, [](const SourceColumn& each) { return absl::AsciiStrToLower(each.name); });
  const bool has_generated = state != nullptr && std::ranges::any_of(state->columns, &TableState::Column::is_sent);
  if (!has_generated && column == columns.end() && !postgres::gains_columns(input)) return;
  if (!has_generated && column != columns.end() && !followed.is_partial &&
      postgres::is_unused(input, followed.table, column->name)) {
    const auto place = static_cast<size_t>(column - columns.begin());
    return postgres::remove_column(place, &tables->edit(index).table);
  }
  tables->copy_after_upkeep(index, "was altered in its column " + name);
}

// A table that has just been created needs no snapshot, and the log has all its changes.
void begin_empty_table(size_t index, postgres::Lsn commit, FollowedTables* tables, postgres::ChangeWriter* writer) {
  if ((*tables)[index].stage == FollowedTable::Stage::kLeftOut || (*tables)[index].table.oid == 0) return;
  tables->copy_again(index, "");
  if (!tables->input_of(index).table.capture.skips_copy) writer->begin_copy(index, commit, true);
  FollowedTable& followed = tables->edit(index);
  followed.stage = FollowedTable::Stage::kCopied;
  followed.has_rows = true;
  followed.is_partial = false;
  followed.copied_at = commit;
}
}  // namespace

bool concerns(const Statement& statement, const Subscription& subscription) {
  return std::ranges::any_of(subscription.inputs, [&statement](const postgres::SourceInput& input) {
    return !input.is_dropped && std::ranges::any_of(statement.tables, [&input](const TableName& table) {
      return table.name.empty() ? table.schema == input.table.name.schema : input.table.matches(table);
    });
  });
}

void fold_names(Statement* statement) {
  for (TableName& table : statement->tables)
    table = {absl::AsciiStrToLower(table.schema), absl::AsciiStrToLower(table.name)};
}

Status apply_statement(const Statement& statement, const postgres::ChangePlace& place, FollowedTables* tables,
                       postgres::ChangeWriter* writer) {
  using enum Statement::Kind;
  if (statement.kind == kTruncate) {
    const TableName& name = statement.tables.at(0);
    const TableState* const state = tables->state_of(name);
    Relation relation{.oid = oid_of(name), .name = name, .has_full_identity = true};
    if (state != nullptr) relation.columns.assign_range(state->columns);
    return writer->add_change(relation, {.kind = postgres::StreamMessage::Kind::kTruncate}, place);
  }
  for (size_t index = 0; index < tables->all().size(); ++index) {
    if (!names_table(statement, (*tables)[index].table.name) ||
        (*tables)[index].stage == FollowedTable::Stage::kLeftOut)
      continue;
    if (statement.kind == kCreate) begin_empty_table(index, place.commit, tables, writer);
    if (statement.kind == kReplace) tables->copy_again(index, "was replaced, or has had a foreign key that cascades");
    if (statement.kind == kRewrite)
      tables->copy_after_upkeep(index, "was altered in a way that may have changed any row");
    for (const std::string& column : statement.columns)
      if (statement.kind == kAlter) apply_altered_column(column, index, tables);
  }
  return Ok();
}

void keep_column_numbers(const postgres::FollowedTableList& followed, std::vector<TableState>* states) {
  std::map<TableName, std::map<std::string, uint32_t>> known;
  for (const FollowedTable& each : followed)
    for (const SourceColumn& column : each.table.columns) known[each.table.name].emplace(column.name, column.number);
  for (TableState& state : *states) {
    const std::map<std::string, uint32_t>& numbers = known[state.name];
    state.last_number = 0;
    for (const auto& [name, number] : numbers) state.last_number = std::max(state.last_number, number);
    for (TableState::Column& column : state.columns)
      column.number = numbers.contains(column.name) ? numbers.at(column.name) : ++state.last_number;
  }
}
}  // namespace rs::mysql
