#include "engine/stage_time.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
StageTime::StageTime(const Graph& graph, const TaskSpec& spec) : graph_(graph), spec_(spec) {
  if (spec.right_from > 0) progress_.right = kNoWatermark;
  if (std::ranges::any_of(spec.outputs, [](const OutputSpec& output) { return output.clock.has_value(); }))
    clocks_.emplace(spec);
  RS_CHECK(!clocks_ || graph.has_watermarks, "the clock is recorded with each epoch");
}

Status StageTime::restore(const TimeRecord& record) {
  progress_ = after(record.progress);
  return clocks_ && !record.clocks.empty() ? clocks_->apply(record.clocks) : Ok();
}

SetClocks StageTime::clocks() {
  SetClocks clocks;
  if (!clocks_) return clocks;
  for (Clocks& set : *clocks_) clocks.push_back(set.any_runs() ? set.open(0, 0) : nullptr);
  return clocks;
}

SetClocks StageTime::with_arrival(SetClocks clocks, const TimeProgress& epoch) {
  if (!graph_.has_watermarks || epoch.epoch_micros == 0) return clocks;
  arrival_.latest = epoch.epoch_micros + kMostAheadMicros;
  if (clocks.empty()) clocks.push_back(nullptr);
  std::ranges::replace(clocks, nullptr, &arrival_);
  return clocks;
}

Status StageTime::inherit(std::span<const FormerTime> former) {
  for (const FormerTime& task : former) progress_ = after(task.record.progress);
  for (size_t set = 0; clocks_ && set < clocks_->size(); ++set)
    if ((*clocks_)[set].any_runs()) RS_RETURN_IF_ERROR(inherit_set(former, set));
  return Ok();
}

Status StageTime::inherit_set(std::span<const FormerTime> former, size_t set) {
  std::optional<Clocks> lowest;
  PartitionClock counts;
  for (const FormerTime& task : former) {
    if (task.record.clocks.empty()) continue;
    ClockSets sets(spec_);
    RS_RETURN_IF_ERROR(sets.apply(task.record.clocks));
    if (!lowest || sets[set].watermark(0) < lowest->watermark(0)) lowest = sets[set];
    if (task.takes_counts) counts.add_counts(*sets[set].open(0, 0));
  }
  if (!lowest) return Ok();
  PartitionClock& own = *(clocks_.value()[set] = *std::move(lowest)).open(0, 0);
  own.late_rows = counts.late_rows;
  own.kept_rows = counts.kept_rows;
  own.ahead_rows = counts.ahead_rows;
  own.rows = std::max(own.rows, own.late_rows + own.ahead_rows);  // A clock without rows is not stored.
  return Ok();
}

std::optional<TimeRecord> StageTime::end_epoch(const ClosedEpoch& closed, std::vector<int64_t> watermarks) {
  RS_CHECK(!closed.partial && closed.progress == after(closed.progress), "time advances once in each epoch");
  progress_ = closed.progress;
  if (!graph_.has_watermarks) return std::nullopt;
  RS_CHECK(watermarks.size() == spec_.outputs.size(), "each output has a watermark");
  if (clocks_) {
    // Idleness is measured in the time of epochs, which is recorded, and never goes back.
    const int64_t epoch_ns = progress_.epoch_micros * 1000;
    const PartitionInfo all_rows{.state = PartitionState::kCaughtUp, .name = spec_.name};
    for (Clocks& set : *clocks_) set.advance({&all_rows, 1}, epoch_ns, epoch_ns);
  }
  for (size_t i = 0; i < watermarks.size(); ++i)
    if (clocks_ && spec_.outputs[i].clock && watermarks[i] != kEndOfTime)
      watermarks[i] = (*clocks_)[clock_set_index(spec_, spec_.outputs[i])].watermark(0);
  std::optional<TimeRecord> record = for_snapshot();
  if (record) record->watermarks = std::move(watermarks);
  return record;
}

std::optional<TimeRecord> StageTime::for_snapshot() const {
  if (!graph_.has_watermarks) return std::nullopt;
  return TimeRecord{.progress = progress_, .clocks = clocks_ ? clocks_->encode() : std::string()};
}
}  // namespace rs
