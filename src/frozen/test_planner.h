// The only place where the frozen tests call the compiler, the planner and the updates. It prepares a job as `run` and
// `submit` do, with fixed options and on a simulated disk. If those interfaces change, only this file follows them.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "base/fields.h"
#include "embedded/source_facts.h"
#include "embedded/state_update.h"
#include "frozen/test_jobs.h"
#include "io/sim/world.h"
#include "lifecycle/start.h"
#include "lifecycle/unnamed_sinks.h"
#include "lifecycle/update.h"
#include "node/jobs/updated_plan.h"
#include "operators/join/lookup/lookup.h"
#include "plan/bind/bind.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/inputs.h"
#include "plan/bind/lookup_tables.h"
#include "plan/plan.h"
#include "plan/released/graph_fields.h"
#include "plan/released/sampling.h"
#include "plan/stored/definition.h"
#include "plan/stored/stored_plan.h"
#include "plan/syntax/job_text.h"
#include "sql/compile.h"

namespace rs::frozen {
struct AcceptedUpdate {
  std::vector<std::optional<uint32_t>> origins;  // For each new group of tasks, the old one whose state it keeps.
  std::vector<uint32_t> filled;                  // The groups whose state is rebuilt.
  std::string bytes;                             // The new plan, and all else that was decided.
};
// It is empty if the old job is refused.
using UpdateOutcome = std::optional<StatusOr<AcceptedUpdate>>;

// The releases without the row engine had no SQL and no joins.
inline bool is_possible(const Job& job, const JobRevision& revision) {
  return !revision.former_tables || (!job.is_sql && !absl::StrContains(job.text, "| join "));
}

// Plans one job, and its updates, by the rules of one revision. The methods for plans return the bytes to digest.
class Planner {
 public:
  Planner(const Job& job, const JobRevision& revision) : job_(job), revision_(revision) {
    for (const auto& [path, content] : *job.files) world_.disk.put(path, content);
    spec_ = prepare(job, nullptr);
  }

  StatusOr<std::string> identity() const {
    RS_RETURN_IF_ERROR(spec_.status());
    return identity_of(with_tasks(*spec_), kDirectory).text();
  }

  StatusOr<std::string> embedded_plan(bool has_state) const {
    RS_RETURN_IF_ERROR(spec_.status());
    PlanOptions options = embedded_options();
    options.state = has_state;
    RS_ASSIGN_OR_RETURN(plan, start(with_tasks(*spec_), options));
    std::string bytes = write_fields(std::move(plan.programs));
    for (Graph& segment : plan.segments) bytes += bytes_of({std::move(segment)});
    return bytes;
  }

  StatusOr<std::string> cluster_plan() const {
    RS_ASSIGN_OR_RETURN(job, submit());
    return bytes_of(std::move(job));
  }

  UpdateOutcome embedded_update(const Job& next, History history) const {
    if (!spec_.ok()) return std::nullopt;
    const JobSpec old = with_tasks(*spec_);
    const StatusOr<JobPlan> plan = start(old, embedded_options());
    if (!plan.ok()) return std::nullopt;
    return update_state(decode_plan(encode_plan({plan->segments.at(0), {}, definition_of(old, old)})).value(),
                        parse_identity(identity().value()).value(), next, history);
  }

  UpdateOutcome cluster_update(const Job& next, History history) const {
    const StatusOr<SubmittedJob> old = submit();
    return old.ok() ? UpdateOutcome(update_submitted(*old, next, history)) : std::nullopt;
  }

 private:
  static constexpr uint32_t kCores = 2, kNodes = 3, kLayout = 1;
  static constexpr int64_t kStartSeconds = 1'780'000'000, kUpdateNs = (kStartSeconds + 86'400) * 1'000'000'000;
  static constexpr char kDirectory[] = "/jobs", kId[] = "j1";

  // A live source is sampled as if its file had ended, because following a file takes a real clock. The files
  // of changing tables lack the column `weight`, so it is added.
  StatusOr<sql::SourceSize> inspect(JobSpec* job) const {
    RS_RETURN_IF_ERROR(read_lookup_tables(process_.directory.get(), job));
    sql::SourceSize first;
    for (size_t input = 0; input < job->inputs(); ++input) {
      SourceSpec& source = job->source_of(input);
      const bool is_live = source.scheme == "tail";
      if (job_.is_random) {
        set_random_table(&source);
        if (source.table) source.table->files.resize(1);
      } else if (is_live || source.scheme == "file" || source.is_generated()) {
        JobSpec finite = *job;
        finite.revision.number = sampling_revision(revision_.number);
        if (is_live) finite.source_of(input).scheme = "file";
        RS_ASSIGN_OR_RETURN(size, inspect_input(input, {.files = process_.directory.get()}, &finite));
        source.table = finite.source_of(input).table;
        if (input == 0 && !is_live) first = {.bytes = size.bytes, .rows = size.rows, .columns = size.columns};
      }
      if (source.table && source.settings.contains("changes")) source.table->names.emplace_back("weight");
    }
    return first;
  }

  StatusOr<JobSpec> compile(const Job& job, const JobSpec* earlier) const {
    sql::CompileOptions options{.files = process_.directory.get(),
                                .revision = revision_.number,
                                .serves_views = job.serves_views,
                                .earlier = earlier,
                                .start = {kStartSeconds * 1'000'000, 1}};
    if (earlier != nullptr && earlier->query) options.sampled_types = earlier->query->sampled_types;
    RS_ASSIGN_OR_RETURN(compiled, sql::compile_script(
                                      job.text, [this](JobSpec* each) { return inspect(each); }, options));
    if (!compiled.job) return make_error(ErrorId::kQuery, "the script has no query");
    return *std::move(compiled.job);
  }

  // `earlier` is the stored definition of the job that is being updated, if it has one.
  StatusOr<JobSpec> prepare(const Job& job, const JobSpec* earlier) const {
    RS_ASSIGN_OR_RETURN(spec, job.is_sql ? compile(job, earlier) : parse_job(job.text));
    spec.revision = revision_;
    RS_RETURN_IF_ERROR(inspect(&spec).status());
    return std::move(spec);
  }

  // The files of finite inputs all have the same size. There is one, unless the table was recognized in several.
  static ResolvedInput resolve(const SourceSpec& source) {
    if (source.unbounded() || source.is_stdin()) return {};
    const size_t count = source.table && !source.table->files.empty() ? source.table->files.size() : 1;
    return {std::vector(count, InputFile{"input", {.type = io::FileStat::Type::kRegular, .size = uint64_t{1} << 30}})};
  }

  static std::vector<ResolvedInput> resolve_inputs(JobSpec* job) {
    std::vector<ResolvedInput> inputs;
    for (size_t input = 0; input < job->inputs(); ++input) {
      job->source_of(input).dates = {.first_start = kStartSeconds};
      inputs.push_back(resolve(job->source_of(input)));
    }
    return inputs;
  }

  // The number of the revision is left out, so that revisions with the same plan have the same digest.
  std::string bytes_of(StoredPlan plan) const {
    plan.graph.revision ^= revision_.number;
    return encode_plan(std::move(plan));
  }

  std::string bytes_of(SubmittedJob job) const {
    return bytes_of({std::move(job.graph), std::move(job.stages)}) + write_fields(std::move(job.processes)) +
           job.header;
  }

  static JobSpec with_tasks(JobSpec job) {
    fix_parallelism(nullptr, kCores, &job);
    return job;
  }

  PlanOptions embedded_options() const {
    return {.cores = kCores,
            .state = true,
            .emit_changes = job_.emit_changes,
            .quarantine = job_.quarantine ? "refused" : "",
            .late_rows = "late",
            .early_windows = job_.emit_changes};
  }

  static StatusOr<JobPlan> start(JobSpec job, const PlanOptions& options) {
    const std::vector<ResolvedInput> inputs = resolve_inputs(&job);
    return plan_start(job, inputs, {}, options);
  }

  StatusOr<AcceptedUpdate> update_state(const StoredPlan& old, const JobIdentity& identity, const Job& next,
                                        History history) const {
    RS_ASSIGN_OR_RETURN(job, prepare(next, old.definition.get()));
    NewJob fixed{with_tasks(job), identity_of(with_tasks(job), kDirectory)};
    fixed.inputs = resolve_inputs(&fixed.job);
    if (!may_change_inputs({identity, old.graph}, job)) RS_RETURN_IF_ERROR(check_same_ends(identity, fixed.identity));
    PlanOptions options = embedded_options();
    options.gates = Gates::kAll;
    const ChangeOptions choices{.history = history,
                                .layout = kLayout,
                                .unnamed_sinks = unnamed_sinks(old.definition ? *old.definition : *spec_, job),
                                .wall_ns = kUpdateNs};
    RS_ASSIGN_OR_RETURN(update, plan_update({identity, old.graph, spec_->stages}, fixed, choices, options));
    RS_RETURN_IF_ERROR(check_update_of_revision(update));
    const JobChange& change = update.change;
    return AcceptedUpdate{change.groups, change.filled,
                          absl::StrCat(bytes_of({update.plan.segments[0]}), update.identity.text(),
                                       write_fields(change.read_groups), update.fallback || update.without_removed)};
  }

  static std::string stored_name(const std::string& path) {
    return absl::StrReplaceAll(path, {{"/*", "_all"}, {"*", "all"}});
  }

  // Moves the local ends of the job to the cluster, and writes its tables down for the node.
  // A command sends definitions unless an older node is alive, as one is when a job begins with an earlier revision.
  JobRequest request_for(JobSpec job, bool sends_definitions, PinnedTables* tables) const {
    for (size_t input = 0; input < job.inputs(); ++input) {
      SourceSpec& source = job.source_of(input);
      if (!source.on_cluster()) source.paths = {{source.paths.empty() ? "in" : stored_name(source.paths[0].text)}};
      if (!source.on_cluster()) source.settings.erase("until");
      move_to_cluster(&source);
    }
    for (const uint32_t branch : job.sinks())
      if (job.sink_of(branch).is_local_file()) job.sink_of(branch).scheme = "hydfs";
    JobRequest request{.typed = one_line(job), .classic = job_.classic, .emit_changes = job_.emit_changes};
    if (sends_definitions) request.typed_definition = encode_definition(as_typed_job(job));
    for (size_t input = 0; input < job.inputs(); ++input)
      if (SourceSpec& source = job.source_of(input); source.table) source.options = words_of(*source.table);
    for (StageSpec& stage : job.stages) {
      if (!stage.table) continue;
      (*tables)[stage.reads] = encode_lookup_table(*stage.table);
      stage.argv.push_back(stage.reads);
    }
    request.text = one_line(job);
    if (sends_definitions)
      request.definition = encode_definition(as_printed(job));
    else
      request.query = encode_query(query_facts_of(job));
    return request;
  }

  static std::string output_of_job(const JobSpec& job) {
    return job.sink.is_stdout() ? "output" : output_name(job.sink);
  }

  StatusOr<SubmittedJob> submit() const {
    RS_RETURN_IF_ERROR(spec_.status());
    PinnedTables tables;
    const JobRequest request = request_for(*spec_, revision_.number == kCurrentRevision, &tables);
    RS_ASSIGN_OR_RETURN(requested, read_requested_job(request));
    auto& [job, typed] = requested;
    job.revision = revision_;
    RS_RETURN_IF_ERROR(read_table_options(&job));
    RS_RETURN_IF_ERROR(give_shipped_tables(tables, &job));
    RS_RETURN_IF_ERROR(check_query_by_rules(job));
    SubmittedJob submitted{.id = kId, .text = request.typed, .classic = job_.classic};
    submitted.definition = job_to_store(typed, job);
    job.describes_outputs = true;
    PlanOptions options = embedded_options();
    options.cores = kNodes;
    options.quarantine = job_.quarantine ? quarantine_name(kId) : "";
    options.late_rows = quarantine_name(kId);
    options.cluster = OnCluster{.output = output_of_job(job), .classic = job_.classic, .nodes = kNodes};
    const std::vector<ResolvedInput> inputs = resolve_inputs(&job);
    RS_ASSIGN_OR_RETURN(plan, plan_start(job, inputs, {}, options));
    submitted.stages = tappable_stages(typed, plan);
    submitted.graph = std::move(plan.segments[0]);
    submitted.processes = std::move(plan.processes);
    submitted.former_ends = revision_.former_ends;
    if (job.pipelines() > 1) submitted.planned_text = request.text;
    if (job.sink.csv) submitted.header = bind_sink(job).value_or(SinkLayout()).header;
    for (const TaskSpec& task : submitted.graph.tasks) {
      if (is_quarantine(task)) submitted.quarantine = {.name = task.sink->path};
      if (task.sink && writes_file(task) && output_of(submitted, task) == nullptr)
        (task.sink->branch_id == 0 ? submitted.outputs : submitted.branch_outputs).push_back({.name = task.sink->path});
    }
    return submitted;
  }

  StatusOr<AcceptedUpdate> update_submitted(const SubmittedJob& old, const Job& next, History history) const {
    RS_ASSIGN_OR_RETURN(job, prepare(next, old.definition.get()));
    ClusterSetting setting{.nodes = kNodes, .wall_ns = kUpdateNs};
    setting.resolve = [](const JobSpec& each, size_t input, bool) {
      return AddedInput{resolve(each.source_of(input)), {.first_start = kStartSeconds}};
    };
    JobRequest request = request_for(std::move(job), true, &setting.tables);
    request.history = history;
    JobRecord record{.id = kId};
    record.output = output_of_job(parse_job(old.text).value());
    record.layout = kLayout;
    RS_ASSIGN_OR_RETURN(requested, read_requested_job(request));
    RS_ASSIGN_OR_RETURN(added, find_added_inputs(old, record, request, requested, setting));
    for (const size_t input : added.missing) setting.added[input] = setting.resolve(added.job, input, true).value();
    RS_ASSIGN_OR_RETURN(update, plan_cluster_update(old, record, request, requested, setting));
    AcceptedUpdate accepted{{}, update.job.filled};
    for (const uint32_t origin : update.job.origins)
      accepted.origins.push_back(origin == kNewGroup ? std::nullopt : std::optional(origin));
    accepted.bytes = absl::StrCat(bytes_of(update.job), write_fields(update.read_groups), update.fallback.has_value());
    return accepted;
  }

  const Job& job_;
  const JobRevision revision_;
  io::SimWorld world_{1};
  io::SimProcess process_ = world_.boot();
  StatusOr<JobSpec> spec_;
};
}  // namespace rs::frozen
