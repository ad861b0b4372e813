#include "engine/time/input_status.h"

#include <algorithm>
#include <map>

namespace rs {
std::string carried_name(size_t input, std::string_view name) {
  return (input == 0 ? "" : std::to_string(input + 1) + ":").append(name);
}

std::optional<int64_t> InputStatus::lowest_ceiling() const {
  const bool any_keeps = std::ranges::any_of(partitions, &PartitionStatus::keeps_ceiling);
  std::optional<int64_t> lowest;
  for (const PartitionStatus& partition : partitions)
    if (partition.ceiling && (!any_keeps || partition.keeps_ceiling || partition.state != PartitionState::kCaughtUp))
      lowest = std::min(lowest.value_or(kEndOfTime), *partition.ceiling);
  return lowest;
}

// The state of a source's partition is the same on every channel. Only the results of several tasks differ.
InputStatus merge_statuses(std::span<const InputStatus> channels) {
  if (channels.size() <= 1) return channels.empty() ? InputStatus() : channels[0];
  InputStatus all{.pause_time = kEndOfTime};
  std::map<uint64_t, PartitionStatus> by_id;
  for (const InputStatus& channel : channels) {
    all.pause_time = std::min(all.pause_time, channel.pause_time);
    for (const PartitionStatus& partition : channel.partitions) {
      PartitionStatus& known = by_id.try_emplace(partition.id, partition).first->second;
      if (partition.ceiling) known.ceiling = std::min(known.ceiling.value_or(kEndOfTime), *partition.ceiling);
      known.keeps_ceiling |= partition.keeps_ceiling;
    }
  }
  for (const auto& [id, partition] : by_id) all.partitions.push_back(partition);
  return all;
}
}  // namespace rs
