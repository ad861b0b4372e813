#include "engine/time/stage_time.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "base/time.h"
#include "base/variants.h"
#include "engine/time/time_paths.h"

namespace rs {
StageTime::StageTime(const Graph& graph, const TaskSpec& spec)
    : graph_(graph),
      spec_(spec),
      timing_(timing_of(spec)),
      shares_partitions_(shares_partitions(graph, spec)),
      is_ordered_(!is_clock_task(spec) || partition_paths(graph, spec).keeps_order) {
  if (spec.right_from > 0) progress_.right = kNoWatermark;
  if (std::ranges::any_of(spec.outputs, [](const OutputSpec& output) { return output.clock.has_value(); }))
    clocks_.emplace(spec);
  RS_CHECK(!clocks_ || graph.has_watermarks, "the clock is recorded with each epoch");
}

Status StageTime::restore(const TimeRecord& record) {
  progress_ = after(record.progress);
  timers_ = record.timers;
  return clocks_ && !record.clocks.empty() ? clocks_->apply(record.clocks) : Ok();
}

SetClocks StageTime::clocks(const std::optional<ChunkPartition>& partition, const ClosedEpoch& closed) {
  SetClocks clocks;
  if (!clocks_) return clocks;
  uint64_t id = 0;
  int64_t latest = kEndOfTime;
  if (is_clock_task(spec_)) {
    id = partition && !broken(Variant::kPartitionsMixed) ? partition->id : kNoPartition;
    if (partition) names_.try_emplace(id, partition->name);
    if (graph_.policy.tick_ns > 0) latest = closed.progress.epoch_micros + kMostAheadMicros;
  }
  const bool is_ordered = is_ordered_ && (partition ? !names_results(partition->name) : !is_clock_task(spec_));
  for (Clocks& set : *clocks_) {
    clocks.push_back(set.any_runs() ? set.open(0, id, latest) : nullptr);
    if (set.any_runs()) clocks.back()->is_ordered = is_ordered;
  }
  return clocks;
}

uint64_t StageTime::own_results() const {
  RS_CHECK(timing_.kind != ResultTiming::Kind::kAtOnce, "other rows keep the partitions that they came with");
  if (spec_.circuit) return results_partition(*spec_.circuit);
  return results_partition(TaskId(static_cast<uint32_t>(&spec_ - graph_.tasks.data()) - spec_.number));
}

// The rows that one task has of a partition are in order, so a stream stores them as a partition of their own.
std::optional<ChunkPartition> StageTime::output_partition(std::optional<ChunkPartition> input) const {
  if (timing_.kind == ResultTiming::Kind::kEventTime) return ChunkPartition{own_results(), std::string(kResultsName)};
  if (timing_.kind == ResultTiming::Kind::kOther) return ChunkPartition{own_results()};
  if (input && shares_partitions_ && !names_results(input->name)) input->name += share_suffix(spec_.number);
  return input;
}

SetClocks StageTime::with_arrival(SetClocks clocks, const ClosedEpoch& closed) {
  constexpr int kRowBits = 32;
  if (!graph_.has_watermarks || closed.progress.epoch_micros == 0) return clocks;
  arrival_.latest = closed.progress.epoch_micros + kMostAheadMicros;
  arrival_.numbers_rows = graph_.rules().has_partition_clocks && timing_.kind == ResultTiming::Kind::kAtOnce;
  arrival_.rows = std::max(arrival_.rows, closed.epoch.value << kRowBits);
  if (clocks.empty()) clocks.push_back(nullptr);
  std::ranges::replace(clocks, nullptr, &arrival_);
  return clocks;
}

Status StageTime::inherit(std::span<const FormerTime> former) {
  RS_CHECK(!is_clock_task(spec_) || former.size() <= 1, "a clock task is alone in its group");
  if (is_clock_task(spec_) && !former.empty()) return restore(former[0].record);
  for (const FormerTime& task : former) {
    progress_ = after(task.record.progress);
    timers_.until = std::max(timers_.until, task.record.timers.until);
    if (task.takes_counts) timers_.late_rows += task.record.timers.late_rows;
  }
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

std::optional<TimeRecord> StageTime::end_epoch(const ClosedEpoch& closed, std::vector<int64_t> watermarks,
                                               int64_t oldest_open_time) {
  RS_CHECK(!closed.partial && closed.progress == after(closed.progress), "time advances once in each epoch");
  progress_ = closed.progress;
  if (!graph_.has_watermarks) return std::nullopt;
  RS_CHECK(watermarks.size() == spec_.outputs.size(), "each output has a watermark");
  if (clocks_) advance_clocks(closed.status);
  if (!timing_.has_windows && (!graph_.rules().holds_watermarks || broken(Variant::kWaitingRowsIgnored)))
    oldest_open_time = kEndOfTime;
  const int64_t oldest = oldest_time(closed.status, oldest_open_time);
  // A pause releases no row that waits for further rows or for a timer, so later stages must not follow it.
  InputStatus input = closed.status;
  if (!timing_.has_windows && oldest_open_time != kEndOfTime) input.pause_time = kNoWatermark;
  TimeRecord record = for_snapshot().value();
  for (size_t i = 0; i < watermarks.size(); ++i) {
    const OutputSpec& output = spec_.outputs[i];
    RS_CHECK(!output.clock || !output.carries_partitions, "partitions are carried only as far as their clock");
    InputStatus& status = record.statuses.emplace_back();
    const int64_t of_all = held_back(oldest, output.hold_back_micros);  // Also for the other times in the rows.
    if (!output.refused) status.pause_time = input.pause_time;
    if (output.awaits_open_windows) watermarks[i] = std::min(watermarks[i], of_all);
    if (output.carries_partitions) status.partitions = output_partitions(input, of_all);
    if (!clocks_ || !output.clock || watermarks[i] == kEndOfTime) continue;
    const Clocks& own = (*clocks_)[clock_set_index(spec_, output)];
    watermarks[i] = own.watermark(0);
    status.pause_time = own.pause_time();
  }
  while (!record.statuses.empty() && record.statuses.back() == InputStatus()) record.statuses.pop_back();
  record.watermarks = std::move(watermarks);
  return record;
}

// Returns the oldest value that the followed time can have in later results. The timers of an operator follow a pause.
int64_t StageTime::oldest_time(const InputStatus& input, int64_t oldest_open_time) const {
  int64_t watermark = progress_.lowest();
  if (watermark == kNoWatermark || watermark == kEndOfTime || broken(Variant::kWatermarkNotHeldBack)) return watermark;
  if (spec_.program && timing_.kind == ResultTiming::Kind::kEventTime && graph_.rules().holds_watermarks)
    watermark = std::max(watermark, input.pause_time);
  return std::min(timing_.oldest_after(watermark), oldest_open_time);
}

// Results may pause although the input does not, so their ceiling holds until a pause has closed all windows.
std::vector<PartitionStatus> StageTime::output_partitions(const InputStatus& input, int64_t oldest) const {
  if (timing_.kind == ResultTiming::Kind::kAtOnce) return input.partitions;
  PartitionStatus results{own_results(), PartitionState::kCaughtUp};
  if (timing_.kind == ResultTiming::Kind::kEventTime) {
    results.ceiling = oldest;
    results.keeps_ceiling = input.pause_time == kNoWatermark;
  }
  return {results};
}

std::vector<PartitionInfo> StageTime::partitions_of(const InputStatus& status) const {
  std::vector<PartitionInfo> partitions;
  if (!is_clock_task(spec_)) partitions.push_back({.state = PartitionState::kCaughtUp, .name = spec_.name});
  for (const PartitionStatus& each : status.partitions) {
    std::string_view name = each.id == kUnlistedPartitions ? "unread input" : "a partition without new rows";
    if (const auto known = names_.find(each.id); known != names_.end()) name = known->second;
    partitions.push_back({each.id, 0, each.state, name, progress_.epoch_micros * 1000 - each.age_ms * kMillisecond,
                          each.ceiling, each.keeps_ceiling});
  }
  return partitions;
}

// The clocks of a task replace the pause of its input with their own, so a deadline in that time ends here.
Deadline StageTime::deadline(const Deadline& later) {
  constexpr int64_t kHorizonNs = 3600 * kSecond;
  if (!clocks_) return later;
  if (!last_status_) return kUnknownDeadline;
  RS_CHECK(graph_.has_watermarks, "only a job with watermarks has clocks");
  if (!own_deadline_ || own_deadline_->pause_micros != later.pause_micros) {
    const int64_t epoch_ns = progress_.epoch_micros * 1000;
    const int64_t span_ns = clocks_->time_to_change(graph_, partitions_of(*last_status_), {epoch_ns, epoch_ns},
                                                    later.pause_micros, kHorizonNs);
    own_deadline_ = Deadline{(epoch_ns + span_ns) / 1000, later.pause_micros};
  }
  const bool has_plain_output =
      std::ranges::any_of(spec_.outputs, [](const OutputSpec& output) { return !output.clock && !output.refused; });
  return {std::min(later.epoch_micros, own_deadline_->epoch_micros),
          has_plain_output ? later.pause_micros : kEndOfTime};
}

// Idleness is measured in the time of epochs, which is recorded, and never goes back.
void StageTime::advance_clocks(const InputStatus& status) {
  RS_CHECK(is_clock_task(spec_) || status.partitions.empty(), "only a clock task has clocks for partitions");
  const int64_t epoch_ns = progress_.epoch_micros * 1000;
  std::map<uint64_t, std::string> names;
  for (const PartitionStatus& each : status.partitions) names.insert(names_.extract(each.id));
  names_.swap(names);
  const std::vector<PartitionInfo> partitions = partitions_of(status);
  last_status_ = status;
  own_deadline_.reset();
  // The files of a finite input are not listed one by one, and keep their clocks until it ends.
  const bool lists_all = std::ranges::count(status.partitions, kUnlistedPartitions, &PartitionStatus::id) == 0;
  for (size_t index = 0; clocks_ && index < clocks_->size(); ++index) {
    (*clocks_)[index].advance(partitions, epoch_ns, epoch_ns, {},
                              clocks_->pause_rule(graph_, index, (*clocks_)[index].highest_times()));
    if (lists_all) (*clocks_)[index].forget_unlisted();
  }
}

TimeReport StageTime::report() const {
  if (clocks_) return clocks_->report();
  if (timers_.late_rows == 0) return {};
  const bool keeps_rows = std::ranges::any_of(spec_.outputs, &OutputSpec::refused);
  return {.watermark = kEndOfTime,
          .late_rows = timers_.late_rows,
          .kept_late_rows = keeps_rows ? std::min(timers_.late_rows, kMostKeptLateRows) : 0,
          .has_clocks = true};
}

std::optional<TimeRecord> StageTime::for_snapshot() const {
  if (!graph_.has_watermarks) return std::nullopt;
  return TimeRecord{.progress = progress_, .clocks = clocks_ ? clocks_->encode() : std::string(), .timers = timers_};
}
}  // namespace rs
