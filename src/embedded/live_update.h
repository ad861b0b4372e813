// An update of a job with views whose circuit continues in the same process (design.md V9, V10). Its fill runs beside
// the old layout if it can. The kept states then pass to the next layout in memory, and their logs by links.
//
// Threads: step() has a thread of its own, and feed() belongs to that of the circuit. Any thread may ask is_ready() and
// has_begun(). The other functions need both threads to have left it.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "embedded/new_layout.h"
#include "engine/metrics.h"
#include "lifecycle/fill.h"
#include "lifecycle/fill_feed.h"
#include "lifecycle/next_circuit.h"

namespace rs {
struct UpdatePlan {
  Graph before, after;
  std::vector<std::optional<uint32_t>> origins;  // JobChange::groups
  std::vector<uint32_t> filled;                  // JobChange::filled
};

class LiveUpdate {
 public:
  struct Deps {
    Journal* journal = nullptr;
    uint32_t layout = 0;      // The present one.
    uint32_t last_tried = 0;  // The next layout gets a number after this one, which an earlier attempt may still use.
    Incarnation writer = {};
    ScratchOptions scratch = {};
    std::function<void()> wake_fill, wake_circuit, wake_control;  // Any thread may call them.
    std::function<void(const std::string&)> warn = [](const std::string&) {};
  };
  // Returns null if the update must write all states anew (new_layout.h).
  static StatusOr<std::unique_ptr<LiveUpdate>> open(UpdatePlan plan, Deps deps);
  ~LiveUpdate();

  uint32_t next_layout() const { return next_layout_; }
  bool can_run_beside() const { return !fill_ || fill_->can_run_beside(); }
  bool has_plan(const UpdatePlan& other) const;  // True if that would need the same fill.

  io::Wake step();
  FillFeed& feed() { return *feed_; }
  // True if the job should now drain, because the rest is little or does not shrink. An error is that of the fill.
  StatusOr<bool> is_ready() const;
  bool has_begun() const { return queue_.progress().has_begun; }  // The circuit has made its copies.

  // Completes the fill from the states of the drained job, and makes the logs of the next layout durable. It changes
  // neither the rows of those states nor their logs. REQUIRES: *kept has the circuit, and has_plan() holds for the
  // move.
  Status finish(LayoutMove move, KeptLayout* kept);
  // Once the job's record names the next layout, this returns its states. The unused ones remain in *kept.
  KeptLayout take_effect(KeptLayout* kept);

 private:
  LiveUpdate(UpdatePlan plan, Deps deps, MemberIds members, uint32_t next_layout);
  Status start();
  bool has_caught_up();
  void allow_indexes();
  Status complete_fill(const LayoutMove& move, const KeptLayout& kept);
  Status link_tasks(const KeptLayout& kept, LayoutMove* move);
  void end_snapshot(TaskId task, const KeptTask& former, const LayoutMove& move, SectionWriter* writer);

  const UpdatePlan plan_;
  const Deps deps_;
  const MemberIds members_;
  const uint32_t next_layout_;
  LayoutLogs old_logs_;
  std::unique_ptr<Log> log_;  // That of the next circuit.
  std::optional<SectionWriter> writer_;
  FillQueue queue_;
  Scratch scratch_;
  std::optional<NextCircuit> next_circuit_;
  std::optional<Fill> fill_;
  std::optional<FillFeed> feed_;
  Counter is_ready_;
  uint32_t large_rounds_ = 0;
  bool allows_indexes_ = false, is_written_ = false;
  std::map<TaskId, TaskId> linked_;  // The ids in the next layout of the other tasks whose states are moved.
  std::map<TaskId, KeptTask> next_tasks_;
};
}  // namespace rs
