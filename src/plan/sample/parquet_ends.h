// What the planner needs for the ends of a job that hold container files, such as parquet:. To the stages between them,
// both are JSON Lines.
#pragma once
#include <span>
#include <string>
#include <string_view>

#include "format/data_type.h"
#include "format/parquet/options.h"
#include "operators/planning/row_builder.h"
#include "plan/job.h"

namespace rs {
std::span<const std::string_view> parquet_option_names();  // Of a sink. A source has none.
// Errors: kBadValue. Unless the job is `unbounded`, the files of a directory end only where the options say so.
StatusOr<ParquetOptions> parse_parquet_options(const TableWords& words, bool unbounded);

// These refuse the places that cannot hold files of the format (kBadSource, kBadSink).
Status check_parquet_source(const SourceSpec& source);
Status check_parquet_sink(const SinkSpec& sink);

// The types decide which rows a quarantine gets, so they must not change once a state has one. An update may add and
// remove branches, so then only the last sink is compared. Errors: kJobChanged.
Status check_same_parquet_types(const JobSpec& job, const JobSpec& recorded, bool is_update);

// Gives open rows the columns of the job's Parquet source, so that a csv: sink can write them.
Status select_parquet_columns(const JobSpec& job, RowBuilder* rows);

// Returns the columns with the types that a binary source or an expression has given them. The others are kAny.
DataType known_columns(const RowBuilder& rows);

// True if the sink can hold NaN and the infinities, and gets them. In other JSON they become null.
bool keeps_nan(const JobSpec& job);

// The value of SinkSpecPhysical::parquet for these rows. Errors: kBadSink, kNoColumn.
StatusOr<std::string> plan_parquet_sink(const JobSpec& job, const RowBuilder& rows);
}  // namespace rs
