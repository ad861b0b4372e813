// The aggregates that pick or list values by their place in the frame. lag and lead are such picks too.
#include <utility>

#include "base/check.h"
#include "operators/over/fifo.h"
#include "operators/over/frame_aggregate.h"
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
    return call_.kind != Kind::kFromEnd && (count_ >= wanted_ || (is_list() && text_bytes_ >= kListBytes));
  }
  bool lacks_row() const override { return count_ < (is_list() ? 1 : wanted_); }

  std::optional<rows::Value> result(rows::Arena* arena) override {
    if (lacks_row()) return rows::Value();
    const auto read = [arena](const std::string& typed) {
      return rows::read_typed(typed, arena).value_or(rows::Value());
    };
    if (!is_list()) return read(values_.front());
    const bool is_array = call_.kind == Kind::kList;
    std::string text = is_array ? "[" : "";
    for (const std::string& typed : values_.items()) {
      if (&typed != &values_.front()) text += is_array ? std::string_view(",") : std::string_view(call_.separator);
      if (is_array)
        rows::put_json(read(typed), &text);
      else
        text += rows::to_text(read(typed), arena);
    }
    if (is_array) text += ']';
    return is_array ? rows::Value::of_json(arena->copy(text)) : rows::Value::of_text(arena->copy(text));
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
  static constexpr size_t kListBytes = size_t{1} << 20;  // As in `stats`.

  bool is_list() const { return call_.kind >= Kind::kList; }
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
