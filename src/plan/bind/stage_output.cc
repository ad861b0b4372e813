#include "plan/bind/stage_output.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "operators/planning/named_columns.h"
#include "operators/planning/row_builder.h"
#include "operators/planning/run_rows.h"
#include "plan/bind/bind.h"
#include "plan/job.h"
#include "plan/query.h"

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
  StageOutput output;
  output.shape.format = RowShape::Format::kJson;
  output.lacks_columns = sample.lacks_columns;
  if (!sample.columns.empty()) output.shape = cells_shape(sample.columns, rows.dialect());
  output.finish = {run_rows_verb({std::move(sample.program), sample.line})};
  return output;
}

StageOutput output_without_weights(RowBuilder rows) {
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

// A weight is shown as a last column, whose name no other column has.
StageOutput output_of_rows(RowBuilder rows) {
  const std::optional<rows::Slot> weight = rows.weight();
  if (!weight) return output_without_weights(std::move(rows));
  std::string name = "weight";
  while (rows.has_column(name)) name += '_';
  rows.set({.name = name, .slot = *weight});
  return output_without_weights(std::move(rows));
}

// Totals of plain lines have no columns in the plan, so their key is followed here.
void mark_totals(const LogicalNode& node, const RowShape& before, RowShape* shape) {
  const std::optional<VerbType> type = node.stage.type();
  if (type == VerbType::kAggregate)
    *shape = {RowShape::Format::kTotals, {"key", node.stage.argv[0]}, {}, {"key"}, true};
  if (type && (selects_rows(*type) || type == VerbType::kTee) && before.format == RowShape::Format::kTotals)
    *shape = before;
}

// If the rows have lost their unique key, the columns that remain of it still count as keys.
void mark_keys(const Edge& edge, const RowShape& before, RowShape* shape) {
  const std::vector<std::string>& keys = edge.unique_key ? *edge.unique_key : before.keys;
  for (const std::string& key : keys)
    if (std::ranges::count(shape->columns, key) > 0) shape->keys.push_back(key);
  shape->has_whole_key = edge.has_unique_rows() && shape->keys.size() == keys.size();
}
}  // namespace

std::vector<StageOutput> describe_outputs(const LogicalPlan& plan, const std::vector<RowBuilder>& rows) {
  RS_CHECK(rows.size() + plan.sources + plan.sinks == plan.nodes.size() + 1,
           "the first source and each stage have an output");
  std::vector<StageOutput> outputs = {output_of_rows(rows[0])};
  for (size_t i = 1; i < rows.size(); ++i) {
    const LogicalNode& node = plan.stage(i - 1);
    const size_t input = node.inputs[0];
    const RowShape before = input < plan.sources ? RowShape() : outputs[input - plan.sources + 1].shape;
    RowShape& shape = outputs.emplace_back(output_of_rows(rows[i])).shape;
    if (shape.format == RowShape::Format::kLines)
      mark_totals(node, before, &shape);
    else
      mark_keys(node.output,
                node.stage.has_second_input() || before.format == RowShape::Format::kTotals ? RowShape() : before,
                &shape);
  }
  for (size_t i = 1; i < rows.size(); ++i) {
    const std::shared_ptr<const StageOrigin>& origin = plan.stage(i - 1).stage.origin;
    if (origin == nullptr || origin->results.empty()) continue;
    RowShape& shape = outputs[i].shape;
    origin->rename_results(&shape.keys);
    origin->rename_results(&shape.columns);
    shape.columns = distinct_names(std::move(shape.columns));
  }
  return outputs;
}

RowShape result_shape(JobSpec job) {
  job.describes_outputs = true;
  const StatusOr<LogicalPlan> plan = bind_job(job);
  if (!plan.ok() || plan->outputs.empty()) return job.sink.json ? RowShape{RowShape::Format::kJson} : RowShape();
  RS_CHECK(plan->outputs.size() == job.stages.size() + 1, "the source and each stage have an output");
  const size_t last_node = plan->sink().inputs[0];
  const StageOutput& last = plan->outputs[last_node < plan->sources ? 0 : last_node - plan->sources + 1];
  RowShape shape = last.shape;
  if (plan->sink().output.has_weights && shape.format == RowShape::Format::kCells) shape.columns.pop_back();
  if (job.sink.json) shape.format = RowShape::Format::kJson;
  if (job.sink.csv) shape.dialect = {.separator = plan->sink().layout.separator};
  const bool is_known = job.sink.csv ? shape.format == RowShape::Format::kCells : job.sink.json || last.is_written;
  return is_known ? shape : RowShape();
}
}  // namespace rs
