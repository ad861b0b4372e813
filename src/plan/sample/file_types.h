// The types that the plan gives to the columns of Parquet and Avro files, in a job with Rules::has_final_types.
#pragma once
#include <string>
#include "format/data_type.h"
#include "operators/planning/row_builder.h"
#include "plan/job.h"

namespace rs {
// True if the sink writes the columns of local files, all of which are known and flat. The source can then give
// vectors.
bool copies_flat_columns(const JobSpec& job);
DataType planned_file_types(const JobSpec& job, const RowBuilder& rows);  // A kStruct. It ignores types=.

// Returns the operator that refuses the rows which do not fit a final type or types=, or null if every row fits.
// REQUIRES: the program that makes the rows has not been taken yet.
VerbPtr final_types_check(const JobSpec& job, const RowBuilder& rows, bool partitioned);

// Adds a warning to the notes of `rows` for each column that a Parquet sink gives a type which some readers lack.
void note_rare_parquet_types(const JobSpec& job, RowBuilder* rows);

// Returns the schema with which the rows for a Parquet file can be packed (rows/parquet/packed_row.h), or nothing.
std::string packed_schema(const JobSpec& job, const RowBuilder& rows);
}  // namespace rs
