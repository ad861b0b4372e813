#include "connectors/capture/followed_tables.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/change_writer.h"
#include "connectors/capture/partitions.h"
#include "connectors/capture/row_lines.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
using Stage = FollowedTable::Stage;

bool is_wanted(const SourceInput& input, const TableState& state, const Inspection& seen) {
  return !input.is_dropped && is_matched(input.table, state, seen.tables);
}

bool names(const std::string& pattern, const SourceTable& table) {
  return matches_pattern(pattern, table.name.name) ||
         matches_pattern(pattern, table.name.schema + "." + table.name.name);
}

bool has_other_label(const SourceColumn& column, const Cell& cell, const std::set<std::string, std::less<>>& labels) {
  if (cell.kind != Cell::Kind::kText) return false;
  if (column.element_type == 0) return !labels.contains(cell.text);
  return std::ranges::any_of(array_elements(cell.text, column.delimiter), [&](const std::optional<std::string>& label) {
    return label && !labels.contains(*label);
  });
}

// The events of such a partition go on although the job does not follow it, so its rows must stay while it exists.
bool streams_as_partition(const FollowedTable& followed, const TableState& state, const PublicationState& publication) {
  const bool has_left_publication = followed.membership != 0 && state.membership == 0;
  return followed.has_rows && !state.ancestors.empty() && !publication.reports_roots && !has_left_publication;
}
}  // namespace

// Batches keep the list that they were made with, so it is copied after one of them has got it.
FollowedTableList& FollowedTables::edit_all() {
  if (edited_ != position_.tables || is_shared_)
    position_.tables = edited_ = std::make_shared<FollowedTableList>(all());
  is_shared_ = false;
  ++generation_;
  return *edited_;
}

FollowedTable& FollowedTables::edit(size_t index) { return edit_all().at(index); }

const std::vector<size_t>& FollowedTables::with_oid(uint32_t oid) {
  static const std::vector<size_t> kNone;
  if (std::exchange(indexed_, generation_) != generation_) {
    by_oid_.clear();
    for (size_t i = 0; i < all().size(); ++i) by_oid_[all()[i].table.oid].push_back(i);
  }
  const auto found = by_oid_.find(oid);
  return found == by_oid_.end() ? kNone : found->second;
}

const TableState* FollowedTables::state_of(const TableName& name) const { return find_table(states_, name); }

bool FollowedTables::knows_file(const TableState& state, uint32_t oid) {
  return std::ranges::all_of(with_oid(state.oid),
                             [&](size_t index) { return !all()[index].files || has_file(*all()[index].files, oid); });
}

FollowedTables::Publishing FollowedTables::publishing_for(const Inspection& seen) const {
  Publishing publishing;
  if (!subscription_.owns_publication()) return publishing;
  std::set<TableName> kept;
  for (const TableState& state : seen.tables) {
    bool is_needed = false, is_fit = false;
    for (const SourceInput& input : subscription_.inputs) {
      if (!is_wanted(input, state, seen)) continue;
      is_needed = true;
      is_fit |= state.membership == 0 && !obstacle_to(subscription_, input, state, seen.publication, true);
    }
    // The application's writes matter more than the job.
    if (is_needed && why_updates_fail(state).empty()) kept.insert(state.name);
    if (is_fit && std::ranges::count(seen.publication.tables, state.name) == 0) publishing.added.push_back(state.name);
  }
  std::ranges::remove_copy_if(seen.publication.tables, std::back_inserter(publishing.removed),
                              [&kept](const TableName& name) { return kept.contains(name); });
  return publishing;
}

void FollowedTables::copy_unpublished(const Inspection& seen) {
  for (size_t index = 0; index < all().size(); ++index) {
    const TableState* const state = find_table(seen.tables, all()[index].table.name);
    if (all()[index].stage == Stage::kCopied && state != nullptr && state->membership == 0)
      copy_again(index, "was missing from the publication");
  }
}

Status FollowedTables::review(const Inspection& seen) {
  states_ = seen.tables;
  const bool is_first = std::exchange(time_, seen.time) == 0;
  has_unchecked_text_ = seen.has_unchecked_text;
  has_labels_ = std::ranges::any_of(states_, [](const TableState& state) { return !state.labels.empty(); });
  log_end_ = seen.slot.log_end;
  RS_RETURN_IF_ERROR(check_not_nested(subscription_.inputs, seen.tables));
  add_new_tables(seen);
  for (size_t index = 0; index < all().size(); ++index) RS_RETURN_IF_ERROR(review_one(index, seen));
  if (is_first) note_unknown_recopies();
  return Ok();
}

void FollowedTables::note_unknown_recopies() {
  for (uint32_t place = 0; place < subscription_.inputs.size(); ++place) {
    for (const std::string& pattern : subscription_.inputs[place].recopied) {
      const auto is_named = [&](const FollowedTable& each) {
        return each.place == place && names(pattern, each.table);
      };
      if (!subscription_.inputs[place].is_dropped && std::ranges::none_of(all(), is_named))
        note("recopy=" + pattern + " names no table of its source");
    }
  }
}

void FollowedTables::forget_catalog() {
  for (FollowedTable& followed : edit_all()) {
    followed.membership = 0;
    followed.links.reset();
    followed.notes.spellings.clear();
    for (SourceColumn& column : followed.table.columns) column.version = 0;
  }
}

void FollowedTables::add_new_tables(const Inspection& seen) {
  for (uint32_t place = 0; place < subscription_.inputs.size(); ++place) {
    const SourceInput& input = subscription_.inputs[place];
    if (!input.table.capture.is_pattern) continue;
    std::set<std::string> known;
    for (const FollowedTable& followed : all())
      if (followed.place == place) known.insert(followed.table.name.name);
    for (const TableState& state : seen.tables) {
      if (known.contains(state.name.name) || !is_wanted(input, state, seen)) continue;
      edit_all().push_back({.place = place, .table = whole_table(input.table, state)});
      if (input.table.capture.skips_copy && subscription_.owns_publication() && position_.lsn != 0)
        note(all().back().table.text() + " is new; with copy=none, no event shows the rows that it has had so far");
    }
  }
}

Status FollowedTables::review_one(size_t index, const Inspection& seen) {
  const SourceInput& input = input_of(index);
  FollowedTable followed = all()[index];
  const TableState* const state = find_table(seen.tables, followed.table.name);
  if (state == nullptr || !is_wanted(input, *state, seen)) {
    if (!input.table.capture.is_pattern)
      return table_changed(input.table, "was dropped or renamed", "resume the job once a table has that name again");
    review_unwanted(index, state, seen.publication);
    return Ok();
  }
  const bool is_to_be_copied = followed.stage != Stage::kCopied;
  if (const auto obstacle = obstacle_to(subscription_, input, *state, seen.publication, is_to_be_copied)) {
    // A table whose old rows have been replaced by some of the new ones cannot be left as it is.
    if (!input.table.capture.is_pattern || (followed.is_partial && !input.table.capture.has_events))
      return table_changed(followed.table, "can no longer be followed: " + obstacle->why,
                           obstacle->next + "; then resume the job");
    if (followed.stage != Stage::kLeftOut || followed.table.oid != state->oid) {
      edit(index).table.oid = state->oid;
      leave_out(index, obstacle->why, obstacle->next);
    }
    return Ok();
  }
  // The job's own publication has no filters, so the stream shows each change that it reports for a parent.
  const bool may_hide_changes =
      seen.publication.reports_roots && (!subscription_.owns_publication() || state->is_partitioned);
  RS_ASSIGN_OR_RETURN(why, review_table(input, *state, may_hide_changes, *subscription_.rules, &followed));
  const auto recopies = static_cast<uint32_t>(
      std::ranges::count_if(input.recopied, [&](const std::string& each) { return names(each, followed.table); }));
  bool is_upkeep = followed.table.oid == all()[index].table.oid;
  if (std::exchange(followed.notes.recopies, recopies) < recopies) {
    ++followed.notes.edition;
    why = "is named by recopy=";
    is_upkeep = false;
  }
  const bool is_extended =
      followed.notes.first_added != 0 && followed.table.columns.size() > all()[index].table.columns.size();
  // A copy that has begun has the columns that the table had then.
  const bool disturbs_copy =
      followed.is_pending() && followed.table.columns.size() != all()[index].table.columns.size();
  if (followed != all()[index]) edit(index) = followed;
  if (followed.stage == Stage::kLeftOut) why = "can be followed now";
  if (!why.empty() || disturbs_copy)
    is_upkeep ? copy_after_upkeep(index, why) : copy_again(index, why);
  else if (is_extended)
    extended_.insert(index);
  note_unread_columns(index, *state);
  note_missed_child(index, *state);
  note_key_of_messages(index, *state);
  return Ok();
}

// The pattern no longer matches a table of this name. `state` is null if there is none.
void FollowedTables::review_unwanted(size_t index, const TableState* state, const PublicationState& publication) {
  const FollowedTable followed = all()[index];
  if (followed.table.oid == 0 && !followed.is_pending()) return;
  if (input_of(index).table.capture.has_events && state != nullptr &&
      streams_as_partition(followed, *state, publication)) {
    // A reset would follow the first events of the new partition, and no copy would bring their rows back.
    const bool is_replaced = followed.table.oid != state->oid;
    if (followed.stage == Stage::kLeftOut && !is_replaced) return;
    note(followed.table.text() + " is a partition that is published under its own name, so the job sends its " +
         "changes, but does not copy it" +
         (is_replaced ? "; no event removes the rows of the table that had this name before" : ""));
    copy_again(index, "");
    edit(index).table.oid = state->oid;
    edit(index).stage = Stage::kLeftOut;
    return;
  }
  if (followed.table.oid == 0) return;
  if (followed.has_rows)
    note(followed.table.text() + (state == nullptr ? " is gone" : " no longer belongs to the job") +
         ", so the job removes its rows");
  copy_again(index, "");
  edit(index).table.oid = 0;
  edit(index).stage = followed.has_rows ? Stage::kPending : Stage::kLeftOut;
}

void FollowedTables::review_streamed(uint32_t place, const SourceTable& streamed, Lsn commit) {
  const SourceTable& input = subscription_.inputs[place].table;
  if (!input.capture.is_pattern) return;
  size_t named = all().size();
  for (size_t index = 0; index < all().size(); ++index) {
    const FollowedTable& followed = all()[index];
    if (followed.place != place) continue;
    const bool has_name = followed.table.name == streamed.name, has_oid = followed.table.oid == streamed.oid;
    if (has_name) named = index;
    if (has_name == has_oid || followed.copied_at == 0 || followed.copied_at > commit) continue;
    if (!input.capture.skips_copy)
      copy_again(index, "");
    else if (!input.matches(streamed.name))
      note(followed.table.text() + " was changed under the name " + streamed.name.text() +
           "; with copy=none, no event shows those changes");
  }
  if (input.capture.skips_copy || input.capture.rows_for == RowsFor::kDebezium) return;  // Neither sends a reset.
  if (!input.matches(streamed.name) || !is_valid_name(streamed.name.name)) return;
  if (named == all().size()) edit_all().push_back({.place = place, .table = streamed});
  if (all()[named].table.oid == 0 && !all()[named].is_pending()) {
    copy_again(named, "");
    edit(named).table.oid = streamed.oid;
  }
  if (!all()[named].has_rows) edit(named).has_rows = true;
}

std::vector<size_t> FollowedTables::misled_by(uint32_t parent, uint32_t partition, Lsn commit) const {
  std::vector<size_t> misled;
  for (size_t index = 0; index < all().size(); ++index) {
    const FollowedTable& followed = all()[index];
    if (followed.copied_at == 0 || followed.copied_at > commit || !followed.files) continue;
    const TableState* const state = state_of(followed.table.name);
    const bool is_below = state != nullptr && std::ranges::count(state->ancestors, parent) > 0;
    if (is_below || has_file(*followed.files, partition) != (followed.table.oid == parent)) misled.push_back(index);
  }
  return misled;
}

// A label that is added, used and renamed between two looks at the catalog shows only in the stream.
std::vector<std::pair<size_t, std::string>> FollowedTables::with_lost_label(const Relation& relation,
                                                                            const StreamMessage& change, Lsn commit) {
  std::vector<std::pair<size_t, std::string>> found;
  if (!has_labels_) return found;
  for (const size_t index : with_oid(relation.oid)) {
    const FollowedTable& followed = all()[index];
    const TableState* const state = state_of(followed.table.name);
    if (followed.copied_at == 0 || followed.copied_at > commit || state == nullptr) continue;
    for (const TableState::Column& column : state->columns) {
      const auto labels = state->labels.find(column.value_type());
      if (labels == state->labels.end() ||
          !std::ranges::contains(followed.table.columns, column.name, &SourceColumn::name))
        continue;
      const auto streamed = std::ranges::find(relation.columns, column.name, &SourceColumn::name);
      if (streamed == relation.columns.end() || streamed->type != column.type) continue;
      const auto place = static_cast<size_t>(streamed - relation.columns.begin());
      const auto lacks = [&](const Cells& row) {
        return !row.empty() && has_other_label(column, row[place], labels->second);
      };
      if (lacks(change.old_row) || lacks(change.new_row)) found.emplace_back(index, column.name);
    }
  }
  return found;
}

void FollowedTables::note_key_of_messages(size_t index, const TableState& state) {
  if (input_of(index).table.capture.rows_for == RowsFor::kDebezium &&
      std::ranges::contains(state.files, 'i', &TableState::File::identity) && keyed_by_index_.insert(state.oid).second)
    note("the messages of " + all()[index].table.text() +
         " have the index of its replica identity as their key, whereas Debezium's have the primary key");
}

// A job that names all columns, as `SELECT *` does, is meant to copy whole rows.
void FollowedTables::note_unread_columns(size_t index, const TableState& state) {
  const SourceInput& input = input_of(index);
  const auto is_used = [&input](const SourceColumn& column) {
    return input.use.is_whole || input.use.names.contains(column.name);
  };
  if (!gains_columns(input) && !std::ranges::all_of(input.table.columns, is_used)) return;
  const SourceTable& table = all()[index].table;
  for (const TableState::Column& column : state.columns) {
    if (!is_read(input.table, column))
      note_omitted_column(index, column);
    else if (!gains_columns(input) && std::ranges::count(table.columns, column.name, &SourceColumn::name) == 0 &&
             unread_.emplace(state.oid, column.name).second)
      note(table.text() + " has gained the column " + column.name + ", which the job does not read");
  }
}

// A column list is a deliberate choice, which only a copy reports.
void FollowedTables::note_omitted_column(size_t index, const TableState::Column& column) {
  const SourceTable& table = all()[index].table;
  if ((!column.is_published && !table.is_copied_exactly) || !unread_.emplace(table.oid, column.name).second) return;
  note("the job leaves out the column " + column.name + " of " + table.text() + ", because " +
       (!column.is_published ? "the publication does not list it"
        : column.is_virtual  ? "the server does not send virtual columns"
        : column.is_sent     ? "generated columns are read only to copy whole rows to PostgreSQL"
                         : "generated columns are sent only from PostgreSQL 18 on, with publish_generated_columns"));
}

// A table may gain a child every day, so only the first is named.
void FollowedTables::note_missed_child(size_t index, const TableState& state) {
  const TableName* const child = missed_child(subscription_, input_of(index).table, state, states_);
  if (child != nullptr && incomplete_.insert(state.oid).second)
    note("the job reads " + all()[index].table.text() + " without the rows of table " + child->text() +
         ", which inherits from it; follow such children in another job");
}

void FollowedTables::note_lost_versions(size_t index) {
  if (!input_of(index).has_deletion_times) return;
  note("the job discards the changes of " + all()[index].table.text() +
       " that it has not yet applied, so a temporal join may give the events of that time an older row");
}

void FollowedTables::leave_out(size_t index, const std::string& why, const std::string& next) {
  const FollowedTable& followed = all()[index];
  note(followed.table.text() + (followed.has_rows ? " is no longer followed, and keeps its rows: " : " is left out: ") +
       why + "; " + next);
  copy_again(index, "");
  edit(index).stage = Stage::kLeftOut;
}

void FollowedTables::copy_again(size_t index, const std::string& why) {
  const FollowedTable& followed = all()[index];
  if (followed.is_pending() && followed.copied_at == 0) return;
  if (!why.empty() && (followed.has_rows || followed.stage == Stage::kLeftOut))
    note(followed.table.text() + " " + why +
         (input_of(index).table.capture.skips_copy ? "; with copy=none, no event shows what that did to its rows"
          : followed.has_rows                      ? ", so the job copies it again"
                                                   : ", so the job copies it"));
  if (followed.has_rows) note_lost_versions(index);
  if (position_.partial == index) position_.last_key.clear();
  restarted_.insert(index);
  FollowedTable& edited = edit(index);
  edited.stage = Stage::kPending;
  edited.copied_at = edited.snapshot = 0;
  // The next mark empties the copy, so the rows that already have the added columns must be written again.
  if (std::exchange(edited.notes.first_added, 0) != 0) ++edited.notes.edition;
}

// The warning covers the changes so far, so they cause no further one.
void FollowedTables::copy_after_upkeep(size_t index, const std::string& why) {
  const FollowedTable& followed = all()[index];
  const SourceInput& input = input_of(index);
  const bool repeats_events =
      input.table.capture.has_events && !input.table.capture.skips_copy && followed.stage == Stage::kCopied;
  if (!repeats_events) return copy_again(index, why);
  if (!input.copies_once) {
    note(followed.table.text() + " " + why +
         ", so the job copies it again, and consumers get all its rows once more; copy=first after the source prevents "
         "that");
    return copy_again(index, "");
  }
  note(followed.table.text() + " " + why +
       "; with copy=first, consumers miss what that did to its rows, unless an update of the job adds recopy=" +
       followed.table.name.name);
  edit(index).copied_at = std::max(all()[index].copied_at, log_end_);
}

void FollowedTables::remove_vanished() {
  RS_CHECK(position_.last_key.empty(), "no copy depends on an index");
  const auto has_vanished = [](const FollowedTable& each) { return each.table.oid == 0 && !each.is_pending(); };
  if (std::ranges::any_of(all(), has_vanished)) std::erase_if(edit_all(), has_vanished);
}
}  // namespace rs::postgres
