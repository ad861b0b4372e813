#include "control/released/job_formats.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "connectors/job_connectors.h"
#include "control/layout.h"
#include "engine/errors/added_quarantine.h"
#include "engine/graph_check.h"
#include "engine/time/clock_sets.h"
#include "operators/stored_form.h"
#include "operators/verb.h"
#include "plan/released/graph_fields.h"
#include "plan/sample/ends.h"

namespace rs {
namespace {
constexpr char kFormat = 1, kLaterLayout = 2;  // the second one ends with SubmittedJob::former
constexpr char kWithPolicy = 3;                // ends with that, the quarantine and the limits of programs

constexpr char kWithConnectors = 4;  // ends with those, and what its source and sinks have resolved
constexpr char kWithUpdates = 5;     // Adds the programs' environment, operators, and the origins of groups.
constexpr char kWithRows = 6;        // Adds multiline and sort, and stores the operators of a group of tasks once.
constexpr char kWithTime = 7;        // Adds watermarks, joined inputs, partitioned output and the memory limit.
constexpr char kWithExternal = 8;    // Adds the table shape and the Parquet options of sinks.
constexpr char kWithRejected = 9;    // Has the same fields, but sinks have channels to the quarantine (E21).

bool has_hydfs_files_only(const Graph& graph) {
  const auto is_hydfs = [](const TaskSpec& task) { return !task.sink || writes_file(task); };
  return graph.source.connector == "hydfs" && std::ranges::all_of(graph.tasks, is_hydfs);
}

bool has_time_features(const SubmittedJob& job) {
  const auto is_partitioned = [](const TaskSpec& task) { return task.sink && !task.sink->partitioning.empty(); };
  return job.graph.has_watermarks || !job.graph.joined.empty() || job.graph.memory_bytes != 0 ||
         job.graph.quarantines_only_late_rows || std::ranges::any_of(job.graph.tasks, is_partitioned);
}

// A job is written in the oldest format that holds it, so that nodes of earlier versions can run it.
char format_for(const SubmittedJob& job) {
  if (quarantines_rejected_rows(job.graph)) return kWithRejected;
  if (has_external_formats(job)) return kWithExternal;
  if (has_time_features(job)) return kWithTime;
  if (has_row_features(job)) return kWithRows;
  if (has_update_features(job)) return kWithUpdates;
  if (!has_hydfs_files_only(job.graph)) return kWithConnectors;
  if (job.quarantine || job.graph.max_line_bytes > kDefaultLineLimitBytes ||
      job.graph.program_limits != ProgramLimits())
    return kWithPolicy;
  return job.former.empty() ? kFormat : kLaterLayout;
}

bool has_same_operators(const TaskSpec& a, const TaskSpec& b) {
  return a.chain == b.chain && a.joined_chains == b.joined_chains && a.fold == b.fold &&
         std::ranges::equal(a.outputs, b.outputs, {}, &OutputSpec::combine, &OutputSpec::combine);
}

// Version 2 of these forms holds the options of windows and the aggregates that release 0.3.0 lacks.
bool has_later_form(const TaskSpec& task) {
  constexpr std::string_view kForms[] = {"stats", "timed", "join"};
  const auto* verb = dynamic_cast<const Verb*>(task.fold.get());
  return verb != nullptr && verb->form().version > 1 && std::ranges::count(kForms, verb->form().name) > 0;
}

// An operator may hold a large table. Removes the operators of each task that shares them with the task before it, and
// returns those tasks.
std::vector<uint32_t> remove_shared_operators(std::vector<TaskSpec>* tasks) {
  std::vector<uint32_t> sharing;
  for (auto id = static_cast<uint32_t>(tasks->size()); id-- > 1;) {
    TaskSpec& task = (*tasks)[id];
    if (!has_same_operators(task, (*tasks)[id - 1])) continue;
    sharing.push_back(id);
    task.chain.clear();
    task.joined_chains.clear();
    task.fold = nullptr;
    for (OutputSpec& output : task.outputs) output.combine = nullptr;
  }
  std::ranges::reverse(sharing);
  return sharing;
}

bool restore_shared_operators(const std::vector<uint32_t>& sharing, std::vector<TaskSpec>* tasks) {
  for (const uint32_t id : sharing) {
    if (id == 0 || id >= tasks->size()) return false;
    TaskSpec& task = (*tasks)[id];
    const TaskSpec& before = (*tasks)[id - 1];
    if (task.outputs.size() != before.outputs.size()) return false;
    task.chain = before.chain;
    task.joined_chains = before.joined_chains;
    task.fold = before.fold;
    for (size_t i = 0; i < task.outputs.size(); ++i) task.outputs[i].combine = before.outputs[i].combine;
  }
  return true;
}

}  // namespace

template <class Fields>
void fields_of(ShippedProgram& program, Fields& f) {
  f(program.argv0, program.file, program.hash, program.id);
}
template <class Fields>
void fields_of(ShippedFile& file, Fields& f) {
  f(file.path, file.file, file.hash, file.id, file.executable);
}
template <class Fields>
void fields_of(ProgramEnvironment& environment, Fields& f) {
  f(environment.files, environment.requirements, environment.variables, environment.sealed_values);
}
template <class Fields>
void fields_of(JobOutput& output, Fields& f) {
  f(output.name, output.file, output.begin);
}
template <class Fields>
void fields_of(ClockSpec& clock, Fields& f) {
  f(clock.delay_micros, clock.idle_micros);
}
template <class Fields>
void fields_of(JoinedInput& input, Fields& f) {
  SourceBinding& source = input.source;
  f(source.connector, source.names, source.config, source.endless, source.skip_missing, source.multiline, input.files);
  for (InputFile& file : input.files) f(file.id);
}
template <class Fields>
void time_fields(SubmittedJob& job, Fields& f) {
  Graph& graph = job.graph;
  f(job.planned_text, graph.joined, graph.source_stages, graph.has_watermarks, graph.quarantines_only_late_rows,
    graph.memory_bytes);
  for (TaskSpec& task : graph.tasks) {
    f(task.joined_chains, task.right_from);
    for (OutputSpec& output : task.outputs)
      f(output.clock, output.hold_back_micros, output.ends_with_job, output.input);
    if (task.sink) f(task.sink->partitioning);
  }
}
template <class Fields>
void fields_of(SubmittedJob& job, Fields& f) {
  f(job.id, job.text, job.key, job.exactly_once, job.classic, job.graph, job.inputs, job.processes, job.programs,
    job.outputs);
}
template <class Fields>
void fields_in_format(char format, SubmittedJob& job, Fields& f) {
  f(job);
  if (format >= kLaterLayout) f(job.former);
  ProgramLimits& limits = job.graph.program_limits;
  if (format >= kWithPolicy) f(job.quarantine, limits.timeout_ms, limits.memory_bytes, limits.processes);
  SourceBinding& source = job.graph.source;
  if (format < kWithConnectors) {
    source.connector = "hydfs";
    return;
  }
  f(source.connector, source.names, source.config, source.endless, job.graph.sink_keeps_logs);
  for (TaskSpec& task : job.graph.tasks)
    if (task.sink) f(task.sink->connector, task.sink->config);
  if (format < kWithUpdates) return;
  f(job.environment, job.origins, job.graph.policy.tick_ns, source.skip_missing);
  for (TaskSpec& task : job.graph.tasks)
    if (task.program) f(task.program->framed);
  if (format < kWithRows) return;
  f(source.multiline, job.header);
  for (TaskSpec& task : job.graph.tasks)
    if (task.program) f(task.program->whole_input);
  if (format >= kWithTime) time_fields(job, f);
  for (TaskSpec& task : job.graph.tasks)
    if (task.sink && format >= kWithExternal) f(task.sink->table_shape, task.sink->parquet);
}

bool has_update_features(const SubmittedJob& job) {
  const auto is_operator = [](const TaskSpec& task) { return task.program && task.program->framed; };
  return job.environment != ProgramEnvironment() || !job.origins.empty() || job.graph.policy.tick_ns != 0 ||
         job.graph.source.skip_missing || (!job.graph.tasks.empty() && has_added_quarantine(job.graph)) ||
         std::ranges::any_of(job.graph.tasks, is_operator);
}

bool has_row_features(const SubmittedJob& job) {
  const auto is_new = [](const OperatorSpecPtr& spec) {
    const auto* verb = dynamic_cast<const Verb*>(spec.get());
    return verb != nullptr && !verb->form().tag;
  };
  const auto has_new = [&](const TaskSpec& task) {
    return is_new(task.fold) || (task.program && task.program->whole_input) ||
           std::ranges::any_of(task.chain, is_new) || !task.forks.empty();
  };
  return !job.graph.source.multiline.empty() || std::ranges::any_of(job.graph.tasks, has_new);
}

bool is_recent_plan(const SubmittedJob& job) {
  return has_update_features(job) || has_row_features(job) || has_time_features(job);
}

bool has_external_formats(const SubmittedJob& job) {
  const auto writes_parquet = [](const TaskSpec& task) { return task.sink && !task.sink->parquet.empty(); };
  return has_external_ends(job.graph) || std::ranges::any_of(job.graph.tasks, writes_parquet);
}

bool fits_released_format(const SubmittedJob& job) {
  const auto has_clock_sets = [](const TaskSpec& task) { return clock_sets_of(task).size() > 1; };
  return job.graph.stage_groups.empty() && job.graph.inputs() <= 8 && job.removed_sinks.empty() &&
         std::ranges::none_of(job.graph.tasks, has_clock_sets) && std::ranges::none_of(job.graph.tasks, has_later_form);
}

std::string encode_released_job(const SubmittedJob& job) {
  std::string bytes(1, format_for(job));
  StructWriter writer(&bytes);
  SubmittedJob fields = job;
  const char format = bytes.front();
  std::vector<uint32_t> sharing;
  if (format >= kWithRows) sharing = remove_shared_operators(&fields.graph.tasks);
  fields_in_format(format, fields, writer);
  if (format >= kWithRows) writer(sharing);
  return bytes;
}

StatusOr<SubmittedJob> decode_released_job(std::string_view bytes) {
  SubmittedJob job;
  ByteReader in(bytes);
  const char format = in.fixed<char>();
  StructReader reader(&in);
  fields_in_format(format, job, reader);
  std::vector<uint32_t> sharing;
  if (format >= kWithRows) reader(sharing);
  if (!reader.ok() || !in.done()) return damaged_job();
  std::vector<TaskSpec>& tasks = job.graph.tasks;
  RS_RETURN_IF_ERROR(check_operators(job.graph));
  if (format >= kWithExternal && !has_cluster_connectors(job.graph)) return job_of_newer_version();
  if (!restore_shared_operators(sharing, &tasks) || !is_sound(job.graph) || format != format_for(job) ||
      job.inputs.size() != job.graph.files.size())
    return damaged_job();
  if (!has_cluster_connectors(job.graph)) return job_of_newer_version();
  for (size_t i = 0; i < job.inputs.size(); ++i) job.graph.files[i].id = job.inputs[i];
  for (size_t id = 0; id < tasks.size(); ++id) {
    // These formats mark the first task of a group only by its name.
    if (id > 0 && !tasks[id].name.ends_with(".0")) tasks[id].number = tasks[id - 1].number + 1;
    if (auto& sink = tasks[id].sink) sink->rejects_rows = find_sink(sink->connector)->rejects_rows;
  }
  job.former_ends = !has_exact_ends(job.graph);
  return job;
}
}  // namespace rs
