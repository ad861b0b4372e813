// Follows each job through the steps of a layout change, so that a fault can be aimed at one of them. A change takes a
// few hundred milliseconds and some steps only one, so faults at random times seldom meet them.
#pragma once
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "meta/table.h"
#include "sim/nodes/task_children.h"

namespace rs::sim {
enum class ChangeStep {
  kDrain,     // the record tells the job to pause
  kStop,      // the pacer reports its last epoch
  kStart,     // the record names the new layout; the old tasks still live
  kRead,      // a new task opens a former log
  kSnapshot,  // a new task appends its first snapshot
  kDelete,    // all new tasks have reported their state, so the leader deletes the former logs
};
constexpr std::array<const char*, 6> kChangeSteps = {"drain", "stop", "start", "read", "snapshot", "delete"};

// The steps of a job outside of layout changes.
enum class JobStep {
  kSubmit,   // its first record is written
  kBoot,     // one of its processes starts
  kExit,     // one is killed
  kReplace,  // the record names its successor
  kStop,     // the record tells the job to drain for good
  kCancel,   // the record says that it is canceled, so the leader removes its files
  kFinish,   // a process reports that it has finished
  kEnd,      // the record says so of the job, and the leader removes its files
};
constexpr std::array<const char*, 8> kJobSteps = {"submit",       "boot",   "exit",   "replace",
                                                  "stop --drain", "cancel", "finish", "end"};

class ChangeSteps final : public TaskObserver {
 public:
  struct Job {
    JobRecord record;            // the newest
    SubmittedJob spec;           // of the process that started last; empty before the first one
    std::set<ProcessId> loaded;  // processes that have reported the epoch behind which the layout begins
  };
  // `process` took the step; 0 if it is a step of the record. Called in the middle of an event.
  using Reached = std::function<void(const std::string& job, ChangeStep step, ProcessId process)>;
  using Passed = std::function<void(JobStep step)>;  // the steps of the record, and kBoot
  ChangeSteps(Reached reached, Passed passed) : reached_(std::move(reached)), passed_(std::move(passed)) {}

  void look(const io::MetaTable& table);  // after each event
  void boots(const TaskLife& life, const SubmittedJob& job) override {
    jobs_[life.job()].spec = job;
    passed_(JobStep::kBoot);
  }
  void says(const TaskLife& life, io::ConnectionId connection, const io::Frame& frame) override;

  const std::map<std::string, Job>& jobs() const { return jobs_; }
  const std::map<std::string, uint64_t>& counts() const { return counts_; }  // of situations that a test wants to meet

 private:
  void see(const JobRecord& record);

  const Reached reached_;
  const Passed passed_;
  std::map<std::string, Job> jobs_;
  std::map<std::string, uint64_t> counts_;
  io::Revision looked_;
};
}  // namespace rs::sim
