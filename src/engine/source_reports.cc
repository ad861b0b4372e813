#include "engine/source_reports.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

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
