// A state keeps a copy of the table of each `lookup`, so that a restart gives the same answers whatever has become of
// the table's file (docs/internals/formats/state.md).
#pragma once
#include <functional>
#include <string>

#include "base/status.h"
#include "io/file.h"
#include "plan/job.h"
#include "plan/stored/identity.h"

namespace rs {
// Gives the state's table to each lookup that the recorded job has in the same place and with the same words. `warn`,
// which may be null, hears of those whose file now has other content or cannot be read.
Status use_pinned_tables(const JobIdentity& recorded, const std::string& folder, io::Directory* directory,
                         const std::function<void(const std::string&)>& warn, JobSpec* job);

// Must return before the state's record names `job`. The copies are then durable.
Status pin_tables(const JobSpec& job, const std::string& folder, io::Directory* directory);
// Removes the copies that `job` does not use, once the record names it. A copy that stays does no harm.
void unpin_other_tables(const JobSpec& job, const std::string& folder, io::Directory* directory);
}  // namespace rs
