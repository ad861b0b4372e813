// Tells the source of a table how to find records that span lines, and which files to skip.
#pragma once
#include "engine/graph.h"
#include "plan/job.h"

namespace rs {
// True for a stream or for files in HyDFS if one task has to read all of the table.
bool reads_table_in_order(const JobSpec& job, size_t input);
void bind_table_records(const JobSpec& job, size_t input, SourceBinding* bound);
}  // namespace rs
