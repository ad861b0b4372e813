// The clocks of the partitions that one task reads, and the watermark that it announces for each input (T1, T2, T5,
// T6). This is a pure state machine. The stored form is in docs/internals/formats/task-log.md.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/graph.h"
#include "engine/metrics.h"
#include "engine/source/source.h"
#include "engine/task/message.h"
#include "format/partition_clock.h"

namespace rs {
class Clocks {
 public:
  // The clock of each input is that of its output in this set.
  explicit Clocks(const TaskSpec& task, uint64_t set = 0);
  bool runs(size_t input) const { return inputs_[input].spec.has_value(); }
  bool any_runs() const;

  // The clock for the next lines of a partition, in an input that has clocks. It is valid until advance() or apply().
  // A partition that is new starts at the watermark of its input (T5).
  PartitionClock* open(size_t input, uint64_t partition, int64_t latest = kEndOfTime);
  void finish(size_t input, uint64_t partition);  // It is read to its end, and no longer holds time back.
  void end_input(size_t input);                   // Its watermark becomes kEndOfTime. It need not have clocks.
  void take_input(size_t input, const Clocks& from) { inputs_[input] = from.inputs_[input]; }  // With all its clocks.

  // Computes the watermarks at the end of an epoch, and raises idle partitions. `partitions` are all that the task
  // reads now. `now_ns` may come from any clock that never goes back, and `wall_ns` is the time of day.
  // If other tasks read further partitions (E20), `idle_watermarks` has what each input follows while it is idle here.
  // While all partitions are idle, `pause` turns the time that has passed into the watermark. With other tasks it must
  // be null unless theirs are idle too.
  using PauseRule = std::function<PauseStep(int64_t passed)>;
  void advance(std::span<const PartitionInfo> partitions, int64_t now_ns, int64_t wall_ns,
               std::span<const int64_t> idle_watermarks = {}, const PauseRule& pause = nullptr);
  HighestTimes highest_times() const;
  int64_t pause_time() const { return pause_time_; }  // See InputStatus.
  // True if advance() has made these clocks from `before` without any effect, apart from the time of a pause.
  bool is_unchanged_from(const Clocks& before) const;
  void forget_unlisted();  // Drops the clocks that the last advance() was not given.
  const InputTime& input_time(size_t input) const { return inputs_[input].time; }  // As of the last advance().
  int64_t watermark(size_t input) const { return inputs_[input].floor; }           // It never decreases.
  int64_t watermark_of(size_t input, uint64_t partition) const;                    // kEndOfTime if it is finished.
  TimeReport report() const;                                                       // As of the last advance().
  int64_t highest_watermark() const;  // Among the partitions that are not finished.

  // Both forms hold the watermarks and the counts of each input.
  std::string encode() const;  // The complete form, which holds every clock.
  // The clocks that have changed since the last call, or the complete form if that is not much longer than all changes
  // since the last complete one. Records therefore stay small, and so does the log that must be kept.
  std::string encode_changes();
  static bool is_complete(std::string_view bytes);
  // Loads the complete form, or the changes that followed what it has loaded. Error: kStateDamaged.
  Status apply(std::string_view bytes);

 private:
  struct Entry {
    PartitionClock clock;
    bool finished = false;
    // The other members are not stored.
    bool changed = false;                   // Since encode_changes().
    bool listed = true;                     // In the last advance().
    uint64_t rows_seen = 0;                 // The value of clock.rows in the last advance().
    std::optional<int64_t> quiet_since_ns;  // When it last had a row, or when this incarnation first saw it.
  };
  struct Input {
    std::optional<ClockSpec> spec;
    std::map<uint64_t, Entry> entries;
    int64_t floor = kNoWatermark;  // The watermark that was last announced. No partition's is lower.
    PartitionClock forgotten;      // The counts of the partitions that are no longer among the entries.
    // The other members are not stored.
    int64_t floor_at_last_row = kNoWatermark;
    std::string holder;  // The name of the partition with the lowest watermark.
    HoldReason reason = HoldReason::kReading;
    InputTime time;
    int64_t ceiling = kEndOfTime;  // The lowest of its partitions with PartitionInfo::keeps_ceiling.
  };

  bool note_rows(int64_t now_ns);
  std::optional<int64_t> lowest_active(size_t index, std::span<const PartitionInfo> partitions, int64_t now_ns);
  void accept_jumps(std::span<const PartitionInfo> partitions, int64_t now_ns, int64_t wall_ns);
  void raise_floor(Input* input, int64_t watermark, const PauseRule& pause);
  static int64_t quiet_from(const Input& input, int64_t last_row_wall_ns);
  std::string encode(bool complete) const;

  std::vector<Input> inputs_;
  bool is_revised_ = false;     // See ClockSpec.
  HighestTimes highest_times_;  // It is stored if the clocks are revised.
  int64_t pause_time_ = kNoWatermark;
  bool has_paused_ = false;            // All partitions have been idle since the last row.
  bool keeps_late_rows_ = false;       // The task has a quarantine.
  std::optional<int64_t> started_ns_;  // The first advance(), or the end of the last pause.
  int64_t last_row_ns_ = 0;            // The last advance() that followed a row of any input, or else the first one.
  size_t forms_until_complete_ = 0, changes_since_complete_ = 0;
};
}  // namespace rs
