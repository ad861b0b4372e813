// Finds the job that keeps a copy, and tells how far it has come. It asks only the two servers, so the job may run
// anywhere.
#pragma once
#include <optional>
#include <string>

#include "connectors/postgres/cutover/copy_ends.h"

namespace rs::postgres {
struct CopyingJob {
  std::string id, slot;
  bool is_streaming = false;
};
// Returns a job that has both a row in the copy's progress table and a slot in the source, and prefers one that runs.
StatusOr<std::optional<CopyingJob>> find_copying_job(CopyEnds* ends);

StatusOr<bool> has_read_until(CopyEnds* ends, const CopyingJob& job, Lsn lsn);

struct SinkActivity {
  std::string commits;  // It changes with each.
  bool is_writing = false;
};
StatusOr<SinkActivity> sink_activity(CopyEnds* ends, const CopyingJob& job);
}  // namespace rs::postgres
