// Translates the stages of a job into Python statements. They take an RDD called `lines`, and leave one.
#pragma once
#include "operators/spark_writer.h"
#include "plan/job.h"
#include "plan/table/columns.h"

namespace rs {
// `batches`: programs run batch by batch, as with --state. Errors: kNotInSpark.
StatusOr<SparkStages> translate_stages(const JobSpec& job, const TableStages& table, bool batches);
}  // namespace rs
