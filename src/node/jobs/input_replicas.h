// Finds the nodes that store the input files of a job, so that its source tasks can read them from their own disks
// (H20).
#pragma once
#include <vector>

#include "control/placement.h"
#include "control/submitted_job.h"
#include "hydfs/authority.h"

namespace rs {
// Returns nothing if each of the `usable` nodes stores all files.
std::vector<InputReplicas> find_input_replicas(const Graph& graph, const hydfs::Authority& authority,
                                               const std::vector<Uuid>& usable);

// Chooses different nodes for the first source tasks, each time the one with the most bytes for which no chosen node
// has a replica, and then the one with the most bytes of all. The other tasks can run anywhere.
std::vector<Uuid> nodes_for_sources(const SubmittedJob& job, const std::vector<Uuid>& usable,
                                    const ProcessCounts& running);
}  // namespace rs
