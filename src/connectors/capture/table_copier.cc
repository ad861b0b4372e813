#include "connectors/capture/table_copier.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/table_review.h"

namespace rs::postgres {
std::vector<TableName> tables_to_copy(const FollowedTables& tables) {
  std::vector<TableName> names;
  for (size_t index = 0; index < tables.all().size(); ++index)
    if (tables[index].is_pending() && tables[index].table.oid != 0 && !tables.input_of(index).table.capture.skips_copy)
      names.push_back(tables[index].table.name);
  return names;
}

// A table that was rewritten after the snapshot was taken looks empty in it, and one that was published after that has
// changes which the stream lacks. A table that was not pending when the snapshot was locked waits for the next.
Status TableCopier::begin(std::unique_ptr<Snapshot> snapshot, Lsn lsn, const std::vector<TableName>& locked,
                          const std::vector<TableState>& seen) {
  RS_CHECK(snapshot_ == nullptr && waiting_.empty() && lsn != 0, "one snapshot is open at a time");
  std::deque<size_t> waiting;
  for (size_t index = 0; index < tables_.all().size(); ++index) {
    const SourceTable& table = tables_[index].table;
    if (!tables_[index].is_pending()) continue;
    if (table.oid != 0 && !tables_.input_of(index).table.capture.skips_copy) {
      if (std::ranges::count(locked, table.name) == 0) {
        tables_.copy_again(index, "");
        continue;
      }
      const TableState *const then = find_table(seen, table.name), *const now = tables_.state_of(table.name);
      if (then == nullptr || now == nullptr || then->membership == 0 || !is_same_table(*then, *now))
        return make_error(ErrorId::kServerAway, table.text() + " was altered before it could be copied");
    }
    const bool continues = position_.partial == index && !position_.last_key.empty();
    continues ? waiting.push_front(index) : waiting.push_back(index);
  }
  for (const size_t index : waiting)
    if (position_.partial != index || position_.last_key.empty()) tables_.edit(index).copied_at = lsn;
  tables_.take_restarted();
  waiting_ = std::move(waiting);
  if (!waiting_.empty()) snapshot_ = std::move(snapshot);
  lsn_ = lsn;
  return Ok();
}

StatusOr<bool> TableCopier::step() {
  const size_t index = waiting_.at(0);
  if (!is_copying_) {
    RS_RETURN_IF_ERROR(begin_table(index));
    return true;
  }
  RS_ASSIGN_OR_RETURN(copied, snapshot_->next_row(&cells_));
  if (copied == Copied::kNothing) return false;
  if (copied == Copied::kEnd) {
    end_table(index);
    return true;
  }
  const SourceTable& table = tables_[index].table;
  RS_RETURN_IF_ERROR(writer_.add_copied(index, cells_));
  if (copied == Copied::kUnorderedRow) return true;
  position_.partial = static_cast<uint32_t>(index);
  position_.last_key.resize(table.key.size());
  for (size_t part = 0; part < table.key.size(); ++part) position_.last_key[part].assign(cells_[table.key[part]].text);
  return true;
}

Status TableCopier::begin_table(size_t index) {
  const bool skips_copy = tables_.input_of(index).table.capture.skips_copy;
  if (position_.last_key.empty() && !skips_copy) writer_.begin_copy(index, lsn_, lsn_ == position_.history.start);
  FollowedTable& followed = tables_.edit(index);
  followed.has_rows = followed.is_partial = true;
  if (!skips_copy) followed.snapshot = lsn_;
  is_copying_ = followed.table.oid != 0 && !skips_copy;
  if (is_copying_) return snapshot_->start_copy(followed.table, position_.last_key);
  end_table(index);
  return Ok();
}

void TableCopier::end_table(size_t index) {
  writer_.end_copy(index);
  tables_.edit(index).stage = FollowedTable::Stage::kCopied;
  tables_.edit(index).is_partial = false;
  position_.last_key.clear();
  is_copying_ = false;
  waiting_.pop_front();
  if (!waiting_.empty()) return;
  end();
  tables_.remove_vanished();
}

void TableCopier::end_if_disturbed() {
  for (const size_t index : tables_.take_restarted())
    if (std::ranges::count(waiting_, index) > 0) end();
}

void TableCopier::end() {
  if (!can_continue()) position_.last_key.clear();
  writer_.drop_deferred();
  snapshot_.reset();
  waiting_.clear();
  is_copying_ = false;
}
}  // namespace rs::postgres
