// The aggregates that pick or list values by their place in the frame. lag and lead are such picks too.
#include <algorithm>
#include <string>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/whole_lists.h"
#include "operators/over/frame_aggregate.h"
#include "operators/over/row_buffer.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
// Keeps the typed texts of the newest rows that it has been given. Only kFromEnd is given more than it needs, since
// the others are full after their n-th row.
class FrameValues final : public FrameAggregate {
 public:
  // A list has a limited size, and stays in memory.
  FrameValues(const WindowCall& call, Scratch* scratch)
      : call_(call), wanted_(static_cast<uint64_t>(call.number)), values_(is_list() ? nullptr : scratch, 1) {}

  void add(const FrameRow& row) override {
    RS_CHECK(!is_full(), "a full aggregate gets no rows");
    ++count_;
    typed_.clear();
    rows::put_typed(row.value, &typed_);
    keep(typed_);
    if (values_.size() > (call_.kind == Kind::kFromStart ? 1 : wanted_)) drop_oldest();
  }
  void remove(const FrameRow&) override {
    RS_CHECK(count_ > 0, "the row has been added");
    if (values_.size() > --count_) drop_oldest();
  }
  bool is_full() const override {
    return call_.kind != Kind::kFromEnd && (count_ >= wanted_ || (is_list() && text_bytes_ >= stats::kListBytes));
  }
  bool lacks_row() const override { return count_ < (is_list() ? 1 : wanted_); }

  std::optional<rows::Value> result(rows::Arena* arena) override {
    if (lacks_row()) return rows::Value();
    if (!is_list()) return rows::read_typed(values_.at(values_.first()), arena).value_or(rows::Value());
    if (is_whole_list() && count_ < wanted_ && is_full()) return std::nullopt;
    const auto typed_at = [this](size_t i) { return values_.at(values_.first() + i); };
    return stats::list_result(call_.aggregate()->kind, call_.separator, values_.size(), typed_at, arena);
  }
  size_t bytes() const override { return sizeof *this + values_.bytes() + typed_.capacity(); }
  void spill() override { values_.spill(); }
  uint64_t disk_bytes() const override { return values_.disk_bytes(); }
  Status status() override { return values_.status(); }

  bool can_write_moving_frame() const override { return true; }
  void write(PieceWriter* out) override { write_with(count_, out); }
  void write_signature(PieceWriter* out) override { write_with(std::min(count_, wanted_), out); }
  bool read(PieceReader& in) override {
    count_ = in.next().varint();
    for (uint64_t left = in.next().varint(); left > 0 && in.ok(); --left) keep(in.string());
    return in.ok() && (values_.size() == 0) == (count_ == 0);
  }

 private:
  using Kind = WindowCall::Kind;

  bool is_list() const { return call_.kind > Kind::kFromEnd; }
  bool is_whole_list() const {
    return call_.kind == Kind{stats::kWholeListFrame} || call_.kind == Kind{stats::kWholeTextFrame};
  }
  void write_with(uint64_t count, PieceWriter* out) {
    put_varint(out->next(), count);
    put_varint(out->next(), values_.size());
    for (uint64_t index = values_.first(); index < values_.end(); ++index) put_string(out->next(), values_.at(index));
  }
  void keep(std::string_view typed) {
    text_bytes_ += typed.size();
    values_.push(typed);
  }
  void drop_oldest() {
    text_bytes_ -= values_.at(values_.first()).size();
    values_.drop_before(values_.first() + 1);
  }

  const WindowCall& call_;
  const uint64_t wanted_;
  uint64_t count_ = 0;
  RowBuffer values_;
  std::string typed_;
  size_t text_bytes_ = 0;
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_values(const WindowCall& call, Scratch* scratch) {
  return std::make_unique<FrameValues>(call, scratch);
}
}  // namespace rs::over
