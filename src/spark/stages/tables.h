// Translates what the planner puts after the source of a table, and before a sink.
#pragma once
#include "operators/ends/rows/rows.h"
#include "plan/job.h"
#include "plan/logical_plan.h"
#include "spark/stages/frame.h"

namespace rs::spark {
// Removes what is no data from the records of a source, and converts them to UTF-8. Errors: kNotInSpark.
Status translate_table_reader(const ReadTable& table, bool refuses_long_rows, Frame* frame);
// Checks the width of rows that a stage has edited as text.
void translate_row_check(const ReadRows& check, Frame* frame);

// Turns Frame::line into the columns that the sink takes (ResultForm). If the sink is partitioned, Frame::line is a
// tuple or a row of CSV whose first part is the partition. Errors: kNoColumn, kBadValue.
Status translate_result(const JobSpec& job, const LogicalNode& sink, Frame* frame);
}  // namespace rs::spark
