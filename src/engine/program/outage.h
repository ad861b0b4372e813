// Decides when a task tries its program again after it has failed on everything, and tells the user meanwhile
// (docs/internals/design/programs.md#finding-a-bad-line). It belongs to the task's thread.
#pragma once
#include <cstdint>
#include <optional>

#include "base/status.h"
#include "engine/task/inbox.h"
#include "engine/task/transport.h"

namespace rs {
constexpr uint64_t kWitnessPatienceMs = 30'000;  // Applies if the job has no --retry-for.

struct OutagePolicy {
  RetryTime retry = {};
  bool on_cluster = false;       // The task fails instead of retrying, and the leader restarts it.
  const Inbox* inbox = nullptr;  // Shows whether more input may come. Null: it has ended.
  JobEvents* events = nullptr;   // Null: nobody is told.
  TaskId task = {};
};

class Outage {
 public:
  explicit Outage(const OutagePolicy& policy) : policy_(policy) {}

  // Call this when a batch has used up its tries without a quarantine, or on Bisection::Finding::kBroken. Returns the
  // time of the next attempt, or `why` if the task has to fail.
  StatusOr<int64_t> retry(int64_t now_ns, const Status& why);
  // Call this on Bisection::Finding::kUnproven. Returns the time of the next round of probes, or nothing if the caller
  // should stop waiting and call Bisection::blame_unproven().
  std::optional<int64_t> await_witness(int64_t now_ns, const Status& why);
  // Call this whenever the program has processed a line, also in a probe.
  void end();

 private:
  std::optional<int64_t> wait(int64_t now_ns, uint64_t limit_ms, const Status& why);
  void reset();

  const OutagePolicy policy_;
  std::optional<int64_t> since_ns_;
  int64_t pause_ns_ = 0, next_note_ns_ = 0;
};
}  // namespace rs
