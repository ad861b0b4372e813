// Event time in one source task: the clock that each split sees, and what each epoch's record says about time (T6).
// Splits must come in the order of their epochs. The clocks after an epoch are taken before the first split of a later
// one, so a replay that starts from the previous record finds the same late rows.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/source/source.h"
#include "engine/task/message.h"
#include "engine/time/clock_sets.h"

namespace rs {
// The content of SourceRecord::clocks (docs/internals/formats/task-log.md).
struct SourceClocks {
  uint64_t done_inputs = 0;                // As in PacerClose.
  std::vector<int64_t> watermarks = {};    // For each set of clocks and each input: what END carries.
  std::vector<uint64_t> read_times = {};   // For each split of live input: when it was stored or read, in Unix seconds.
  std::string clocks = {};                 // ClockSets::encode_changes(), or empty if the task has none.
  std::vector<InputStatus> statuses = {};  // For each output: what END carries. Empty if none has anything to say.
};
std::string encode_source_clocks(const SourceClocks& record);
// The empty text, which a job had before an update gave it watermarks, yields an empty record.
StatusOr<SourceClocks> decode_source_clocks(std::string_view bytes);
uint64_t done_inputs_of(const SourceRecord& record);  // The record must have passed SourceTime::restore(), or be new.

using SourceRecords = std::map<Epoch, LoggedSource>;

class SourceTime {
 public:
  SourceTime(const Graph& graph, TaskId task, Source* source, io::Clock* clock);
  bool has_clocks() const { return clocks_.any_runs(); }
  // A file with a clock stays with its task even if the pacer reads it first, as it does to enforce a rate. The rate
  // may therefore differ from one start to the next. All other splits of a sequential source belong to the pacer.
  bool pins_files() const { return pins_files_; }
  size_t reader_of(uint32_t file) const;

  // Must be called first. Goes to the end of epoch `last`, which is recorded or 0, and forgets all later ones. Error:
  // kStateDamaged.
  Status restore(const SourceRecords& records, Epoch last);
  // Takes a set of inputs back to the end of the last epoch, which is recorded (I3). The open epoch loses their splits.
  Status rewind(const SourceRecords& records, uint64_t inputs);
  // The oldest record that restore() needs for `last`.
  Epoch oldest_needed(const SourceRecords& records, Epoch last) const;

  // The clocks for the lines of a split, which are valid until the next call of a method. None without watermarks.
  SetClocks begin_split(Epoch epoch, const Split& split, int64_t appended_ns);
  // The same for the split with this index in `record`, which must follow the epoch that was restored.
  SetClocks replay_split(const SourceClocks& record, size_t index, const Split& split);
  std::optional<ReadProgress> end_split(const Split& split);  // A result only for a dealt file with a clock.

  // These serve a task that reads its own partitions (E20). See SourceReport::times and PacerIntake::idle_watermarks.
  std::vector<InputTime> input_times() const;
  const std::vector<HighestTimes>& highest_times() const { return highest_; }
  void follow(const PacerIntake& intake);
  bool lags_behind(const std::vector<int64_t>& idle_watermarks) const;  // True if an epoch would raise a watermark.

  // For an idle pacer that has recorded all closed epochs: how long an empty one would change nothing (E22).
  int64_t time_to_change(int64_t pause_micros, int64_t horizon_ns);
  // True if the results of all rows wait for the end of a window that is at least `micros` beyond the watermark.
  bool are_window_ends_beyond(int64_t micros) const;

  uint64_t done_inputs();  // For a task that uses the enumerator, when it closes an epoch.
  // Fills in the clocks of a record, after all of this task's splits of its epoch. The first share is this task's.
  void complete(SourceRecord* record, uint64_t done_inputs);
  std::vector<int64_t> output_watermarks(const SourceRecord& record) const;  // For Outbox::close().
  static std::vector<InputStatus> output_statuses(const SourceRecord& record);

  int64_t watermark_of(size_t input, uint64_t partition) const { return clocks_.watermark_of(input, partition); }
  TimeReport report() const { return clocks_.report(); }
  int64_t highest_watermark() const { return clocks_.highest_watermark(); }
  size_t input_of(const Split& split) const { return graph_.joined.empty() ? 0 : input_of_file(split.file); }

 private:
  bool is_live(size_t input) const;
  SetClocks clocks_of(const Split& split, uint64_t read_time);
  int64_t lowest_file(size_t input);
  void end_epochs(Epoch last);
  void advance_clocks(std::span<const PartitionInfo> partitions, SourceClocks* record);
  std::vector<PartitionStatus> carried_partitions(const OutputSpec& output);
  bool has_other_statuses();
  bool is_paused_everywhere() const;
  size_t watermark_count() const { return clocks_.size() * graph_.inputs(); }

  const Graph& graph_;
  const TaskSpec& task_;
  Source& source_;
  io::Clock& clock_;
  const bool pins_files_, lists_partitions_;
  std::vector<PartitionInfo> files_;  // With clocks and dealt splits: the files that this task reads.
  std::vector<std::set<std::pair<int64_t, uint64_t>>> by_watermark_;  // For each input: the same files, lowest first.
  ClockSets clocks_;
  std::vector<PartitionClock>
      numbering_;                         // For an even and an odd split, in each set in which its input has no clocks.
  std::vector<int64_t> idle_watermarks_;  // Empty unless other tasks read further partitions of the same inputs.
  std::vector<HighestTimes> highest_;     // In that case: see SourceReport.
  std::vector<std::optional<HighestTimes>> pauses_;  // See PacerIntake.
  bool advanced_ = false;                            // The clocks have been advanced since restore().
  uint64_t done_inputs_ = 0;
  uint64_t recorded_done_inputs_ = 0;  // These two are those of the last record.
  std::vector<InputStatus> recorded_statuses_;
  Epoch ended_;                           // The clocks of all epochs up to here have been taken.
  std::vector<size_t> read_inputs_;       // For each of the read_times of the newest draft: the input of its split.
  std::map<Epoch, SourceClocks> drafts_;  // Of the epochs that are not recorded yet.
};
}  // namespace rs
