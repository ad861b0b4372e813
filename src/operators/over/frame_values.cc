// The aggregates that pick or list values by their place in the frame. lag and lead are such picks too.
#include <utility>

#include "base/check.h"
#include "operators/over/fifo.h"
#include "operators/over/frame_aggregate.h"
#include "operators/stats/aggregates.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
// Keeps the typed texts of the newest rows that it has been given. Only kFromEnd is given more than it needs, since
// the others are full after their n-th row.
class FrameValues final : public FrameAggregate {
 public:
  explicit FrameValues(const WindowCall& call) : call_(call), wanted_(static_cast<uint64_t>(call.number)) {}

  void add(const FrameRow& row) override {
    RS_CHECK(!is_full(), "a full aggregate gets no rows");
    ++count_;
    keep(typed_text(row.value));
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
    if (!is_list()) return rows::read_typed(values_.front(), arena).value_or(rows::Value());
    const auto typed_at = [this](size_t i) -> std::string_view { return values_.items()[i]; };
    return stats::list_result(call_.aggregate()->kind, call_.separator, values_.size(), typed_at, arena);
  }
  size_t bytes() const override { return sizeof *this + values_.bytes() + text_bytes_; }

  void write(std::string* out) const override {
    put_varint(out, count_);
    put_varint(out, values_.size());
    for (const std::string& typed : values_.items()) put_string(out, typed);
  }
  bool read(ByteReader& in) override {
    count_ = in.varint();
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) keep(std::string(in.string()));
    return in.ok() && values_.empty() == (count_ == 0);
  }

 private:
  using Kind = WindowCall::Kind;

  bool is_list() const { return call_.kind > Kind::kFromEnd; }
  void keep(std::string typed) {
    text_bytes_ += typed.size();
    values_.push_back(std::move(typed));
  }
  void drop_oldest() {
    text_bytes_ -= values_.front().size();
    values_.pop_front();
  }

  const WindowCall& call_;
  const uint64_t wanted_;
  uint64_t count_ = 0;
  Fifo<std::string> values_;
  size_t text_bytes_ = 0;
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_values(const WindowCall& call) {
  return std::make_unique<FrameValues>(call);
}
}  // namespace rs::over
