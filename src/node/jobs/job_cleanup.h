// Deletes what a job leaves in HyDFS: the logs of its tasks, the sessions of its sinks, inputs that were uploaded for
// it alone, and its plans. The leader opens each log and session with a last, new incarnation before deleting it, so
// that no surviving process writes afterwards. The current plan goes last: while it exists, something is left to do.
//
// While a job can be resumed, its sinks are only fenced. Its record is made final before anything is deleted (L9). The
// record, and an output that only the submitter was shown, stay for a week, or for as long as the job has a name.
//
// A running job's previous layout is deleted in the same way, once all tasks have loaded their state from its logs.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "connectors/external/external.h"
#include "control/leader.h"
#include "node/files/deps.h"
#include "storage/service.h"

namespace rs {
class JobCleanup {
 public:
  struct Deps {  // The references are borrowed.
    const files::Deps& files;
    storage::Service& storage;
    ExternalAccess external;
    std::function<void()> wake;
  };
  // `commit`: what becomes of a record, if it is still the one that was seen.
  JobCleanup(const Deps& deps, std::function<void(io::MetaTransaction)> commit);
  ~JobCleanup();

  void step(const KnownJobs& jobs, const Leader& leader);  // while this node leads
  void stop();                                             // gives up what is under way: the next leader begins anew

 private:
  enum class Work {
    kFormerLayout,  // Deletes the previous layout of a running job.
    kFence,         // Fences the sinks of a resumable job, and keeps their tokens.
    kState,         // Deletes the state of a job that is final.
    kEverything,    // Also deletes the job's own output, after which the record can go.
  };
  class Removal;
  struct Former {
    std::unique_ptr<Removal> removal;
    uint32_t layout = 0;   // the one that took over
    io::Revision told;     // of the record that was last asked to drop JobRecord::loads_from
    int64_t retry_ns = 0;  // when to ask again, should the meta store have lost that
  };
  struct Ended {
    Work work = Work::kFence;
    uint64_t minted = 0;               // Of the record for which the work is done. A resume increases it.
    std::unique_ptr<Removal> removal;  // Null before the work and after it.
    bool done = false, gave_up = false;
    int64_t commit_ns = 0;  // When the record may be written again, should the meta store have lost the last write.
  };
  void remove_former(const KnownJob& job, const Leader& leader);
  void remove_ended(const KnownJob& job, bool named);
  Work work_for(const JobRecord& record, bool named) const;
  void advance(const JobRecord& record, Ended* ended);

  const files::Deps& files_;
  const Deps deps_;
  const std::function<void(io::MetaTransaction)> commit_;
  std::map<std::string, Former> former_;  // layouts of running jobs
  std::map<std::string, Ended> ended_;
  size_t fencing_ = 0, deleting_ = 0;  // The removals in ended_, as counted in this step.
  int64_t aliases_ns_ = 0;             // When stale aliases are next looked for.
};
}  // namespace rs
