#include "cli/released/replanned_stages.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/inspect/stored_plan.h"
#include "control/layout.h"
#include "node/jobs/updated_plan.h"
#include "node/released/parsed_definition.h"
#include "operators/verb.h"
#include "plan/bind/dates.h"
#include "plan/bind/inputs.h"
#include "plan/plan.h"
#include "plan/query.h"
#include "plan/sample/ends.h"

namespace rs {
namespace {

// The reader of a table counts only by its name, because its options depend on the files that were sampled.
std::string operators_of(const Graph& graph, const JobSpec& job) {
  std::string bytes;
  StructWriter out(&bytes);
  const auto write = [&out](const OperatorSpecPtr& spec, bool with_options) {
    const auto* verb = dynamic_cast<const Verb*>(spec.get());
    out(std::string(verb != nullptr ? verb->form().name : ""));
    if (verb != nullptr && with_options) verb->write_options(out);
  };
  for (const TaskId id : group_starts(graph)) {
    const TaskSpec& task = graph.tasks[id.value];
    if (task.sink) continue;
    write(task.fold, true);
    for (const uint32_t input : chain_numbers(task)) {
      const std::vector<OperatorSpecPtr>& chain = chain_of(task, input);
      const bool reads_table =
          task.in.empty() && input < job.inputs() && job.source_of(input).format != TableFormat::kNone;
      out(uint64_t{chain.size()});
      for (size_t i = 0; i < chain.size(); ++i) write(chain[i], i > 0 || !reads_table);
    }
  }
  return bytes;
}

// True if the options of each source describe its table. Those of JSON may lack names that the job was planned with.
bool options_describe_tables(const JobSpec& job, const SubmittedJob& plan) {
  return !plan.planned_text.empty() || job.source.format != TableFormat::kCsv || is_live(job.source);
}
}  // namespace

StatusOr<JobSpec> job_of_plan(const SubmittedJob& plan, size_t most_files) {
  StatusOr<JobSpec> job = plan.planned_text.empty() ? stored_job(plan) : parse_job(plan.planned_text);
  if (!job.ok() || job->inputs() != plan.graph.inputs()) return cannot_tap(plan, "this release cannot read its text");
  keep_stored_programs(plan.graph, &*job);
  if (plan.definition) inherit_query(*plan.definition, &*job);
  for (size_t input = 0; input < job->inputs(); ++input) {
    const std::vector<InputFile>& files = plan.graph.files_of(input);
    SourceSpec& source = job->source_of(input);
    source.scheme = plan.graph.source_of(input).connector;  // Local input was uploaded.
    if (files.empty()) continue;
    source.paths.clear();
    for (const InputFile& file : std::span(files).first(std::min(files.size(), most_files)))
      source.paths.push_back({file.path});
  }
  if (job->sink.is_local_file())
    job->sink = {.csv = job->sink.csv, .options = job->sink.options, .json = job->sink.json};
  return job;
}

// The plan does not record the number of nodes at its submission, nor whether one of them lacked the row engine.
StatusOr<std::vector<TappableStage>> match_stages(JobSpec job, const SubmittedJob& plan) {
  const Graph& graph = plan.graph;
  PlanOptions options{.emit_changes = std::ranges::any_of(graph.tasks, &TaskSpec::emit_changes),
                      .sources = static_cast<uint32_t>(graph.sources.size()),
                      .rate = graph.policy.rate,
                      .early_windows = has_early_windows(graph),
                      .cluster = OnCluster{"output", plan.classic}};
  std::vector<ResolvedInput> inputs(graph.inputs());
  for (size_t input = 0; input < inputs.size(); ++input) inputs[input].files = graph.files_of(input);
  const std::string running = operators_of(graph, job);
  std::string why = "this release plans its text in another way";
  job.describes_outputs = true;
  job.revision = {.number = graph.revision, .former_ends = plan.former_ends};
  keep_dates(graph, &job);
  for (const bool former_tables : {false, true}) {
    job.revision.former_tables = former_tables;
    for (options.cores = 1; options.cores <= default_stage_tasks(SIZE_MAX); ++options.cores) {
      const StatusOr<JobPlan> planned = plan_job(job, inputs, options);
      if (planned.ok() && operators_of(planned->segments[0], job) == running) return tappable_stages(job, *planned);
      if (!planned.ok() && !former_tables) why = report_of(planned.status()).message;
    }
  }
  return cannot_tap(plan, why);
}

StatusOr<std::vector<TappableStage>> replan_stages(const SubmittedJob& plan, const InspectorContext& context) {
  RS_ASSIGN_OR_RETURN(job, job_of_plan(plan, kMostSamples));
  RS_RETURN_IF_ERROR(fetch_lookup_tables(&job, storage_calls(context.client)));
  StatusOr<std::vector<TappableStage>> stages = cannot_tap(plan, "its table is not known");
  // The names that a sample of JSON has decide how a word in a condition is read, so the sample comes first.
  if (JobSpec sampled = job; plan.planned_text.empty() && recognize_tables(job, &sampled, context).ok())
    stages = match_stages(std::move(sampled), plan);
  if (!stages.ok() && options_describe_tables(job, plan) && read_table_options(&job).ok())
    stages = match_stages(std::move(job), plan);
  if (!stages.ok()) return stages;
  const SourceSpec typed = parse_job(plan.text).value_or(JobSpec()).source;
  stages->front().text = typed.scheme + ":" + (typed.paths.empty() ? "" : typed.paths.front().text);
  return stages;
}

}  // namespace rs
