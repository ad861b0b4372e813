// The part of a submission that continues a snapshot (docs/internals/design/updates.md#snapshots-of-jobs). The logs of
// the snapshot become those of the job's first layout, and the job starts in its second, as after a rescale. Belongs to
// the node's loop.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lifecycle/restored_job.h"
#include "node/files/log_chain.h"
#include "node/jobs/job_files.h"

namespace rs {
class SnapshotImport {
 public:
  using Done = std::function<void(const Status&)>;
  // Reads the HyDFS file that the submitter has uploaded. The other functions may be called once that has succeeded.
  SnapshotImport(const files::Deps& deps, const std::string& name, Done done);
  const RestoredJob& old() const { return old_; }

  // *job was planned from `spec`. Both it and *record are made those of the second layout.
  Status continue_job(JobSpec spec, SubmittedJob* job, JobRecord* record) const;
  void adopt_logs(const SubmittedJob& job, Done done);

 private:
  const files::Deps& deps_;
  files::Calls calls_;
  std::unique_ptr<WholeFile> reading_;
  RestoredJob old_;
  std::vector<std::unique_ptr<files::LogChain>> logs_;
  size_t unadopted_ = 0;
};
}  // namespace rs
