// What a task takes over when its job changes the number of tasks (docs/internals/design/updates.md#layouts): its keys
// may have been with any task of its stage.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "engine/aggregate.h"
#include "engine/log/log.h"
#include "engine/log/state_replay.h"

namespace rs {
class CircuitLogs;

struct FormerStage {
  Epoch last;                       // the last epoch of the layout before; 0: there is nothing to take over
  std::vector<TaskId> logs;         // Of the stage's tasks in that layout, in order. Empty if the stage is new.
  uint32_t number = 0, tasks = 1;   // the place of this task in its stage, from 0; the stage's size now
  std::optional<TaskId> fill = {};  // The log that a fill has written for the stage (V5). It is read after the others.
  // If it is set, the stage was this member of a circuit, and `logs` has only the log of that circuit.
  std::optional<TaskId> member = {};
  bool is_sink = false;  // Its log has no state if it kept no backlog in that layout.
};

// What a task of the layout before has recorded last.
struct FormerTime {
  TimeRecord record;
  bool takes_counts = false;  // Its late rows are counted by this task from now on, and by no other.
};

// Writes the next step of a state's snapshot and adds its size to *bytes. Returns true if that was the last one.
StatusOr<bool> put_groups(AggregateState* state, SectionWriter* writer, uint64_t* bytes);

// Writes entries of the state into a snapshot.
void put_entries(const AggregateState& state, KeyGroup group, std::string_view payload, SectionWriter* writer);

class FormerState {
 public:
  // Opens the logs that hold keys of this task. `logs` and `spool` must outlive this, and `spool` may be null. `woken`
  // is passed to LogStore::open(). `circuits` is needed only for a stage that was a member of a circuit.
  FormerState(const FormerStage& stage, LogStore* logs, Incarnation reader, const std::function<void()>& woken,
              Spool* spool = nullptr, CircuitLogs* circuits = nullptr);
  // Folds the keys of this task into *state, which is fresh at the first call. kUnavailable: call again when woken. A
  // large state takes many calls: a process that is silent for long would be taken for dead, again and again. Without a
  // state it only reads times().
  Status fold_into(AggregateState* state);
  const std::vector<FormerTime>& times() const { return times_; }  // Complete once fold_into() has succeeded.
  // In place of fold_into(): returns all that it would fold from the logs, in order. kUnavailable: as there.
  StatusOr<std::deque<StoredPtr>> take_payloads();

 private:
  struct Source {
    LogContents contents;
    StatusOr<std::unique_ptr<Log>> log;
    bool takes_counts = false;
  };
  Status read_step();
  Status read_logs();
  Status fold_later() const;
  StatusOr<std::string> own_entries(const AggregateState& state, std::string_view payload) const;

  const FormerStage stage_;
  const std::function<void()> woken_;
  CircuitLogs* const circuits_;
  std::deque<Source> sources_;  // They never move, because a log fills its contents later.
  std::optional<HistoryReader> reader_;
  std::vector<TaskHistory> histories_;  // Of the first sources.
  std::vector<FormerTime> times_;
  std::optional<StateReplay> replay_;
  std::unique_ptr<FormerState> fill_;
};
}  // namespace rs
