// Follows event time through a pipeline, and decides where a watermark comes from (docs/internals/design.md, T1 and
// T7).
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "operators/planning/event_time.h"
#include "operators/planning/time_use.h"
#include "plan/edge.h"
#include "plan/job.h"
#include "plan/lowering/time_spread.h"

namespace rs {
constexpr ClockSpec kDefaultClock = {.delay_micros = kDefaultDelayMicros, .idle_micros = 60'000'000};

class TimeFlow {
 public:
  TimeFlow(const SourceSpec& source, size_t files, const Rules& rules);

  // True if the rows are those of a single partition, in its order.
  bool is_one_partition() const { return is_one_partition_; }
  void mix() { is_one_partition_ = false; }
  // True if the next timed stage needs a clock, and the rows have left the source tasks.
  bool needs_clock_task(const Edge& rows, const std::optional<TimeUse>& use) const {
    return is_revised_ && !in_source_ && needs_clock(ends_, rows, usable(use));
  }
  OutputSpec output_to_clock_task() const { return {.ends_with_job = !prompt_}; }

  // True if the stage that gets these rows learns of their end.
  bool ends_before_job() const { return ends_ && prompt_; }
  // `ends` describes the part of `rows` that comes by one path. A finite part of endless rows, such as a backfill, gets
  // no clock: it holds the watermark back until it ends, so none of it is late.
  static bool needs_clock(bool ends, const Edge& rows, const std::optional<TimeUse>& use);

  void pass_program();  // One that runs for the whole stream, and is the source of the next segment.
  // A task that is no source. With `prompt` it emits in each epoch all that follows from the input so far.
  void pass_task(bool prompt);
  // Adds the warnings for a stage in event time that these rows are about to enter.
  void warn(const StageSpec& stage, const Edge& rows, const TimeUse& use, std::vector<std::string>* notes);
  // Sets the watermark of the output that feeds a timed stage, and passes that stage. Returns a sentence for --plan,
  // or an empty one.
  std::string enter_timed_stage(const Edge& rows, const std::optional<TimeUse>& wanted, OutputSpec* output);
  void merge(const TimeFlow& other);  // Both have entered the same tasks.
  void join(const TimeFlow& right);   // The same for the inputs of a join.
  // With Rules::holds_watermarks, the planner tells it of each stage that the rows leave.
  TimeSpread& spread() { return spread_; }

 private:
  std::optional<TimeUse> usable(std::optional<TimeUse> use) const;
  std::string describe(const ClockSpec& clock) const;

  bool is_revised_, piped_, ends_, is_one_partition_;
  bool in_source_ = true, after_program_ = false;
  bool prompt_ = true;      // No row follows the end of the input, or the last timed stage's end of time.
  bool has_clock_ = false;  // The watermark takes other values than kNoWatermark and kEndOfTime.
  TimeSpread spread_;
  std::set<int64_t> delays_;  // Those that the user has given to the clocks so far.
};
}  // namespace rs
