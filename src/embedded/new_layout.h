// Moves a state to other numbers of tasks or to an updated job (E14): what its tasks have committed is written to logs
// for the new ones. Each layout has its own logs, except for the sources, whose number never changes.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "embedded/journal/journal.h"
#include "engine/graph.h"

namespace rs {
// The log of an added quarantine has a reserved number, so that the highest of the others is always the result's sink.
bool is_added_quarantine_log(TaskId in_journal);

uint32_t log_of_sink(uint32_t layout, TaskId task);  // The number in the journal of a sink of the result.

class LayoutLogs final : public LogStore {
 public:
  // Layout 0 is that of the first start. `journal` must outlive this.
  LayoutLogs(Journal* journal, uint32_t layout, const Graph& graph);
  StatusOr<std::unique_ptr<Log>> open(TaskId task, Incarnation writer, LogContents* contents,
                                      std::function<void()> woken) override {
    return journal_.open(in_journal(task), writer, contents, std::move(woken));
  }
  TaskId in_journal(TaskId task) const;
  // Logs of other layouts, and those of a fill that was given up, take no room any more.
  Status forget_others(Incarnation writer);

 private:
  Journal& journal_;
  const uint32_t layout_, sources_, tasks_;
  std::optional<TaskId> added_quarantine_;
};

struct LayoutMove {
  const Graph& before;
  const Graph& now;                                     // It has the same sources.
  const std::vector<std::optional<uint32_t>>& origins;  // JobChange::groups
  uint32_t layout;                                      // the present one
  Incarnation writer;
  std::map<uint64_t, uint64_t> sink_tuples = {};   // See RunReport.
  Scratch* scratch = nullptr;                      // For the state of one task at a time. Null: it stays in memory.
  std::map<uint64_t, uint64_t> sink_offsets = {};  // Where a local sink without a predecessor begins, if not at 0.
  std::vector<uint32_t> filled = {};               // JobChange::filled
  std::function<bool()> is_cancelled = nullptr;    // It is asked during the fill.
  std::function<void(const std::string&)> warn = nullptr;  // See FillSetup.
};
// Does the fill, writes the logs of the next layout, and returns its number. All of the job must have settled
// (TaskCounters::settled). Nothing of the present layout changes: the caller records the new one once the journal is
// durable.
StatusOr<uint32_t> write_next_layout(LayoutMove move, Journal* journal);
// Opens the journal of a state, does the above, and waits until that is durable. It sets `writer`.
StatusOr<uint32_t> move_to_next_layout(LayoutMove move, const std::string& state, io::Directory* directory);
}  // namespace rs
