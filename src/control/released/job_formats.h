// The positional formats 1 to 9 of a submitted job (docs/internals/formats/job.md). Releases up to 0.3.0 write them,
// and so does this one while such a node is in the cluster.
#pragma once
#include <string>
#include <string_view>

#include "control/submitted_job.h"

namespace rs {
// True if the plan uses a feature that nodes of the first release cannot read.
bool has_update_features(const SubmittedJob& job);
// True if the plan has a verb or an option that the releases before the row engine lack.
bool has_row_features(const SubmittedJob& job);
// The value of JobRecord::recent_plan: the plan needs one of the formats 5 to 7, whatever else it needs.
bool is_recent_plan(const SubmittedJob& job);
// True if the plan has a source or sink in another system, or writes Parquet.
bool has_external_formats(const SubmittedJob& job);
// False if none of these formats can hold the plan, or the nodes that write them lack one of its verbs.
bool fits_released_format(const SubmittedJob& job);

std::string encode_released_job(const SubmittedJob& job);
StatusOr<SubmittedJob> decode_released_job(std::string_view bytes);
}  // namespace rs
