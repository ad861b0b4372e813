#include "connectors/mysql/exact_snapshot.h"

#include <algorithm>

#include "base/error.h"
#include "base/variants.h"
#include "connectors/capture/table_review.h"

namespace rs::mysql {
namespace {
constexpr size_t kMostRecentBytes = 64u << 20, kBytesOfRecentValue = 48;

std::string key_of(const Cells& row, const std::vector<uint32_t>& columns) {
  std::string key;
  for (const uint32_t column : columns) put_string(&key, row[column].text);
  return key;
}
}  // namespace

StatusOr<std::vector<TableState>> ExactSnapshot::lock(std::span<const TableName> tables) {
  RS_ASSIGN_OR_RETURN(states, inexact_->lock(tables));
  for (const TableName& name : tables) {
    const TableState* const state = postgres::find_table(states, name);
    RecentRows& recent = recent_[name] = {};
    for (uint32_t i = 0; state != nullptr && i < state->columns.size(); ++i) {
      recent.columns.push_back(state->columns[i].name);
      if (state->columns[i].place_in_key > 0) recent.key.push_back(i);
    }
  }
  return std::move(states);
}

bool ExactSnapshot::add_change(const Relation& relation, const postgres::StreamMessage& change) {
  const auto found = recent_.find(relation.name);
  if (found == recent_.end() || broken(Variant::kMysqlOmitsRecentRows)) return true;
  RecentRows& recent = found->second;
  if (!std::ranges::equal(relation.columns, recent.columns, {}, &SourceColumn::name)) return false;
  if (!change.old_row.empty()) recent.rows[key_of(change.old_row, recent.key)].reset();
  Row row;
  for (const Cell& cell : change.new_row) {
    cell.kind == Cell::Kind::kText ? row.emplace_back(cell.text) : row.emplace_back();
    bytes_ += cell.text.size();
  }
  bytes_ += kBytesOfRecentValue * (row.size() + 2);
  if (!row.empty()) recent.rows[key_of(change.new_row, recent.key)] = std::move(row);
  return bytes_ <= kMostRecentBytes;
}

Status ExactSnapshot::start_copy(const SourceTable& table, const std::vector<std::string>& after) {
  table_ = table;
  of_table_ = &recent_.at(table.name);
  unsent_ = of_table_->rows.begin();
  const std::vector<std::string>& names = of_table_->columns;
  places_.clear();
  for (const SourceColumn& column : table.columns)
    places_.push_back(static_cast<size_t>(std::ranges::find(names, column.name) - names.begin()));
  if (std::ranges::contains(places_, names.size()))
    return make_error(ErrorId::kServerAway, table.text() + " was altered before it could be copied");
  key_ = table.key;
  std::ranges::sort(key_, {}, [this](uint32_t column) { return places_[column]; });
  return inexact_->start_copy(table, after);
}

// The recent rows come first. A copy that continues after a key has therefore sent those below it.
StatusOr<postgres::Copied> ExactSnapshot::next_row(Cells* row) {
  using postgres::Copied;
  while (unsent_ != of_table_->rows.end()) {
    const std::optional<Row>& recent = (unsent_++)->second;
    if (!recent) continue;
    row->clear();
    for (const size_t place : places_) row->push_back((*recent)[place] ? cell_of(*(*recent)[place]) : Cell());
    return checked(Copied::kUnorderedRow, *row);
  }
  while (true) {
    RS_ASSIGN_OR_RETURN(copied, inexact_->next_row(row));
    if (copied == Copied::kNothing || copied == Copied::kEnd) return copied;
    if (of_table_->rows.empty() || !of_table_->rows.contains(key_of(*row, key_))) return checked(copied, *row);
  }
}

StatusOr<postgres::Copied> ExactSnapshot::checked(postgres::Copied copied, const Cells& row) const {
  for (const uint32_t column : key_)
    if (row[column].kind != Cell::Kind::kText)
      return postgres::table_changed(
          table_, "has a date such as 0000-00-00 in the column " + table_.columns[column].name + " of its key",
          "give those rows real dates, and resume the job");
  return copied;
}
}  // namespace rs::mysql
