// What a job that has ended leaves in HyDFS: the logs of its tasks, the sessions of its sinks, inputs that were
// uploaded for it alone, and what was submitted. Whoever leads opens each log and session with a last, new incarnation
// before it deletes them, so that no process that still lives writes behind the deletion. The spec goes last: while it
// is there, something is left to do. The record, and an output that only the submitter was shown, stay for a week.
//
// The same of a layout that a running job has left behind, once all tasks have their state out of its logs.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "control/leader.h"
#include "node/files/deps.h"
#include "storage/service.h"

namespace rs {
class JobCleanup {
 public:
  // `commit`: what becomes of a record, if it is still the one that was seen.
  JobCleanup(const files::Deps& files, storage::Service* storage,
             std::function<void(io::MetaTransaction)> commit);  // borrowed
  ~JobCleanup();

  void step(const KnownJobs& jobs, const Leader& leader);  // while this node leads
  void stop();                                             // gives up what is under way: the next leader begins anew

 private:
  class Removal;
  void remove_former(const KnownJob& job, const Leader& leader);
  void remove_ended(const KnownJob& job);

  const files::Deps& files_;
  storage::Service& storage_;
  const std::function<void(io::MetaTransaction)> commit_;
  std::map<std::string, std::unique_ptr<Removal>> under_way_;  // of ended jobs
  struct Former {
    std::unique_ptr<Removal> removal;
    uint32_t layout = 0;   // the one that took over
    io::Revision told;     // of the record that was last asked to drop JobRecord::loads_from
    int64_t retry_ns = 0;  // when to ask again, should the meta store have lost that
  };
  std::map<std::string, Former> former_;  // layouts of running jobs
  // Jobs of which the record stays for now, and those with which this leader has nothing more to do.
  std::set<std::string> clean_, over_;
};
}  // namespace rs
