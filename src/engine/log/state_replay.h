// Rebuilds a state from logs, in steps (E11): the entries of snapshots, and then those of each later epoch, followed by
// that epoch's progress (T4).
#pragma once
#include <deque>
#include <functional>
#include <span>
#include <variant>

#include "engine/aggregate.h"
#include "engine/log/task_log.h"

namespace rs {
class StateReplay {
 public:
  // Returns the entries of a payload that the state should get.
  using Filter = std::function<StatusOr<std::string>(std::string_view payload)>;

  // Takes the payloads out of logs that have no key in common. Their epochs are interleaved, so that time never goes
  // back. The progress of an epoch whose outputs follow from the state is left out, since they must be made again.
  void add(std::span<TaskHistory> histories);
  void add_payloads(std::vector<StoredPtr> payloads);
  std::deque<StoredPtr> take_payloads();  // Those that step() would fold. The progress is dropped.
  bool done() const { return steps_.empty(); }
  // Folds at least one payload, and more until it has folded `bytes`.
  Status step(size_t bytes, AggregateState* state, const Filter& filter = nullptr);

 private:
  void add_progress(const std::optional<TimeRecord>& time);

  std::deque<std::variant<StoredPtr, TimeProgress>> steps_;
  std::optional<TimeProgress> progress_;  // The last one that was added.
};
}  // namespace rs
