// The log of a task process, for people (base/log.h): what each task found when it started and sent again, what it puts
// out, which duplicates it rejected, how it ended. It watches what tasks say; nothing depends on it.
#pragma once
#include <cstdint>
#include <map>
#include <set>

#include "base/check.h"
#include "engine/graph.h"
#include "engine/metrics.h"
#include "engine/task/message.h"

namespace rs {
class ProcessLog {
 public:
  explicit ProcessLog(const Graph& graph) : graph_(graph) {}
  void started(TaskId task, Epoch recovered);  // up to there it had committed in earlier lives
  void sent(const Message& message);
  void tick();  // once a second: sums what was not told line by line
  // All that it is to do is done, or it ends before that.
  void ended(TaskId task, const TaskCounters& counters, bool finished);

 private:
  struct Told {  // of one task
    Epoch recovered;
    std::set<Epoch> replayed;  // epochs, since the last tick
    uint64_t replayed_tuples = 0;
    uint64_t tuples = 0, shown = 0;  // of the outputs, since the last tick
    uint64_t duplicates = 0;         // epochs, since the start
    uint64_t duplicates_told = 0;
  };
  const std::string& name(TaskId task) const {
    RS_CHECK(task.value < graph_.tasks.size(), "a task of this job");
    return graph_.tasks[task.value].name;
  }
  void output(TaskId task, const Chunk& chunk, Told* told);

  const Graph& graph_;
  std::map<TaskId, Told> tasks_;
};
}  // namespace rs
