#include "node/jobs/job_condition.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/time.h"
#include "control/job_life.h"
#include "node/jobs/part_statuses.h"

namespace rs {
namespace {
std::string meta_remark(const Obstacles& obstacles) {
  return obstacles.meta.empty() ? "" : absl::StrCat(" (", obstacles.meta, ")");
}

std::vector<std::string> lost_node_names(const AnswerFacts& facts) {
  std::vector<std::string> lost;
  for (const ClusterNode& node : facts.nodes)
    if (node.state == ClusterNode::State::kLost) lost.push_back(node.name);
  return lost;
}

// The report that a node makes for a process that has not spoken yet does not know the stage.
std::optional<uint32_t> reported_stage(const ProcessReport* report) {
  return report != nullptr && !report->operation.empty() ? std::optional(report->stage) : std::nullopt;
}

// What is known to hold HyDFS up. The reason lists everything, and the cause is the most serious part.
std::optional<JobWait> storage_wait(const Obstacles& obstacles) {
  constexpr uint8_t kSlowSync = 8;  // 128 ms or more
  JobWait wait{.cause = obstacles.meta.empty() ? JobCause::kSlowStorage : JobCause::kMetaStore};
  std::vector<std::string> all;
  for (const auto& [node, disk] : obstacles.disks) {
    if (disk.room != hydfs::Room::kEnough) {
      all.push_back(absl::StrCat("space on the disk of ", node, " (", disk.percent, " % full)"));
      if (wait.subject.empty()) wait = {.cause = JobCause::kFullDisk, .subject = node};
    } else if (disk.sync >= kSlowSync) {
      all.push_back(absl::StrCat("the slow disk of ", node));
    }
  }
  if (!obstacles.meta.empty()) all.push_back("the meta store" + meta_remark(obstacles));
  wait.reason = absl::StrJoin(all, ", ");
  return all.empty() ? std::nullopt : std::optional(wait);
}

std::optional<JobWait> process_wait(const ProcessReport* report, const std::string& node,
                                    const std::optional<JobWait>& storage) {
  using State = ProcessReport::State;
  if (report == nullptr) return JobWait{JobCause::kStarting, absl::StrCat("node ", node, " to start a task")};
  if (report->state == State::kExited)
    return JobWait{report->own_failure ? JobCause::kRetries : JobCause::kStarting,
                   absl::StrCat("a task that exited on ", node, " to be replaced")};
  const bool starts = report->state == State::kStarting;
  if (report->failure.starts_with(kServerWaitMark)) return JobWait{JobCause::kServer, report->failure};
  if (starts && !report->failure.empty())
    return JobWait{JobCause::kStarting, absl::StrCat(report->failure, " on ", node)};
  if (!report->failure.empty()) return JobWait{JobCause::kRetries, "a failing task to succeed: " + report->failure};
  if ((starts || report->waits_for_files) && storage) return storage;
  if (starts)
    return JobWait{JobCause::kStarting, absl::StrCat("the log or the output of a task on ", node, " to open")};
  if (!report->waits_for_files) return std::nullopt;
  return JobWait{JobCause::kSlowStorage,
                 absl::StrCat("HyDFS to respond to a task on ", node, "; see rainstorm status")};
}

// The last reports of a node that has died look healthy, and its peers only see that their work stands still.
std::optional<JobWait> missing_node_wait(const AnswerFacts& facts, const JobRecord& record) {
  for (const ClusterNode& node : facts.nodes) {
    if (node.state == ClusterNode::State::kAlive) continue;
    const auto process = std::ranges::find(record.processes, node.node, &Assignment::node);
    if (process == record.processes.end()) continue;
    const ProcessId id(static_cast<uint32_t>(process - record.processes.begin()));
    const char* const state = node.state == ClusterNode::State::kLost ? "is down" : "does not respond";
    return JobWait{JobCause::kMissingNode,
                   absl::StrCat("node ", node.name, ", which ", state, " and runs one of its tasks"),
                   reported_stage(facts.leader.report(record, id)), node.name};
  }
  return std::nullopt;
}

// A task counts its time when a step ends, and one step over a large epoch can take many seconds. On a cluster even an
// idle task takes a short step before each report. In one process it sleeps, but then it has no epoch in progress.
bool is_in_long_step(const ProcessReport& report, const Leader::Pace& pace, bool on_cluster) {
  if (report.state != ProcessReport::State::kRunning || pace.steady.busy > 0) return false;
  return on_cluster ||
         (report.stage > 0 && !report.writes_output && report.metrics && report.metrics->pending_ns > kSecond);
}

std::vector<TaskCondition> task_conditions(const AnswerFacts& facts, const JobRecord& record) {
  const Leader& leader = facts.leader;
  std::vector<TaskCondition> tasks;
  for (uint32_t i = 0; i < record.processes.size(); ++i) {
    const ProcessReport* report = leader.report(record, ProcessId(i));
    if (!reported_stage(report)) continue;
    const Leader::Pace* pace = leader.pace(record, ProcessId(i));
    TaskCondition task{report->stage, report->number, report->operation, pace != nullptr};
    if (pace != nullptr) {  // A task is blocked by its own sink while that works, so this time counts only once.
      task.busy = is_in_long_step(*report, *pace, facts.on_cluster) ? 1 : std::clamp(pace->steady.busy, 0.0, 1.0);
      task.blocked = std::clamp(pace->steady.blocked, 0.0, 1.0 - task.busy);
    }
    task.writes_output = report->writes_output;
    if (!report->tasks.empty()) task.symptoms = report->tasks.front().symptoms;
    for (const TaskFacts& other : report->tasks)
      if (task.symptoms.row_error.empty()) task.symptoms.row_error = other.symptoms.row_error;
    if (report->metrics) {
      task.rescalable = report->metrics->rescalable;
      task.pending_ms = static_cast<uint64_t>(report->metrics->pending_ns / kMillisecond);
      for (const OutputFacts& output : report->metrics->outputs)
        if (!output.refused && output.stage != report->stage) task.receivers.push_back(output.stage);
    } else if (!report->writes_output) {  // Its node runs an older release.
      task.receivers = {report->stage + 1};
    }
    if (record.scaling && !record.scaling->dry_run)
      for (const Scaling::Range& range : record.scaling->ranges)
        if (range.stage == report->stage) task.most_tasks = range.most;
    tasks.push_back(std::move(task));
  }
  return tasks;
}

enum class Servers : uint8_t { kCounted, kIgnored };

std::optional<JobWait> first_wait(const AnswerFacts& facts, const JobRecord& record, Servers servers) {
  RS_CHECK(!has_ended(record.state), "the reason of a job that has ended is its error");
  if (const std::string decision = facts.leader.unwritten(record); !decision.empty())
    return JobWait{JobCause::kMetaStore, absl::StrCat("the meta store, to ", decision, meta_remark(facts.obstacles))};
  for (uint32_t i = 0; i < record.processes.size(); ++i) {
    if (!facts.leader.is_silent(record.processes[i].node)) continue;
    const std::string node = facts.name_of(record.processes[i].node);
    return JobWait{
        JobCause::kMissingNode,
        absl::StrCat("a report from ", node, ", which cannot reach the leader; repair its connection, or stop ", node),
        reported_stage(facts.leader.report(record, ProcessId(i))), node};
  }
  if (is_retrying(record))
    return JobWait{JobCause::kRetries, "a failed task to succeed on a retry: " + record.reason,
                   stage_in_reason(record.reason)};
  const std::optional<JobWait> storage = storage_wait(facts.obstacles);
  for (uint32_t i = 0; i < record.processes.size(); ++i) {
    const ProcessReport* report = facts.leader.report(record, ProcessId(i));
    std::optional<JobWait> wait = process_wait(report, facts.name_of(record.processes[i].node), storage);
    if (!wait || (wait->cause == JobCause::kServer && servers == Servers::kIgnored)) continue;
    wait->stage = reported_stage(report);
    if (report != nullptr)
      wait->waited_ms = static_cast<uint64_t>(facts.leader.state_age_ns(record, ProcessId(i)) / kMillisecond);
    return wait;
  }
  return std::nullopt;
}

std::optional<JobWait> with_missing_nodes(const AnswerFacts& facts, const JobRecord& record,
                                          std::optional<JobWait> wait) {
  // These waits are only consequences if a node is missing.
  const bool is_vague = wait && (wait->cause == JobCause::kStarting || wait->cause == JobCause::kSlowStorage);
  const std::vector<std::string> lost = lost_node_names(facts);
  if (2 * lost.size() > facts.nodes.size() && (is_vague || (wait && wait->cause == JobCause::kMissingNode))) {
    wait = {JobCause::kMissingNode, "more nodes; down or unreachable: " + absl::StrJoin(lost, ", "), wait->stage,
            lost.front()};
  } else if (!wait || is_vague) {
    if (std::optional<JobWait> missing = missing_node_wait(facts, record)) wait = std::move(missing);
  }
  return wait;
}

// What stops all parts of a job that isolates failures.
std::optional<JobWait> stall_of(const AnswerFacts& facts, const JobRecord& record) {
  return with_missing_nodes(facts, record, first_wait(facts, record, Servers::kIgnored));
}

std::optional<JobWait> part_wait(const std::vector<PartStatus>& parts) {
  for (const PartState state : {PartState::kStopped, PartState::kDown}) {
    const auto part = std::ranges::find(parts, state, &PartStatus::status);
    if (part == parts.end()) continue;
    const bool is_down = state == PartState::kDown;
    return JobWait{.cause = is_down ? JobCause::kServer : JobCause::kStoppedTable,
                   .reason = absl::StrCat(std::string(is_down ? kServerWaitMark : ""), "the ",
                                          std::string(part_kind_name(part->kind)), " ", part->name,
                                          is_down ? " is down: " : ", which has stopped: ", part->cause),
                   .subject = part->name};
  }
  return std::nullopt;
}
}  // namespace

std::vector<PartStatus> parts_of_job(const AnswerFacts& facts, const JobRecord& record) {
  const std::vector<const ProcessReport*> reports = facts.leader.reports(record);
  const auto has_parts = [](const ProcessReport* report) { return report != nullptr && report->parts; };
  if (std::ranges::none_of(reports, has_parts)) return {};
  return part_statuses(reports, stall_of(facts, record));
}

std::optional<JobWait> wait_of(const AnswerFacts& facts, const JobRecord& record,
                               const std::vector<PartStatus>& parts) {
  const std::optional<JobWait> wait = first_wait(facts, record, Servers::kCounted);
  const std::optional<JobWait> of_part = part_wait(parts);
  return of_part && (!wait || wait->cause == JobCause::kServer) ? of_part : wait;
}

JobWait wait_for_leader(const AnswerFacts& facts) {
  const std::vector<std::string> lost = lost_node_names(facts);
  if (2 * lost.size() > facts.nodes.size())
    return {.cause = JobCause::kMissingNode,
            .reason = absl::StrCat("more nodes; down or unreachable: ", absl::StrJoin(lost, ", "),
                                   ". Its counts are unknown until then"),
            .subject = lost.front()};
  return {facts.obstacles.meta.empty() ? JobCause::kMissingNode : JobCause::kMetaStore,
          absl::StrCat("a new leader", meta_remark(facts.obstacles), "; running tasks continue meanwhile")};
}

JobDiagnosis diagnose_job(const AnswerFacts& facts, const JobRecord& record, const JobInfo& info,
                          std::optional<JobWait> wait) {
  RS_CHECK(info.id == record.id, "both describe one job");
  // A node that is missing stops all parts of a job, so it matters more than what stops one of them.
  std::optional<JobWait> stall = info.parts.empty() ? std::nullopt : stall_of(facts, record);
  wait = stall ? std::move(stall) : with_missing_nodes(facts, record, std::move(wait));
  return diagnose({info, std::move(wait), task_conditions(facts, record), facts.on_cluster});
}
}  // namespace rs
