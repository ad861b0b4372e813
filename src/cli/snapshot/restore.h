// What `run --from-snapshot` and `submit --from-snapshot` do before the job is planned (docs/operating/snapshots.md).
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "cli/client/api_client.h"
#include "cli/client/jobs/ship.h"
#include "cli/snapshot/ends.h"

namespace rs {
// Opens the snapshot that *options names, and gives *options the job and the options that it lacks. The files of the
// job's programs that are missing in the working directory are created there. Returns null without --from-snapshot.
StatusOr<std::shared_ptr<Snapshot>> prepare_restore(bool for_cluster, const Console& console, io::Directory* directory,
                                                    CommandOptions* options);

// Compares the job's inputs and outputs with the snapshot, and prints the warnings.
Status check_restore(const Snapshot& snapshot, const JobEnds& ends, const CommandOptions& options,
                     const Console& console);

// Uploads the logs and the old plan, adds them to shipped->uploads, and returns the name that the request must give.
StatusOr<std::string> upload_snapshot(const Snapshot& snapshot, ApiClient* client, ShippedJob* shipped);
}  // namespace rs
