// Translates a stage that runs a program, or a verb for which one stands in.
#pragma once
#include "operators/spark_writer.h"
#include "plan/job.h"
#include "spark/ends/ends.h"

namespace rs::spark {
// The DataFrame has only the column `line`, before and afterwards. With `batches`, the program runs batch by batch.
// Returns true if it is one process for the whole input, and therefore depends on the order of the lines.
bool put_program(const StageSpec& stage, const StandIn& program, bool batches, SparkWriter* spark);

// Adds the statement that sends the files of the job's programs to the executors, if it has programs. The statements
// of put_program() need it. Errors: kNoInput and kBadValue, for --file.
Status ship_programs(const EndContext& context, JobCode* code);
}  // namespace rs::spark
