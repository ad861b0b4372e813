// Gives JSON records columns for a csv: sink: one for each path of any record, or of the source's sample.
#pragma once
#include "base/status.h"
#include "operators/planning/row_builder.h"
#include "plan/job.h"

namespace rs {
bool has_sampled_paths(const JobSpec& job, const RowBuilder& rows);  // The rows are records of one sampled source.

// True if the sink waits for the end of the input, and then writes a column for each path
// (operators/ends/flatten/flatten.h). A client and a node must agree on this, because only one of them writes the
// header. Errors: kBadSink if the sink has keys=all and cannot do so.
StatusOr<bool> writes_all_keys(const JobSpec& job, const RowBuilder& rows);

// A record with a value under any other path becomes a bad line. The rows stay open if they are not the records of a
// single sampled source, or if the job lacks Rules::flattens_records.
Status flatten_records(const JobSpec& job, RowBuilder* rows);

// True if the job does that, so that a node needs all names of its sample.
bool flattens_records(const JobSpec& job);

// Precedes the selection of a schema's columns. If later objects or messages may have others, their rows are refused.
void refuse_other_members(const JobSpec& job, const std::vector<RowColumn>& columns, RowBuilder* rows);
}  // namespace rs
