// What the tasks of a drained layout leave in memory for those of the next one in the same process (design.md V10).
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/log/task_log.h"
#include "engine/operator_spec.h"
#include "engine/spill/scratch.h"
#include "engine/task/stateful_operator.h"

namespace rs {
// Its task is gone, so the operator can only be read, taken over or destroyed.
struct KeptOperator {
  std::shared_ptr<Scratch> scratch = nullptr;  // Whoever runs the tasks sets it, and gives it to the next operator.
  OperatorSpecPtr spec = nullptr;              // The state may refer to it.
  std::unique_ptr<StatefulOperator> work = nullptr;
  std::vector<std::string> entries = {};  // The log has them, and the next operator must still fold them.
};

// What a recovery would read from the log of a task, apart from its state.
struct KeptTask {
  InboxState inbox = {};
  std::optional<TimeRecord> time = {};
  int64_t time_ns = 0;  // Of the last epoch.
  Epoch snapshot_epoch = {};
  uint64_t logged_bytes = 0;  // Since that snapshot.
};

// A task that is not listed recovers from its log. A member of a listed circuit that is not listed begins empty.
struct KeptLayout {
  std::map<TaskId, KeptTask> tasks = {};
  std::map<TaskId, KeptOperator> operators = {};

  // Returns the Scratch for a task or a member. That of a kept operator creates no second file for the views.
  std::shared_ptr<Scratch> scratch_for(TaskId id, ScratchOptions options) {
    const auto kept = operators.find(id);
    if (kept == operators.end()) return std::make_shared<Scratch>(std::move(options));
    options.create_view_file = nullptr;
    kept->second.scratch->set_options(std::move(options));
    return kept->second.scratch;
  }
};
}  // namespace rs
