// What the planner needs for the source xlsx:. To the stages, a sheet is JSON Lines with a schema.
#pragma once
#include <span>

#include "plan/sample/avro_tables.h"

namespace rs {
// Refuses the workbooks among the inputs of any other source. Errors: kInputKind.
Status check_no_workbooks(const SourceSpec& source, std::span<const InputPath> inputs, io::Directory& files);

// Only the job knows which sheet it wants, so the `definition` of this sample is the whole workbook.
StatusOr<TableSample> sample_workbook(io::File& file, const std::string& name);
// `recognize` gets samples that have the columns of the job's sheet.
StatusOr<SourceTable> recognize_workbooks(const JobSpec& job, const SampleOfFile& samples,
                                          const std::function<StatusOr<SourceTable>(const SampleOfFile&)>& recognize);
}  // namespace rs
