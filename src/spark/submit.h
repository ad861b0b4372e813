// `rainstorm run --engine spark`: writes the job's program, runs it by spark-submit, and follows it.
#pragma once
#include <string>

#include "embedded/run.h"
#include "spark/program.h"

namespace rs {
// Call these before the first thread: they fork the guardian, so that Spark's driver ends with this process.
StatusOr<RunReport> run_on_spark(const RunOptions& options, const std::string& master, const RunWatch& watch);
// It starts a local Spark only if the job reads Parquet, or a table at a URL.
StatusOr<SparkProgram> export_for_spark(const RunOptions& options, io::Directory& files);
}  // namespace rs
