#include "operators/over/sliding_frame.h"

#include <algorithm>

#include "base/check.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"

namespace rs::over {
namespace {
// The number to which a RANGE adds its offset, or null.
rows::Value range_number(const rows::Value& value) {
  if (value.type == rows::Type::kTime || value.type == rows::Type::kDuration)
    return rows::Value::of_integer(value.integer);
  return value.is_number() ? rows::without_spelling(value) : rows::Value();
}

rows::Value shifted(const rows::Value& number, const aggregate::Decimal& offset) {
  if (number.type != rows::Type::kFloat) {
    aggregate::Decimal sum = rows::to_decimal(number);
    if (aggregate::add_decimal(&sum, offset)) return rows::exact_value(sum);
  }
  return rows::Value::of_float(rows::to_double(number) + rows::to_double(rows::exact_value(offset)));
}
}  // namespace

SlidingFrame::SlidingFrame(const OverSpec& spec, const WindowCall& call, Scratch* scratch)
    : spec_(spec),
      call_(call),
      scratch_(scratch),
      aggregate_(call.has_aggregate() ? make_frame_aggregate(call, scratch) : nullptr) {}

// Returns the first row from `from` on that lies at the bound or after it. For an end, it must lie after it.
uint64_t SlidingFrame::seek(const Bound& bound, bool is_end, uint64_t from, uint64_t row, OrderedRows* rows,
                            rows::Arena* arena) {
  const uint64_t size = rows->size();
  const int beyond = is_end ? 1 : 0;
  RS_CHECK(from <= size && row < size, "the frame lies within the rows");
  if (!bound.is_bounded()) return is_end ? size : from;
  if (bound.unit == Bound::Unit::kRows)
    return std::clamp<int64_t>(static_cast<int64_t>(row) + bound.offset + beyond, static_cast<int64_t>(from),
                               static_cast<int64_t>(size));
  const rows::Value own = bound.is_range() ? range_number(rows->value(row, spec_.range, arena)) : rows::Value();
  // The range of a row without a value, or with an infinite time, consists of its peers.
  if (own.is_null() || (bound.unit == Bound::Unit::kTime && rows::is_infinite_time(own.integer))) {
    const int64_t group = rows->group(row) + (bound.is_range() ? 0 : bound.offset) + beyond;
    if (rows->last_group() < group) return size;
    while (from < size && rows->group(from) < group) ++from;
    return from;
  }
  const OrderColumn& order = spec_.order.front();
  const rows::Value limit = bound.limit ? range_number(rows->value(row, bound.limit, arena))
                                        : shifted(own, {order.descending ? -bound.offset : bound.offset, bound.scale});
  if (limit.is_null()) return from;  // The rows could not be read.
  for (; from < size; ++from) {
    arena->clear();
    const rows::Value number = range_number(rows->value(from, spec_.range, arena));
    const int place = number.is_null() ? (order.nulls_first ? -1 : 1)
                                       : rows::compare_numbers(number, limit) * (order.descending ? -1 : 1);
    if (place >= beyond) break;
  }
  return from;
}

void SlidingFrame::change(uint64_t row, bool adds, OrderedRows* rows, rows::Arena* arena) {
  arena->clear();
  if (call_.filter && !rows->value(row, call_.filter, arena).is_true()) return;
  const FrameRow arguments{row, rows->value(row, call_.value, arena), rows->value(row, call_.rank, arena), arena};
  if (!rows->status().ok()) return;
  if (call_.skips_nulls && rows::is_missing(arguments.value)) return;
  if (call_.rank && rows::is_missing(arguments.rank)) return;
  has_result_ = false;
  adds ? aggregate_->add(arguments) : aggregate_->remove(arguments);
}

void SlidingFrame::rewind_if_needed(uint64_t row, OrderedRows* rows, rows::Arena* arena) {
  const Bound& start = call_.start;
  if (start.limit) {
    const Bound earliest{Bound::Unit::kTime, start.offset - start.margin};
    earliest_start_ = std::min(start_, seek(earliest, false, earliest_start_, row, rows, arena));
  }
  const uint64_t first = first_needed_row();
  const bool start_recedes = start_ > first && seek(start, false, start_ - 1, row, rows, arena) < start_;
  const bool end_recedes = call_.end.limit && end_ > start_ && seek(call_.end, true, end_ - 1, row, rows, arena) < end_;
  if (!start_recedes && !end_recedes) return;
  if (aggregate_ && !aggregate_->status().ok()) return;  // The partition must still see that error.
  if (aggregate_) aggregate_ = make_frame_aggregate(call_, scratch_);
  start_ = added_ = end_ = first;
  has_result_ = false;
}

int64_t SlidingFrame::move_to(uint64_t row, OrderedRows* rows, rows::Arena* arena) {
  if (is_settled()) return kNoWatermark;
  if (call_.start.limit || call_.end.limit) rewind_if_needed(row, rows, arena);
  const uint64_t start = seek(call_.start, false, start_, row, rows, arena);
  for (; aggregate_ && start_ < std::min(start, added_); ++start_) change(start_, false, rows, arena);
  start_ = start;
  end_ = seek(call_.end, true, std::max(end_, start), row, rows, arena);
  added_ = aggregate_ ? std::max(added_, start) : end_;
  for (; added_ < end_ && !is_full(); ++added_) change(added_, true, rows, arena);
  if (call_.needs_row_count()) return kAfterAllRows;
  return is_full() || end_ < rows->size() ? kNoWatermark : completed_at(row, rows, arena);
}

// REQUIRES: the frame reaches the last known row.
int64_t SlidingFrame::completed_at(uint64_t row, OrderedRows* rows, rows::Arena* arena) const {
  const Bound& end = call_.end;
  if (end.unit == Bound::Unit::kRows)
    return static_cast<int64_t>(row) + end.offset < static_cast<int64_t>(rows->size()) ? kNoWatermark : kAfterAllRows;
  if (!end.is_bounded() || spec_.mode != OverSpec::Mode::kEventTime) return kAfterAllRows;
  if (end.limit) return rows->value(row, end.limit, arena).integer + 1;
  if (end.unit == Bound::Unit::kTime) return rows->value(row, spec_.range, arena).integer + end.offset + 1;
  const bool ends_with_last_peers =
      end.unit == Bound::Unit::kGroups ? rows->group(row) + end.offset <= rows->last_group() : end.offset <= 0;
  return ends_with_last_peers ? rows->last_time() + 1 : kAfterAllRows;
}

uint64_t SlidingFrame::first_needed_row() const {
  if (is_settled()) return UINT64_MAX;
  if (call_.start.limit) return earliest_start_;
  return call_.start.is_bounded() ? start_ : added_;
}

bool SlidingFrame::put_result(uint64_t row, OrderedRows* rows, rows::Arena* arena, std::string* out) {
  RS_CHECK(aggregate_ != nullptr, "the partition computes the ranking functions");
  if (call_.fallback && aggregate_->lacks_row()) {
    rows::put_typed(rows->value(row, call_.fallback, arena), out);
    return true;
  }
  if (!has_result_) {
    const std::optional<rows::Value> value = aggregate_->result(arena);
    if (!value) return false;
    result_.clear();
    rows::put_typed(*value, &result_);
    has_result_ = true;
  }
  out->append(result_);
  return true;
}

bool SlidingFrame::writes_aggregate(const OrderedRows& rows) const {
  return aggregate_ && (!call_.start.is_bounded() || (rows.can_omit_rows() && aggregate_->can_write_moving_frame()));
}

std::optional<std::array<uint64_t, 2>> SlidingFrame::places(const OrderedRows& rows) const {
  if (!rows.can_omit_rows() || !writes_aggregate(rows) || is_settled() || call_.start.limit || call_.end.limit)
    return std::nullopt;
  return std::array{first_needed_row(), end_};
}

void SlidingFrame::write(const OrderedRows& rows, PieceWriter* out) const {
  const bool adds_again = call_.start.is_bounded() && !writes_aggregate(rows);
  for (const uint64_t index : {start_, adds_again ? start_ : added_, end_}) put_varint(out->next(), index);
  if (call_.start.limit) put_varint(out->next(), earliest_start_);
  if (writes_aggregate(rows)) aggregate_->write(out);
}

void SlidingFrame::write_signature(uint64_t rows, PieceWriter* out) const {
  const bool moves = call_.start.is_bounded();
  if (aggregate_ && !moves) aggregate_->write_signature(out);
  if (is_settled()) return;
  for (const uint64_t index : {moves ? start_ : added_, end_, first_needed_row()})
    put_varint(out->next(), rows - index);
}

bool SlidingFrame::read(PieceReader& in, OrderedRows* rows) {
  for (uint64_t* const index : {&start_, &added_, &end_}) *index = in.next().varint();
  if (call_.start.limit) earliest_start_ = in.next().varint();
  if (writes_aggregate(*rows) && !aggregate_->read(in)) return false;
  return earliest_start_ <= start_ && start_ <= added_ && added_ <= end_ && end_ <= rows->size() &&
         (first_needed_row() >= rows->buffer().first() || places(*rows));
}
}  // namespace rs::over
