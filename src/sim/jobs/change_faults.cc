// The faults of job_faults.h that change the layout of a job.
#include <algorithm>
#include <csignal>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "connectors/stream/stream_source.h"
#include "control/layout.h"
#include "sim/jobs/job_faults.h"

namespace rs::sim {
namespace {
std::vector<uint32_t> changeable_stages(const ChangeSteps::Job& job) {
  std::vector<uint32_t> stages;
  const bool has_partitions = !decode_extents(job.spec.graph.source.config).empty();
  for (uint32_t stage = has_partitions ? 0 : 1; stage < group_sizes(job.spec.graph).size(); ++stage)
    if (with_tasks(job.spec, stage, 1, job.record.output).ok()) stages.push_back(stage);
  return stages;
}
}  // namespace

std::optional<std::string> JobFaults::changeable_job() {
  std::vector<std::string> ids;
  for (const auto& [id, job] : steps_.jobs())
    if (job.record.state == JobState::kRunning && !changeable_stages(job).empty()) ids.push_back(id);
  return ids.empty() ? std::nullopt : std::optional(random_.pick(ids));
}

// Asks for new sizes of one or two stages.
void JobFaults::change(const std::string& job) {
  std::vector<uint32_t> stages = changeable_stages(steps_.jobs().at(job));
  if (stages.empty() || mended_) return;
  JobOrder order{.kind = JobOrder::Kind::kRescale, .job = job};
  for (uint64_t left = random_.between(1, 2); left > 0; --left) {
    const uint32_t stage = random_.pick(stages);
    order.sizes.emplace_back(stage, static_cast<uint32_t>(random_.between(1, 4)));
  }
  clients_.request(std::move(order));
}

bool JobFaults::rescale() {
  const std::optional<std::string> job = changeable_job();
  if (job) change(*job);
  return job.has_value();
}

bool JobFaults::storm() {
  const std::optional<std::string> job = changeable_job();
  for (int i = 0; job && i < 8; ++i) later(between_ms(0, 1'500), [this, id = *job] { change(id); });
  return job.has_value();
}

bool JobFaults::in_recovery() {
  const std::optional<std::string> job = changeable_job();
  if (!job || !kill_process(*job, some_process(*job, random_.coin()))) return false;
  change(*job);
  return true;
}

bool JobFaults::in_update() {
  const uint64_t step = workload_.knob("change_step").draw(&random_);
  aimed_.emplace(static_cast<ChangeStep>(step),
                 static_cast<ChangeFault>(workload_.knob("change_fault").draw(&random_)));
  return true;
}

// The fault comes right behind the present event, or within the next few messages.
void JobFaults::reached(const std::string& job, ChangeStep step, ProcessId process) {
  const auto aimed = aimed_.find(step);
  if (aimed == aimed_.end()) return;
  later(random_.coin() ? 0 : between_ms(0, 15), [this, job, step, process, fault = aimed->second] {
    if (mended_) return;
    if (hit(job, fault, process)) {
      ++counts_[absl::StrCat(kChangeFaults.at(static_cast<size_t>(fault)), " at ",
                             kChangeSteps.at(static_cast<size_t>(step)))];
    } else {
      aimed_.emplace(step, fault);
    }
  });
  aimed_.erase(aimed);
}

bool JobFaults::hit(const std::string& job, ChangeFault fault, ProcessId process) {
  const bool is_source = process.value < steps_.jobs().at(job).spec.graph.sources.size();
  switch (fault) {
    case ChangeFault::kTask:
      return kill_process(job, is_source ? some_process(job, false) : process);
    case ChangeFault::kSource:
      return kill_process(job, some_process(job, true));
    case ChangeFault::kAllTasks:
      return kill_all();
    case ChangeFault::kLeader:
      return crash_leader();
    case ChangeFault::kLeaderPauses:
      return pause_node(cluster_.leader(), outage_ns());
    case ChangeFault::kZombie:
      return late_signals() && replace();
    case ChangeFault::kNextChange:
      change(job);
      return true;
    case ChangeFault::kEndOfInput:
      return clients_.stop(job, true);
  }
  return false;
}

// The sources are the first processes of a job.
ProcessId JobFaults::some_process(const std::string& job, bool source) {
  const SubmittedJob& spec = steps_.jobs().at(job).spec;
  const size_t sources = spec.graph.sources.size();
  RS_CHECK(sources < spec.processes.size(), "a job that can change has a stage behind its sources");
  return ProcessId(
      static_cast<uint32_t>(source ? random_.below(sources) : random_.between(sources, spec.processes.size() - 1)));
}

// Kills the newest life of the process.
bool JobFaults::kill_process(const std::string& job, ProcessId process) {
  const std::vector<const TaskLife*> living = cluster_.tasks().living();
  const auto victim = std::find_if(living.rbegin(), living.rend(), [&](const TaskLife* life) {
    return life->job() == job && life->number() == process;
  });
  if (victim == living.rend()) return false;
  cluster_.tasks().end(**victim, SIGKILL);
  return true;
}
}  // namespace rs::sim
