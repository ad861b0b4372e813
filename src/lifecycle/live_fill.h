// The fill of an update whose circuit continues in the same process (design.md V9, V10). It runs beside the old layout
// if it can, and writes a snapshot that continues the circuit's log. The kept states pass to the next layout in memory.
//
// Threads: step() may have a thread of its own, and feed() belongs to that of the circuit. Any thread may ask
// is_ready(), has_begun() and rows_read(). The other functions need both threads to have left it.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/metrics.h"
#include "io/clock.h"
#include "lifecycle/fill.h"
#include "lifecycle/fill_feed.h"
#include "lifecycle/next_circuit.h"

namespace rs {
// A circuit that has committed no epoch for so long cannot begin a fill, so the job is drained without one.
constexpr int64_t kFillPatienceNs = kSecond;

struct UpdatePlan {
  Graph before, after;
  std::vector<std::optional<uint32_t>> origins;  // JobChange::groups
  std::vector<uint32_t> filled;                  // JobChange::filled
};

bool keeps_state_alike(const TaskSpec& before, const TaskSpec& after);
// Returns nothing if a state enters or leaves the circuit, changes its form, or is needed twice.
std::optional<MemberIds> kept_members(const UpdatePlan& plan);

// Ends the snapshot with which a task of `graph` continues the log of its predecessor, and returns what it begins with.
KeptTask end_continued_snapshot(const Graph& graph, TaskId task, const KeptTask& former,
                                const std::optional<MemberIds>& members, Incarnation self, SectionWriter* writer);

class LiveFill {
 public:
  struct Deps {
    LogStore* logs = nullptr;  // These three are those of FillSetup.
    TaskId first_log = {};
    Incarnation writer = {};
    Log* circuit_log = nullptr;  // It is open, and takes the snapshot. It must outlive this, as `logs` must.
    ScratchOptions scratch = {};
    std::function<void()> wake_fill, wake_circuit, wake_control;  // Any thread may call them.
    std::function<void(const std::string&)> warn = [](const std::string&) {};
  };
  LiveFill(UpdatePlan plan, MemberIds members, Deps deps);  // `members` is kept_members().

  const UpdatePlan& plan() const { return plan_; }
  bool can_run_beside() const { return !fill_ || fill_->can_run_beside(); }
  bool has_plan(const UpdatePlan& other) const;  // True if that would need the same fill.

  io::Wake step();
  FillFeed& feed() { return *feed_; }
  // True if the job should now drain, because the rest is little or does not shrink. An error is that of the fill.
  StatusOr<bool> is_ready() const;
  bool has_begun() const { return queue_.progress().has_begun; }  // The circuit has made its copies.
  uint64_t rows_read() const { return rows_read_.get(); }         // See Fill.

  // Takes a step towards the end of the fill, from the states of the drained job, and changes neither their rows nor
  // their logs. It returns kIdle while it waits for a log. REQUIRES: `kept` has the circuit.
  StatusOr<io::Wake::Kind> finish_step(const KeptLayout& kept);
  // It follows the last of those steps, also one that has failed. After an error, *kept has become empty.
  Status leave_views(KeptLayout* kept);
  void end_snapshot(const KeptLayout& kept, Incarnation self);  // REQUIRES: both have succeeded.
  // Once the job's record names the next layout, this returns its circuit. The other states remain in *kept.
  KeptLayout take_effect(KeptLayout* kept);

 private:
  bool has_caught_up();
  void allow_indexes();

  const UpdatePlan plan_;
  const MemberIds members_;
  const Deps deps_;
  SectionWriter writer_;
  FillQueue queue_;
  Scratch scratch_;
  std::optional<NextCircuit> next_circuit_;
  std::optional<Fill> fill_;
  std::optional<FillFeed> feed_;
  Counter is_ready_, rows_read_;
  uint32_t large_rounds_ = 0;
  bool allows_indexes_ = false, has_drained_ = false, is_filled_ = false;
  std::optional<KeptTask> next_task_;
};
}  // namespace rs
