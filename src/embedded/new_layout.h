// A state whose job got other numbers of tasks (E14): what its tasks have committed moves to logs for the new ones. The
// tasks of each layout have logs of their own, but for the sources, whose number stays.
#pragma once
#include <cstdint>
#include <memory>
#include <vector>

#include "embedded/journal/journal.h"
#include "engine/graph.h"

namespace rs {
class LayoutLogs final : public LogStore {
 public:
  // `layout`: 0 is that of the first start. `journal` must outlive this.
  LayoutLogs(Journal* journal, uint32_t layout, uint32_t sources)
      : journal_(*journal), layout_(layout), sources_(sources) {}
  StatusOr<std::unique_ptr<Log>> open(TaskId task, Incarnation writer, LogContents* contents,
                                      std::function<void()> woken) override {
    return journal_.open(in_journal(task), writer, contents, std::move(woken));
  }
  TaskId in_journal(TaskId task) const;
  // Logs of other layouts take no room any more.
  Status forget_others(Incarnation writer);

 private:
  Journal& journal_;
  const uint32_t layout_, sources_;
};

struct LayoutMove {
  const Graph& before;
  const Graph& now;  // the same stages and sources
  uint32_t layout;   // the present one
  Incarnation writer;
  uint64_t tuples_out = 0;  // That the job has written so far.
};
// Writes the logs of the next layout, and returns its number. All of the job must have settled (TaskCounters::settled).
// Nothing of the present layout changes: the caller records the new one once the journal is durable.
StatusOr<uint32_t> write_next_layout(const LayoutMove& move, Journal* journal);
}  // namespace rs
