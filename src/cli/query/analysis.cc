#include "cli/query/analysis.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "cli/json.h"
#include "cli/query/query.h"
#include "cli/result/formatted.h"
#include "embedded/run_view.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
using AnalyzedStep = QueryAnalysis::Step;

// The tasks from `first` up to `end` do the same.
struct MeasuredGroup {
  const RunView::Segment& segment;
  size_t first, end;

  const TaskSpec& spec() const { return segment.graph->tasks[first]; }

  double seconds() const {
    uint64_t busy_ns = 0;
    for (size_t task = first; task < end; ++task) busy_ns += segment.counters[task]->busy_ns.get();
    return static_cast<double>(busy_ns) * 1e-9;
  }

  // Of one input of the sources, or of all.
  std::optional<uint64_t> rows(std::optional<size_t> input = std::nullopt) const {
    uint64_t sum = 0;
    for (size_t task = first; task < end; ++task) {
      const std::vector<OutputSpec>& outputs = segment.graph->tasks[task].outputs;
      if (spec().kind == TaskKind::kSink) sum += segment.counters[task]->tuples_out.get();
      for (size_t i = 0; i < outputs.size() && spec().kind != TaskKind::kSink; ++i) {
        if (outputs[i].refused || (input && outputs[i].input != *input)) continue;
        if (is_combined(outputs[i])) return std::nullopt;
        sum += segment.counters[task]->outputs.at(i).tuples.get();
      }
    }
    return sum;
  }

  // The first task of the aggregate that gets all rows of the group through a combiner, if there is one.
  std::optional<size_t> aggregate() const {
    const std::vector<OutputSpec>& outputs = spec().outputs;
    const auto has_rows = [](const OutputSpec& output) { return !output.refused; };
    if (std::ranges::count_if(outputs, has_rows) != 1) return std::nullopt;
    const OutputSpec& output = *std::ranges::find_if(outputs, has_rows);
    return is_combined(output) ? std::optional(receiver(output)) : std::nullopt;
  }

  // The first task of the group that the output leads to.
  size_t receiver(const OutputSpec& output) const {
    const size_t task = segment.graph->channels.at(output.channels.at(0).value).to.value;
    return task - segment.graph->tasks[task].number;
  }

  // The combiner of a join only packs its rows.
  bool is_combined(const OutputSpec& output) const {
    return output.combine && segment.graph->tasks[receiver(output)].right_from == 0;
  }
};

// The source of an input, and those of its stages that are among `stages`.
std::string input_description(const JobSpec& job, size_t input, const std::vector<std::string>& stages) {
  SourceSpec source = job.source_of(input);
  source.options.clear();
  source.settings.clear();
  std::string text = "read " + one_line({.source = source});
  for (const StageSpec& stage : job.stages) {
    if (stage.input != input) continue;
    if (std::ranges::count(stages, stage.text) == 0) break;
    absl::StrAppend(&text, ", ", stage.text);
  }
  return text;
}

std::string group_description(const RunView& view, size_t segment, const TaskSpec& spec) {
  const std::string stages = absl::StrJoin(spec.stages, ", ");
  if (spec.kind == TaskKind::kSink) return absl::StrCat(stages, stages.empty() ? "" : ", ", "write");
  if (spec.kind != TaskKind::kSource) return stages.empty() ? spec.name.substr(0, spec.name.rfind('.')) : stages;
  if (segment > 0) return absl::StrCat(view.segments[segment - 1].program, stages.empty() ? "" : ", ", stages);
  if (view.job->inputs() == 1) return input_description(*view.job, 0, spec.stages);
  return absl::StrCat("read ", view.job->inputs(), " inputs");
}

// A combiner does a part of its aggregate's work in the tasks before that, so the two groups are one step.
void add_steps_of_segment(const RunView& view, size_t index, std::vector<AnalyzedStep>* steps) {
  const RunView::Segment& segment = view.segments[index];
  const std::vector<TaskSpec>& tasks = segment.graph->tasks;
  std::map<size_t, AnalyzedStep> begun;  // By the first task of the aggregate.
  for (size_t first = 0, end = 1; first < tasks.size(); first = end++) {
    while (end < tasks.size() && !begins_group(tasks[end])) ++end;
    const MeasuredGroup group{segment, first, end};
    const TaskSpec& spec = group.spec();
    if (is_quarantine(spec) || (spec.kind == TaskKind::kSink && !segment.program.empty())) continue;
    AnalyzedStep step{group_description(view, index, spec), group.rows(), group.seconds()};
    if (index > 0 && spec.kind == TaskKind::kSource) step.program = view.segments[index - 1].program;
    if (const auto earlier = begun.find(first); earlier != begun.end()) {
      step.program = earlier->second.program;
      step.text = absl::StrCat(earlier->second.text, ", ", step.text);
      step.seconds = group.seconds() + earlier->second.seconds.value_or(0);
    }
    if (const std::optional<size_t> aggregate = group.aggregate(); aggregate && begun.emplace(*aggregate, step).second)
      continue;
    steps->push_back(std::move(step));
    if (index > 0 || spec.kind != TaskKind::kSource || view.job->inputs() == 1) continue;
    for (size_t input = 0; input < view.job->inputs(); ++input)
      steps->push_back({"  " + input_description(*view.job, input, spec.stages), group.rows(input)});
  }
}
}  // namespace

Status print_explanation(const sql::CompiledQuery& compiled, const ResultStyle& style, const Console& console) {
  if (!style.has_format() || style.format == ResultFormat::kTable) {
    console.out(explanation_text(compiled, style.warns_in_json));
    return Ok();
  }
  std::string records;
  for (const absl::string_view line : absl::StrSplit(compiled.explanation, '\n', absl::SkipEmpty()))
    absl::StrAppend(&records, JsonObject().text("explanation", {line.data(), line.size()}).str(), "\n");
  return print_records({{DataType::Kind::kText, "explanation"}}, records, style, console);
}

void QueryAnalysis::attach(const JobSpec& job, RunWatch* watch) {
  if (job.sink.is_stdout()) {
    watch->open_result = [](const ResultShape&) { return Ok(); };
    watch->open_other_result = [](const JobSpec&) { return true; };
    watch->result = [](std::string_view) { return Ok(); };
  }
  watch->inspect = [this, other = std::move(watch->inspect)](const RunView& view) {
    if (other) other(view);
    if (!view.is_last) return;
    RS_CHECK(view.job != nullptr, "a job that is inspected has its definition");
    steps_.clear();
    for (size_t segment = 0; segment < view.segments.size(); ++segment) add_steps_of_segment(view, segment, &steps_);
  };
}

Status QueryAnalysis::print(const RunReport& report, ResultStyle style, const Console& console) const {
  std::vector<Step> steps = steps_;
  for (Step& step : steps) {
    const auto program = std::ranges::find(report.profile, std::vector{step.program}, &TaskProfile::stages);
    if (program != report.profile.end()) step.seconds = step.seconds.value_or(0) + program->busy_s;
  }
  steps.push_back({"total, by the clock", report.tuples_out, report.seconds});
  std::string records;
  for (const Step& step : steps) {
    JsonObject record;
    if (step.rows) record.number("rows", *step.rows);
    if (step.seconds) record.real("seconds", *step.seconds);
    absl::StrAppend(&records, record.text("step", step.text).str(), "\n");
  }
  if (!style.has_format()) style.format = style.warns_in_json ? ResultFormat::kJson : ResultFormat::kTable;
  style.has_summary = style.elides = false;
  using enum DataType::Kind;
  return print_records({{kInt64, "rows"}, {kDouble, "seconds"}, {kText, "step"}}, records, style, console);
}
}  // namespace rs
