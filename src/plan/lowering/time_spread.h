// Bounds how far the times in rows can lie from the watermark that their last stage passes on
// (docs/internals/design.md, T7).
#pragma once
#include <cstdint>
#include <string>
#include <utility>

#include "operators/planning/time_use.h"
#include "plan/logical_plan.h"

namespace rs {
class TimeSpread {
 public:
  // How much older another event time of a row can be than the one that the last stage has followed. It is zero if
  // there is no bound.
  int64_t older_micros() const { return is_bounded() ? older_micros_ : 0; }
  bool is_bounded() const { return older_micros_ < kUnbounded; }
  // How far the stages have put the rows out of order. A clock for a time that they do not know adds this to its delay.
  int64_t disorder_micros() const { return disorder_micros_; }
  // The text of a stage that can keep rows until more of their key come, unless a warning has named it. Or empty.
  std::string take_waiting_stage() { return std::exchange(waiting_stage_, ""); }

  void follow(const TimeUse& use);      // The rows enter a stage in event time.
  void pass(const LogicalNode& stage);  // They leave it.
  void unite(const TimeSpread& other);  // Each row comes from one of the two.
  void join(const TimeSpread& other);   // Each row has the times of both.

 private:
  static constexpr int64_t kUnbounded = int64_t{1000} * 366 * 86'400 * 1'000'000;
  static void add(int64_t micros, int64_t* sum);
  void pass_join(const LogicalNode& stage);
  void pass_windows(const Timing& timing, const StatsSpec* stats);

  int64_t span_micros_ = 0;  // The greatest distance between two event times of one row.
  int64_t older_micros_ = 0, disorder_micros_ = 0;
  std::string waiting_stage_;
};
}  // namespace rs
