#include "node/jobs/updated_plan.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "codecs/codec.h"
#include "control/job_life.h"
#include "control/layout.h"
#include "control/released/job_formats.h"
#include "control/released/recorded_text.h"
#include "engine/circuit/members.h"
#include "engine/task/repair.h"
#include "lifecycle/job_change.h"
#include "lifecycle/rebuild.h"
#include "lifecycle/unnamed_sinks.h"
#include "lifecycle/update.h"
#include "node/jobs/sampled_tables.h"
#include "node/released/parsed_definition.h"
#include "operators/ends/rows/rows.h"
#include "plan/bind/bind.h"
#include "plan/bind/dates.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/inputs.h"
#include "plan/bind/output_names.h"
#include "plan/definition_facts.h"
#include "plan/plan.h"
#include "plan/released/known_faults.h"
#include "plan/stored/definition.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// The source and the sink are compared as they were typed, because the client renames the files that it uploads.
JobIdentity identity_as_typed(const JobSpec& typed, const std::vector<StageSpec>& stages) {
  JobSpec job{
      .source = typed.source, .stages = stages, .sink = typed.sink, .joined = typed.joined, .branches = typed.branches};
  fix_parallelism(nullptr, 1, &job);
  return identity_of(job, "/");
}

// The client samples a JSON source again, and may see other keys by now. A join decides by them which input a name
// belongs to, so the names that the old job uses keep their meaning.
void keep_sampled_names(const JobSpec& old, JobSpec* job) {
  const auto is_used = [&](const std::string& name) {
    return std::ranges::any_of(old.stages, [&](const StageSpec& stage) {
      return std::ranges::any_of(stage.argv, [&](const std::string& word) { return word.find(name) != word.npos; });
    });
  };
  for (size_t input = 0; input < job->inputs(); ++input) {
    const std::optional<SourceTable>& before = old.source_of(input).table;
    std::optional<SourceTable>& table = job->source_of(input).table;
    if (!before || !table || table->format != TableFormat::kJson) continue;
    std::vector<std::string> names = before->names;
    for (const std::string& name : table->names)
      if (!names.empty() && !is_used(name) && std::ranges::count(names, name) == 0) names.push_back(name);
    table->names = std::move(names);
  }
}

// In a live job without --emit changes, the aggregates of finite inputs emit only final values.
bool emits_changes(const Graph& graph) {
  const auto emits_finals = [](const TaskSpec& task) { return task.fold && !task.emit_changes; };
  return std::ranges::any_of(graph.tasks, &TaskSpec::emit_changes) && std::ranges::none_of(graph.tasks, emits_finals);
}

std::string scaling_text(const std::optional<Scaling>& scaling) {
  if (!scaling) return "none";
  std::string text;
  for (const Scaling::Range& range : scaling->ranges)
    absl::StrAppend(&text, text.empty() ? "" : ", ", range.least, "-", range.most, " tasks in stage ", range.stage);
  if (scaling->policy == Scaling::Policy::kMarks)
    absl::StrAppend(&text, " at ", scaling->low, "-", scaling->high, " tuples/s");
  return scaling->dry_run ? text + " (dry run)" : text;
}

class UpdatePlanner {
 public:
  UpdatePlanner(const SubmittedJob& job, const JobRecord& record, const JobRequest& request,
                const RequestedJob& requested, const ClusterSetting& setting)
      : old_(job),
        record_(record),
        request_(request),
        requested_(requested),
        setting_(setting),
        added_(setting.added) {}

  StatusOr<AddedInputs> added_inputs() {
    RS_RETURN_IF_ERROR(check_options());
    RS_RETURN_IF_ERROR(parse());
    AddedInputs added{parsed_};
    for (size_t input = 0; input < inputs_.size(); ++input) {
      if (inputs_[input]) continue;
      if (!parsed_.source_of(input).on_cluster())
        return make_error(ErrorId::kUpdateRefused, "an update cannot upload a local file as a new input",
                          {{"next", "store it with rainstorm fs put, and read hydfs:NAME"}});
      added.missing.push_back(input);
    }
    return added;
  }

  StatusOr<UpdatedPlan> plan() {
    RS_RETURN_IF_ERROR(check_options());
    RS_RETURN_IF_ERROR(parse());
    for (const auto& [input, added] : setting_.added) parsed_.source_of(input).dates = added.dates;
    RS_ASSIGN_OR_RETURN(planned, plan_with_replays());
    if (!same_header_) return update_refused("the columns of the output cannot change, because it has only one header");
    const JobChange& change = planned.change;
    UpdatedPlan update{.job = next_layout(planned.plan, change),
                       .changes = change.lines,
                       .fallback = !change.rebuilds && has_same_stages() ? old_.graph : planned.fallback,
                       .without_removed = planned.without_removed,
                       .spec = parsed_,
                       .read_groups = change.read_groups,
                       .warnings = change.warnings,
                       .changes_views = change.changes_views,
                       .reads_history = change.reads_history,
                       .backfilled_views = change.backfilled_views,
                       .notices = change.notices};
    update.changes.insert(update.changes.end(), respelled_.begin(), respelled_.end());
    if (update.job.graph.discards_backlogs)  // Only the fill knows the number.
      update.warnings.push_back("rows that wait for a removed sink are discarded; rainstorm logs " + record_.id +
                                " gives their number");
    for (std::string& warning : known_fault_warnings(parsed_, planned.plan.segments[0]))
      update.warnings.push_back(std::move(warning));
    continue_sinks(&update);
    RS_RETURN_IF_ERROR(check_layout_size(update.job, old_, setting_.nodes));
    RS_RETURN_IF_ERROR(plan_scaling(planned.plan.stages, &update));
    if (!update.fallback && !change.rebuilds && (has_ended(record_.state) || is_retrying(record_)))
      update.repair = plan_repair({old_.graph, old_stages_, update.job.graph, parsed_, change,
                                   quarantines_bad_lines(old_.graph), planned.plan_another});
    if (update.changes.empty() && has_repairs(old_.graph)) update.changes.emplace_back("undo an unfinished update");
    // The text identifies a named job, so it must follow even if the plan does the same.
    if (update.changes.empty() && retyped_) update.changes.emplace_back("change only the text of the job");
    return update;
  }

 private:
  Status check_options() const {
    if (request_.classic && !old_.classic) return update_refused("the job was not started by the classic command");
    if (!request_.exactly_once && old_.exactly_once)
      return update_refused("the delivery cannot change from exactly once to --at-least-once");
    if (request_.max_line_bytes > kLargestLineLimitBytes)
      return make_error(ErrorId::kBadValue, "max_line_bytes: the maximum is 16 MiB");
    return Ok();
  }

  ResolveAgain resolver_of(const JobSpec& job, size_t input) const {
    return [this, &job, input]() -> StatusOr<ResolvedSource> {
      RS_ASSIGN_OR_RETURN(found, setting_.resolve(job, input, false));
      return ResolvedSource{std::move(found.input.files), std::move(found.input.config)};
    };
  }

  Status respell(const JobSpec& job) {
    const auto reads_same_data = [&](uint32_t old, size_t input) -> StatusOr<bool> {
      RS_ASSIGN_OR_RETURN(
          config, respelled_config(job.source_of(input), old_.graph.source_of(old).config, resolver_of(job, input)));
      if (config) configs_[input] = *config;
      return config.has_value();
    };
    RS_ASSIGN_OR_RETURN(lines, respell_inputs(identity_, reads_same_data, &old_identity_));
    respelled_ = std::move(lines);
    return Ok();
  }

  // The copy of a local file that was uploaded with the job cannot change.
  StatusOr<RemainingInput> examine(size_t input) {
    if (remaining_.contains(input) || !requested_.typed.source_of(input).on_cluster()) return remaining_[input];
    const uint32_t old = inputs_[input].value();
    const ResolvedSource first{old_.graph.files_of(old),
                               configs_.contains(input) ? configs_[input] : old_.graph.source_of(old).config};
    RS_ASSIGN_OR_RETURN(found, remaining_input(parsed_.source_of(input), first, resolver_of(parsed_, input)));
    return remaining_.emplace(input, std::move(found)).first->second;
  }

  Status begin_replay(size_t input) {
    const RemainingInput& remaining = remaining_.at(input);
    if (!remaining.config.empty()) configs_[input] = remaining.config;
    if (!remaining.has_other_files) return Ok();
    RS_ASSIGN_OR_RETURN(found, setting_.resolve(parsed_, input, true));
    parsed_.source_of(input).dates = found.dates;
    added_[input] = std::move(found);
    inputs_[input].reset();
    configs_.erase(input);
    return Ok();
  }

  Status parse() {
    RS_ASSIGN_OR_RETURN(old, stored_job(old_));
    JobSpec job = requested_.job;
    const JobSpec& typed = requested_.typed;
    if (job.inputs() != typed.inputs() || job.branches.size() != typed.branches.size())
      return make_error(ErrorId::kBadValue, "text and typed name different inputs");
    job.revision = {.number = old_.graph.revision, .former_ends = old_.former_ends};
    RS_RETURN_IF_ERROR(check_query_by_rules(job));
    inherit_query(old, &job);
    old_identity_ = identity_as_typed(old, old.stages);
    identity_ = identity_as_typed(typed, job.stages);
    RS_RETURN_IF_ERROR(respell(job));
    if (!may_change_inputs({old_identity_, old_.graph}, typed))
      RS_RETURN_IF_ERROR(check_same_ends(old_identity_, identity_));
    if (!request_.replaces.empty() &&
        request_.replaces != script_digest(served_script(listed_query(&old)).value_or("")))
      return make_error(ErrorId::kUpdateRefused, "another update has changed the script meanwhile",
                        {{"next", "repeat the statement"}});
    inputs_ = match_inputs(old_identity_, identity_);
    const DefinitionFacts facts = record_.facts ? *record_.facts : facts_of_definition(job_of_recorded_text(old_.text));
    retyped_ = facts_of_definition(typed).digest != facts.digest || !has_same_scripts(old, job);
    old_stages_ = old.stages;
    parsed_ = std::move(job);
    RS_RETURN_IF_ERROR(give_shipped_tables(setting_.tables, &parsed_));
    RS_RETURN_IF_ERROR(check_output_names(parsed_, &old_.graph));
    parsed_.sink = typed.sink;
    old.revision = parsed_.revision;
    keep_dates(old_.graph, inputs_, &parsed_);
    old = with_inputs_of(parsed_, inputs_, std::move(old));
    parsed_.describes_outputs = has_small_tables(setting_.tables);
    // Local input was uploaded at submission. The plan keeps the resolved source in any case.
    for (size_t input = 0; input < parsed_.inputs(); ++input) {
      if (!inputs_[input]) continue;
      parsed_.source_of(input).scheme = old_.graph.source_of(*inputs_[input]).connector;
      if (!configs_.contains(input)) parsed_.source_of(input).settings = old.source_of(input).settings;
    }
    RS_RETURN_IF_ERROR(read_table_options(&parsed_));
    RS_RETURN_IF_ERROR(check_sampled_by_rules(parsed_));
    RS_RETURN_IF_ERROR(keep_reader_columns(old, &parsed_));
    if (old.pipelines() > 1) keep_sampled_names(old, &parsed_);
    definition_ = job_to_store(typed, parsed_);
    unnamed_sinks_ = unnamed_sinks(stored_job(old_).value(), definition_ ? *definition_ : typed);
    for (size_t input = 0; input < parsed_.inputs(); ++input)
      old.source_of(input).table = parsed_.source_of(input).table;
    if (old_.classic && base_scaling().policy == Scaling::Policy::kMarks)
      for (StageSpec& stage : parsed_.stages)
        if (stage.parallel > 0) stage.parallel_most = std::max(stage.parallel, kMostClassicTasks);
    if (parsed_.source.format == TableFormat::kNone) return compare_headers(old);
    // The row engine can take over a job of an earlier release only if there is no state to convert.
    const auto has_state = [](const TaskSpec& task) {
      return task.fold || (task.program && (task.program->framed || task.program->whole_input));
    };
    old.revision.former_tables = !has_row_features(old_);
    parsed_.revision.former_tables =
        !has_row_features(old_) && (!needs_rows(parsed_) || std::ranges::any_of(old_.graph.tasks, has_state));
    return compare_headers(old);
  }

  // The tables of the old job's lookups are no longer at hand, so its stored header counts if it has any.
  Status compare_headers(const JobSpec& old) {
    if (!parsed_.sink.csv) return Ok();
    RS_ASSIGN_OR_RETURN(new_layout, bind_sink(parsed_));
    header_ = new_layout.header;
    same_header_ = header_ == old_.header;
    if (changes_inputs() || std::ranges::any_of(old.stages, is_lookup)) return Ok();
    RS_ASSIGN_OR_RETURN(old_layout, bind_sink(old));
    same_header_ = header_ == old_layout.header;
    return Ok();
  }

  // The request's text, with the names of JSON that the plan was made with.
  std::string planned_text() const {
    JobSpec job = requested_.job;
    for (size_t input = 0; input < job.inputs(); ++input)
      if (const std::optional<SourceTable>& table = parsed_.source_of(input).table)
        job.source_of(input).options = words_of(*table);
    return one_line(job);
  }

  double rate() const { return request_.rate == 0 ? old_.graph.policy.rate : std::max(request_.rate, 0.0); }

  bool changes_inputs() const { return old_identity_.sources != identity_.sources; }

  NewJob new_job() const {
    NewJob next{parsed_, identity_};
    for (size_t input = 0; input < inputs_.size(); ++input) {
      const std::optional<uint32_t> old = inputs_[input];
      next.inputs.push_back(
          old ? ResolvedInput{.files = old_.graph.files_of(*old), .binding = old_.graph.source_of(*old)}
              : added_.at(input).input);
      if (old && configs_.contains(input)) next.inputs.back().binding->config = configs_.at(input);
    }
    return next;
  }

  PlanOptions plan_options() const {
    const auto or_else = [](uint64_t given, uint64_t present) { return given > 0 ? given : present; };
    const Graph& old = old_.graph;
    const ProgramLimits& limits = old.program_limits;
    const bool quarantines = (old_.quarantine && !old.quarantines_only_late_rows) || request_.quarantine;
    return {.cores = default_stage_tasks(setting_.nodes),
            .emit_changes = request_.emit_changes || emits_changes(old),
            .rate = rate(),
            .max_line_bytes = or_else(request_.max_line_bytes, old.max_line_bytes),
            .quarantine = quarantines ? quarantine_name(old_.id) : "",
            .job_id = old.job_id,
            .program_limits = {or_else(request_.batch_timeout_ms, limits.timeout_ms),
                               or_else(request_.program_memory_bytes, limits.memory_bytes),
                               or_else(request_.program_processes, limits.processes)},
            .late_rows = quarantine_name(old_.id),
            .keeps_late_rows = old.quarantines_only_late_rows,
            .early_windows = has_early_windows(old) ||
                             (request_.emit_changes && (old.rules().emits_open_windows || !old.has_watermarks)),
            .gates = Gates::kAll,
            .has_circuit = setting_.runs_circuits && serves_views(old) ? std::optional(true) : std::nullopt,
            .isolates_failures = setting_.runs_circuits,
            .cluster = OnCluster{.output = parsed_.sink.is_view() ? output_name(parsed_.sink) : record_.output,
                                 .classic = old_.classic,
                                 .nodes = static_cast<uint32_t>(setting_.nodes),
                                 .input_bytes = record_.input_bytes,
                                 .process_memory_bytes = or_else(request_.memory_bytes, old.memory_bytes)},
            .latency_ms = or_else(request_.latency_ms, old.latency_ms),
            .backlog_bytes = or_else(request_.backlog_bytes, old.backlog_bytes),
            .skip_missing = request_.skip_missing};
  }

  StatusOr<PlannedUpdate> plan_with_replays() {
    const OldJob old{old_identity_, old_.graph, old_stages_};
    const ChangeOptions change{.history = request_.history,
                               .layout = record_.layout,
                               .unnamed_sinks = unnamed_sinks_,
                               .accepts_loss = request_.accepts_loss,
                               .examine = [this](size_t input, uint32_t) { return examine(input); },
                               .wall_ns = setting_.wall_ns,
                               .former_names = request_.former_names,
                               .is_edit = !request_.replaces.empty()};
    RS_ASSIGN_OR_RETURN(planned, plan_update(old, new_job(), change, plan_options()));
    if (planned.change.replayed.empty()) return std::move(planned);
    for (const size_t input : planned.change.replayed) RS_RETURN_IF_ERROR(begin_replay(input));
    return plan_update(old, new_job(), change, plan_options());
  }

  SubmittedJob next_layout(const JobPlan& plan, const JobChange& change) const {
    SubmittedJob job = old_;
    job.text = requested_.typed.text;
    job.planned_text = parsed_.pipelines() > 1 ? planned_text() : "";
    job.stages = parsed_.describes_outputs ? tappable_stages(requested_.typed, plan) : std::vector<TappableStage>();
    job.definition = definition_;
    job.header = header_;
    job.graph = plan.segments[0];
    job.processes = plan.processes;
    set_former_layout(old_.graph, &job);
    job.filled = change.filled;
    // An earlier fill may have left some logs. One in place has the incarnation of its process, and so needs new ones.
    const bool is_in_place = has_logs_for_fill_in_place(old_.graph, job.graph);
    // It skips the first one, whose name a quarantine gets if it is added to the old layout.
    const uint32_t used_logs = is_in_place ? std::max(record_.fill_logs, 1U) : 0;
    const size_t fill_logs =
        is_in_place ? used_logs + change.filled.size() + 1 : std::max<size_t>(change.filled.size(), record_.fill_logs);
    job.first_fill = fill_logs > 0 ? static_cast<uint32_t>(job.former.size()) + used_logs : 0;
    job.former.resize(job.former.size() + fill_logs, 1);
    job.inputs.clear();
    for (const InputFile& file : job.graph.files) job.inputs.push_back(file.id);
    if (changes_inputs() || !job.graph.input_slots.empty()) job.replicas = {};
    job.origins.clear();
    for (const std::optional<uint32_t> origin : change.groups) job.origins.push_back(origin.value_or(kNewGroup));
    if (std::ranges::any_of(job.graph.tasks, is_quarantine) && !job.quarantine)
      job.quarantine = JobOutput{.name = quarantine_name(job.id)};

    for (const TaskId source : job.graph.sources) {
      for (size_t input = 0; input < inputs_.size(); ++input) {
        if (!inputs_[input] || !parsed_.source_of(input).table) continue;
        OperatorSpecPtr& reader = chain_of(job.graph.tasks[source.value], input).at(0);
        reader = with_files_of(reader, chain_of(old_.graph.tasks[0], *inputs_[input]).at(0));
      }
    }
    return job;
  }

  // A sink that continues another takes over what that one has resolved. The others are noted as added or removed.
  void continue_sinks(UpdatedPlan* update) const {
    SubmittedJob& job = update->job;
    const std::vector<TaskId> old_starts = group_starts(old_.graph);
    job.branch_outputs.clear();
    job.removed_sinks.clear();
    for (size_t groups = 0; TaskSpec & task : job.graph.tasks) {
      groups += begins_group(task) ? 1 : 0;
      if (!task.sink || task.sink->refused) continue;
      const uint32_t origin = job.origins[groups - 1];
      const TaskSpec* const old = origin == kNewGroup ? nullptr : &old_.graph.tasks[old_starts[origin].value];
      if (old != nullptr) task.sink->config = old->sink.value().config;
      if (old == nullptr) update->added_sinks.push_back(static_cast<uint32_t>(task.sink->branch_id));
      if (task.sink->branch_id != 0 && writes_file(task))
        job.branch_outputs.push_back(old != nullptr ? *output_of(old_, *old) : JobOutput{.name = task.sink->path});
      // A part file that no sink was writing is looked up again, because it may have been removed.
      if (task.sink->branch_id != 0 || !record_.output.ends_with('/') || task.number < job.former[origin]) continue;
      job.outputs.resize(std::max<size_t>(job.outputs.size(), task.number + 1));
      job.outputs[task.number] = {.name = task.sink->path};
    }
    for (uint32_t group = 0; group < old_starts.size(); ++group) {
      const TaskSpec& task = old_.graph.tasks[old_starts[group].value];
      if (!task.sink || std::ranges::count(job.origins, group) > 0) continue;
      job.removed_sinks.push_back(
          {group, task.sink->connector, task.sink->path, task.sink->config, task.sink->partitioning});
      if (const JobOutput* output = output_of(old_, task)) job.removed_sinks.back().output = *output;
    }
  }

  bool has_same_stages() const {
    const auto same = [](const StageIdentity& a, const StageIdentity& b) {
      return a.kind == b.kind && a.framed == b.framed && a.rows == b.rows && a.argv == b.argv && a.input == b.input &&
             a.branch == b.branch;
    };
    return old_identity_.branches == identity_.branches &&
           std::ranges::equal(old_identity_.stages, identity_.stages, same);
  }

  Scaling base_scaling() const {
    Scaling scaling = record_.scaling.value_or(Scaling());
    scaling.rate = rate();
    scaling.dry_run |= request_.dry_run;
    if (request_.marks) {
      scaling.policy = Scaling::Policy::kMarks;
      std::tie(scaling.low, scaling.high) = *request_.marks;
    }
    return scaling;
  }

  Status plan_scaling(const std::vector<PlannedStage>& stages, UpdatedPlan* update) const {
    Scaling scaling = base_scaling();
    RS_ASSIGN_OR_RETURN(ranges, plan_ranges(update->job, parsed_.stages, stages, record_.output, setting_.nodes));
    scaling.ranges = std::move(ranges);
    if (!scaling.ranges.empty()) update->scaling = std::move(scaling);
    const std::string from = scaling_text(record_.scaling), to = scaling_text(update->scaling);
    if (from != to) update->changes.push_back(absl::StrCat("change autoscaling from ", from, " to ", to));
    return Ok();
  }

  const SubmittedJob& old_;
  const JobRecord& record_;
  const JobRequest& request_;
  const RequestedJob& requested_;
  const ClusterSetting& setting_;
  std::map<size_t, AddedInput> added_;     // With the replayed inputs that have other files now.
  std::map<size_t, std::string> configs_;  // Of the continued inputs whose spelling or beginning changes.
  std::map<size_t, RemainingInput> remaining_;
  std::vector<std::string> respelled_;  // See respell_inputs().
  std::set<size_t> unnamed_sinks_;
  std::string header_;  // Of the new job's csv: sink.
  JobIdentity old_identity_, identity_;
  std::vector<std::optional<uint32_t>> inputs_;  // See JobChange.
  std::vector<StageSpec> old_stages_;
  JobSpec parsed_;
  std::shared_ptr<const JobSpec> definition_;  // What the next layout stores of it.
  bool same_header_ = true;
  bool retyped_ = false;  // The new text differs by more than spacing and quoting.
};
}  // namespace

StatusOr<JobSpec> stored_job(const SubmittedJob& job) {
  return job.definition ? *job.definition : parse_definition(job);
}

std::shared_ptr<const JobSpec> job_to_store(const JobSpec& typed, const JobSpec& planned) {
  if (typed.inputs() != planned.inputs() || typed.branches.size() != planned.branches.size()) return nullptr;
  const std::shared_ptr<JobSpec> job = definition_of(typed, planned);
  // With its table, the views of a source can be changed while its server is away.
  const bool is_served = planned.rules().isolates_failures && typed.sink.is_view();
  for (size_t input = 0; job && input < job->inputs(); ++input) {
    SourceSpec& source = job->source_of(input);
    if (source.format == TableFormat::kJson &&
        (job->pipelines() > 1 || source.codec == &kAvroCodec || (is_served && source.is_external())))
      source.table = planned.source_of(input).table;
  }
  return job;
}

// A fallback differs from the old graph in at most one program, which is one of the new job, or `cat`.
std::shared_ptr<const JobSpec> definition_of_fallback(const SubmittedJob& job, const UpdatedPlan& plan) {
  if (!job.definition) return nullptr;
  auto changed = std::make_shared<JobSpec>(*job.definition);
  const std::vector<std::string> before = stage_texts(job.graph), after = stage_texts(plan.fallback.value());
  for (size_t i = 0; i < changed->stages.size(); ++i) {
    if (before.at(i) == after.at(i)) continue;
    StageSpec& stage = changed->stages[i];
    const auto found = std::ranges::find(plan.spec.stages, after[i], &StageSpec::text);
    StageSpec program = found != plan.spec.stages.end() ? *found : StageSpec{.argv = {after[i]}, .text = after[i]};
    program.input = stage.input;
    program.branch = stage.branch;
    stage = std::move(program);
  }
  return changed;
}

Status check_query_by_rules(const JobSpec& job) {
  return job.query && !job.rules().stores_definition ? prepared_for_later_rules() : Ok();
}

StatusOr<UpdatedPlan> plan_cluster_update(const SubmittedJob& job, const JobRecord& record, const JobRequest& request,
                                          const RequestedJob& requested, const ClusterSetting& setting) {
  RS_CHECK(job.id == record.id && setting.nodes > 0, "the plan is this job's, and the node is a member of the cluster");
  return UpdatePlanner(job, record, request, requested, setting).plan();
}

StatusOr<AddedInputs> find_added_inputs(const SubmittedJob& job, const JobRecord& record, const JobRequest& request,
                                        const RequestedJob& requested, const ClusterSetting& setting) {
  return UpdatePlanner(job, record, request, requested, setting).added_inputs();
}

bool has_logs_for_fill_in_place(const Graph& before, const Graph& after) {
  return before.isolates_failures && after.isolates_failures && has_circuit(before) && has_circuit(after);
}
}  // namespace rs
