#include "connectors/postgres/cutover/change_window.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/error.h"

namespace rs::postgres {
namespace {
constexpr size_t kMostWindowBytes = 512u << 20;
}  // namespace

Status ChangeWindow::take(std::string_view message) {
  using enum StreamMessage::Kind;
  if (!decode_stream_message(message, &message_)) return sql_.unexpected_response();
  switch (message_.kind) {
    case kKeepalive:
    case kBegin:
      is_complete_ |= !is_in_transaction_ && message_.lsn >= end_;
      is_in_transaction_ |= message_.kind == kBegin;
      return Ok();
    case kCommit:
      is_in_transaction_ = false;
      transactions.push_back(std::exchange(open_, {}));
      commits.push_back(message_.lsn);
      return Ok();
    case kRelation:
      return take_relation();
    case kInsert:
    case kUpdate:
    case kDelete:
      return take_change();
    default:  // The locks of the snapshot keep the tables from being truncated.
      return Ok();
  }
}

Status ChangeWindow::take_relation() {
  const uint32_t oid = message_.tables.at(0);
  const auto table = std::ranges::find(tables_, oid, [](const ComparedTable& each) { return each.pair.source.oid; });
  if (table == tables_.end() || table->columns.empty()) return Ok();
  Layout layout{static_cast<size_t>(table - tables_.begin()), message_.columns.size()};
  for (const ComparedTable::Column& column : table->columns) {
    const auto found = std::ranges::find(message_.columns, column.name, &StreamMessage::Column::name);
    if (found == message_.columns.end())
      return make_error(ErrorId::kNotCompared,
                        "table " + table->pair.source.name.text() + " or its publication was altered meanwhile",
                        {{"next", "repeat the command"}});
    layout.places.push_back(static_cast<size_t>(found - message_.columns.begin()));
  }
  layouts_[oid] = std::move(layout);
  return Ok();
}

// An update that keeps its key has no old row.
Status ChangeWindow::take_change() {
  const auto layout = layouts_.find(message_.tables.at(0));
  if (layout == layouts_.end()) return Ok();
  RS_ASSIGN_OR_RETURN(old_row, row_of(layout->second, message_.old_row));
  RS_ASSIGN_OR_RETURN(new_row, row_of(layout->second, message_.new_row));
  if (message_.kind == StreamMessage::Kind::kUpdate && old_row.empty()) old_row = new_row;
  open_.push_back({layout->second.table, std::move(old_row), std::move(new_row)});
  if (bytes_ <= kMostWindowBytes) return Ok();
  return make_error(ErrorId::kNotCompared, "the source has changed too much while the job was catching up",
                    {{"next", "repeat the command when the source is quieter, or compare fewer tables with except="}});
}

StatusOr<OwnedRow> ChangeWindow::row_of(const Layout& layout, const Cells& cells) {
  OwnedRow row;
  if (cells.empty()) return row;
  if (cells.size() != layout.width) return sql_.unexpected_response();
  for (const ComparedTable::Column& column : tables_[layout.table].columns) {
    const Cell& sent = cells[layout.places[row.size()]];
    OwnedCell& cell = row.emplace_back(sent.kind, std::string(sent.text));
    bytes_ += 2 * (sizeof cell + cell.text.size());
    if (cell.kind != Cell::Kind::kText || column.source_form.empty()) continue;
    const std::string query = "SELECT " + absl::StrReplaceAll(column.source_form, {{"$0", "$1::text"}});
    RS_ASSIGN_OR_RETURN(formed, sql_.query(query, {cell.text}, 1));
    if (formed.size() != 1) return sql_.unexpected_response();
    cell.text = std::move(formed[0][0]);
  }
  return row;
}
}  // namespace rs::postgres
