// What a `rainstorm run` does with its quarantines before and after its tasks run.
#pragma once
#include <string>
#include <vector>

#include "embedded/dlq_ledger.h"
#include "embedded/run.h"
#include "embedded/run_site.h"

namespace rs {
// A quarantine is replaced together with the output file that it belongs to. Any other output still lacks the lines
// that wait in it, so its quarantine is renamed, just before the new one takes its name, unless `overwrites` is set.
// The ledgers of the replaced ones are removed.
Status retire_earlier_quarantines(const std::vector<std::string>& paths, const RunSite& site, bool overwrites,
                                  const RunWatch& watch, io::Directory* directory);

// Leaves beside each quarantine what `rainstorm dlq` needs to know of the job.
Status begin_ledgers(const std::vector<std::string>& paths, DlqJob job, bool finished, io::Directory* directory);

// A lower limit would quarantine lines that a recorded epoch has passed on, so its replay would differ.
Status check_limit_of_added_quarantine(uint64_t max_line_bytes, uint64_t largest_so_far);
}  // namespace rs
