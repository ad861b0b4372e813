// All clocks of one task. The branches of a job may follow different times, or see different rows of a partition, so
// each has a set of clocks of its own (T8). The stored form is in docs/internals/formats/task-log.md.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "engine/graph.h"
#include "engine/time/clocks.h"

namespace rs {
// Returns the distinct values of OutputSpec::clock_set in the task. The first is always 0.
std::vector<uint64_t> clock_sets_of(const TaskSpec& task);
size_t clock_set_index(const TaskSpec& task, const OutputSpec& output);  // Into that list.

// For each set, the clock of the partition at hand. An entry that is null or missing stands for no clock.
using SetClocks = std::vector<PartitionClock*>;

class ClockSets {
 public:
  explicit ClockSets(const TaskSpec& task);  // The task must outlive it.

  size_t size() const { return sets_.size(); }
  Clocks& operator[](size_t index) { return sets_[index]; }
  const Clocks& operator[](size_t index) const { return sets_[index]; }
  auto begin() { return sets_.begin(); }
  auto end() { return sets_.end(); }
  Clocks::PauseRule pause_rule(const Graph& graph, size_t index,
                               const HighestTimes& highest) const;  // For Clocks::advance().

  // Returns how long after `now_ns` an epoch without rows would first change these clocks, or carry a pause to
  // `pause_micros`, provided that the partitions stay as they are. It is at most `horizon_ns`, and may be a little
  // early.
  struct Moment {
    int64_t now_ns = 0, wall_ns = 0;  // As for Clocks::advance().
  };
  int64_t time_to_change(const Graph& graph, std::vector<PartitionInfo> partitions, Moment moment, int64_t pause_micros,
                         int64_t horizon_ns) const;

  // These combine the results of the methods of Clocks with the same names.
  bool runs(size_t input) const;
  bool any_runs() const;
  int64_t watermark_of(size_t input, uint64_t partition) const;  // The lowest among the sets that run.
  TimeReport report() const;
  int64_t highest_watermark() const;
  std::string encode() const;
  std::string encode_changes();
  static bool is_complete(std::string_view bytes);
  // An update may have added or removed sets since the bytes were written. A set that they lack starts anew.
  Status apply(std::string_view bytes);

 private:
  std::string joined(const std::vector<std::string>& forms) const;

  const TaskSpec* task_;
  std::vector<uint64_t> ids_;
  std::vector<Clocks> sets_;
};
}  // namespace rs
