#include "engine/source/source_reports.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "engine/time/clock_sets.h"

namespace rs {
void SourceReports::set(size_t source, SourceReport report) {
  RS_CHECK(source < reports_.size(), "only sources report");
  reports_[source] = std::move(report);
}

bool SourceReports::has_input(Epoch epoch) const {
  return std::ranges::any_of(reports_, [epoch](const auto& of) { return of && of->epoch == epoch && of->has_input; });
}

bool SourceReports::is_full(Epoch epoch) const {
  return std::ranges::any_of(reports_, [epoch](const auto& of) { return of && of->epoch == epoch && of->full; });
}

bool SourceReports::is_caught_up() const {
  return std::ranges::all_of(reports_, [](const auto& of) { return !of || of->caught_up; });
}

bool SourceReports::has_ended() const {
  return std::ranges::all_of(reports_, [](const auto& of) { return of && of->ended; });
}

std::vector<int64_t> SourceReports::idle_watermarks() const {
  std::vector<int64_t> watermarks;
  for (size_t set = 0; set < clock_sets_; ++set)
    std::ranges::copy(idle_watermarks_of(set), std::back_inserter(watermarks));
  return watermarks;
}

void SourceReports::limit_pauses(const TaskSpec& source, int64_t now_ns, PacerIntake* intake) {
  RS_CHECK(intake->idle_watermarks.size() == clock_sets_ * inputs_, "the watermarks come first");
  intake->pauses.resize(clock_sets_);
  for (const OutputSpec& output : source.outputs) {
    if (!output.clock) continue;
    const size_t set = clock_set_index(source, output);
    bool pauses = true;
    HighestTimes highest;
    for (const std::optional<SourceReport>& report : reports_) {
      if (!report || report->times.size() != clock_sets_ * inputs_ || report->highest.size() != clock_sets_) return;
      highest.add(report->highest[set]);
      for (size_t input = 0; input < inputs_; ++input)
        pauses &= report->times[set * inputs_ + input].lowest_active == kEndOfTime;
    }
    if (pauses) {
      intake->pauses[set] = highest;
      paused_ns_[set] = now_ns;
    } else if (paused_ns_.contains(set) && (now_ns - paused_ns_[set]) / 1000 < output.clock->idle_micros) {
      intake->idle_watermarks[set * inputs_ + output.input] = kNoWatermark;
    }
  }
}

// This is the rule of Clocks::advance(), applied to the partitions of all sources. A source that has not reported its
// times may have any active partition, so it holds the others back.
std::vector<int64_t> SourceReports::idle_watermarks_of(size_t clock_set) const {
  std::vector<int64_t> watermarks(inputs_, kNoWatermark);
  std::vector<int64_t> active(inputs_, kEndOfTime);
  int64_t quiet_from = kNoWatermark, quiet_micros = INT64_MAX;
  for (const std::optional<SourceReport>& report : reports_) {
    if (!report || report->times.size() != clock_sets_ * inputs_) return watermarks;
    for (size_t input = 0; input < inputs_; ++input) {
      const InputTime& time = report->times[clock_set * inputs_ + input];
      active[input] = std::min(active[input], time.lowest_active);
      quiet_from = std::max(quiet_from, time.quiet_from);
      quiet_micros = std::min(quiet_micros, time.quiet_micros);
    }
  }
  int64_t otherwise = std::ranges::min(active);
  if (otherwise == kEndOfTime)
    otherwise = quiet_micros == INT64_MAX ? kNoWatermark : held_back(quiet_from, -quiet_micros);
  for (size_t input = 0; input < inputs_; ++input)
    watermarks[input] = active[input] == kEndOfTime ? otherwise : active[input];
  return watermarks;
}
}  // namespace rs
