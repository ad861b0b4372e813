#include "control/task_report.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "control/job_parts.h"
#include "control/layout.h"
#include "operators/ends/gate/gate.h"
#include "plan/lowering/shared_processes.h"

namespace rs {
namespace {
// The stages of a group in a job with branches. Each stage of a branch follows the name of that branch.
std::string steps_of_branches(const SubmittedJob& job, TaskId first) {
  const auto group = std::ranges::count_if(std::span(job.graph.tasks).first(first.value), begins_group);
  std::vector<std::string> steps = job.graph.tasks[first.value].stages;
  auto step = steps.begin();
  for (const TappableStage& stage : std::span(job.stages).subspan(1)) {
    if (stage.number() != group || step == steps.end()) continue;
    if (const size_t slash = stage.name.rfind('/'); slash != std::string::npos)
      step->insert(0, "[" + stage.name.substr(0, slash) + "] ");
    ++step;
  }
  return absl::StrJoin(steps, " | ");
}

std::string operation_of(const TaskSpec& task) {
  if (task.sink)
    return "> " + (writes_file(task) || task.sink->mode != SinkMode::kToken
                       ? task.sink->path
                       : task.sink->connector + ":" + task.sink->path);
  if (is_clock_task(task)) return "clock";
  if (task.name.starts_with("views.")) return "views";
  if (weighted::gate_of(task) != nullptr) return "gate";
  if (task.name.starts_with("changes."))
    return task.stages.empty() ? "changes" : "changes | " + absl::StrJoin(task.stages, " | ");
  return task.in.empty() && task.stages.empty() ? "read" : absl::StrJoin(task.stages, " | ");
}

// Names the first file or stream of each input, because a job may read thousands.
std::string inputs_text(const Graph& graph) {
  std::vector<std::string> inputs;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const SourceBinding& source = graph.source_of(input);
    const std::vector<InputFile>& files = graph.files_of(input);
    const size_t count = source.names.empty() ? files.size() : source.names.size();
    std::string& text = inputs.emplace_back(source.connector + ":");
    if (count > 0) text += source.names.empty() ? files[0].path : source.names[0];
    if (!files.empty() && files[0].path.starts_with(kUploadFolder))  // The user knows it as a local file.
      text = "file:" + files[0].path.substr(files[0].path.rfind('/') + 1);
    if (count > 1) absl::StrAppend(&text, " and ", count - 1, " more");
  }
  return absl::StrJoin(inputs, ", ");
}

// Returns the stage of each task, by TaskId.
std::vector<uint32_t> stages_by_task(const SubmittedJob& job) {
  std::vector<uint32_t> stages(job.graph.tasks.size());
  uint32_t stage = 0;
  for (size_t process = 0; process < job.processes.size(); ++process) {
    RS_CHECK(!job.processes[process].empty(), "a process has a task");
    if (process > 0 && begins_group(job.graph.tasks[job.processes[process][0].value])) ++stage;
    for (const TaskId task : job.processes[process]) stages[task.value] = stage;
  }
  return stages;
}

// A counter and the part of it that earlier incarnations counted are read at different moments.
uint64_t since_start(const Counter& all, const Counter& before) {
  const uint64_t total = all.get();
  return total - std::min(total, before.get());
}

void add_work(const TaskCounters& counters, bool is_first, int64_t wall_ns, ProcessMetrics* metrics) {
  WorkCounts& work = metrics->work;
  if (is_first) {
    work.tuples_in = since_start(counters.tuples_in, counters.tuples_before);
    work.bytes_in = since_start(counters.bytes_in, counters.bytes_before);
    RS_CHECK(counters.outputs.size() >= metrics->outputs.size(), "the counters are those of the described task");
    for (size_t i = 0; i < metrics->outputs.size(); ++i) {
      OutputFacts& output = metrics->outputs[i];
      output.tuples = counters.outputs[i].tuples.get();
      output.bytes = counters.outputs[i].bytes.get();
      if (output.refused) continue;
      work.tuples_out += output.tuples;
      work.bytes_out += output.bytes;
    }
  }
  if (is_first && std::ranges::all_of(metrics->outputs, &OutputFacts::refused)) {  // A sink passes on what it writes.
    work.tuples_out = since_start(counters.tuples_out, counters.written_before);
    work.bytes_out = work.bytes_in;
  }
  // The last task decides, because an epoch has passed the process only when its sink has committed it.
  work.commits = counters.commits.commits.get();
  work.commit_ns = counters.commits.commit_ns.get();
  work.age_ns = counters.commits.age_ns.get();
  const auto pending_wall_ns = static_cast<int64_t>(counters.commits.pending_wall_ns.get());
  if (pending_wall_ns > 0) metrics->pending_ns = std::max(metrics->pending_ns, wall_ns - pending_wall_ns);
}
}  // namespace

ProcessReport describe_process(const SubmittedJob& job, ProcessId process) {
  RS_CHECK(process.value < job.processes.size(), "the process belongs to the job");
  const std::vector<uint32_t> stages = stages_by_task(job);
  const TaskId first = job.processes[process.value].front();
  const TaskSpec& task = job.graph.tasks[first.value];
  const auto& sink = job.graph.tasks[job.processes[process.value].back().value].sink;
  ProcessReport report{.job = job.id, .process = process, .stage = stages[first.value]};
  report.operation = task.forks.empty() || job.stages.empty()
                         ? operation_of(task)
                         : steps_of_branches(job, TaskId(first.value - task.number));
  const bool is_shared = is_shared_process(job.graph, job.processes[process.value]);
  if (is_shared) absl::StrAppend(&report.operation, ", and ", job.processes[process.value].size() - 1, " more tasks");
  report.writes_output = sink && !sink->refused;
  ProcessMetrics metrics{.is_quarantine = sink && sink->refused,
                         .rescalable = !is_shared && check_rescalable(job.graph, task).ok()};
  if (task.kind == TaskKind::kSource) metrics.input = inputs_text(job.graph);
  if (sink && sink->branch_id != 0)
    metrics.input = (sink->mode == SinkMode::kToken ? sink->connector : "file") + ":" + sink->path;
  for (uint32_t other = 0; other < job.processes.size(); ++other) {
    if (stages[job.processes[other][0].value] != report.stage) continue;
    ++metrics.stage_tasks;
    if (other <= process.value) ++report.number;
  }
  for (const OutputSpec& output : task.outputs) {
    RS_CHECK(!output.channels.empty(), "an output leads to a task");
    const TaskId receiver = job.graph.channels[output.channels[0].value].to;
    metrics.outputs.push_back({.stage = stages[receiver.value], .routing = output.routing, .refused = output.refused});
  }
  report.metrics = std::move(metrics);
  report.isolates_failures = job.graph.isolates_failures;
  const auto describes_parts = [&job](TaskId id) {
    return id == job.graph.sources.front() || id == views_task(job.graph);
  };
  if (report.isolates_failures && std::ranges::any_of(job.processes[process.value], describes_parts))
    report.parts = parts_of_graph(job.graph);
  return report;
}

void add_counters(TaskId task, const TaskCounters& counters, int64_t now_ns, int64_t wall_ns, ProcessReport* report) {
  RS_CHECK(report->metrics.has_value(), "the report comes from describe_process()");
  report->metrics->at_ns = now_ns;
  add_work(counters, report->tasks.empty(), wall_ns, &*report->metrics);
  add_member_counters(task, counters, now_ns, report);
}

void add_member_counters(TaskId task, const TaskCounters& counters, int64_t now_ns, ProcessReport* report) {
  WorkCounts& work = report->metrics.value().work;
  work.busy_ns += counters.busy_ns.get();
  work.blocked_ns += counters.blocked_ns.get();
  work.retries += counters.retries.get();
  work.spilled_bytes += counters.spilled_bytes.get();
  work.quarantined_rows += counters.quarantined_rows.get();
  report->missing_numbers += counters.missing_numbers.get();
  report->time.add(counters.time.get());
  report->lag_bytes += counters.lag_bytes.get();
  report->expiring_bytes += counters.expiring_bytes.get();
  report->tasks.push_back({.task = task,
                           .tuples_in = counters.tuples_in.get(),
                           .tuples_out = counters.tuples_out.get(),
                           .bytes_in = counters.bytes_in.get(),
                           .duplicates_rejected = counters.duplicates_rejected.get(),
                           .state_keys = counters.state_keys.get(),
                           .state_bytes = counters.state_bytes.get(),
                           .busy_ns = static_cast<int64_t>(counters.busy_ns.get()),
                           .blocked_ns = static_cast<int64_t>(counters.blocked_ns.get()),
                           .symptoms = counters.symptoms.get(now_ns)});
  if (!report->isolates_failures) return;
  TaskFacts& facts = report->tasks.back();
  facts.symptoms.busy_percent = counters.symptoms.sample_busy_percent(counters.busy_ns.get(), now_ns);
  for (const OutputCounters& output : counters.outputs)
    facts.counts.push_back({output.tuples.get(), output.bytes.get()});
}

void add_later_outputs(const SubmittedJob& job, ProcessReport* report) {
  if (report->tasks.size() < 2) return;
  const std::vector<uint32_t> stages = stages_by_task(job);
  for (const TaskFacts& task : std::span(report->tasks).subspan(1)) {
    const std::vector<OutputSpec>& outputs = job.graph.tasks[task.task.value].outputs;
    for (size_t i = 0; i < std::min(outputs.size(), task.counts.size()); ++i) {
      const uint32_t stage = stages[job.graph.channels[outputs[i].channels.at(0).value].to.value];
      if (stage != report->stage)
        report->metrics.value().outputs.push_back(
            {stage, outputs[i].routing, outputs[i].refused, task.counts[i].tuples, task.counts[i].bytes});
    }
  }
}
}  // namespace rs
