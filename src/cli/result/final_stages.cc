#include "cli/result/final_stages.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "embedded/external_ends.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "format/text/scan.h"
#include "plan/bind/changes.h"
#include "plan/bind/lookup_tables.h"
#include "plan/plan.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
// Stands in for the shuffle and the fold of the next task, or collects the lines if no aggregate follows.
class TaskEnd : public Emitter {
 public:
  explicit TaskEnd(OperatorSpecPtr fold)
      : fold_(std::move(fold)), combiner_(fold_ ? fold_->make_combiner() : nullptr) {}

  Status emit(const Batch& batch) override {
    if (combiner_) return combiner_->add(batch, *this);
    for (const Run& run : batch.runs) lines_ += batch.text.substr(run.begin, run.end - run.begin);
    return Ok();
  }

  StatusOr<std::string> finish() && {
    if (!combiner_) return std::move(lines_);
    std::vector<std::string> payloads(1);
    combiner_->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    TaskEnd results(nullptr);
    Chain chain(std::span<const OperatorSpecPtr>(), &results);
    const std::unique_ptr<StatefulOperator> work = fold_->make_stateful({.chain = &chain});
    if (!payloads[0].empty())
      work->chunk(0, make_chunk(Epoch(1), Origin(), PayloadKind::kEntries, std::move(payloads[0]), 0));
    work->seal();
    for (bool done = false; !done;) {
      io::Wake wake;
      RS_ASSIGN_OR_RETURN(has_run, work->run({.epoch = Epoch(1), .final = true}, &wake));
      done = has_run;
    }
    return std::move(results.lines_);
  }

 private:
  const OperatorSpecPtr fold_;
  const std::unique_ptr<Combiner> combiner_;
  std::string lines_;
};

StatusOr<std::string> run_task_in_place(const TaskSpec& task, std::string_view lines) {
  RS_CHECK(task.outputs.size() == 1, "a task without a quarantine has one output");
  TaskEnd end(task.outputs[0].combine);
  Chain chain(task, &end);
  while (!lines.empty()) {
    const size_t size = line_end(lines, std::min(kChunkBytes, lines.size()) - 1);
    const Run all{0, static_cast<uint32_t>(size)};
    RS_RETURN_IF_ERROR(chain.process(Batch{lines.substr(0, size), {&all, 1}}));
    lines.remove_prefix(size);
  }
  return std::move(end).finish();
}
}  // namespace

bool can_be_final_stage(const StageSpec& stage) {
  using enum VerbType;
  const VerbDescriptor* verb = verb_of_stage(stage);
  if (verb == nullptr || is_reloading_lookup(stage) || is_temporal_filter(stage)) return false;
  if (verb->type == kProject) return verb->plan_rows != nullptr;
  return verb->type == kFilter || verb->type == kLookup || verb->type == kKey || verb->type == kTop;
}

bool sorts_by_columns(const StageSpec& stage) {
  return stage.type() == VerbType::kSort && verb_of_stage(stage)->use_of_rows(stage.argv) == RowUse::kAlways;
}

StatusOr<FinalStages> FinalStages::plan(std::vector<StageSpec> stages, const RowShape& input, io::Directory* files) {
  const bool has_records = input.format == RowShape::Format::kJson;
  RS_CHECK(has_records || !input.columns.empty(), "the verbs work on rows");
  SourceTable table;
  table.format = has_records ? TableFormat::kJson : TableFormat::kCsv;
  table.dialect = kResultDialect;
  table.encoding = Encoding::kUtf8;
  if (!has_records) table.names = input.columns;
  table.decimals.assign(table.names.size(), DecimalMark::kPlain);
  JobSpec job;
  job.source.format = table.format;
  job.source.table = std::move(table);
  job.stages = std::move(stages);
  job.reads_results = true;
  for (StageSpec& stage : job.stages) stage.parallel = stage.parallel_most = 0;
  const auto lacks_table = [](const StageSpec& stage) { return is_lookup(stage) && stage.table == nullptr; };
  if (std::ranges::any_of(job.stages, lacks_table))
    RS_RETURN_IF_ERROR(read_lookup_tables(files, &job, {read_database_rows}));
  RS_ASSIGN_OR_RETURN(planned, plan_job(job, {}, {.cores = 1, .state = true}));
  FinalStages result;
  result.shape_ =
      planned.result.columns.empty() ? result_shape(job) : RowShape{RowShape::Format::kCells, planned.result.columns};
  const auto runs_program = [](const TaskSpec& task) { return task.program.has_value(); };
  if (planned.segments.size() > 1 || std::ranges::any_of(planned.segments[0].tasks, runs_program))
    return make_error(ErrorId::kOptionClash, "a live table cannot apply a stage that needs a program",
                      {{"next", "sort only by columns, and use only built-in verbs after that"}});
  result.tasks_ = std::move(planned.segments[0].tasks);
  RS_CHECK(result.tasks_.back().kind == TaskKind::kSink, "a plan ends with its sink");
  result.tasks_.pop_back();
  result.warnings_ = std::move(planned.notes);
  return result;
}

StatusOr<std::string> FinalStages::run(std::string lines) const {
  RS_CHECK(lines.empty() || lines.back() == '\n', "the input consists of complete lines");
  for (const TaskSpec& task : tasks_) {
    RS_ASSIGN_OR_RETURN(output, run_task_in_place(task, lines));
    lines = std::move(output);
  }
  return lines;
}
}  // namespace rs
