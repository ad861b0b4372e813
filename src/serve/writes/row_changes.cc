#include "serve/writes/row_changes.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "pgwire/replies.h"
#include "serve/writes/new_rows.h"
#include "serve/writes/write_plan.h"

namespace rs::serve {
namespace {
class RowChanger {
 public:
  RowChanger(const WriteCommand& command, const WritePlan& plan, PendingRows* pending,
             const PendingRows::Committed& views)
      : conflicts(input_of_table(*plan.table(), true)),
        changed(input_of_table(*plan.table(), false)),
        command_(command),
        plan_(plan),
        table_(plan.table()),
        pending_(*pending),
        views_(views) {}

  InputRows conflicts, changed;  // The inputs of the queries for ON CONFLICT and RETURNING.
  uint64_t count = 0;

  Status insert(std::span<const rows::Value> values) {
    using enum WriteCommand::OnConflict;
    RS_ASSIGN_OR_RETURN(row, table_->row_of(values));
    if (table_->key().empty()) {
      RS_RETURN_IF_ERROR(pending_.append(table_, row));
      return note_change(values);
    }
    WritableTable::Key key = table_->key_of(values);
    if (command_.on_conflict == kUpdate && !proposed_keys_.insert(key.bytes).second)
      return pgwire::sql_error(
          ErrorId::kRowRefused, "21000",
          "ON CONFLICT DO UPDATE cannot change a row twice, but the key " + table_->key_text(values) + " appears again",
          "give each key only once in a statement");
    RS_ASSIGN_OR_RETURN(former, pending_.find(table_, key, views_));
    if (!former) {
      RS_RETURN_IF_ERROR(pending_.put(table_, std::move(key), former, std::move(row), views_));
      return note_change(values);
    }
    if (command_.on_conflict != kUpdate) return command_.on_conflict == kSkip ? Ok() : repeated_key(values);
    std::vector<rows::Value> both = table_->values_of(*former);
    both.append_range(values);
    return conflicts.add(both);
  }

  // It takes a row of WritePlan::change_query(). A join may give a key again, and the first of its rows then counts.
  Status change(std::span<const rows::Value> result) {
    const std::vector<uint32_t>& key_columns = table_->key();
    std::vector<rows::Value> values(table_->types().size());
    for (size_t i = 0; i < key_columns.size(); ++i) values[key_columns[i]] = result[i];
    WritableTable::Key key = table_->key_of(values);
    if (!command_.other_tables.empty() && !proposed_keys_.insert(key.bytes).second) return Ok();
    RS_ASSIGN_OR_RETURN(former, pending_.find(table_, key, views_));
    if (!former) return make_error(ErrorId::kViewFile, "the view of " + table_->name() + " has lost a row");
    values = table_->values_of(*former);
    for (size_t i = 0; i < command_.assignments.size(); ++i)
      values[plan_.assigned_columns()[i]] = result[key_columns.size() + i];
    std::string row;
    if (!command_.assignments.empty()) {
      RS_ASSIGN_OR_RETURN(updated, table_->row_of(values));
      (table_->key_of(values).bytes == key.bytes ? row : moved_rows_.emplace_back()) = std::move(updated);
    }
    RS_RETURN_IF_ERROR(note_change(values));
    return pending_.put(table_, std::move(key), former, std::move(row), views_);
  }

  // Rows get their new keys when all have left their old ones, so that SET id = id + 1 works in any order.
  Status insert_moved_rows() {
    for (std::string& row : moved_rows_) {
      WritableTable::Key key = table_->key_of(table_->values_of(row));
      RS_ASSIGN_OR_RETURN(former, pending_.find(table_, key, views_));
      if (former) return repeated_key(table_->values_of(row));
      RS_RETURN_IF_ERROR(pending_.put(table_, std::move(key), former, std::move(row), views_));
    }
    return Ok();
  }

 private:
  Status note_change(std::span<const rows::Value> values) {
    ++count;
    return command_.returning.empty() ? Ok() : changed.add(values);
  }

  Status repeated_key(std::span<const rows::Value> values) const {
    return pgwire::sql_error(
        ErrorId::kRowRefused, "23505",
        absl::StrCat("duplicate key: ", table_->name(), " already has a row with ", table_->key_text(values)),
        command_.kind == WriteCommand::Kind::kInsert && command_.assignments.empty()
            ? "to skip or replace that row, add ON CONFLICT"
            : "");
  }

  const WriteCommand& command_;
  const WritePlan& plan_;
  const std::shared_ptr<WritableTable>& table_;
  PendingRows& pending_;
  const PendingRows::Committed& views_;
  absl::flat_hash_set<std::string> proposed_keys_;
  std::vector<std::string> moved_rows_;
};

std::string tag_of_write(WriteCommand::Kind kind, uint64_t rows) {
  constexpr const char* kTags[] = {"INSERT 0 ", "UPDATE ", "DELETE ", "", "COPY "};
  return kind == WriteCommand::Kind::kTruncate ? "TRUNCATE TABLE"
                                               : absl::StrCat(kTags[static_cast<size_t>(kind)], rows);
}

StatusOr<std::string> all_lines(SpooledRows* rows) {
  for (std::string lines; lines.size() <= 2 * kMostWrittenBytes;) {
    RS_ASSIGN_OR_RETURN(line, rows->next_line());
    if (line.empty()) return lines;
    lines.append(line).push_back('\n');
  }
  return transaction_too_large();
}
}  // namespace

InputRows input_of_table(const WritableTable& table, bool has_excluded) {
  InputRows input{table.types()};
  for (const DataType& column : has_excluded ? table.types() : std::vector<DataType>())
    input.columns.push_back(column.named(std::string(kExcludedPrefix) + column.name));
  return input;
}

StatusOr<WriteResult> change_rows(const Command& command, const QueryParameters& parameters, std::string_view copied,
                                  WriteQueries* queries, PendingRows* pending, const PendingRows::Committed& views) {
  using enum WriteCommand::Kind;
  const WriteCommand& write = *command.write;
  RS_ASSIGN_OR_RETURN(table, queries->table(write.table, write.verb()));
  RS_ASSIGN_OR_RETURN(plan, WritePlan::of(write, std::move(table)));
  for (size_t i = 0; i < write.assignments.size(); ++i)
    RS_RETURN_IF_ERROR(check_constant(write.assignments[i].value, plan.table()->types()[plan.assigned_columns()[i]]));
  RowChanger changer(write, plan, pending, views);
  const auto insert = std::bind_front(&RowChanger::insert, &changer);
  if (write.kind == kInsert) RS_RETURN_IF_ERROR(inserted_rows(write, plan, parameters, queries, insert));
  if (write.kind == kCopy) RS_RETURN_IF_ERROR(copied_rows(copied, command.copy.value(), plan, queries, insert));
  if (const bool inserts = write.kind == kInsert || write.kind == kCopy; !inserts || changer.conflicts.count > 0) {
    RS_ASSIGN_OR_RETURN(rows, queries->run(plan.change_query(), inserts ? &changer.conflicts : nullptr, parameters));
    RS_RETURN_IF_ERROR(rows.for_each(std::bind_front(&RowChanger::change, &changer)));
    RS_RETURN_IF_ERROR(changer.insert_moved_rows());
  }
  WriteResult result{tag_of_write(write.kind, changer.count)};
  if (write.returning.empty()) return result;
  RS_ASSIGN_OR_RETURN(returned, queries->run(plan.returning_query(), &changer.changed, parameters));
  RS_ASSIGN_OR_RETURN(lines, all_lines(returned.rows.get()));
  result.returned = std::move(lines);
  return result;
}
}  // namespace rs::serve
