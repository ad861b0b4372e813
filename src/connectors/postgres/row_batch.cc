#include "connectors/postgres/row_batch.h"

#include <algorithm>
#include <functional>

#include "base/check.h"

namespace rs::postgres {
namespace {
// These bound the memory of a batch, and the time for which the server is silent.
constexpr size_t kBatchBytes = 4u << 20, kBatchCells = 1u << 18, kBatchRows = 1u << 15;
}  // namespace

RowBatch::RowBatch(RowReader* reader)
    : reader_(*reader),
      mapping_(reader->mapping()),
      width_(reader->columns().size()),
      is_key_(width_),
      next_(width_),
      replaced_(width_) {
  for (const TableMapping::KeyColumn& key : mapping_.key) is_key_[key.column] = 1;
}

Status RowBatch::add() {
  RS_RETURN_IF_ERROR(read_cells());
  added_cells_ += width_;
  spelling_.clear();
  if (!mapping_.key.empty()) {
    reader_.put_key_spelling(&spelling_);
    const auto [last, is_new] = last_of_key_.try_emplace(spelling_, LastRow{size()});
    if (!is_new && can_merge_into(last->second)) {
      for (size_t column = 0; column < width_; ++column) {
        if (next_[column].kind == Cell::Kind::kAbsent || is_key_[column] != 0) continue;
        Cell& cell = cells_[last->second.row * width_ + column];
        if (cell.kind != Cell::Kind::kAbsent) replaced_[column].push_back(cell);
        cell = next_[column];
      }
      return Ok();
    }
    last->second = {size(), is_new};
  }
  cells_.insert(cells_.end(), next_.begin(), next_.end());
  spellings_.push_back(std::hash<std::string>()(spelling_));
  return Ok();
}

void RowBatch::add_key() {
  RS_CHECK(!mapping_.key.empty() && last_of_key_.empty(), "the batch has only keys");
  if (!read_key_cells().ok()) return;
  added_cells_ += width_;
  spelling_.clear();
  reader_.put_key_spelling(&spelling_);
  cells_.insert(cells_.end(), next_.begin(), next_.end());
  spellings_.push_back(std::hash<std::string>()(spelling_));
}

void RowBatch::clear() {
  text_.clear();
  cells_.clear();
  spellings_.clear();
  last_of_key_.clear();
  for (std::vector<Cell>& cells : replaced_) cells.clear();
  added_cells_ = 0;
}

bool RowBatch::is_full() const {
  return text_.size() >= kBatchBytes || added_cells_ >= kBatchCells || size() >= kBatchRows;
}

void RowBatch::get_shape(size_t row, RowShape* shape) const {
  RS_CHECK(row < size(), "the batch has the row");
  shape->assign(width_, Presence::kValue);
  for (size_t column = 0; column < width_; ++column) {
    const Cell::Kind kind = cells_[row * width_ + column].kind;
    if (kind == Cell::Kind::kAbsent) (*shape)[column] = Presence::kAbsent;
    if (kind == Cell::Kind::kNull && is_key_[column] != 0) (*shape)[column] = Presence::kNullKey;
  }
}

std::vector<Field> RowBatch::replaced_values(uint32_t column) const {
  std::vector<Field> values;
  values.reserve(replaced_[column].size());
  for (const Cell& cell : replaced_[column]) values.push_back(field_of(cell));
  return values;
}

Status RowBatch::read_key_cells() {
  std::ranges::fill(next_, Cell());
  Field field;
  for (const TableMapping::KeyColumn& key : mapping_.key) {
    RS_RETURN_IF_ERROR(reader_.key_field(key, &field));
    next_[key.column] = store(field);
  }
  return Ok();
}

Status RowBatch::read_cells() {
  RS_RETURN_IF_ERROR(read_key_cells());
  Field field;
  bool is_empty = mapping_.key.empty();
  for (uint32_t column = 0; column < width_; ++column) {
    if (is_key_[column] != 0 || !reader_.has(column)) continue;
    RS_RETURN_IF_ERROR(reader_.field(column, &field));
    next_[column] = store(field);
    is_empty = false;
  }
  return is_empty ? empty_row_error() : Ok();
}

RowBatch::Cell RowBatch::store(Field field) {
  if (!field) return {.kind = Cell::Kind::kNull};
  RS_CHECK(text_.size() + field->size() <= UINT32_MAX, "a full batch is written, and a line has a limit");
  const Cell cell{static_cast<uint32_t>(text_.size()), static_cast<uint32_t>(field->size()), Cell::Kind::kText};
  text_.append(*field);
  return cell;
}

Field RowBatch::field_of(const Cell& cell) const {
  return cell.kind == Cell::Kind::kText ? Field(std::string_view(text_).substr(cell.begin, cell.size)) : std::nullopt;
}

// A merge must not hide that the table would reject the earlier row. A cast checks a replaced value, except for its
// length and for NOT NULL. A row that may be inserted must also do without the columns that only later rows have.
bool RowBatch::can_merge_into(const LastRow& last) const {
  if (mapping_.table.rows_interact || mapping_.table.checks_rows) return false;
  for (size_t column = 0; column < width_; ++column) {
    const Cell& cell = cells_[last.row * width_ + column];
    const bool is_absent = next_[column].kind == Cell::Kind::kAbsent;
    if (is_absent && cell.kind != Cell::Kind::kAbsent && mapping_.resets_columns) return false;
    if (is_absent || is_key_[column] != 0) continue;
    const TableColumn& definition = mapping_.table.columns[column];
    if (definition.is_fixed_identity || (cell.kind == Cell::Kind::kAbsent && last.may_insert) ||
        (cell.kind == Cell::Kind::kNull && definition.is_not_null) ||
        (definition.max_characters > 0 && cell.size > definition.max_characters))
      return false;
  }
  return true;
}
}  // namespace rs::postgres
