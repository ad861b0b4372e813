// Gives JSON records fixed columns for a csv: sink: one for each path that the source's sample has.
#pragma once
#include "base/status.h"
#include "operators/table/row_builder.h"
#include "plan/job.h"

namespace rs {
// A record with a value under any other path becomes a bad line. The rows stay open if they are not the records of a
// single sampled source, or if the job is older than kTimeRevision.
Status flatten_records(const JobSpec& job, RowBuilder* rows);

// True if the job does that, so that a node needs all names of its sample.
bool flattens_records(const JobSpec& job);

// Precedes the selection of a schema's columns. If later objects or messages may have others, their rows are refused.
void refuse_other_members(const JobSpec& job, const std::vector<RowColumn>& columns, RowBuilder* rows);
}  // namespace rs
