// Derives the status of each view, source and sink of a job from the reports of its processes
// (docs/reference/details/isolation-status.md). Pure.
#pragma once
#include <optional>
#include <vector>

#include "api/part_status.h"
#include "control/process_report.h"
#include "node/jobs/diagnosis.h"

namespace rs {
// `reports` has a null for a process that has not reported, and `stall` is what stops the whole job. The result is
// empty unless the job isolates failures, and the process of its pacer or of its views has reported.
std::vector<PartStatus> part_statuses(const std::vector<const ProcessReport*>& reports,
                                      const std::optional<JobWait>& stall);

// Returns the view that takes clearly more time than any other, or null.
const PartStatus* costliest_view(const std::vector<PartStatus>& parts);
}  // namespace rs
