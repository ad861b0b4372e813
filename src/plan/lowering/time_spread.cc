#include "plan/lowering/time_spread.h"

#include <algorithm>
#include <cstdlib>

#include "base/check.h"
#include "operators/join/specs.h"
#include "operators/planning/event_time.h"
#include "operators/window/timed_spec.h"

namespace rs {
namespace {
// True if a value of the input can appear in the results.
bool repeats_values(const StatsSpec& stats) {
  using Kind = Aggregation::Kind;
  return !stats.keys.empty() || std::ranges::any_of(stats.aggregations, [](const Aggregation& each) {
    return each.kind == Kind::kMin || each.kind == Kind::kMax || each.kind >= Kind::kQuantile;
  });
}

// Tumbling windows leave in the order of their rows, but hopping ones repeat old rows after newer ones.
int64_t overlap_of(const rows::FixedWindows& windows) {
  return windows.size > windows.step ? windows.longest_micros() : 0;
}
}  // namespace

void TimeSpread::add(int64_t micros, int64_t* sum) {
  RS_CHECK(micros >= 0 && micros <= kUnbounded, "a span of time is added");
  *sum = std::min(*sum + micros, kUnbounded);
}

void TimeSpread::follow(const TimeUse& use) {
  RS_CHECK(use.is_event_time, "only event time has a watermark");
  if (use.lag_micros != kWithinWindow) older_micros_ = span_micros_;
}

void TimeSpread::pass(const LogicalNode& stage) {
  if (!stage.verb || stage.verb->timing().kind != ResultTiming::Kind::kEventTime) return;
  if (stage.stage.is_join()) pass_join(stage);
  if (const VerbFacts facts = stage.verb->facts(); facts.timing != nullptr)
    pass_windows(*facts.timing, facts.aggregates);
  const ResultTiming timing = stage.verb->timing();
  if (timing.keeps_old_times && !timing.has_windows) waiting_stage_ = stage.stage.text;
}

// A pair leaves as soon as its second row has come, which can be a delay ahead of the watermark.
void TimeSpread::pass_join(const LogicalNode& stage) {
  const JoinSpec& spec = dynamic_cast<const JoinVerb&>(*stage.verb).spec;
  if (spec.as_of != AsOf::kNo) return add(spec.table_delay_micros + spec.table_idle_micros, &disorder_micros_);
  if (spec.windows) {
    add(spec.windows->longest_micros(), &span_micros_);
    add(overlap_of(*spec.windows), &disorder_micros_);
    return;
  }
  const int64_t within = spec.within_micros.value(), reach = within + std::abs(spec.shift_micros);
  const TimeOptions& options = stage.timed.value().uses.at(0).value().options;
  add(reach, &span_micros_);
  add(std::max(2 * within, reach) + options.delay_micros.value_or(kDefaultDelayMicros), &disorder_micros_);
}

void TimeSpread::pass_windows(const Timing& timing, const StatsSpec* stats) {
  RS_CHECK(timing.adds_bounds(), "the stage has windows of its own");
  const bool is_fixed = timing.kind == Timing::Kind::kFixed;
  if (stats != nullptr) {
    disorder_micros_ = 0;
    if (!repeats_values(*stats)) span_micros_ = older_micros_ = 0;
  } else if (is_fixed) {
    add(overlap_of(timing.windows), &disorder_micros_);
  }
  add(is_fixed ? timing.windows.longest_micros() : kUnbounded, &span_micros_);
}

void TimeSpread::unite(const TimeSpread& other) {
  span_micros_ = std::max(span_micros_, other.span_micros_);
  older_micros_ = std::max(older_micros_, other.older_micros_);
  disorder_micros_ = std::max(disorder_micros_, other.disorder_micros_);
  if (waiting_stage_.empty()) waiting_stage_ = other.waiting_stage_;
}

void TimeSpread::join(const TimeSpread& other) {
  const int64_t own = span_micros_;
  unite(other);
  add(std::min(own, other.span_micros_), &span_micros_);
}
}  // namespace rs
