#include "cli/inspect/stored_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/submit_table.h"
#include "cli/inspect/stored_lines.h"
#include "control/layout.h"
#include "node/jobs/updated_plan.h"
#include "operators/lookup/lookup.h"
#include "operators/verb.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/plan.h"
#include "plan/table/ends.h"

namespace rs {
namespace {
Status cannot_tap(const SubmittedJob& plan, const std::string& why) {
  return make_error(ErrorId::kCannotTap, "could not find the stages of " + plan.id + " in its plan",
                    {{"why", why}, {"next", "give it a current plan: rainstorm update " + plan.id + " 'JOB'"}});
}

std::vector<TaskId> first_tasks_of_stages(const Graph& graph) {
  std::vector<TaskId> first;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id)
    if (begins_group(graph.tasks[id]) && !graph.tasks[id].sink) first.emplace_back(id);
  return first;
}

// The reader of a table counts only by its name, because its options depend on the files that were sampled.
std::string operators_of(const Graph& graph, const JobSpec& job) {
  std::string bytes;
  StructWriter out(&bytes);
  const auto write = [&out](const OperatorSpecPtr& spec, bool with_options) {
    const auto* verb = dynamic_cast<const Verb*>(spec.get());
    out(std::string(verb != nullptr ? verb->form().name : ""));
    if (verb != nullptr && with_options) verb->write_options(out);
  };
  for (const TaskId id : first_tasks_of_stages(graph)) {
    const TaskSpec& task = graph.tasks[id.value];
    write(task.fold, true);
    for (size_t input = 0; input <= task.joined_chains.size(); ++input) {
      const std::vector<OperatorSpecPtr>& chain = chain_of_input(task, input);
      const bool reads_table = task.in.empty() && job.source_of(input).format != TableFormat::kNone;
      out(uint64_t{chain.size()});
      for (size_t i = 0; i < chain.size(); ++i) write(chain[i], i > 0 || !reads_table);
    }
  }
  return bytes;
}

std::vector<TappableStage> name_stages(const JobSpec& job, const ClusterPlan& planned, const Graph& stored) {
  const std::vector<TaskId> planned_tasks = first_tasks_of_stages(planned.graph), tasks = first_tasks_of_stages(stored);
  RS_CHECK(planned.outputs.size() == job.stages.size() + 1, "the source and each stage have an output");
  RS_CHECK(planned_tasks.size() == tasks.size(), "the plans have the same groups of tasks");
  std::vector<TappableStage> stages;
  for (size_t i = 0; i < planned.outputs.size(); ++i) {
    TappableStage stage{.name = "source", .output = planned.outputs[i]};
    if (i > 0) {
      stage.name = planned.stages[i - 1].id;
      stage.text = planned.stages[i - 1].text;
    }
    stage.number = static_cast<uint32_t>(std::ranges::find(planned_tasks, stage.output.task) - planned_tasks.begin());
    stage.output.task = tasks.at(stage.number);
    stages.push_back(std::move(stage));
  }
  return stages;
}

// True if the options of each source describe its table. Those of JSON may lack names that the job was planned with.
bool options_describe_tables(const JobSpec& job, const SubmittedJob& plan) {
  return !plan.planned_text.empty() || job.source.format != TableFormat::kCsv || is_live(job.source);
}
}  // namespace

StatusOr<SubmittedJob> read_stored_plan(const InspectorContext& context) {
  if (context.start.spec.empty())
    return make_error(ErrorId::kNoJob, context.start.node + " does not know the job yet", {{"next", "try again"}});
  RS_ASSIGN_OR_RETURN(bytes, read_stored_file(context.start.spec, storage_calls(context.client)));
  return decode_job(bytes);
}

StatusOr<JobSpec> job_of_plan(const SubmittedJob& plan, size_t most_files) {
  StatusOr<JobSpec> job = plan.planned_text.empty() ? stored_job(plan) : parse_job(plan.planned_text);
  if (!job.ok() || job->inputs() != plan.graph.inputs()) return cannot_tap(plan, "this release cannot read its text");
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

Status recognize_tables(const std::string& earlier_text, JobSpec* job, const InspectorContext& context) {
  RS_CHECK(!has_local_input(*job), "an inspector reads no local file");
  JobSpec sampled = *job;
  sampled.sink = {};  // Its header is not needed, and may depend on lookups that have no tables yet.
  RS_RETURN_IF_ERROR(prepare_table(&sampled, earlier_text, context.backend, context.client, nullptr).status());
  job->source = std::move(sampled.source);
  job->joined = std::move(sampled.joined);
  return read_table_options(job);
}

Status fetch_lookup_tables(JobSpec* job, const StorageCall& call) {
  PinnedTables tables;
  for (const StageSpec& stage : job->stages) {
    const std::string& pin = stage.argv.back();
    if (!is_lookup(stage) || !is_table_pin(pin) || tables.contains(pin)) continue;
    RS_ASSIGN_OR_RETURN(table, read_stored_file(std::string(kJobFolder) + "programs/" + pin.substr(1), call));
    tables[pin] = std::move(table);
  }
  return give_shipped_tables(tables, job);
}

// The plan does not record the number of nodes at its submission, nor whether one of them lacked the row engine.
StatusOr<std::vector<TappableStage>> match_stages(JobSpec job, const SubmittedJob& plan) {
  const Graph& graph = plan.graph;
  ClusterOptions options{.classic = plan.classic,
                         .emit_changes = std::ranges::any_of(graph.tasks, &TaskSpec::emit_changes),
                         .rate = graph.policy.rate,
                         .output = "output",
                         .sources = static_cast<uint32_t>(graph.sources.size())};
  for (const JoinedInput& input : graph.joined) options.joined.push_back({input.files});
  const std::string running = operators_of(graph, job);
  std::string why = "this release plans its text in another way";
  job.describes_outputs = true;
  job.former_ends = !has_exact_ends(graph);
  for (const bool former_tables : {false, true}) {
    job.former_tables = former_tables;
    for (options.tasks = 1; options.tasks <= default_stage_tasks(SIZE_MAX); ++options.tasks) {
      const StatusOr<ClusterPlan> planned = plan_cluster_job(job, graph.files, options);
      if (planned.ok() && operators_of(planned->graph, job) == running) return name_stages(job, *planned, graph);
      if (!planned.ok() && !former_tables) why = report_of(planned.status()).message;
    }
  }
  return cannot_tap(plan, why);
}

StatusOr<std::vector<TappableStage>> tappable_stages(const SubmittedJob& plan, const InspectorContext& context) {
  RS_ASSIGN_OR_RETURN(job, job_of_plan(plan, kMostSamples));
  RS_RETURN_IF_ERROR(fetch_lookup_tables(&job, storage_calls(context.client)));
  StatusOr<std::vector<TappableStage>> stages = cannot_tap(plan, "its table is not known");
  // The names that a sample of JSON has decide how a word in a condition is read, so the sample comes first.
  if (JobSpec sampled = job; plan.planned_text.empty() && recognize_tables(plan.text, &sampled, context).ok())
    stages = match_stages(std::move(sampled), plan);
  if (!stages.ok() && options_describe_tables(job, plan) && read_table_options(&job).ok())
    stages = match_stages(std::move(job), plan);
  if (!stages.ok()) return stages;
  const SourceSpec typed = parse_job(plan.text).value_or(JobSpec()).source;
  stages->front().text = typed.scheme + ":" + (typed.paths.empty() ? "" : typed.paths.front().text);
  return stages;
}

StatusOr<TappableStage> find_stage(const std::vector<TappableStage>& stages, const std::string& word) {
  RS_CHECK(!stages.empty(), "a job has a source");
  std::string names;
  for (auto stage = stages.rbegin(); stage != stages.rend(); ++stage) {
    if (word.empty() || word == stage->name || word == stage->name + ":1" || word == std::to_string(stage->number))
      return *stage;
    names = absl::StrCat(stage->name, names.empty() ? "" : ", ", names);
  }
  return make_error(ErrorId::kNoStage, "the job has no stage `" + word.substr(0, 100) + "`",
                    {{"stages", names},
                     {"next", absl::StrCat("use one of these names, or a number from 0 to ", stages.back().number,
                                           "; later stages only write")}});
}
}  // namespace rs
