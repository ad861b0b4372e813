// The quantiles of a frame.
#include <cmath>
#include <iterator>
#include <map>

#include "base/check.h"
#include "operators/over/frame_aggregate.h"
#include "operators/stats/aggregates.h"
#include "operators/stats/removable.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::over {
namespace {
using rows::Value;

// Counts each different value, and keeps a cursor at the last result. A row moves the result by at most one place.
class FrameQuantile final : public FrameAggregate {
 public:
  explicit FrameQuantile(const WindowCall& call) : call_(call), kind_(call.aggregate()->kind) {}

  void add(const FrameRow& row) override {
    if (const Value number = units_.count(row.value, 1); !number.is_null()) insert(real_of(number), 1);
  }

  void remove(const FrameRow& row) override {
    const Value number = units_.count(row.value, -1);
    if (number.is_null()) return;
    const auto found = counts_.find(real_of(number));
    RS_CHECK(found != counts_.end(), "the row has been added");
    --total_;
    if (NanLast()(found->first, cursor_->first)) --below_;
    if (--found->second > 0) return;
    if (found == cursor_ && found == counts_.begin()) {
      ++cursor_;
    } else if (found == cursor_) {
      below_ -= (--cursor_)->second;
    }
    counts_.erase(found);
  }

  std::optional<Value> result(rows::Arena*) override {
    if (total_ == 0) return Value();
    return units_.apply(
        stats::quantile_result(kind_, call_.number, total_, [this](uint64_t rank) { return value_at(rank); }));
  }
  size_t bytes() const override { return sizeof *this + counts_.size() * kNodeBytes; }

  void write(std::string* out) const override {
    units_.write(out);
    put_varint(out, counts_.size());
    for (const auto& [real, count] : counts_) {
      put_fixed(out, real);
      put_varint(out, count);
    }
  }
  bool read(ByteReader& in) override {
    units_.read(in);
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const auto real = in.fixed<double>();
      insert(real, in.varint());
    }
    return in.ok();
  }

 private:
  static constexpr size_t kNodeBytes = 64;
  struct NanLast {
    bool operator()(double a, double b) const { return !std::isnan(a) && (std::isnan(b) || a < b); }
  };
  using Counts = std::map<double, uint64_t, NanLast>;

  static double real_of(const Value& number) { return rows::to_double(number) + 0.0; }  // The sum is never -0.

  void insert(double real, uint64_t count) {
    counts_[real] += count;
    if (total_ == 0) cursor_ = counts_.begin();
    if (NanLast()(real, cursor_->first)) below_ += count;
    total_ += count;
  }

  // Returns the value that has `rank` values before it.
  double value_at(uint64_t rank) {
    RS_CHECK(rank < total_, "the rank is that of a value");
    while (rank < below_) below_ -= (--cursor_)->second;
    for (; rank >= below_ + cursor_->second; ++cursor_) below_ += cursor_->second;
    return cursor_->first;
  }

  const WindowCall& call_;
  const Aggregation::Kind kind_;
  stats::UnitCounts units_;
  Counts counts_;
  Counts::iterator cursor_;         // It is valid unless there are no values.
  uint64_t total_ = 0, below_ = 0;  // The number of all values, and of those before the cursor.
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_quantile(const WindowCall& call) {
  return std::make_unique<FrameQuantile>(call);
}
}  // namespace rs::over
