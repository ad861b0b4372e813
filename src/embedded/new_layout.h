// Moves a state to other numbers of tasks or to an updated job (E14): what its tasks have committed is written to logs
// for the new ones. Each layout has its own logs, except for the sources, whose number never changes.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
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
                                      std::function<void()> woken) override;
  TaskId in_journal(TaskId task) const;
  // Trims the logs of a fill that was given up, and those of other layouts unless one of this layout links to them.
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
  uint32_t last_tried = 0;                                 // The next layout gets a higher number than this one too.
  std::set<uint32_t> written_groups = {};                  // Those of `now` that have their logs already.
};
// Does the fill, writes the logs of the next layout, and returns its number. All of the job must have settled
// (TaskCounters::settled). Nothing of the present layout changes: the caller records the new one once the journal is
// durable.
StatusOr<uint32_t> write_next_layout(LayoutMove move, Journal* journal);

// These are the parts of that for a LiveUpdate, which does the fill itself.
StatusOr<uint32_t> next_free_layout(uint32_t after, const Graph& before, const Journal& journal);
Status write_other_logs(const LayoutMove& move, uint32_t next, Journal* journal);
}  // namespace rs
