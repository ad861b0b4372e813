#include "plan/bind/stage_output.h"

#include <algorithm>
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

void mark_own_keys(const VerbDescriptor& verb, const RowBuilder& rows, RowShape* shape) {
  if (shape->format == RowShape::Format::kLines) {
    *shape = {RowShape::Format::kTotals, {"key", std::string(verb.name)}, {}, {"key"}, true};
    return;
  }
  for (size_t i = 0; i < std::min(rows.facts.keys, shape->columns.size()); ++i)
    shape->keys.push_back(shape->columns[i]);
  shape->has_whole_key = true;
}

// Only `set` and `select` compute a column anew under its name. `unnest` and verbs that edit lines may merge keys.
void inherit_keys(const VerbDescriptor& verb, const RowShape& before, const RowBuilder& rows_before,
                  const RowBuilder& rows, RowShape* shape) {
  const bool keeps_rows = selects_rows(verb.type);
  if (before.format == RowShape::Format::kTotals) {
    if (keeps_rows && shape->format == RowShape::Format::kLines) *shape = before;
    return;
  }
  const auto slot_of = [](const RowBuilder& builder, const std::string& name) {
    const auto column = std::ranges::find(builder.columns(), name, &RowColumn::name);
    return column == builder.columns().end() ? std::nullopt : std::optional(column->slot);
  };
  const bool computes = verb.type == VerbType::kProject;
  shape->has_whole_key = before.has_whole_key && (keeps_rows || computes || verb.type == VerbType::kLookup);
  for (const std::string& key : before.keys) {
    const bool is_kept = std::ranges::count(shape->columns, key) > 0;
    if (is_kept) shape->keys.push_back(key);
    shape->has_whole_key &= is_kept && (!computes || slot_of(rows, key) == slot_of(rows_before, key));
  }
}
}  // namespace

std::vector<StageOutput> describe_outputs(const JobSpec& job, const std::vector<RowBuilder>& rows) {
  RS_CHECK(rows.size() == job.stages.size() + 1, "the source and each stage have an output");
  std::vector<StageOutput> outputs = {output_of_rows(rows[0])};
  for (size_t i = 0; i < job.stages.size(); ++i) {
    outputs.push_back(output_of_rows(rows[i + 1]));
    const StageSpec& stage = job.stages[i];
    const VerbDescriptor* verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv[0]) : nullptr;
    if (verb == nullptr || stage.is_join()) continue;
    if (verb->type == VerbType::kAggregate)
      mark_own_keys(*verb, rows[i + 1], &outputs[i + 1].shape);
    else if (i > 0 && job.stages[i - 1].input == stage.input)
      inherit_keys(*verb, outputs[i].shape, rows[i], rows[i + 1], &outputs[i + 1].shape);
  }
  return outputs;
}

RowShape result_shape(JobSpec job) {
  job.describes_outputs = true;
  const StatusOr<TableStages> stages = resolve_columns(job);
  if (!stages.ok() || stages->outputs.empty()) return job.sink.json ? RowShape{RowShape::Format::kJson} : RowShape();
  RS_CHECK(stages->outputs.size() == job.stages.size() + 1, "the source and each stage have an output");
  const StageOutput& last = stages->outputs.back();
  RowShape shape = last.shape;
  if (job.sink.json) shape.format = RowShape::Format::kJson;
  if (job.sink.csv) shape.dialect = {.separator = stages->sink_separator};
  const bool is_known = job.sink.csv ? shape.format == RowShape::Format::kCells : job.sink.json || last.is_written;
  return is_known ? shape : RowShape();
}
}  // namespace rs
