#include "plan/stage_output.h"

#include <utility>

#include "base/check.h"
#include "operators/table/row_builder.h"
#include "operators/table/run_rows.h"
#include "plan/job.h"
#include "plan/table/columns.h"

namespace rs {
namespace {
RowShape cells_shape(const std::vector<RowColumn>& columns, CsvDialect dialect) {
  RS_CHECK(!columns.empty(), "a row has a column");
  RowShape shape{.format = RowShape::Format::kCells, .dialect = dialect};
  for (const RowColumn& column : columns) shape.columns.push_back(column.name);
  return shape;
}

StageOutput output_of_join(RowBuilder rows) {
  RowBuilder::JoinSample sample = rows.take_join_sample();
  StageOutput output{.shape = {RowShape::Format::kJson}, .lacks_columns = sample.lacks_columns};
  if (!sample.columns.empty()) output.shape = cells_shape(sample.columns, rows.dialect());
  output.finish = {run_rows_verb({std::move(sample.program), sample.line})};
  return output;
}
}  // namespace

StageOutput output_of_rows(RowBuilder rows) {
  if (rows.follows_join()) return output_of_join(std::move(rows));
  StageOutput output;
  rows::Slot line = rows::kLineSlot;
  if (rows.is_plain()) {
    line = rows.line();
  } else if (rows.is_open()) {
    output.shape.format = RowShape::Format::kJson;
    output.is_written = rows.is_json();
    line = rows.is_json() ? rows.line() : rows.json();
  } else {
    output.is_written = rows.is_csv();
    output.shape = cells_shape(rows.columns(), rows.is_csv() ? rows.dialect() : kResultDialect);
    line = rows.is_csv() ? rows.line() : rows.write(rows::Write::Kind::kCsv, rows.columns());
  }
  if (rows.has_work() || line != rows::kLineSlot)
    output.finish = {run_rows_verb({rows.take_program(std::vector{line}), line})};
  return output;
}

RowShape result_shape(JobSpec job) {
  job.describes_outputs = true;
  const StatusOr<TableStages> stages = resolve_columns(job);
  if (!stages.ok() || stages->outputs.empty()) return job.sink.json ? RowShape{RowShape::Format::kJson} : RowShape();
  RS_CHECK(stages->outputs.size() == job.stages.size() + 1, "the source and each stage have an output");
  const StageOutput& last = stages->outputs.back();
  if (job.sink.json) return {.format = RowShape::Format::kJson, .columns = last.shape.columns, .keys = last.shape.keys};
  if (!job.sink.csv) return last.is_written ? last.shape : RowShape();
  if (last.shape.format != RowShape::Format::kCells) return {};
  RowShape shape = last.shape;
  shape.dialect = {.separator = stages->sink_separator};
  return shape;
}
}  // namespace rs
