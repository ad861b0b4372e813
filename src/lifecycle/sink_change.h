// Compares the sinks and the limits of a job with those of the job that is to replace it. The sinks of views have no
// output, and are left out.
#pragma once

#include <string>
#include <vector>

#include "lifecycle/job_change.h"

namespace rs {

Status check_same_last_sink(const JobIdentity& before, const JobIdentity& after);

// Fills in the groups of the sinks, and lists those that are added or removed.
Status match_sinks(const ComparedJob& before, const ComparedJob& after, JobChange* change);

void list_limits(const Graph& before, const Graph& after, std::vector<std::string>* lines);

std::string name_of_sink(const TaskSpec& task);  // For messages.
}  // namespace rs
