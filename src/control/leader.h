// Decides for all jobs while its node leads: which process gets a new incarnation, on which node, and when a job has
// finished or failed. Pure: each decision is the next record of a job, to be written by compare-and-swap; one that lost
// it is forgotten, and made anew from the newer record. A new leader needs nothing of the old one, for nodes repeat
// their reports.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/time.h"
#include "control/job_decision.h"
#include "control/known_jobs.h"

namespace rs {
struct LeaderFacts {
  int64_t now_ns = 0, wall_ns = 0;
  const KnownJobs& jobs;
  const std::vector<ClusterNode>& nodes;  // in the order in which equal ones get processes
};

struct LeaderOrders {
  struct Write {  // to be answered by settled()
    std::string job;
    io::Revision seen;  // of the record that it replaces
    io::MetaTransaction transaction;
  };
  struct Event {  // for the log
    std::string what;
    std::vector<LogField> fields;
  };
  std::vector<Write> writes;
  std::vector<std::pair<Uuid, JobUpdate>> updates;  // to these nodes, the leader's own too; what is lost comes again
  std::vector<Event> log;
  int64_t next_ns = kNever;  // step() is due then, and after each other call or change of a fact
};

class Leader {
 public:
  struct Rates {
    double tuples_per_second = 0, out_per_second = 0;
    double busy = 0;     // share of the time in which it worked
    double blocked = 0;  // and in which a receiver had all that it had room for
  };
  struct Pace {  // of a process
    struct Sums {
      int64_t at_ns = 0;
      uint64_t tuples = 0, out = 0;
      int64_t busy_ns = 0, blocked_ns = 0;
    };
    Incarnation incarnation;
    Sums newest, before;    // of reports that are a second apart
    bool measured = false;  // there are two
    Rates now, steady;      // over the last second, and over the last two
  };
  explicit Leader(io::Revision term) : term_(term) {}  // of the key by which its node leads
  io::Revision term() const { return term_; }
  void hear(const Uuid& node, NodeReport report, int64_t now_ns);
  void settled(const LeaderOrders::Write& write, const Status& status, int64_t now_ns);
  LeaderOrders step(const LeaderFacts& facts);
  // What was last said of the incarnation that the record names; nullptr: nothing yet.
  const ProcessReport* report(const JobRecord& record, ProcessId process) const;
  std::vector<const ProcessReport*> reports(const JobRecord& record) const;    // of all its processes
  const Pace* pace(const JobRecord& record, ProcessId process) const;          // nullptr: it has just started
  double tuples_per_second(const JobRecord& record, ProcessId process) const;  // that it takes in now
  // How long the process had been in its reported state at the last step. REQUIRES: report() is not nullptr.
  int64_t state_age_ns(const JobRecord& record, ProcessId process) const;
  // The decision that the meta store has not taken for a second or more, for people. Empty: there is none.
  std::string unwritten(const JobRecord& record) const;
  bool is_silent(const Uuid& node) const;  // It used to report, and has not for 10 s.

 private:
  struct Around {  // the cluster, as step() finds it
    std::set<Uuid> lost, drained, full, older, cut_off;
    ProcessCounts running;
  };
  struct Job {
    std::map<ProcessId, ProcessReport> reports;
    std::map<ProcessId, int64_t> state_since_ns;  // When each report got its present incarnation and state.
    std::map<ProcessId, Pace> paces;
    // The last decision: what it made of which record, and what to log if that happens.
    std::optional<JobRecord> next;  // nullopt: it is settled
    io::Revision decided;
    std::vector<LeaderOrders::Event> events;
    int64_t retry_ns = 0;  // it was refused, and the newer record should come before then

    int64_t deciding_ns = kNever;  // since when it tries to replace the record `decided`
    const char* purpose = "";      // of that decision, for people
    int64_t balance_ns = kNever;   // a node has returned, and gets its share of the processes then

    int64_t update_ns = 0;  // updates of the job may go out again
    int64_t log_paces_ns = 0;
    bool silent = false;  // No task took in a tuple when the paces were last looked at.
    std::optional<JobState> logged;
    std::map<ProcessId, std::pair<Incarnation, ProcessReport::State>> logged_processes;
  };
  struct Listener {
    std::map<std::string, JobVersion> versions;  // of jobs, as the node has them, or will have soon
    int64_t heard_ns = 0;                        // when it reported, or began to get updates
  };
  Around look(const LeaderFacts& facts);
  void note_returns(const LeaderFacts& facts);
  void decide_job(const KnownJob& known, const Around& around, const LeaderFacts& facts, LeaderOrders* orders);
  void send_updates(const KnownJob& known, int64_t now_ns, LeaderOrders* orders);
  void log_paces(const JobRecord& record, int64_t now_ns, LeaderOrders* orders);
  void log_changes(const KnownJob& known, const LeaderFacts& facts, LeaderOrders* orders);

  const io::Revision term_;
  std::map<std::string, Job> jobs_;
  std::map<Uuid, Listener> listeners_;
  std::map<Uuid, int64_t> reported_ns_;         // when the last report of the node came
  std::map<Uuid, int64_t> missing_ns_;          // since when membership does not list the node
  std::set<std::pair<Uuid, uint64_t>> usable_;  // nodes that could take processes at the last step, with generations
  int64_t stepped_ns_ = 0;
  bool begun_ = false;  // step() has seen the jobs once
};
}  // namespace rs
