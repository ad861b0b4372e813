// What a task takes over when its job changes the number of tasks (docs/design/0026-layouts.md): its keys may have been
// with any task of its stage.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "engine/aggregate.h"
#include "engine/log.h"

namespace rs {
class SectionWriter;

struct FormerStage {
  Epoch last;                      // the last epoch of the layout before; 0: there is nothing to take over
  std::vector<TaskId> logs;        // Of the stage's tasks in that layout, in order. Empty if the stage is new.
  uint32_t number = 0, tasks = 1;  // the place of this task in its stage, from 0; the stage's size now
};

// The state's part of a snapshot; how many bytes it has.
uint64_t put_groups(AggregateState* state, SectionWriter* writer);

class FormerState {
 public:
  // Opens the logs that hold keys of this task. `logs` must outlive this; `woken`: as LogStore::open() has it.
  FormerState(const FormerStage& stage, LogStore* logs, Incarnation reader, const std::function<void()>& woken);
  // Folds the keys of this task into *state, which is fresh at the first call. kUnavailable: call again when woken. A
  // large state takes many calls: a process that is silent for long would be taken for dead, again and again.
  Status fold_into(AggregateState* state);

 private:
  struct Source {
    LogContents contents;
    StatusOr<std::unique_ptr<Log>> log;
  };
  Status read(LogContents contents);
  StatusOr<std::string> own_entries(const AggregateState& state, std::string_view payload) const;

  const FormerStage stage_;
  const std::function<void()> woken_;
  std::deque<Source> sources_;        // never moved: a log fills its contents later
  std::deque<std::string> payloads_;  // of the logs that were read: what is not folded yet
};
}  // namespace rs
