// What becomes of a job, by its record, the reports of its processes and the nodes that live: the rules by which the
// leader replaces processes and ends jobs. Pure and without memory: the same facts give the same next record.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "control/job_record.h"
#include "control/placement.h"
#include "control/process_report.h"
#include "control/retries.h"

namespace rs {
struct JobFacts {
  const JobRecord& record;
  std::vector<const ProcessReport*> reports;  // by ProcessId, of the incarnations in the record; nullptr: none came
  const std::vector<Uuid>& usable;            // nodes that can take processes, in the order in which equal ones do
  const std::set<Uuid>& lost;                 // nodes that have failed or left
  const ProcessCounts& running;               // processes of all jobs
  int64_t wall_ns = 0;
  std::set<Uuid> drained = {}, full = {};  // nodes, which are usable only if there is no better one
  bool balances = false;                   // processes move until no usable node has two more than another
  std::set<Uuid> older = {};               // Nodes of older releases that are not lost.
  // By ProcessId: for how long each report has had its present state. Empty: all have had it for long.
  std::vector<int64_t> state_ages_ns = {};
  std::set<Uuid> cut_off = {};  // Nodes that cannot connect to some of the usable ones (L11).
};

struct ReplacedProcess {
  ProcessId process;
  std::string why;  // as people read it
};

struct JobDecision {
  JobRecord next;
  std::vector<ReplacedProcess> replaced;
};

// nullopt: the record stays. A process is replaced if its node is lost or drained, if it exited, if a full disk keeps
// it from starting, or if its peers can't reach it. A node from which nothing is heard is not lost. A job that pauses
// gets its next layout, and all its processes new incarnations, once everything that it has taken in is in its output.
// A process that keeps failing is replaced after a pause (retries.h). REQUIRES: the job has not ended.
std::optional<JobDecision> decide(const JobFacts& facts);

// Have all processes of this layout what they need of the logs of the one before? Then these can be deleted, and after
// that JobRecord::loads_from be cleared. It stays true, for a process commits no epoch before its own log holds its
// state.
bool has_loaded(const JobRecord& record, const std::vector<const ProcessReport*>& reports);

JobTotals totals_of(const JobRecord& record, const std::vector<const ProcessReport*>& reports);  // nullptr: none came

std::string process_name(const ProcessReport* report, ProcessId process);  // "count (task 2 of stage 1)", for people
}  // namespace rs
