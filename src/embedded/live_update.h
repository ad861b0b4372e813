// A LiveFill in one process, with the logs of its next layout in the journal (design.md V10). The states outside the
// circuit pass to that layout in memory too, and all logs by links. Threads: see LiveFill.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "embedded/new_layout.h"
#include "lifecycle/live_fill.h"

namespace rs {
class LiveUpdate {
 public:
  struct Deps {
    Journal* journal = nullptr;
    uint32_t layout = 0;       // The present one.
    uint32_t last_tried = 0;   // The next layout gets a number after this one, which an earlier attempt may still use.
    LiveFill::Deps fill = {};  // Without its logs.
  };
  // Returns null if the update must write all states anew (new_layout.h).
  static StatusOr<std::unique_ptr<LiveUpdate>> open(UpdatePlan plan, Deps deps);
  ~LiveUpdate();

  uint32_t next_layout() const { return next_layout_; }
  LiveFill& fill() { return fill_.value(); }

  // Completes the fill from the states of the drained job, and makes the logs of the next layout durable.
  // REQUIRES: *kept has the circuit, and LiveFill::has_plan() holds for the move.
  Status finish(LayoutMove move, KeptLayout* kept);
  // Once the job's record names the next layout, this returns its states. The unused ones remain in *kept.
  KeptLayout take_effect(KeptLayout* kept);

 private:
  LiveUpdate(const Graph& before, const Deps& deps, uint32_t next_layout);
  Status start(UpdatePlan plan, MemberIds members, LiveFill::Deps deps);
  Status complete_fill(const LayoutMove& move, const KeptLayout& kept);
  Status link_tasks(const KeptLayout& kept, LayoutMove* move);

  Journal& journal_;
  const uint32_t next_layout_;
  LayoutLogs old_logs_;
  std::unique_ptr<Log> log_;  // That of the next circuit.
  std::optional<LiveFill> fill_;
  bool is_written_ = false;
  std::map<TaskId, TaskId> linked_;  // The ids in the next layout of the other tasks whose states are moved.
  std::map<TaskId, KeptTask> next_tasks_;
};
}  // namespace rs
