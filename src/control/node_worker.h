// Makes the processes of one node match the records of the jobs: says which to start and which to kill, and keeps what
// is reported of them to the leader. Pure: its host starts, kills, sends, and tells it what happened.
//
// An incarnation is started at most once, in all lives of the node: what a record gives it before it has seen all
// records once, and in that first sight of them, has exited, whether an earlier life started it or nobody.
// The first sight lasts, or begins again, while another process may be starting the node's tasks (H19).
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "control/known_jobs.h"
#include "io/child.h"

namespace rs {
constexpr int64_t kProcessSilenceNs = 10 * kSecond;  // without a sign of life a process is killed
constexpr int64_t kNodeReportPauseNs = 1 * kSecond;

struct ProcessEnd {
  std::string why;           // as people read it
  bool own_failure = false;  // counts towards the four after which a job fails
};
// A killed process has nobody to blame, nor has one that ended without an error, as the fenced do. An error or another
// signal is a failure of its own. `last_words`: the end of its stderr.
ProcessEnd end_of(const io::ChildExit& exit, std::string last_words);

struct ProcessOrder {
  std::string job;
  ProcessId process;
  Incarnation incarnation;
  bool operator==(const ProcessOrder&) const = default;
};

struct WorkerOrders {
  std::vector<ProcessOrder> start;  // with the present record of KnownJobs, never an older one (E11)
  std::vector<ProcessOrder> kill;   // also while it is being started
  bool report = false;              // report() is due at the leader
  int64_t next_ns = kNever;         // step() is due then, and after each other call
};

class NodeWorker {
 public:
  explicit NodeWorker(const Uuid& node) : node_(node) {}

  // A sign of life of a process that was ordered to start: what it says, with what its node adds. Also at its start.
  // kExited is its last: it tells why it fails.
  void hear(int64_t now_ns, ProcessReport report);
  // The node is still fetching or building what the process needs. `what` completes "waiting for", or is empty.
  void preparing(const ProcessOrder& process, const std::string& what);
  // Each order to start ends with this, however far it got.
  void exited(const ProcessOrder& process, const ProcessEnd& end);
  // `owns_tasks` is false if a process in another directory may start what `jobs` assigns to this node.
  WorkerOrders step(int64_t now_ns, const KnownJobs& jobs, bool owns_tasks = true);
  NodeReport report(const KnownJobs& jobs) const;

 private:
  struct Process {
    ProcessReport report;
    int64_t heard_ns = kNever;  // its last sign of life; kNever: it has not begun to run
    bool advanced = false;      // it has committed an epoch since the last step
    Epoch highest_epoch;        // A source may report an earlier one later.
    std::string killed_for;     // not empty: it was told to end
    std::string failure;        // why it ends, in its own words
  };
  void begin(const JobRecord& record, WorkerOrders* orders);
  void kill(Process* process, const std::string& why, WorkerOrders* orders);

  const Uuid node_;
  std::map<std::pair<std::string, Incarnation>, Process> processes_;
  bool seen_all_ = false;  // The last step() saw all records, and owned the node's tasks.
  bool changed_ = true;    // since the last report
  int64_t report_ns_ = 0, next_ns_ = kNever;
};
}  // namespace rs
