// How jobs do, as the leader knows it, in the form in which the API tells it; and what is logged of them.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/job_service.h"
#include "control/leader.h"
#include "hydfs/room.h"
#include "io/file.h"

namespace rs {
struct Obstacles {   // What jobs may be waiting for, as this node sees it.
  std::string meta;  // what is wrong with the meta store; empty: nothing that is known
  std::map<std::string, hydfs::DiskState> disks = {};  // by the names of the living nodes
};

struct AnswerFacts {
  const KnownJobs& jobs;
  const Leader& leader;
  const std::vector<ClusterNode>& nodes;
  int64_t wall_ns = 0;
  Obstacles obstacles = {};
  bool on_cluster = true;  // False for the job of `run --ui`.

  std::string name_of(const Uuid& node) const;  // Its id, if it is not among the nodes.
};
// Oldest first; `job`: that one alone.
JobAnswer jobs_answer(const AnswerFacts& facts, const std::string& job);
JobAnswer tasks_answer(const AnswerFacts& facts, const std::string& job);
// What the record alone says, for who has no reports.
JobInfo job_info(const JobRecord& record, int64_t wall_ns);
Status no_job(const std::string& id);  // kNoJob
JobTask task_of(const ProcessReport& report, const std::string& node);
std::vector<const JobRecord*> by_age(const KnownJobs& jobs);  // Without those that were removed.
// Corrects the leader's list with the records that this node has, which may be newer, and adds the jobs that the leader
// does not know. `job` is as in jobs_answer().
void merge_own_records(const KnownJobs& jobs, const std::string& job, bool older_leader, int64_t wall_ns,
                       JobAnswer* answer);

JobAnswer unled_answer(const AnswerFacts& facts, const std::string& job);  // Jobs and tasks while no leader answers.

// Into the node's log, and into the leader's log of the job, jobs/ID/leader.log below the log root.
void log_job_event(const LeaderOrders::Event& event, int64_t wall_ns, const std::string& log_root,
                   io::Directory* directory);

// The number that the last job got, by the meta store (job_host.h), and the revision of its key.
using LastJob = std::pair<uint64_t, io::Revision>;
std::optional<LastJob> last_job_of(const io::MetaEvent& event, std::optional<LastJob> known);

std::vector<uint64_t> state_keys_of(const std::vector<const ProcessReport*>& reports);  // See JobAnswer.
}  // namespace rs
