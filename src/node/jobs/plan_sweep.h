// Deletes plans that were stored after their job's cleanup (L9). An update, rescale or resume first stores a plan and
// then names it in the record. If the job ends in between, and the request is abandoned or its node dies, nobody else
// knows of that file. A paused node can store it arbitrarily late, so the leader repeats the search for as long as it
// leads. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "node/jobs/job_host.h"
#include "node/jobs/program_sweep.h"

namespace rs {
constexpr int64_t kPlanSweepIntervalNs = 60 * kSecond;

class PlanSweep {
 public:
  explicit PlanSweep(JobHost* host);
  ~PlanSweep();
  PlanSweep(const PlanSweep&) = delete;
  PlanSweep& operator=(const PlanSweep&) = delete;
  void step();  // Called after the loop was woken. Whatever fails is left to the next search.

 private:
  void forget_checks();
  void remove_if_obsolete(const FileInfo& file);

  JobHost& host_;
  files::Calls calls_;
  ProgramSweep programs_;
  std::map<Uuid, std::string> program_files_;  // Those that this search has found.
  int64_t due_ns_;
  std::unique_ptr<FileOperation> listing_;  // Null between two searches.
  std::vector<io::MetaCall> checks_;        // This search's transactions, which test whether a record is gone.
};
}  // namespace rs
