#include "connectors/postgres/source/batch_builder.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/changes.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/source/row_lines.h"

namespace rs::postgres {
namespace {
Status table_truncated(const SourceTable& table) {
  return make_error(
      ErrorId::kTableChanged, table.text() + " was truncated",
      {{"note", "with truncate=delete after the URL, a truncation deletes all rows"}, {"next", kStartOver}});
}

bool has_whole_key(const SourceTable& table, const Cells& row) {
  return std::ranges::all_of(table.key, [&](uint32_t column) { return row[column].kind == Cell::Kind::kText; });
}
}  // namespace

Status malformed_stream() {
  return make_error(ErrorId::kServerRefused, "PostgreSQL sent a malformed message of logical replication");
}

BatchBuilder::BatchBuilder(const std::vector<SourceTable>* tables, bool is_holding)
    : tables_(*tables), parts_(tables->size()), is_holding_(is_holding) {
  RS_CHECK(!tables_.empty(), "a subscription has a table");
}

void BatchBuilder::add_row(size_t table, const Cells& row) {
  std::string& lines = parts_.at(table).lines;
  const size_t before = lines.size();
  put_row_line(tables_[table], row, &lines);
  bytes_ += lines.size() - before;
}

// Control lines take effect before the rows of their epoch, so the earlier rows of this batch are dropped here.
void BatchBuilder::clear(size_t table) {
  Part& part = parts_.at(table);
  RS_CHECK(bytes_ >= part.lines.size(), "all lines are counted");
  bytes_ -= part.lines.size();
  part.lines.clear();
  part.clears = true;
}

Status BatchBuilder::add_message(const StreamMessage& message) {
  for (size_t table = 0; table < tables_.size(); ++table) {
    if (std::ranges::count(message.tables, tables_[table].oid) == 0) continue;
    if (message.kind == StreamMessage::Kind::kRelation) {
      RS_RETURN_IF_ERROR(map_columns(table, message));
    } else if (message.kind != StreamMessage::Kind::kTruncate) {
      RS_RETURN_IF_ERROR(add_change(table, message));
    } else if (tables_[table].follows_truncate || tables_[table].is_partitioned) {
      clear(table);
    } else {
      return table_truncated(tables_[table]);
    }
  }
  return Ok();
}

// Columns that were added after the job first started are ignored, since the earlier rows would lack their default.
Status BatchBuilder::map_columns(size_t table, const StreamMessage& relation) {
  Part& part = parts_[table];
  part.width = relation.columns.size();
  part.places.clear();
  for (const SourceColumn& column : tables_[table].columns) {
    const auto found = std::ranges::find(relation.columns, std::string_view(column.name), &StreamMessage::Column::name);
    if (found == relation.columns.end()) return table_changed(tables_[table], "has lost its column " + column.name);
    if (found->type != column.type)
      return table_changed(tables_[table], "has another type in its column " + column.name);
    part.places.push_back(static_cast<size_t>(found - relation.columns.begin()));
  }
  return Ok();
}

Status BatchBuilder::add_change(size_t table, const StreamMessage& change) {
  const SourceTable& source = tables_[table];
  Part& part = parts_[table];
  const bool deletes = change.kind == StreamMessage::Kind::kDelete, has_old = deletes || !change.old_row.empty();
  if (part.places.size() != source.columns.size() || (has_old && change.old_row.size() != part.width) ||
      (!deletes && change.new_row.size() != part.width))
    return malformed_stream();
  old_row_.clear();
  new_row_.clear();
  for (const size_t place : part.places) {
    old_row_.push_back(has_old ? change.old_row[place] : Cell());
    new_row_.push_back(deletes ? Cell() : change.new_row[place]);
    if (new_row_.back().kind != Cell::Kind::kUnchanged) continue;
    if (old_row_.back().kind != Cell::Kind::kText)
      return table_changed(source, "has sent an update without a large value, because it lacks REPLICA IDENTITY FULL");
    new_row_.back() = old_row_.back();
  }
  if ((has_old && !has_whole_key(source, old_row_)) || (!deletes && !has_whole_key(source, new_row_)))
    return table_changed(source, "has another primary key or replica identity");
  const auto differs = [this](uint32_t column) { return old_row_[column] != new_row_[column]; };
  if (has_old && std::ranges::any_of(source.key, differs)) {
    const size_t before = part.lines.size();
    put_deletion_line(source, old_row_, &part.lines);
    bytes_ += part.lines.size() - before;
  }
  if (!deletes) add_row(table, new_row_);
  return Ok();
}

// The rows of a batch that releases are held too, or the older ones that it releases would replace them.
LineBatch BatchBuilder::take(bool holds, ReadPosition position) {
  LineBatch batch{.position = std::move(position)};
  for (Part& part : parts_) {
    std::string& lines = batch.lines.emplace_back(std::exchange(part.lines, {}));
    const size_t row_bytes = lines.size();
    const bool clears = std::exchange(part.clears, false);
    if (clears) lines.append(kDiscardLine).append(kClearLine);
    if ((holds || is_holding_) && !lines.empty()) lines.append(kHoldLine);
    if (!holds && (is_holding_ || clears)) lines.append(kReleaseLine);
    batch.has_controls |= lines.size() > row_bytes;
  }
  bytes_ = 0;
  is_holding_ = holds;
  return batch;
}
}  // namespace rs::postgres
