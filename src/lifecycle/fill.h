// Computes the states of the groups that an update rebuilds, from the logs of the drained job (design.md V5).
//
// It changes no log of that job. It writes one log for each filled group, with a snapshot of the job's last epoch, from
// which the tasks of the next layout take their keys. A fill that is interrupted is simply done again.
//
// If the next circuit continues the present one, the fill reads its members from memory instead, and gives its results
// to a NextCircuit. It can then run beside the job, in rounds: the first applies copies of the states, and each later
// one what they have emitted since (V9).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "engine/graph.h"
#include "engine/log/log.h"
#include "engine/spill/scratch.h"
#include "io/runner.h"
#include "lifecycle/fill_queue.h"

namespace rs {

class NextCircuit;

struct FillSetup {
  const Graph &before, &after;
  std::vector<std::optional<uint32_t>> origins;  // JobChange::groups
  std::vector<uint32_t> filled;                  // JobChange::filled
  LogStore* logs = nullptr;                      // It has the logs of `before` under the ids of its tasks.
  TaskId first_log = {};                         // The log of filled[i] has this id plus i.
  Incarnation writer = {};
  Scratch* scratch = nullptr;  // Null: everything stays in memory.
  std::function<void()> woken = [] {};
  std::function<void(const std::string&)> warn = [](const std::string&) {};
  FillQueue* queue = nullptr;  // Both or neither of these are set.
  NextCircuit* next_circuit = nullptr;
};

class Fill {
 public:
  explicit Fill(FillSetup setup);  // What the setup refers to must outlive this.
  ~Fill();

  // Works for a few milliseconds. It returns kDone when all logs are durable, and kIdle while it waits for one.
  StatusOr<io::Wake::Kind> step();
  uint64_t rows_read() const;  // From the states of the job, so far.

  // The remaining functions are for a fill with a queue.
  const std::deque<MemberRead>& reads() const;  // In the order in which it takes their rows.
  bool can_run_beside() const;                  // Otherwise it must not be stepped before end().
  bool awaits_changes() const;                  // It has completed a round, and has not begun another.
  void end();                                   // The job has drained, and the queue has all its changes.

 private:
  class Steps;
  const std::unique_ptr<Steps> steps_;
};

}  // namespace rs
