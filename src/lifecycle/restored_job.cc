#include "lifecycle/restored_job.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/external/csv_layout.h"
#include "connectors/external/external.h"
#include "connectors/external/source_ends.h"
#include "engine/framed/operator_work.h"
#include "engine/graph_check.h"
#include "engine/source/input_slots.h"
#include "format/table/table_view.h"
#include "lifecycle/continued_clocks.h"
#include "lifecycle/rebuild.h"
#include "operators/ends/rows/rows.h"
#include "operators/verb.h"
#include "plan/bind/dates.h"
#include "plan/query.h"
#include "plan/stored/stored_plan.h"

namespace rs {
template <class Fields>
void fields_of(LogPart& part, Fields& f) {
  f(part.task, part.name, part.records, part.id);
}

namespace {
constexpr char kRestoredFormat = 1;
constexpr const char* kKeepTheJob = "continue the job as it was, and change it afterwards with an update";

// A file at another place must have the same size. One at the same place may have grown, and is read as far as before.
Status continue_files(const std::vector<InputFile>& before, std::vector<InputFile>* files) {
  std::set<std::string> paths;
  for (const InputFile& file : before) paths.insert(file.path);
  if (files->size() > before.size())
    std::erase_if(*files, [&](const InputFile& file) { return !paths.contains(file.path); });
  const char* const next =
      "give the job the same files; it can move to another place only if they are plain, uncompressed UTF-8";
  if (files->size() != before.size())
    return snapshot_refused(
        absl::StrCat("the snapshot's job read ", before.size(), " input files, but this one has others"), next);
  for (size_t i = 0; i < before.size(); ++i) {
    InputFile& file = (*files)[i];
    const uint64_t size = before[i].at_start.size;
    const bool may_have_grown = file.path == before[i].path && file.id == before[i].id;
    if (file.at_start.size != size && !(may_have_grown && file.at_start.size > size))
      return snapshot_refused(absl::StrCat(file.path, " has ", file.at_start.size,
                                           " bytes, but the snapshot's job read ", before[i].path, " with ", size),
                              next);
    file.at_start.size = size;
  }
  return Ok();
}

bool is_same_address(const SourceBinding& before, const SourceSpec& source) {
  if (before.connector != source.scheme) return false;
  if (!source.is_external())
    return !source.on_cluster() || std::ranges::equal(before.names, source.paths, {}, {}, &PathPattern::text);
  const StatusOr<ExternalEnd> end = decode_end(before.config);
  const StatusOr<Url> url = parse_url(source.scheme, source.paths.at(0).text);
  return end.ok() && url.ok() && end->url == *url;
}

// The positions in files mean the same only if these are decoded and divided in the same way.
Status check_same_reading(const SourceBinding& before, const SourceBinding& now) {
  const bool is_decoded =
      before.packed || now.packed || !before.columnar.empty() || !before.config.empty() || !now.config.empty();
  const bool has_moved =
      reads_fixed_files(now.connector) && (before.connector == "hydfs") != (now.connector == "hydfs");
  const auto reading = [](const SourceBinding& source) {
    const StatusOr<ExternalEnd> end = decode_end(source.config);
    return (end.ok() ? table_layout_of(*end) : decode_table_layout(source.config)).value_or(FileLayout()).reading;
  };
  if (before.multiline == now.multiline && before.columnar == now.columnar && reading(before) == reading(now) &&
      !(is_decoded && has_moved))
    return Ok();
  return snapshot_refused("this job would read its input in another way than the snapshot's job",
                          "keep the source as it was; only plain files can move between a machine and a cluster");
}

// Gives the old job the ends of the new one, which were compared before, so that only the stages are compared.
void adopt_ends(const ComparedJob& now, JobIdentity* identity, Graph* graph) {
  identity->sources = now.identity.sources;
  identity->sink = now.identity.sink;
  identity->branches = now.identity.branches;
  const auto is_output = [](const TaskSpec& task) { return task.sink && !task.sink->refused && begins_group(task); };
  auto next = now.graph.tasks.begin();
  for (TaskSpec& task : graph->tasks) {
    if (!is_output(task)) continue;
    next = std::find_if(next, now.graph.tasks.end(), is_output);
    if (next != now.graph.tasks.end()) task.sink = (next++)->sink;
  }
}

// A stored identity has only the words of its stages. Both jobs must be compared by their operands, or both by words.
JobIdentity identity_to_compare(const RestoredJob& old, const JobIdentity& now) {
  const bool has_operands =
      std::ranges::any_of(now.stages, [](const StageIdentity& each) { return each.operands != nullptr; });
  JobIdentity identity = old.identity;
  for (size_t i = 0; old.definition && i < identity.stages.size(); ++i) {
    const StageSpec& stage = old.definition->stages.at(i);
    identity.stages[i].is_compiled = stage.origin != nullptr;
    identity.stages[i].operands = has_operands ? stage.operands : nullptr;
  }
  return identity;
}

// A restore runs no fill, so the refusals of one and their advice do not apply.
Status check_needs_no_rebuild(const ComparedJob& before, const ComparedJob& now) {
  if ((!rebuilds_states(before) && !rebuilds_states(now)) || has_same_work(before, now)) return Ok();
  return snapshot_refused(
      "a job with views or changing results must be restored with the same stages, and the same rules of a time zone",
      "restore it with the snapshot's job, and then change it with an update; if the system's time zones have changed, "
      "set TZDIR to the former ones");
}

std::string_view form_of_state(const TaskSpec& task) {
  const auto* verb = dynamic_cast<const Verb*>(task.fold.get());
  return verb != nullptr ? verb->form().name : "";
}

Status check_states_continue(const Graph& before, const Graph& now,
                             const std::vector<std::optional<uint32_t>>& groups) {
  const std::vector<TaskId> old_starts = group_starts(before), starts = group_starts(now);
  RS_CHECK(groups.size() == starts.size(), "each group was compared");
  for (uint32_t group = 0; group < old_starts.size(); ++group) {
    const TaskSpec& task = before.tasks[old_starts[group].value];
    if (!task.fold && !has_keyed_operator(before, old_starts[group])) continue;
    const auto heir = static_cast<size_t>(std::ranges::find(groups, std::optional(group)) - groups.begin());
    if (heir < groups.size() && form_of_state(now.tasks[starts[heir].value]) == form_of_state(task)) continue;
    return snapshot_refused(
        "nothing in this job continues the state of `" + (task.stages.empty() ? task.name : task.stages[0]) + "`",
        kKeepTheJob);
  }
  return Ok();
}

// The client has sampled the files that exist now, and there may be more than the old job reads.
void keep_table_files(const Graph& before, Graph* graph) {
  for (const TaskId source : graph->sources) {
    for (size_t input = 0; input < graph->inputs(); ++input) {
      std::vector<OperatorSpecPtr>& chain = chain_of(graph->tasks[source.value], input);
      const std::vector<OperatorSpecPtr>& old_chain = chain_of(before.tasks[0], input);
      if (!chain.empty() && !old_chain.empty() && read_table_of(*chain[0]) != nullptr &&
          read_table_of(*old_chain[0]) != nullptr)
        chain[0] = with_files_of(chain[0], old_chain[0]);
    }
  }
}

// The states keep what came from the former inputs, so a later replay of the new ones would lose it (V7).
void note_restarted_inputs(Graph* graph) {
  std::set<uint32_t> slots;
  for (size_t input = 0; input < graph->inputs(); ++input) slots.insert(slot_of_input(*graph, input));
  for (const TaskId source : graph->sources) graph->tasks[source.value].missed_slots.assign(slots.begin(), slots.end());
}
}  // namespace

Status snapshot_refused(const std::string& why, const std::string& next) {
  return make_error(ErrorId::kSnapshotRefused, why, {{"next", next}});
}

std::string encode_restored_job(const RestoredJob& job) {
  std::string bytes(1, kRestoredFormat), identity = job.identity.text(),
                                         plan = encode_plan({job.graph, {}, job.definition});
  RestoredJob fields{
      .epoch = job.epoch, .logs = job.logs, .former_ends = job.former_ends, .restarts_input = job.restarts_input};
  StructWriter writer(&bytes);
  writer(identity, plan, fields.epoch, fields.logs, fields.former_ends, fields.restarts_input);
  return bytes;
}

StatusOr<RestoredJob> decode_restored_job(std::string_view bytes) {
  RestoredJob job;
  std::string identity, plan;
  ByteReader in(bytes);
  const char format = in.fixed<char>();
  StructReader reader(&in);
  reader(identity, plan, job.epoch, job.logs, job.former_ends, job.restarts_input);
  StatusOr<JobIdentity> parsed = parse_identity(identity);
  StatusOr<StoredPlan> stored = decode_plan(plan);
  if (format != kRestoredFormat || !reader.ok() || !in.done() || !parsed.ok() || !stored.ok())
    return make_error(ErrorId::kBadSnapshot, "the node cannot read the plan of this snapshot");
  job.identity = *std::move(parsed);
  job.graph = std::move(stored->graph);
  job.definition = std::move(stored->definition);
  RS_RETURN_IF_ERROR(check_restored_job(job));
  return job;
}

Status check_restored_job(const RestoredJob& job) {
  bool fits = is_sound(job.graph) && stage_sizes(job.graph).size() == job.identity.stages.size();
  for (const LogPart& part : job.logs) fits &= part.task < job.graph.tasks.size() && part.records > 0;
  fits &= (job.epoch.value > 0) == (std::ranges::count(job.logs, 0U, &LogPart::task) > 0);
  return fits ? Ok() : make_error(ErrorId::kBadSnapshot, "the parts of this snapshot do not belong to one job");
}

Status keep_rules(const RestoredJob& old, JobSpec* job) {
  if (job->inputs() != old.graph.inputs())
    return snapshot_refused(
        absl::StrCat("the snapshot's job has ", old.graph.inputs(), " sources, but this one has ", job->inputs()),
        kKeepTheJob);
  job->revision.number = old.graph.revision;
  job->revision.former_ends = old.former_ends;
  if (!old.restarts_input) keep_dates(old.graph, job);
  if (old.definition) inherit_query(*old.definition, job);
  return Ok();
}

bool reads_fixed_files(std::string_view scheme) { return scheme == "file" || scheme == "dir" || scheme == "hydfs"; }

bool has_replication_slot(const Graph& graph) {
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (keeps_data_on_server(graph.source_of(input).config)) return true;
  return false;
}

SourceSpec source_to_resolve(const RestoredJob* old, SourceSpec source) {
  if (old != nullptr && !old->restarts_input && source.scheme == "stream")
    source.settings.try_emplace("from", "oldest");
  return source;
}

Status continue_input(const RestoredJob& old, size_t input, const SourceSpec& source, ResolvedInput* found) {
  RS_CHECK(input < old.graph.inputs(), "both jobs have this input");
  const SourceBinding& before = old.graph.source_of(input);
  if (old.restarts_input && before.connector == source.scheme) return Ok();
  if (reads_fixed_files(before.connector) && reads_fixed_files(source.scheme))
    return continue_files(old.graph.files_of(input), &found->files);
  if (!is_same_address(before, source))
    return snapshot_refused(
        "the snapshot has no positions for this job's " + source.scheme + ": source",
        "keep the source as the file `job` of the snapshot shows it; a connection can lead it to another address");
  *found = {old.graph.files_of(input), before.config, before.packed};
  return Ok();
}

StatusOr<std::vector<std::optional<uint32_t>>> continue_stages(const RestoredJob& old, const JobIdentity& identity,
                                                               bool is_on_cluster, Graph* graph) {
  RS_CHECK(graph->inputs() == old.graph.inputs(), "the inputs were compared");
  if (!std::ranges::equal(identity.branches, old.identity.branches, {}, is_sink_branch, is_sink_branch))
    return snapshot_refused("this job has other branches than the snapshot's job", kKeepTheJob);
  if (graph->sources != old.graph.sources) return snapshot_refused("this job has other source tasks", kKeepTheJob);
  for (size_t input = 0; input < graph->inputs(); ++input)
    RS_RETURN_IF_ERROR(check_same_reading(old.graph.source_of(input), graph->source_of(input)));
  JobIdentity old_identity = identity_to_compare(old, identity);
  Graph old_graph = old.graph;
  for (TaskSpec& task : old_graph.tasks)  // The client has checked that such a backlog is empty (I5).
    if (is_on_cluster && writes_to_cluster(task)) task.sink->keeps_backlog = false;
  adopt_ends({identity, *graph}, &old_identity, &old_graph);
  RS_RETURN_IF_ERROR(check_needs_no_rebuild({old_identity, old_graph}, {identity, *graph}));
  StatusOr<JobChange> change = continue_job({old_identity, old_graph}, identity, {}, graph);
  if (!change.ok()) {  // An update would be refused too, so the advice is that of the comparison.
    const ErrorReport report = report_of(change.status());
    return make_error(ErrorId::kSnapshotRefused, report.message, report.details);
  }
  RS_RETURN_IF_ERROR(check_states_continue(old.graph, *graph, change->groups));
  keep_table_files(old.graph, graph);
  if (old.restarts_input) note_restarted_inputs(graph);
  continue_clocks(old.graph, change->groups, 0, graph);
  const std::vector<TaskId> starts = group_starts(*graph);
  for (size_t group = 0; group < starts.size(); ++group) {
    std::optional<uint32_t>& origin = change->groups[group];
    const bool has_backlog = origin && keeps_backlog(old.graph.tasks[group_starts(old.graph)[*origin].value]);
    const TaskSpec& task = graph->tasks[starts[group].value];
    if (task.sink && !(has_backlog && keeps_backlog(task))) origin.reset();
  }
  return std::move(change->groups);
}
}  // namespace rs
