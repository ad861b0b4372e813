// The quantiles of a frame.
#include <cmath>
#include <map>
#include <utility>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/removable.h"
#include "operators/over/frame_aggregate.h"
#include "operators/over/spilled_rows.h"
#include "operators/weighted/sender.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
using rows::Value;

// Counts each different value, and keeps a cursor at the last result. A row moves the result by at most one place.
class FrameQuantile final : public FrameAggregate {
 public:
  FrameQuantile(const WindowCall& call, Scratch* scratch)
      : call_(call), kind_(call.aggregate()->kind), scratch_(scratch) {}

  void add(const FrameRow& row) override {
    if (const Value number = units_.count(row.value, 1); !number.is_null()) insert(real_of(number), 1);
  }

  void remove(const FrameRow& row) override {
    const Value number = units_.count(row.value, -1);
    if (number.is_null()) return;
    --total_;
    if (spilled_) return spilled_->add(real_of(number), -1);
    const auto found = counts_.find(real_of(number));
    RS_CHECK(found != counts_.end(), "the row has been added");
    if (NanLast()(found->first, cursor_->first)) --below_;
    if (--found->second > 0) return;
    if (found == cursor_ && found == counts_.begin()) {
      ++cursor_;
    } else if (found == cursor_) {
      below_ -= (--cursor_)->second;
    }
    counts_.erase(found);
  }

  std::optional<Value> result(rows::Arena* arena) override {
    if (total_ == 0) return Value();
    if (spilled_) return units_.apply(spilled_->quantile->result(arena).value_or(Value()));
    return units_.apply(
        stats::quantile_result(kind_, call_.number, total_, [this](uint64_t rank) { return value_at(rank); }));
  }
  size_t bytes() const override { return sizeof *this + counts_.size() * kNodeBytes; }

  void spill() override {
    if (spilled_ || scratch_ == nullptr) return;
    spilled_ = std::make_unique<Spilled>(Aggregation{.kind = kind_, .fraction = static_cast<uint32_t>(call_.number)},
                                         scratch_);
    for (const auto& [real, count] : std::exchange(counts_, {})) spilled_->add(real, static_cast<int64_t>(count));
  }
  uint64_t disk_bytes() const override { return spilled_ ? spilled_->values.row_bytes() : 0; }
  Status status() override { return spilled_ ? spilled_->values.status() : Ok(); }

  void write(PieceWriter* out) override {
    const auto put_value = [out](double real, uint64_t count) {
      put_fixed(out->next(), real);
      put_varint(out->next(), count);
    };
    units_.write(out->next());
    put_varint(out->next(), spilled_ ? spilled_->values.size() : counts_.size());
    for (const auto& [real, count] : counts_) put_value(real, count);
    if (!spilled_) return;
    spilled_->values.for_each([&](std::string_view row, int64_t count) {
      put_value(stats::real_of(weighted::read_sortable(row.substr(1))), static_cast<uint64_t>(count));
    });
  }
  bool read(PieceReader& in) override {
    units_.read(in.next());
    for (uint64_t left = in.next().varint(); left > 0 && in.ok(); --left) {
      const auto real = in.next().fixed<double>();
      const uint64_t count = in.next().varint();
      if (count == 0) return false;
      insert(real, count);
    }
    return in.ok();
  }

 private:
  static constexpr size_t kNodeBytes = 64;
  struct NanLast {
    bool operator()(double a, double b) const { return !std::isnan(a) && (std::isnan(b) || a < b); }
  };
  using Counts = std::map<double, uint64_t, NanLast>;

  // The quantile of weighted rows serves a frame that exceeds memory. It gets the numbers without their units.
  struct Spilled {
    Spilled(Aggregation of_call, Scratch* scratch) : aggregation(std::move(of_call)), values(scratch) {}
    void add(double real, int64_t weight) const { quantile->add(Value::of_float(real), {}, weight, nullptr); }
    const Aggregation aggregation;
    SpilledRows values;
    const std::unique_ptr<weighted::GroupAggregate> quantile = weighted::make_group_quantile(aggregation, 0, &values);
  };

  static double real_of(const Value& number) { return rows::to_double(number) + 0.0; }  // The sum is never -0.

  void insert(double real, uint64_t count) {
    if (SpilledRows::is_due(scratch_, counts_.size() * kNodeBytes)) spill();
    total_ += count;
    if (spilled_) return spilled_->add(real, static_cast<int64_t>(count));
    counts_[real] += count;
    if (total_ == count) cursor_ = counts_.begin();
    if (NanLast()(real, cursor_->first)) below_ += count;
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
  Scratch* const scratch_;
  stats::UnitCounts units_;
  std::unique_ptr<Spilled> spilled_;  // It replaces counts_, cursor_ and below_.
  Counts counts_;
  Counts::iterator cursor_;         // It is valid unless there are no values.
  uint64_t total_ = 0, below_ = 0;  // The number of all values, and of those before the cursor.
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_quantile(const WindowCall& call, Scratch* scratch) {
  return std::make_unique<FrameQuantile>(call, scratch);
}
}  // namespace rs::over
