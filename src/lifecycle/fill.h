// Computes the states of the groups that an update rebuilds, from the logs of the drained job (design.md V5).
//
// It changes no log of that job. It writes one log for each filled group, with a snapshot of the job's last epoch, from
// which the tasks of the next layout take their keys. A fill that is interrupted is simply done again.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "engine/graph.h"
#include "engine/log/log.h"
#include "engine/spill/scratch.h"
#include "io/runner.h"

namespace rs {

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
};

class Fill {
 public:
  explicit Fill(FillSetup setup);  // What the setup refers to must outlive this.
  ~Fill();

  // Works for a few milliseconds. It returns kDone when all logs are durable, and kIdle while it waits for one.
  StatusOr<io::Wake::Kind> step();
  uint64_t rows_read() const;  // From the states of the job, so far.

 private:
  class Steps;
  const std::unique_ptr<Steps> steps_;
};

}  // namespace rs
