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

Status StageTime::inherit(std::span<const FormerTime> former) {
  const TimeRecord* lowest = nullptr;
  int64_t lowest_watermark = kEndOfTime;
  PartitionClock counts;
  for (const FormerTime& task : former) {
    progress_ = after(task.record.progress);
    if (!clocks_ || task.record.clocks.empty()) continue;
    Clocks clocks(spec_);
    RS_RETURN_IF_ERROR(clocks.apply(task.record.clocks));
    if (lowest == nullptr || clocks.watermark(0) < lowest_watermark) lowest = &task.record;
    lowest_watermark = std::min(lowest_watermark, clocks.watermark(0));
    if (task.takes_counts) counts.add_counts(*clocks.open(0, 0));
  }
  if (lowest == nullptr) return Ok();
  RS_RETURN_IF_ERROR(restore(*lowest));
  PartitionClock& own = *clock();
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
    clocks_->advance({&all_rows, 1}, epoch_ns, epoch_ns);
  }
  for (size_t i = 0; i < watermarks.size(); ++i)
    if (clocks_ && spec_.outputs[i].clock && watermarks[i] != kEndOfTime) watermarks[i] = clocks_->watermark(0);
  std::optional<TimeRecord> record = for_snapshot();
  if (record) record->watermarks = std::move(watermarks);
  return record;
}

std::optional<TimeRecord> StageTime::for_snapshot() const {
  if (!graph_.has_watermarks) return std::nullopt;
  return TimeRecord{.progress = progress_, .clocks = clocks_ ? clocks_->encode() : std::string()};
}
}  // namespace rs
