#include "embedded/state_update.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "embedded/run.h"
#include "embedded/state_record.h"
#include "engine/task/repair.h"
#include "lifecycle/backlogs.h"
#include "operators/registry.h"
#include "plan/released/recorded_job.h"
#include "plan/stored/stored_plan.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
// The identity has the words that the stage ran with, which include the content of small pattern files. For a large
// one, its digest follows as an extra word.
Status restore_stage(const StageIdentity& recorded, StageSpec* stage) {
  stage->by_default = stage->parallel == 0;
  stage->parallel = recorded.parallel;
  stage->name = recorded.name;
  stage->kind = recorded.kind;
  stage->framed = recorded.framed;
  stage->rows = recorded.rows;
  std::vector<std::string> argv = recorded.argv;
  if (std::equal(stage->argv.begin(), stage->argv.end(), argv.begin(), argv.end() - 1)) {
    stage->reads = argv.back();
    return Ok();
  }
  if (argv == stage->argv) return Ok();
  stage->argv = std::move(argv);
  stage->operands = nullptr;
  if (stage->kind != StageSpec::Kind::kVerb) return Ok();
  RS_ASSIGN_OR_RETURN(verb, parse_verb(stage->argv));
  stage->stands_in = std::holds_alternative<StandIn>(verb);
  return Ok();
}

void report_plan(const JobChange& change, const RunWatch& watch) {
  if (watch.planned)
    watch.planned({change.lines, change.warnings, change.changes_views, change.reads_history, change.notices,
                   change.backfilled_views});
}
}  // namespace

StatusOr<JobSpec> definition_in(const StateJob& record) {
  const std::shared_ptr<const JobSpec> stored = decode_plan(record.plan).value_or(StoredPlan()).definition;
  return job_of_record(record.line, stored.get());
}

void keep_recorded_programs(const JobIdentity& recorded, JobSpec* job) {
  keep_programs(job, [&](size_t index) {
    return is_revised_verb(job->stages[index]) && std::ranges::any_of(recorded.stages, [&](const StageIdentity& stage) {
             return stage.kind == StageSpec::Kind::kProgram && stage.argv == job->stages[index].program_argv;
           });
  });
}

void keep_recorded_tasks(const JobIdentity& recorded, const StateJob& record, JobSpec* job) {
  RS_CHECK(recorded.stages.size() == job->stages.size(), "the jobs differ at most in their numbers of tasks");
  const StatusOr<JobSpec> typed = definition_in(record);
  for (size_t i = 0; i < job->stages.size(); ++i) {
    StageSpec& stage = job->stages[i];
    stage.parallel = recorded.stages[i].parallel;
    if (typed.ok() && typed->stages.size() == job->stages.size()) stage.by_default = typed->stages[i].parallel == 0;
  }
}

StatusOr<JobSpec> recorded_job(const JobIdentity& recorded, const StateJob& record, const JobSpec& next,
                               const std::string& working_directory) {
  JobSpec job{.source = next.source, .sink = next.sink, .joined = next.joined};
  RS_RETURN_IF_ERROR(check_same_ends(recorded, identity_of(job, working_directory)));
  StatusOr<JobSpec> typed = definition_in(record);
  if (!typed.ok() || typed->stages.size() != recorded.stages.size() || typed->inputs() != job.inputs())
    return update_refused("this version cannot read the job that the state was started with: " + record.line);
  keep_programs(&*typed, [&](size_t index) { return recorded.stages[index].kind == StageSpec::Kind::kProgram; });
  job.stages = std::move(typed->stages);
  job.branches = std::move(typed->branches);
  job.query = std::move(typed->query);
  for (size_t i = 0; i < job.stages.size(); ++i) RS_RETURN_IF_ERROR(restore_stage(recorded.stages[i], &job.stages[i]));
  return job;
}

bool accepts_early_windows(const StateJob& record) {
  if (record.plan.empty()) return false;
  const auto stored = decode_plan(record.plan);
  return stored.ok() && (stored->graph.rules().emits_open_windows || !stored->graph.has_watermarks ||
                         has_early_windows(stored->graph));
}

// Only the drain finds out whether a finite job has ended, how many rows a sink with tokens has written, and whether
// the output of a backlog is still away.
bool can_skip_drain(const Graph& before, const JobChange& change) {
  for (uint32_t id = 0; id < before.tasks.size(); ++id) {
    const std::optional<SinkSpecPhysical>& sink = before.tasks[id].sink;
    if (sink && sink->mode == SinkMode::kToken && !sink->keeps_backlog && has_own_log(before, TaskId(id))) return false;
  }
  return before.isolates_failures && !has_repairs(before) && std::ranges::count(change.filled, kBacklogCheck) == 0;
}

Status has_finished() {
  return make_error(ErrorId::kUpdateRefused, "the job of this state has already finished",
                    {{"next", "replace --update with --fresh to run the new job on all of the input"}});
}

void announce_update(const JobChange& change, const RunWatch& watch) {
  for (const std::string& line : change.lines)
    if (watch.note) watch.note("update: " + line);
  if (watch.warn) std::ranges::for_each(change.warnings, watch.warn);
  report_plan(change, watch);
}

void add_warning(const std::string& text, const RunWatch& watch, JobChange* change) {
  change->warnings.push_back(text);
  if (watch.warn) watch.warn(text);
  report_plan(*change, watch);
}

Status check_update_of_revision(const PlannedUpdate& update) {
  if (update.job.rules().updates_freely || (!update.plan.keys_of_words && !update.job.has_tee_or_union())) return Ok();
  return update_refused(update.plan.keys_of_words
                            ? "`words` cannot directly precede this aggregate in a state of an earlier version"
                            : "a state of the first release cannot have branches");
}

std::optional<std::string> plan_to_record(Graph repaired, const StateJob& record) {
  remove_input_repairs(&repaired);
  if (!has_repairs(repaired)) return std::nullopt;
  repaired.files.clear();  // The record has them.
  for (JoinedInput& input : repaired.joined) input.files.clear();
  return encode_plan({std::move(repaired), {}, decode_plan(record.plan).value_or(StoredPlan()).definition});
}
}  // namespace rs
