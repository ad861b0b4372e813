// What END says about the input besides its watermark: the state of each partition (T7), and whether it pauses (T5).
#pragma once
#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "base/watermark.h"

namespace rs {
// The numbers are stored.
enum class PartitionState : uint8_t {
  kBehind,        // It has, or may have, input that has not been handed out.
  kCaughtUp,      // It is read to its end for now, and becomes idle if it has no rows for long enough (T5).
  kDisconnected,  // Its shipper is silent. It holds time back until the connector calls it kCaughtUp.
  kFinished,      // All of it has been handed out.
};

// These ids belong to no partition of a source.
constexpr uint64_t kNoPartition = UINT64_MAX;             // Rows that no input row has caused, such as those of timers.
constexpr uint64_t kUnlistedPartitions = UINT64_MAX - 1;  // It holds time back for partitions that are not listed.
// The results of a stage that holds rows back, by the first task of its group.
constexpr uint64_t results_partition(TaskId first) { return UINT64_MAX - 2 - first.value; }

// The name of a partition contains this if it holds results in event time. They are not in the order of all their
// times, but none is older than the watermark that their writer has stated before.
constexpr std::string_view kResultsName = "(results)";
inline bool names_results(std::string_view partition) { return partition.find(kResultsName) != partition.npos; }
// Returns the name under which a partition of this input of a job is carried, and stored in a stream.
std::string carried_name(size_t input, std::string_view name);

struct PartitionStatus {
  uint64_t id = 0;
  PartitionState state = PartitionState::kBehind;
  int64_t age_ms = 0;                   // How long before the epoch's time it was last known to be caught up.
  std::optional<int64_t> ceiling = {};  // These two are those of PartitionInfo.
  bool keeps_ceiling = false;
  bool operator==(const PartitionStatus&) const = default;
};

// The highest times of the rows that a task has read, except for those that were dated ahead (T5).
struct HighestTimes {
  int64_t trusted = kNoWatermark;  // Without the rows of jumps that are not confirmed.
  int64_t any = kNoWatermark;
  bool operator==(const HighestTimes&) const = default;
  void add(const HighestTimes& other) { *this = {std::max(trusted, other.trusted), std::max(any, other.any)}; }
};
template <class Fields>
void fields_of(HighestTimes& m, Fields& f) {
  f(m.trusted, m.any);
}

struct PauseStep {
  int64_t watermark = kNoWatermark;
  bool is_last = false;  // No window remains open.
};

struct InputStatus {
  // During a pause that has closed all windows: the watermark that the input would have if time had kept passing.
  int64_t pause_time = kNoWatermark;
  std::vector<PartitionStatus> partitions = {};  // Only on a channel that carries partitions.
  bool operator==(const InputStatus&) const = default;

  // While some partitions keep their ceilings, those that have paused or ended do not count.
  std::optional<int64_t> lowest_ceiling() const;
};
// Combines what the channels of a task have said about one epoch. Each partition is listed once in the result.
InputStatus merge_statuses(std::span<const InputStatus> channels);

template <class Fields>
void fields_of(PartitionStatus& m, Fields& f) {
  f(m.id, choice(m.state, PartitionState::kFinished), m.age_ms, m.ceiling, m.keeps_ceiling);
}
template <class Fields>
void fields_of(InputStatus& m, Fields& f) {
  f(m.pause_time, m.partitions);
}
}  // namespace rs
