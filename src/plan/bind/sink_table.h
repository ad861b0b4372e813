// Finds the columns and the key of a job's result, for a sink that stores rows in a table.
#pragma once
#include <string>
#include <vector>

#include "connectors/table_shape.h"
#include "operators/planning/row_builder.h"
#include "plan/edge.h"
#include "plan/job.h"

namespace rs {
// Returns the unique key of the sink's input. The sink's settings key= and mode=append take precedence, and so does a
// `by` that no stage has used. This may add columns and notes to *rows. Errors: kNoColumn, kBadSink.
StatusOr<std::vector<std::string>> key_for_sink(const Edge& edge, const SinkSpec& sink, RowBuilder* rows);

// JSON has only null for NaN and the infinities. This makes texts of them in the columns of a key, to keep them apart.
void spell_non_finite_keys(const std::vector<std::string>& key, RowBuilder* rows);

TableShape table_shape_of(const RowBuilder& rows, std::vector<std::string> key);

// For --plan: the URL of a sink that takes rows, and whether they are appended or replace others.
std::string describe_table_sink(const JobSpec& job, uint32_t branch = 0);
// For --plan: any of the job's sinks, and the job's branches with that description as the name of each that has a sink.
std::string describe_sink(const JobSpec& job, uint32_t branch);
std::vector<Branch> describe_branches(const JobSpec& job);
}  // namespace rs
