// The positional formats 1 to 9 of a submitted job (docs/formats/job.md). Nodes below release level 7 write them, and
// so does this one while such a node is in the cluster.
#pragma once
#include <string>
#include <string_view>

#include "control/submitted_job.h"

namespace rs {
// True if the plan uses a feature that nodes of the first release cannot read.
bool needs_format_5(const SubmittedJob& job);
// True if the plan uses a feature that nodes without the row engine cannot read (ClusterNode::lacks_rows).
bool needs_release_2(const SubmittedJob& job);
// True if the plan has windows, joins, expiry, partitioned output or a memory limit (ClusterNode::lacks_time).
bool needs_release_3(const SubmittedJob& job);
// True if the plan has a source or sink in another system, or writes Parquet (ClusterNode::lacks_connectors).
bool needs_release_5(const SubmittedJob& job);
// True if none of these formats can hold the plan, or its nodes lack one of its verbs (ClusterNode::lacks_release_7).
bool needs_release_7(const SubmittedJob& job);

std::string encode_released_job(const SubmittedJob& job);
StatusOr<SubmittedJob> decode_released_job(std::string_view bytes);
}  // namespace rs
