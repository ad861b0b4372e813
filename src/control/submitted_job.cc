#include "control/submitted_job.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/job_connectors.h"
#include "control/job.pb.h"
#include "control/layout.h"
#include "control/released/job_formats.h"
#include "engine/graph_check.h"
#include "plan/stored/message_copier.h"
#include "plan/stored/stored_plan.h"

namespace rs {
template <class Copier>
void copy_fields(Copier& copier, std::vector<TaskId>& process, stored::Process& message) {
  RS_COPY_VALUES(process, tasks);
}

template <class Copier>
void copy_fields(Copier& copier, ShippedProgram& program, stored::ShippedProgram& message) {
  RS_COPY_VALUE(program.argv0, argv0);
  RS_COPY_VALUE(program.file, file);
  RS_COPY_VALUE(program.hash, hash);
  RS_COPY_VALUE(program.id, id);
}

template <class Copier>
void copy_fields(Copier& copier, ShippedFile& file, stored::ShippedFile& message) {
  RS_COPY_VALUE(file.path, path);
  RS_COPY_VALUE(file.file, file);
  RS_COPY_VALUE(file.hash, hash);
  RS_COPY_VALUE(file.id, id);
  RS_COPY_VALUE(file.executable, executable);
}

template <class Copier>
void copy_fields(Copier& copier, JobOutput& output, stored::JobOutput& message) {
  RS_COPY_VALUE(output.name, name);
  RS_COPY_VALUE(output.file, file);
  RS_COPY_VALUE(output.begin, begin);
}

template <class Copier>
void copy_fields(Copier& copier, RemovedSink& sink, stored::RemovedSink& message) {
  RS_COPY_VALUE(sink.group, group);
  RS_COPY_VALUE(sink.connector, connector);
  RS_COPY_VALUE(sink.path, path);
  RS_COPY_VALUE(sink.config, config);
  RS_COPY_VALUE(sink.partitioning, partitioning);
  RS_COPY_OPTIONAL(sink.output, output);
}

template <class Copier>
void copy_fields(Copier& copier, InputReplicas& replicas, stored::InputReplicas& message) {
  RS_COPY_VALUES(replicas.nodes, nodes);
  RS_COPY_VALUES(replicas.files, files);
}

template <class Copier>
void copy_fields(Copier& copier, SubmittedJob& job, stored::Job& message) {
  RS_COPY_VALUE(job.id, id);
  RS_COPY_VALUE(job.text, text);
  RS_COPY_VALUE(job.key, key);
  RS_COPY_VALUE(job.exactly_once, exactly_once);
  RS_COPY_VALUE(job.classic, classic);
  RS_COPY_MESSAGES(job.processes, processes);
  RS_COPY_MESSAGES(job.programs, programs);
  RS_COPY_MESSAGES(job.outputs, outputs);
  RS_COPY_VALUES(job.former, former);
  RS_COPY_VALUES(job.origins, origins);
  RS_COPY_OPTIONAL(job.quarantine, quarantine);
  RS_COPY_MESSAGES(job.environment.files, files);
  RS_COPY_VALUE(job.environment.requirements, requirements);
  RS_COPY_VALUES(job.environment.variables, variables);
  RS_COPY_VALUES(job.environment.sealed_values, sealed_values);
  RS_COPY_VALUE(job.planned_text, planned_text);
  RS_COPY_VALUE(job.header, header);
  RS_COPY_VALUE(job.former_ends, former_ends);
  RS_COPY_MESSAGES(job.branch_outputs, branch_outputs);
  RS_COPY_MESSAGES(job.removed_sinks, removed_sinks);
  RS_COPY_VALUE(job.rests, rests);
  RS_COPY_MESSAGES(job.replicas, replicas);
  RS_COPY_VALUES(job.source_layouts, source_layouts);
  RS_COPY_VALUE(job.snapshots.every_ms, snapshot_every_ms);
  RS_COPY_VALUE(job.snapshots.to, snapshot_to);
  RS_COPY_VALUE(job.snapshots.keep, snapshot_keep);
  RS_COPY_VALUES(job.filled, filled);
  RS_COPY_VALUE(job.first_fill, first_fill);
  RS_COPY_VALUES(job.former_circuits, former_circuits);
}

namespace {
constexpr char kNumberedFormat = 10;

template <bool kSaves>
struct JobCopier : MessageCopier<JobCopier<kSaves>, kSaves> {};

// True if each task is in exactly one process, and each process has a task.
bool cover(const std::vector<std::vector<TaskId>>& processes, const Graph& graph) {
  std::vector<int> seen(graph.tasks.size());
  for (const std::vector<TaskId>& process : processes) {
    if (process.empty()) return false;
    for (const TaskId task : process)
      if (task.value >= seen.size() || ++seen[task.value] > 1) return false;
  }
  return std::count(seen.begin(), seen.end(), 1) == static_cast<int64_t>(seen.size());
}

// What decode_job() promises of a job.
bool is_whole(const SubmittedJob& job) {
  for (size_t input = 0; input < job.graph.inputs(); ++input)
    if (job.graph.source_of(input).connector != "hydfs" && job.graph.source_of(input).names.empty()) return false;
  if (!is_sound(job.graph) || !cover(job.processes, job.graph) || job.inputs.size() != job.graph.files.size())
    return false;
  for (uint32_t task = 0; task < job.graph.tasks.size(); ++task)
    if (writes_file(job.graph.tasks[task]) && output_of(job, TaskId(task)) == nullptr) return false;
  if (job.environment.sealed_values.size() != job.environment.variables.size()) return false;
  for (const RemovedSink& sink : job.removed_sinks)
    if (sink.group >= job.former.size() || find_sink(sink.connector) == nullptr) return false;
  const bool has_tasks = std::all_of(job.former.begin(), job.former.end(),
                                     [](uint32_t tasks) { return tasks > 0 && tasks <= kKeyGroups; });
  const size_t groups = group_sizes(job.graph).size();
  if (!job.filled.empty() && (job.first_fill + job.filled.size() > job.former.size() || job.filled.back() >= groups))
    return false;
  const uint32_t former_tasks = std::accumulate(job.former.begin(), job.former.end(), 0U);
  if (std::ranges::any_of(job.former_circuits, [&](uint32_t task) { return task >= former_tasks; })) return false;
  if (job.origins.empty()) return job.former.empty() || (has_tasks && job.former.size() == groups);
  const auto is_known = [&](uint32_t origin) { return origin == kNewGroup || origin < job.former.size(); };
  return has_tasks && job.origins.size() == groups && job.origins[0] == 0 && std::ranges::all_of(job.origins, is_known);
}

StatusOr<SubmittedJob> decode_numbered_job(std::string_view bytes) {
  stored::Job message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return damaged_job();
  SubmittedJob job;
  const std::string stored_plan = message.plan();
  message.clear_plan();
  JobCopier<false> loader;
  loader.message(job, message);
  if (loader.has_unknown_fields) return job_of_newer_version();
  if (!loader.is_valid) return damaged_job();
  RS_ASSIGN_OR_RETURN(plan, decode_plan(stored_plan));
  if (!has_cluster_connectors(plan.graph)) return job_of_newer_version();
  job.is_numbered = true;
  job.graph = std::move(plan.graph);
  job.stages = std::move(plan.stages);
  job.definition = std::move(plan.definition);
  for (const InputFile& file : job.graph.files) job.inputs.push_back(file.id);
  return job;
}
}  // namespace

Status damaged_job() { return make_error(ErrorId::kStateDamaged, "could not decode the job specification"); }

Status job_of_newer_version() {
  return make_error(ErrorId::kJournalFormat, "the job was submitted to nodes of a newer version",
                    {{"next", "run the same version on all nodes of the cluster"}});
}

const JobOutput* output_of(const SubmittedJob& job, const TaskSpec& task) {
  if (!task.sink || !writes_file(task)) return nullptr;
  if (task.sink->refused) return job.quarantine ? &*job.quarantine : nullptr;
  const std::vector<JobOutput>& outputs = task.sink->branch_id == 0 ? job.outputs : job.branch_outputs;
  const auto output = std::ranges::find(outputs, task.sink->path, &JobOutput::name);
  return output == outputs.end() ? nullptr : &*output;
}

const JobOutput* output_of(const SubmittedJob& job, TaskId task) {
  return task.value < job.graph.tasks.size() ? output_of(job, job.graph.tasks[task.value]) : nullptr;
}

Uuid sink_writer_id(const std::string& job, uint32_t layout, uint32_t task) {
  return derived_uuid(absl::StrCat(job, "/sink/", layout, ".", task));
}

std::string encode_job(const SubmittedJob& job) {
  RS_CHECK(is_whole(job), "what is submitted can run, and its inputs and outputs have their ids");
  RS_CHECK(job.is_numbered || fits_released_format(job), "the format can hold the job");
  if (!job.is_numbered) return encode_released_job(job);
  SubmittedJob fields = job;
  stored::Job message;
  JobCopier<true>().message(fields, message);
  for (size_t i = 0; i < job.inputs.size(); ++i) fields.graph.files[i].id = job.inputs[i];
  message.set_plan(encode_plan({std::move(fields.graph), std::move(fields.stages), job.definition}));
  return kNumberedFormat + message.SerializeAsString();
}

StatusOr<SubmittedJob> decode_job(std::string_view bytes) {
  if (!bytes.empty() && bytes.front() > kNumberedFormat) return job_of_newer_version();
  RS_ASSIGN_OR_RETURN(
      job, bytes.starts_with(kNumberedFormat) ? decode_numbered_job(bytes.substr(1)) : decode_released_job(bytes));
  if (!is_whole(job)) return damaged_job();
  return std::move(job);
}
}  // namespace rs
