// Checks that a snapshot can be restored, without its inputs and outputs
// (docs/internals/design/updates.md#snapshots-of-jobs).
#pragma once
#include <string>

#include "cli/snapshot/snapshot.h"

namespace rs {
// Plans the job from its text as `--from-snapshot` does, and fails unless that plan continues every state. It needs no
// logs. `stored` is the job as it runs, with the tables of those sources for which they were recorded.
Status verify_plan(const Snapshot& snapshot, const JobSpec& stored);

// Reads all logs and files of a snapshot that was opened. Each log must end with the snapshot's epoch.
Status verify_contents(const Snapshot& snapshot);

Status unrestorable(const Status& cause, const std::string& next);  // kSnapshotRefused
}  // namespace rs
