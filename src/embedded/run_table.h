// Recognizes the table of a `rainstorm run` whose source is not a set of local files that stay as they are.
#pragma once
#include "embedded/cluster_ends.h"
#include "plan/sample/recognize.h"

namespace rs {
// True if the source cannot be sampled again, so that a state records what was recognized (StateJob::table).
bool records_table(const SourceSpec& source);

struct TableSearch {
  const JobSpec& job;
  const std::vector<InputFile>& files;  // Of a hydfs: source, once it has been resolved.
  io::Directory& directory;
  ClusterEnds& cluster;
  const RunWatch& watch;
  bool waits = true;  // For the header of a live table. A signal ends the wait with kCancelled.
  size_t input = 0;   // Its number in the whole job.
};
StatusOr<SourceTable> recognize_first_start(const TableSearch& search);
}  // namespace rs
