#include "connectors/capture/table_review.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/capture/partitions.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
using StateColumn = TableState::Column;

const SourceColumn* column_named(const SourceTable& table, const std::string& name) {
  const auto found = std::ranges::find(table.columns, name, &SourceColumn::name);
  return found == table.columns.end() ? nullptr : &*found;
}

bool has_key(const TableState& state) {
  return std::ranges::any_of(state.columns, [](const StateColumn& column) { return column.place_in_key > 0; });
}

std::optional<Obstacle> obstacle_in_table(const SourceTable& input, const TableState& state) {
  if (state.obstacle) return state.obstacle;
  if (!std::ranges::all_of(state.files, &TableState::File::is_logged))
    return Obstacle{"it is unlogged, or has a partition that is unlogged or foreign",
                    "change that with ALTER TABLE ... SET LOGGED"};
  if (!state.children.empty() && !input.capture.is_pattern)
    return Obstacle{"other tables inherit from it", "follow each of them, and combine them with `union`"};
  const auto has_other_key = [is_keyed = has_key(state)](const TableState::File& file) {
    return file.identity == 'i' || (file.identity == 'd' && !is_keyed);
  };
  if (state.is_partitioned && std::ranges::any_of(state.files, has_other_key))
    return Obstacle{"its partitions are not identified by its primary key", "set their REPLICA IDENTITY to FULL"};
  for (const StateColumn& column : state.columns) {
    if (column.place_in_key > 0 && !is_read(input, column))
      return Obstacle{"the server does not send the column " + column.name + " of its key",
                      column.is_generated ? "choose a key without generated columns" : "add it to the column list"};
    if ((column.name == kTableMember && input.capture.rows_for != RowsFor::kAnySink) ||
        (column.name == "weight" && input.capture.rows_for == RowsFor::kDirectories))
      return Obstacle{"the name of its column " + column.name + " is reserved",
                      "rename that column, or leave the table out with except="};
  }
  if (whole_table(input, state).columns.empty()) return Obstacle{"it has no columns", "add one"};
  if (input.capture.rows_for == RowsFor::kTopics && !input.capture.has_events && !has_key(state))
    return Obstacle{"it has no primary key, under which a topic could keep its rows", "add one, or use changes=events"};
  return std::nullopt;
}

std::optional<Obstacle> obstacle_to_publishing(const TableState& state) {
  const std::string alter = "run ALTER TABLE " + quote_table(state.name) + " REPLICA IDENTITY ";
  if (const std::string why = why_updates_fail(state); !why.empty())
    return Obstacle{
        "it " + why + ", so the server would reject its updates while it is published",
        (has_key(state)              ? alter + "DEFAULT"
         : state.has_full_identity() ? "give it a primary key, and " + alter + "DEFAULT"
                                     : "give it a primary key that is not deferrable, or " + alter + "FULL") +
            (state.is_partitioned ? ", and the same for its partitions" : "")};
  if (state.membership == 0 && !state.is_owned)
    return Obstacle{"this user cannot publish it",
                    "let its owner create a publication, and name that with publication=; or grant the user the role "
                    "that owns the table, and CREATE on the database"};
  return std::nullopt;
}

std::optional<Obstacle> obstacle_in_publication(const Subscription& subscription, const TableState& state,
                                                const PublicationState& publication) {
  const std::string name = "the publication " + subscription.publication();
  const std::string alter = "run ALTER PUBLICATION " + quote_name(subscription.publication());
  if (subscription.owns_publication()) {
    if (state.has_row_filter || !std::ranges::all_of(state.columns, &StateColumn::is_published))
      return Obstacle{name + " was altered", alter + " DROP TABLE " + quote_table(state.name)};
    return obstacle_to_publishing(state);
  }
  if (state.is_partitioned && !publication.reports_roots)
    return Obstacle{name + " reports its changes under the names of its partitions",
                    alter + " SET (publish_via_partition_root = true), or create another one with that option"};
  if (state.membership != 0) return std::nullopt;
  if (!state.ancestors.empty())
    return Obstacle{name + " does not report changes under the name of this partition", "follow the partitioned table"};
  return Obstacle{"it is not in " + name, alter + " ADD TABLE " + quote_table(state.name)};
}

// The text of a number is the same in all of these types, so the job can take each for another.
bool is_compatible(const SourceColumn& before, const SourceColumn& now, bool has_types) {
  DataType a = type_of_column(before, has_types), b = type_of_column(now, has_types);
  if (a.kind == DataType::Kind::kList && b.kind == DataType::Kind::kList) {
    a = DataType(a.children[0]);
    b = DataType(b.children[0]);
  }
  return a == b || (a.is_number() && b.is_number() && a.is_floating() == b.is_floating());
}

bool follows_any_change(const SourceTable& planned) {
  return planned.capture.is_pattern || planned.capture.has_events || planned.capture.rows_for == RowsFor::kTables;
}

// The columns that a job with a fixed table reads from now on. It keeps their planned order.
StatusOr<SourceTable> columns_to_read(const SourceInput& input, const SourceTable& before, const SourceTable& whole,
                                      bool is_rewritten) {
  const SourceTable& planned = input.table;
  constexpr const char* kRestore = "undo that change and resume the job, or start over with a job that fits the table";
  if (!std::ranges::is_permutation(whole.key_names(), planned.key_names()))
    return table_changed(planned, "has another primary key or replica identity", kRestore);
  SourceTable next = whole;
  next.columns.clear();
  next.key.clear();
  std::vector<SourceColumn> wanted = planned.columns;
  for (const SourceColumn& column : whole.columns) {
    const SourceColumn* const known = column_named(before, column.name);
    if (column_named(planned, column.name) == nullptr &&
        (gains_columns(input) || input.use.names.contains(column.name)))
      wanted.push_back(known != nullptr ? *known : column);
  }
  for (const SourceColumn& column : wanted) {
    const SourceColumn *const now = column_named(whole, column.name), *const known = column_named(before, column.name);
    const bool fits = now != nullptr && is_compatible(column, *now, planned.has_types);
    if (is_unused(input, planned, column.name)) {
      if (fits && known != nullptr && known->number == now->number && known->type == now->type &&
          (known->version == now->version || !is_rewritten))
        next.columns.push_back(*now);
    } else if (fits) {
      next.columns.push_back(*now);
    } else if (now != nullptr && (input.use.is_whole || input.use.names.contains(column.name))) {
      return table_changed(planned, "has another type in its column " + column.name + ", which the job uses", kRestore);
    } else if (input.use.names.contains(column.name)) {
      return table_changed(planned, "has lost its column " + column.name + ", which the job uses", kRestore);
    }
  }
  for (const std::string& name : planned.key_names()) {
    const SourceColumn* const column = column_named(next, name);
    if (column == nullptr) return table_changed(planned, "has another type in its key", kRestore);
    next.key.push_back(static_cast<uint32_t>(column - next.columns.data()));
  }
  if (next.columns.empty()) return table_changed(planned, "has lost all columns that the job knows", kRestore);
  return next;
}

// The rows that a job of events has delivered are still right if a new column is null in all of them.
bool has_only_nulls(const SourceColumn& gained, const SourceTable& before, const TableState& now) {
  const auto is_older = [&gained](const SourceColumn& column) { return column.number < gained.number; };
  return std::ranges::all_of(before.columns, is_older) &&
         !std::ranges::find(now.columns, gained.name, &StateColumn::name)->has_default;
}

// Returns the columns of `next` that were added since the last look, if they were null in all rows then. A column that
// was added and dropped meanwhile would look like one of them in the stream. A row without a key is identified by all
// its columns. A label of a new enum may have been renamed since a change got it.
std::vector<SourceColumn> null_columns(const SourceInput& input, const FollowedTable& followed, const SourceTable& next,
                                       const TableState& now) {
  const uint32_t last_number = followed.notes.last_number;
  if (!gains_columns(input) || input.table.capture.has_events || followed.stage != FollowedTable::Stage::kCopied ||
      followed.table.key.empty() || last_number == 0 || followed.notes.has_lost_column)
    return {};
  std::vector<SourceColumn> added;
  for (const SourceColumn& column : next.columns)
    if (column.number > last_number && column_named(followed.table, column.name) == nullptr &&
        has_only_nulls(column, followed.table, now) &&
        !std::ranges::contains(now.spellings | std::views::keys, column.type))
      added.push_back(column);
  return last_number + added.size() == now.last_number ? added : std::vector<SourceColumn>();
}

// A new label of an enum changes no row, but it may have had another name before this look. The stream shows that
// (FollowedTables::with_lost_label), unless the enum lies within a composite type or a range.
std::string change_of_spellings(const Spellings& before, const SourceTable& next, const TableState& now) {
  for (const auto& spelling : before) {
    if (std::ranges::binary_search(now.spellings, spelling)) continue;
    const auto column = std::ranges::find(next.columns, spelling.first, &SourceColumn::type);
    if (column != next.columns.end()) return "has a renamed label or another currency in its column " + column->name;
  }
  for (const auto& spelling : now.spellings) {
    const auto column = std::ranges::find(now.columns, spelling.first, &SourceColumn::type);
    if (column != now.columns.end() && !now.labels.contains(column->value_type()) &&
        column_named(next, column->name) != nullptr && !std::ranges::binary_search(before, spelling) &&
        std::ranges::contains(before | std::views::keys, spelling.first))
      return "has a new label within the type of its column " + column->name;
  }
  return "";
}

std::string change_of_columns(const SourceInput& input, const SourceTable& before, const SourceTable& next,
                              const TableState& now, bool is_rewritten) {
  const Capture& capture = input.table.capture;
  if (!std::ranges::is_permutation(before.key_names(), next.key_names())) return "has another key";
  for (const SourceColumn& column : next.columns) {
    const SourceColumn* const known = column_named(before, column.name);
    if (known == nullptr || known->number != column.number) {
      if (known == nullptr && capture.has_events && !is_rewritten && has_only_nulls(column, before, now)) continue;
      return "has gained the column " + column.name;
    }
    // VACUUM FULL changes only the file, and SET DEFAULT only the column. ALTER TYPE ... USING changes both.
    if (is_rewritten && known->version != column.version) return "was rewritten with its column " + column.name;
    if (changes_type_of_copy(input.table, *known, column)) return "has another type in its column " + column.name;
  }
  if (capture.has_events) return "";
  for (const SourceColumn& column : before.columns)
    if (column_named(next, column.name) == nullptr && !is_unused(input, before, column.name))
      return "has lost its column " + column.name;
  const bool is_described = capture.rows_for == RowsFor::kTables || capture.rows_for == RowsFor::kTopics;
  return is_described && table_member(before) != table_member(next) ? "has another type in a column" : "";
}

// While a table is a partition, its changes may be reported for its parent. ATTACH and DETACH update all its columns.
bool may_have_been_attached(const SourceTable& before, const SourceTable& whole) {
  return std::ranges::all_of(before.columns, [&whole](const SourceColumn& known) {
    const SourceColumn* const now = column_named(whole, known.name);
    return known.version != 0 && (now == nullptr || now->version != known.version);
  });
}

TableFiles files_of(const TableState& state) {
  TableFiles files;
  for (const TableState::File& file : state.files) files.emplace_back(file.oid, file.node);
  return files;
}
}  // namespace

Status table_changed(const SourceTable& table, const std::string& how, const std::string& next) {
  return make_error(ErrorId::kTableChanged, table.text() + " " + how, {{"next", next}});
}

Status not_followed(const SourceTable& table, const Obstacle& obstacle) {
  return make_error(ErrorId::kTableNotFollowed, table.text() + " cannot be followed: " + obstacle.why,
                    {{"next", obstacle.next}});
}

std::string why_updates_fail(const TableState& state) {
  if (std::ranges::count(state.files, 'n', &TableState::File::identity) > 0)
    return has_key(state) ? "has no replica identity" : "has no primary key or other replica identity";
  const auto column = std::ranges::find_if(state.columns, &StateColumn::is_virtual);
  if (column == state.columns.end() || std::ranges::count(state.files, 'f', &TableState::File::identity) == 0)
    return "";
  return "has REPLICA IDENTITY FULL and the virtual generated column " + column->name;
}

std::optional<Obstacle> obstacle_to(const Subscription& subscription, const SourceInput& input, const TableState& state,
                                    const PublicationState& publication, bool is_to_be_copied) {
  if (std::optional<Obstacle> found = obstacle_in_table(input.table, state)) return found;
  if (std::optional<Obstacle> found = obstacle_in_publication(subscription, state, publication)) return found;
  if (!is_to_be_copied || input.table.capture.skips_copy) return std::nullopt;
  if (state.has_row_security)
    return Obstacle{"row-level security would hide rows from the copy, but not from the stream",
                    "use a user with BYPASSRLS"};
  const auto is_hidden = [&](const StateColumn& column) { return is_read(input.table, column) && !column.is_readable; };
  if (std::ranges::none_of(state.columns, is_hidden)) return std::nullopt;
  return Obstacle{"this user may not read it",
                  "grant the user USAGE on its schema, and SELECT on " + quote_table(state.name)};
}

const TableName* missed_child(const Subscription& subscription, const SourceTable& pattern, const TableState& state,
                              std::span<const TableState> sorted) {
  for (const TableName& child : state.children) {
    const TableState* const found = find_table(sorted, child);
    const auto follows = [&](const SourceInput& input) {
      return found != nullptr && !input.is_dropped && is_matched(input.table, *found, sorted);
    };
    const auto names = [&](const std::string& exception) {
      if (child.schema == pattern.name.schema) return matches_pattern(exception, child.name);
      return exception.find('.') != std::string::npos && matches_pattern(exception, child.schema + "." + child.name);
    };
    if (std::ranges::none_of(subscription.inputs, follows) && std::ranges::none_of(pattern.capture.exceptions, names))
      return &child;
  }
  return nullptr;
}

bool is_read(const SourceTable& input, const TableState::Column& column) {
  return column.is_published && (!column.is_generated || (column.is_sent && input.is_copied_exactly));
}

// The sink of a named table widens a number as soon as a value needs it.
bool changes_type_of_copy(const SourceTable& input, const SourceColumn& before, const SourceColumn& now) {
  const bool is_number = type_of_column(before, true).is_number() && type_of_column(now, true).is_number();
  if (!input.is_copied_exactly || (is_number && input.capture.rows_for != RowsFor::kTables)) return false;
  return as_a_copy_has_it(before) != as_a_copy_has_it(now);
}

SourceTable whole_table(const SourceTable& input, const TableState& state) {
  SourceTable table{.database = input.database,
                    .name = state.name,
                    .oid = state.oid,
                    .is_partitioned = state.is_partitioned,
                    .has_types = input.has_types,
                    .is_copied_exactly = input.is_copied_exactly,
                    .is_mysql = input.is_mysql};
  std::map<uint32_t, uint32_t> key;
  for (const StateColumn& column : state.columns) {
    if (!is_read(input, column)) continue;
    if (column.place_in_key > 0) key[column.place_in_key] = static_cast<uint32_t>(table.columns.size());
    table.columns.push_back(static_cast<const SourceColumn&>(column));
    if (!table.has_types) table.columns.back().element_type = 0;
  }
  for (const auto& [place, column] : key) table.key.push_back(column);
  return table;
}

bool gains_columns(const SourceInput& input) {
  const SourceTable& planned = input.table;
  return planned.capture.is_pattern || planned.capture.has_events || (planned.is_copied_whole && input.use.is_whole);
}

// A row without a key is identified by all its columns.
bool is_unused(const SourceInput& input, const SourceTable& table, const std::string& column) {
  return !input.use.is_whole && !follows_any_change(input.table) && !table.key.empty() &&
         !input.use.names.contains(column) && std::ranges::count(table.key_names(), column) == 0;
}

void remove_column(size_t column, SourceTable* table) {
  RS_CHECK(std::ranges::count(table->key, column) == 0, "the job uses the key");
  table->columns.erase(table->columns.begin() + static_cast<std::ptrdiff_t>(column));
  for (uint32_t& part : table->key) part -= part > column ? 1 : 0;
}

StatusOr<std::string> review_table(const SourceInput& input, const TableState& now, bool may_hide_changes,
                                   const Rules& rules, FollowedTable* followed) {
  const SourceTable before = followed->table, whole = whole_table(input.table, now);
  const bool is_rewritten = followed->files && !now.is_partitioned && *followed->files != files_of(now);
  RS_ASSIGN_OR_RETURN(next,
                      follows_any_change(input.table) ? whole : columns_to_read(input, before, whole, is_rewritten));
  followed->notes.has_lost_column |= std::ranges::any_of(
      before.columns, [&next](const SourceColumn& column) { return column_named(next, column.name) == nullptr; });
  SourceTable extended = before;
  if (rules.adds_null_columns && !is_rewritten)
    extended.columns.append_range(null_columns(input, *followed, next, now));
  TableNotes& notes = followed->notes;
  if (extended.columns.size() > before.columns.size() && notes.first_added == 0)
    notes.first_added = notes.last_number + 1;
  std::string why =
      before.oid != now.oid ? "was replaced" : change_of_columns(input, extended, next, now, is_rewritten);
  if (why.empty()) why = change_of_spellings(notes.spellings, next, now);
  // It may have withheld changes for a time.
  if (why.empty() && (now.membership == 0 || (followed->membership != 0 && followed->membership != now.membership)))
    why = "is in a publication that was altered";
  if (why.empty() && is_rewritten && !now.is_listed) why = "was rewritten, and may have been unlogged for a time";
  // The server does not report TRUNCATE of a partition whose parent is published.
  if (why.empty() && is_rewritten && may_hide_changes && !now.ancestors.empty())
    why = "is a partition that was truncated or rewritten";
  if (why.empty() && now.is_partitioned && followed->files)
    why = unreported_change(*followed->files, followed->links.value_or(links_of(now)), now);
  if (why.empty() && may_hide_changes && may_have_been_attached(before, whole))
    why = "was altered in all its columns, and may have been a partition for a time";
  followed->table = std::move(next);
  followed->files = files_of(now);
  followed->links = links_of(now);
  followed->membership = now.membership;
  notes.spellings = now.spellings;
  notes.last_number = now.last_number;
  return why;
}

bool is_same_table(const TableState& before, const TableState& after) {
  return before.oid == after.oid && before.columns == after.columns && files_of(before) == files_of(after) &&
         links_of(before) == links_of(after) && before.membership == after.membership &&
         before.spellings == after.spellings;
}

const TableState* find_table(std::span<const TableState> sorted, const TableName& name) {
  const auto found = std::ranges::lower_bound(sorted, name, {}, &TableState::name);
  return found != sorted.end() && found->name == name ? &*found : nullptr;
}
}  // namespace rs::postgres
