#include "node/jobs/job_answers.h"

#include <algorithm>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/time_text.h"
#include "control/job_life.h"
#include "control/released/recorded_text.h"
#include "node/jobs/job_condition.h"
#include "node/jobs/job_host.h"

namespace rs {
namespace {
using State = ProcessReport::State;

const char* state_text(JobState state) {
  switch (state) {
    case JobState::kRunning:
      return "RUNNING";
    case JobState::kDraining:
      return "DRAINING";
    case JobState::kFinished:
      return "FINISHED";
    case JobState::kFailed:
      return "FAILED";
    case JobState::kCanceled:
      return "CANCELED";
  }
  return "";
}

const char* state_text(const ProcessReport* report) {
  if (report == nullptr || report->state == State::kExited) return "waiting";
  if (report->state == State::kStarting) return "starting";
  return report->state == State::kFinished ? "finished" : "running";
}

void add_process(const AnswerFacts& facts, const JobRecord& record, ProcessId process, JobInfo* info) {
  const ProcessReport* report = facts.leader.report(record, process);
  if (report == nullptr) return;
  for (const TaskFacts& task : report->tasks) info->duplicates_rejected += task.duplicates_rejected;
  info->lag_bytes += report->lag_bytes;
  info->expiring_bytes += report->expiring_bytes;
  if (report->stage == 0 && !report->tasks.empty()) {
    info->tuples_in += report->tasks.front().tuples_in;
    info->bytes_in += report->tasks.front().bytes_in;
    info->rate += facts.leader.tuples_per_second(record, process);
  }
  if (report->writes_output && !report->tasks.empty()) info->tuples_out += report->tasks.back().tuples_out;
}

std::optional<JobTime> event_time_of(const AnswerFacts& facts, const JobRecord& record) {
  constexpr const char* kReasons[] = {"reading", "waiting", "idle", "disconnected"};
  TimeReport all;
  for (uint32_t i = 0; i < record.processes.size(); ++i)
    if (const ProcessReport* report = facts.leader.report(record, ProcessId(i))) all.add(report->time);
  if (!all.has_clocks) return std::nullopt;
  JobTime time{.late_rows = all.late_rows, .ahead_rows = all.ahead_rows};
  if (all.watermark == kEndOfTime) return time;
  if (all.watermark != kNoWatermark) time.watermark_micros = all.watermark;
  time.partition = all.partition;
  RS_CHECK(static_cast<size_t>(all.reason) < std::size(kReasons), "each reason has a name");
  time.partition_state = kReasons[static_cast<size_t>(all.reason)];
  return time;
}

// A task is blocked by its own sink while that works: the time counts once.
void add_rates(const Leader::Rates& now, JobTask* task) {
  task->rate = now.tuples_per_second;
  task->rate_out = now.out_per_second;
  task->busy = std::clamp(now.busy, 0.0, 1.0);
  task->blocked = std::clamp(now.blocked, 0.0, 1.0 - task->busy);
}

uint64_t sum_of(const ProcessReport& report, uint64_t TaskFacts::*fact) {
  uint64_t sum = 0;
  for (const TaskFacts& task : report.tasks) sum += task.*fact;
  return sum;
}
}  // namespace

std::string AnswerFacts::name_of(const Uuid& node) const {
  const auto known = std::ranges::find(nodes, node, &ClusterNode::node);
  return known != nodes.end() ? known->name : uuid_text(node);
}

JobInfo job_info(const JobRecord& record, int64_t wall_ns) {
  JobInfo info{.id = record.id, .text = record.text, .state = state_text(record.state)};
  if (record.state == JobState::kFailed || has_stopped_for_snapshot(record)) info.reason = record.reason;
  info.partial = is_partial(record);
  info.resumable_until_wall_ns = record.kept ? record.kept->until_wall_ns : 0;
  info.changing = record.next.has_value();
  info.failed_update = record.failed_update;
  info.facts = record.facts;
  const bool repeats = record.facts ? record.facts->sends_requests
                                    : record.text.find("http") != std::string::npos &&
                                          facts_of_recorded_text(record.text).sends_requests;
  info.delivery = record.exactly_once && !repeats ? "exactly-once" : "at-least-once";
  info.output = record.output;
  info.sink = record.sink;
  info.endless = record.endless;
  info.output_begin = record.output_begin;
  info.submitted_wall_ns = record.submitted_wall_ns;
  info.ended_wall_ns = has_ended(record.state) ? record.ended_wall_ns : 0;
  const int64_t until_ns = has_ended(record.state) ? record.ended_wall_ns : wall_ns;
  info.seconds = static_cast<double>(std::max<int64_t>(0, until_ns - record.submitted_wall_ns)) / kSecond;
  info.tasks = record.processes.size();
  const uint64_t planned = record.former_processes + record.processes.size();
  info.restarts = record.minted - std::min(record.minted, planned);
  info.bytes_total = record.input_bytes;
  info.tuples_in = record.totals.tuples_in;
  info.tuples_out = record.totals.tuples_out;
  info.bytes_in = record.totals.bytes_in;
  info.duplicates_rejected = record.totals.duplicates_rejected;
  info.missing_numbers = record.totals.missing_numbers;
  if (record.totals.late_rows > 0 || record.totals.ahead_rows > 0)
    info.event_time = {.late_rows = record.totals.late_rows, .ahead_rows = record.totals.ahead_rows};
  if (has_ended(record.state)) info.why = diagnose({info});
  return info;
}

Status no_job(const std::string& id) {
  const bool number = !id.empty() && id.find_first_not_of("0123456789") == std::string::npos;
  const std::string next = number ? "did you mean j" + id + "?" : "list the jobs with rainstorm jobs";
  return make_error(ErrorId::kNoJob, absl::StrCat("unknown job ", id), {{"next", next}});
}

JobTask task_of(const ProcessReport& report, const std::string& node) {
  return {.job = report.job,
          .stage = report.stage,
          .task = report.number,
          .node = node,
          .pid = report.pid,
          .operation = report.operation,
          .log = report.log,
          .state = state_text(&report),
          .incarnation = report.incarnation.value,
          .state_keys = sum_of(report, &TaskFacts::state_keys),
          .state_bytes = sum_of(report, &TaskFacts::state_bytes),
          .address = report.endpoint};
}

std::vector<const JobRecord*> by_age(const KnownJobs& jobs) {
  std::vector<const JobRecord*> records;
  for (const auto& [id, job] : jobs.all())
    if (!is_removed(job.record)) records.push_back(&job.record);
  std::sort(records.begin(), records.end(), [](const JobRecord* a, const JobRecord* b) {
    return std::pair(a->id.size(), a->id) < std::pair(b->id.size(), b->id);  // j9 is older than j10
  });
  return records;
}

JobAnswer jobs_answer(const AnswerFacts& facts, const std::string& job) {
  JobAnswer answer;
  for (const JobRecord* record : by_age(facts.jobs)) {
    if (!job.empty() && record->id != job) continue;
    JobInfo& info = answer.jobs.emplace_back(job_info(*record, facts.wall_ns));
    if (has_ended(record->state)) continue;
    for (uint32_t i = 0; i < record->processes.size(); ++i) add_process(facts, *record, ProcessId(i), &info);
    info.event_time = event_time_of(facts, *record);
    info.parts = parts_of_job(facts, *record);
    const std::optional<JobWait> wait = wait_of(facts, *record, info.parts);
    if (wait) info.reason = wait->reason;
    if (wait && record->state == JobState::kRunning) info.state = "WAITING";
    info.why = diagnose_job(facts, *record, info, wait);
  }
  return answer;
}

std::vector<uint64_t> state_keys_of(const std::vector<const ProcessReport*>& reports) {
  std::vector<uint64_t> keys;
  for (const ProcessReport* report : reports) {
    for (const TaskFacts& facts : report != nullptr ? report->tasks : std::vector<TaskFacts>()) {
      keys.resize(std::max<size_t>(keys.size(), facts.task.value + size_t{1}));
      keys[facts.task.value] = facts.state_keys;
    }
  }
  return keys;
}

void merge_own_records(const KnownJobs& jobs, const std::string& job, bool older_leader, int64_t wall_ns,
                       JobAnswer* answer) {
  std::set<std::string> listed;
  std::erase_if(answer->jobs, [&jobs](const JobInfo& info) {
    return jobs.find(info.id) != nullptr && is_removed(jobs.find(info.id)->record);
  });
  for (JobInfo& info : answer->jobs) {
    listed.insert(info.id);
    const KnownJob* own = jobs.find(info.id);
    if (own == nullptr) continue;
    // If both know the same end, this node also knows whether the job was resumed since.
    if (info.ended_wall_ns != 0 && info.ended_wall_ns == own->record.ended_wall_ns) {
      const std::optional<uint64_t> wal_bytes = info.wal_bytes;
      info = job_info(own->record, wall_ns);
      info.wal_bytes = wal_bytes;
    }
    info.changing |= own->record.next.has_value();
    info.failed_update = own->record.failed_update;
  }
  for (const JobRecord* record : by_age(jobs)) {
    const bool unreadable = older_leader && needs_current_release(*record);
    if (listed.contains(record->id) || (job.empty() ? !unreadable : record->id != job)) continue;
    JobInfo& info = answer->jobs.emplace_back(job_info(*record, wall_ns));
    if (has_ended(record->state)) continue;
    if (unreadable) {
      info.state = "WAITING";
      info.reason = "the leader to be upgraded; it runs an older release, which cannot manage this job";
    }
    info.why = diagnose({info, JobWait{JobCause::kStarting, unreadable ? info.reason : "the leader to start it"}});
  }
}

JobAnswer tasks_answer(const AnswerFacts& facts, const std::string& job) {
  JobAnswer answer;
  for (const JobRecord* record : by_age(facts.jobs)) {
    if (has_ended(record->state) || (!job.empty() && record->id != job)) continue;
    for (uint32_t i = 0; i < record->processes.size(); ++i) {
      const Assignment& assignment = record->processes[i];
      const std::string node = facts.name_of(assignment.node);
      const ProcessReport* report = facts.leader.report(*record, ProcessId(i));
      JobTask& task = answer.tasks.emplace_back(report == nullptr ? JobTask{} : task_of(*report, node));
      task.job = record->id;
      task.node = node;
      task.incarnation = assignment.incarnation.value;
      task.state = state_text(report);
      if (const Leader::Pace* pace = facts.leader.pace(*record, ProcessId(i))) add_rates(pace->now, &task);
    }
  }
  return answer;
}

JobAnswer unled_answer(const AnswerFacts& facts, const std::string& job) {
  JobAnswer answer = tasks_answer(facts, job);
  const JobWait wait = wait_for_leader(facts);
  for (const JobRecord* record : by_age(facts.jobs)) {
    if (!job.empty() && record->id != job) continue;
    JobInfo& info = answer.jobs.emplace_back(job_info(*record, facts.wall_ns));
    if (has_ended(record->state)) continue;
    info.state = "WAITING";
    info.reason = wait.reason;
    info.why = diagnose_job(facts, *record, info, wait);
  }
  return answer;
}

void log_job_event(const LeaderOrders::Event& event, int64_t wall_ns, const std::string& log_root,
                   io::Directory* directory) {
  log_event(LogLevel::kInfo, event.what, event.fields);
  const auto job =
      std::find_if(event.fields.begin(), event.fields.end(), [](const LogField& field) { return field.key == "job"; });
  if (job == event.fields.end()) return;
  const std::string folder = absl::StrCat(log_root, "/jobs/", job->value);
  if (!directory->make(folder).ok()) return;  // the node's log has it
  const StatusOr<std::unique_ptr<io::File>> file = directory->open(folder + "/leader.log", io::OpenMode::kCreate);
  const std::string line =
      absl::StrCat(time_text(wall_ns), " ", log_line(LogLevel::kInfo, event.what, event.fields), "\n");
  if (file.ok()) (*file)->append(line).IgnoreError();
}

std::optional<LastJob> last_job_of(const io::MetaEvent& event, std::optional<LastJob> known) {
  const std::vector<io::MetaEntry>* entries = nullptr;
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event); snapshot && snapshot->prefix == kLastJobKey) {
    entries = &snapshot->entries;
    known = LastJob{};
  }
  if (const auto* change = std::get_if<io::MetaChange>(&event); change && change->prefix == kLastJobKey)
    entries = &change->set;
  uint64_t number = 0;
  if (entries != nullptr && !entries->empty() && absl::SimpleAtoi(entries->front().value, &number))
    known = LastJob{number, entries->front().modified};
  return known;
}
}  // namespace rs
