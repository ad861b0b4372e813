#include "cli/snapshot/verify.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/error.h"
#include "engine/log/log_progress.h"
#include "format/data_type.h"
#include "lifecycle/start.h"
#include "operators/ends/rows/rows.h"
#include "operators/registry.h"
#include "plan/bind/lookup_tables.h"

namespace rs {
namespace {
// The reader in a plan has the columns of CSV, but not those of the other formats.
SourceTable table_in_plan(const Graph& graph, size_t input, TableFormat format) {
  const std::vector<OperatorSpecPtr>& chain = chain_of(graph.tasks[0], input);
  const ReadTable* const found = chain.empty() ? nullptr : read_table_of(*chain[0]);
  const ReadTable reader = found != nullptr ? *found : ReadTable();
  SourceTable table{.format = format,
                    .dialect = reader.rows.dialect,
                    .encoding = reader.rows.encoding,
                    .ragged = reader.rows.ragged,
                    .has_header = reader.rows.has_header,
                    .names = reader.rows.names,
                    .has_all_names = format == TableFormat::kCsv,
                    .syntax = reader.syntax,
                    .guards_formulas = reader.removes_guards};
  for (const uint64_t offset : reader.rows.offsets) table.files.push_back({.offset = offset});
  if (format != TableFormat::kCsv) return table;
  const DataType directories = parse_schema(reader.syntax.directories).value_or(DataType());
  for (const DataType& column : directories.children) table.names.push_back(column.name);
  table.decimals.resize(table.names.size(), DecimalMark::kAuto);
  return table;
}

// A restore looks for programs and files of patterns on its own machine. The identity has what this job has found.
void take_resolved_stage(const StageIdentity& recorded, StageSpec* stage) {
  const VerbDescriptor* const verb = recorded.kind == StageSpec::Kind::kVerb ? find_verb(recorded.argv[0]) : nullptr;
  if (verb != nullptr && verb->inline_files == nullptr) return;
  stage->kind = recorded.kind;
  stage->framed = recorded.framed;
  stage->rows = recorded.rows;
  stage->argv = recorded.argv;
  stage->reads.clear();
  if (verb == nullptr) return;
  const StatusOr<ParsedVerb> parsed = parse_verb(stage->argv);
  stage->stands_in = parsed.ok() && std::holds_alternative<StandIn>(*parsed);
}

// Gives *job what a restore takes from the snapshot, and what it finds in the inputs.
Status prepare_trial(const Snapshot& snapshot, const JobSpec& stored, JobSpec* job) {
  const RestoredJob& old = snapshot.job;
  for (size_t i = 0; i < job->stages.size(); ++i) take_resolved_stage(old.identity.stages.at(i), &job->stages[i]);
  RS_RETURN_IF_ERROR(snapshot.restore_tables(Ok(), nullptr, job));
  if (!snapshot.state) RS_RETURN_IF_ERROR(give_shipped_tables(snapshot.tables, job));
  RS_RETURN_IF_ERROR(keep_rules(old, job));
  for (size_t input = 0; input < job->inputs(); ++input) {
    SourceSpec& source = job->source_of(input);
    if (!snapshot.state) source.scheme = old.graph.source_of(input).connector;  // Local input was uploaded.
    if (source.format != TableFormat::kNone && !source.table)
      source.table = stored.source_of(input).table.value_or(table_in_plan(old.graph, input, source.format));
  }
  if (!snapshot.state && job->sink.is_local_file())  // The client fetches such an output.
    job->sink = {.csv = job->sink.csv, .json = job->sink.json};
  fix_parallelism(&old.identity, 1, job);
  return Ok();
}

StatusOr<Graph> plan_trial(const Snapshot& snapshot, const JobSpec& job) {
  const Graph& old = snapshot.job.graph;
  const bool emits_changes = snapshot.options.contains("--emit");
  PlanOptions options{.cores = snapshot.state ? snapshot.state->cores : 1,
                      .state = true,
                      .emit_changes = emits_changes,
                      .no_chain = snapshot.state && snapshot.state->no_chain,
                      .rate = old.policy.rate,
                      .quarantine = snapshot.options.contains("--on-error") ? "quarantine" : "",
                      .late_rows = "quarantine",
                      .early_windows = emits_changes};
  if (!snapshot.state) options.cluster = OnCluster{"output"};
  std::vector<ResolvedInput> inputs(old.inputs());
  for (size_t input = 0; input < inputs.size(); ++input)
    inputs[input] = {old.files_of(input), old.source_of(input).config, old.source_of(input).packed};
  RS_ASSIGN_OR_RETURN(plan, plan_start(job, inputs, {.of_snapshot = &old}, options));
  return std::move(plan.segments[0]);
}

// How an input is read depends on its content, so only a restore can compare that.
void take_readers(const Graph& old, Graph* graph) {
  for (size_t input = 0; input < old.inputs(); ++input) {
    (input == 0 ? graph->source : graph->joined[input - 1].source) = old.source_of(input);
    const std::vector<OperatorSpecPtr>& before = chain_of(old.tasks[0], input);
    std::vector<OperatorSpecPtr>& chain = chain_of(graph->tasks[0], input);
    if (!before.empty() && !chain.empty() && !reading_form(*before[0]).empty()) chain[0] = before[0];
  }
}

// The sources whose columns are not in the snapshot. A restore finds them in a sample.
std::vector<const SourceSpec*> unsampled_sources(const Snapshot& snapshot, const JobSpec& stored) {
  std::vector<const SourceSpec*> sources;
  for (size_t input = 0; input < stored.inputs(); ++input) {
    const SourceSpec& source = stored.source_of(input);
    const bool is_recorded = source.table || (snapshot.state && snapshot.job.definition && source.unbounded());
    if (source.format == TableFormat::kJson && !is_recorded) sources.push_back(&source);
  }
  return sources;
}

// Stages from SQL name their columns, but a source may also declare types and keys.
bool depends_on_sample(const Snapshot& snapshot, const JobSpec& stored) {
  const bool is_compiled =
      std::ranges::all_of(stored.stages, [](const StageSpec& stage) { return stage.origin != nullptr; });
  return std::ranges::any_of(unsampled_sources(snapshot, stored), [is_compiled](const SourceSpec* source) {
    return !is_compiled || source->codec != nullptr || source->is_external() || source->is_view();
  });
}

Status try_plan(const Snapshot& snapshot, const JobSpec& stored) {
  RS_RETURN_IF_ERROR(check_restored_job(snapshot.job));
  RS_ASSIGN_OR_RETURN(job, parse_job(snapshot.text));
  if (job.stages.size() != stored.stages.size()) job.stages = stored.stages;  // A client runs some stages itself.
  RS_RETURN_IF_ERROR(prepare_trial(snapshot, stored, &job));
  const JobIdentity identity = identity_of(job, "/");
  StatusOr<Graph> graph = plan_trial(snapshot, job);
  RestoredJob old = snapshot.job;
  if (!graph.ok()) {
    const auto words = &StageIdentity::argv;
    const bool is_same = std::ranges::equal(identity.stages, old.identity.stages, {}, words, words);
    return is_same && !unsampled_sources(snapshot, stored).empty() ? Ok() : graph.status();
  }
  take_readers(old.graph, &*graph);
  if (depends_on_sample(snapshot, stored)) old.graph = *graph;  // Only the stages can be compared, and not their tasks.
  return continue_stages(old, identity, false, &*graph).status();
}

Status verify_log_part(const Snapshot& snapshot, const LogPart& part, LogProgress* progress) {
  RS_ASSIGN_OR_RETURN(bytes, snapshot.read(part.name));
  ByteReader in(bytes);
  for (uint64_t i = 0; i < part.records && in.ok(); ++i) RS_RETURN_IF_ERROR(progress->add(in.string()));
  return in.ok() && in.done() ? Ok() : make_error(ErrorId::kBadSnapshot, part.name + " of the snapshot is no log");
}
}  // namespace

Status unrestorable(const Status& cause, const std::string& next) {
  return make_error(ErrorId::kSnapshotRefused, "no snapshot was taken, because it could not be restored",
                    {{"why", report_of(cause).message}, {"next", next}});
}

Status verify_plan(const Snapshot& snapshot, const JobSpec& stored) {
  const Status planned = try_plan(snapshot, stored);
  if (planned.ok()) return Ok();
  return unrestorable(planned,
                      "the job is unchanged; take the snapshot with the version and the time zone files that have "
                      "started it, or update it first");
}

Status verify_contents(const Snapshot& snapshot) {
  for (const SnapshotFile& file : snapshot.files) RS_RETURN_IF_ERROR(snapshot.read(file.name).status());
  const RestoredJob& job = snapshot.job;
  std::vector<LogProgress> logs(job.graph.tasks.size());
  for (const LogPart& part : job.logs) RS_RETURN_IF_ERROR(verify_log_part(snapshot, part, &logs.at(part.task)));
  for (size_t task = 0; task < logs.size(); ++task) {
    const TaskSpec& spec = job.graph.tasks[task];
    const bool has_log = has_copied_log(job.graph, TaskId(static_cast<uint32_t>(task)));
    if (has_log && logs[task].last() != job.epoch && !logs[task].is_final())
      return make_error(ErrorId::kBadSnapshot, absl::StrCat("the log of ", spec.name, " ends with epoch ",
                                                            logs[task].last().value, " instead of ", job.epoch.value));
  }
  return Ok();
}
}  // namespace rs
