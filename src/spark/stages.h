// Translates the stages of a job into Python statements. They take an RDD called `lines`, and leave one.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "plan/job.h"
#include "plan/table/columns.h"

namespace rs {
struct SparkStages {
  std::set<std::string> setup;  // Assignments that must come first.
  std::vector<std::string> statements;
  std::vector<std::string> notes;
};
// `batches`: programs run batch by batch, as with --state. Errors: kNotInSpark.
StatusOr<SparkStages> translate_stages(const JobSpec& job, const TableStages& table, bool batches);

std::string dialect_variable(CsvDialect dialect);  // `setup` defines it for the table that the job reads.
Status not_in_spark(const std::string& what, const std::string& why, const std::string& next);
}  // namespace rs
