#include "control/node_worker.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr int kSigkill = 9;
using State = ProcessReport::State;

bool tells_news(const ProcessReport& before, const ProcessReport& now) {  // that can't wait for the next second
  return before.state != now.state || before.endpoint != now.endpoint || before.unreachable != now.unreachable ||
         before.stopped_behind != now.stopped_behind || before.fill != now.fill;
}
}  // namespace

ProcessEnd end_of(const io::ChildExit& exit, std::string last_words) {
  RS_CHECK(exit.exited, "a process that runs has no exit code, and 0 would say that it ended well");
  if (exit.signal == kSigkill) return {"it was killed", false};
  if (exit.signal == 0 && exit.code == 0) return {"it exited without an error", false};
  const std::string how =
      exit.signal != 0 ? absl::StrCat("signal ", exit.signal) : absl::StrCat("exit code ", exit.code);
  absl::StripAsciiWhitespace(&last_words);
  return {last_words.empty() ? how : absl::StrCat(last_words, " (", how, ")"), true};
}

void NodeWorker::hear(int64_t now_ns, ProcessReport report) {
  const auto process = processes_.find({report.job, report.incarnation});
  if (process == processes_.end() || process->second.report.state == State::kExited) return;
  process->second.heard_ns = now_ns;
  process->second.highest_epoch = std::max(process->second.highest_epoch, report.epoch);
  if (report.state == State::kExited) {  // its end comes from who started it
    process->second.failure = std::move(report.failure);
    ProcessReport& last = process->second.report;
    last.failure_kind = report.failure_kind;
    last.epoch = std::max(last.epoch, report.epoch);
    if (!report.tasks.empty()) last.tasks = std::move(report.tasks);  // They are shown while it waits for a retry.
    return;
  }
  changed_ |= tells_news(process->second.report, report);
  process->second.advanced |= report.epoch > process->second.report.epoch;
  process->second.report = std::move(report);
}

void NodeWorker::preparing(const ProcessOrder& order, const std::string& what) {
  const auto found = processes_.find({order.job, order.incarnation});
  RS_CHECK(found != processes_.end() && found->second.report.state == State::kStarting, "it has not started yet");
  changed_ |= std::exchange(found->second.report.failure, what) != what;
}

void NodeWorker::exited(const ProcessOrder& order, const ProcessEnd& end) {
  const auto found = processes_.find({order.job, order.incarnation});
  RS_CHECK(found != processes_.end() && found->second.report.state != State::kExited, "it was started, and ends once");
  Process& process = found->second;
  process.report.state = State::kExited;
  const std::string& why = process.failure.empty() ? end.why : process.failure;
  process.report.failure = process.killed_for.empty() ? why : process.killed_for;
  process.report.own_failure = process.killed_for.empty() && end.own_failure;
  // The failures of a successor are forgiven once it passes this epoch, so repeating the same work must not suffice.
  if (process.report.own_failure) process.report.epoch = process.highest_epoch;
  changed_ = true;
}

// Takes up what the record gives to this node and is not known yet.
void NodeWorker::begin(const JobRecord& record, WorkerOrders* orders) {
  for (size_t i = 0; i < record.processes.size(); ++i) {
    const Assignment& assignment = record.processes[i];
    if (assignment.node != node_) continue;
    const ProcessOrder order{record.id, ProcessId(static_cast<uint32_t>(i)), assignment.incarnation};
    const auto [process, fresh] = processes_.try_emplace({order.job, order.incarnation});
    if (!fresh) continue;
    RS_CHECK(order.incarnation.value > 0, "0 stands for no incarnation");
    process->second.report = {.job = order.job, .process = order.process, .incarnation = order.incarnation};
    if (seen_all_ || broken(Variant::kAssignedNotRunning)) {
      orders->start.push_back(order);
    } else {
      exited(order, {"its node restarted", false});
    }
  }
}

void NodeWorker::kill(Process* process, const std::string& why, WorkerOrders* orders) {
  RS_CHECK(process->report.state != State::kExited, "who has ended is not killed");
  if (!process->killed_for.empty()) return;
  process->killed_for = why;
  orders->kill.push_back({process->report.job, process->report.process, process->report.incarnation});
}

WorkerOrders NodeWorker::step(int64_t now_ns, const KnownJobs& jobs, bool owns_tasks) {
  WorkerOrders orders;
  seen_all_ &= owns_tasks;
  for (const auto& [id, job] : jobs.all())
    if (!has_ended(job.record.state)) begin(job.record, &orders);
  seen_all_ = owns_tasks && jobs.complete();

  // Whoever was paused itself has heard nobody meanwhile.
  const int64_t paused_ns = std::max<int64_t>(0, now_ns - next_ns_);
  next_ns_ = kNever;
  for (auto at = processes_.begin(); at != processes_.end();) {
    Process& process = at->second;
    const ProcessReport& report = process.report;
    const bool wanted = jobs.find(report.job, report.process, report.incarnation) != nullptr;
    const bool ended = report.state == State::kExited;
    if (ended && !wanted) {  // the record has answered
      at = processes_.erase(at);
      continue;
    }
    ++at;
    const bool advanced = std::exchange(process.advanced, false);
    changed_ |= advanced && wanted && is_changing(jobs.find(report.job)->record);
    if (!ended && !wanted) kill(&process, "it is no longer assigned to this node", &orders);
    if (ended || process.heard_ns == kNever) continue;
    process.heard_ns = std::min(now_ns, process.heard_ns + paused_ns);
    const int64_t limit_ns = process.heard_ns + kProcessSilenceNs;
    if (now_ns >= limit_ns) kill(&process, "it was unresponsive for 10 s", &orders);
    if (process.killed_for.empty()) next_ns_ = std::min(next_ns_, limit_ns);
  }
  if (changed_ || now_ns >= report_ns_) {
    orders.report = true;
    changed_ = false;
    report_ns_ = now_ns + kNodeReportPauseNs;
  }
  next_ns_ = std::min(next_ns_, report_ns_);
  RS_CHECK(next_ns_ > now_ns, "what was due is done, or the pause of the node would be counted wrongly");
  orders.next_ns = next_ns_;
  return orders;
}

NodeReport NodeWorker::report(const KnownJobs& jobs) const {
  NodeReport report;
  for (const auto& [id, job] : jobs.all())
    if (runs_on(job.record, node_)) report.jobs.push_back(version_of(job));
  for (const auto& [key, process] : processes_) {
    if (jobs.find(process.report.job, process.report.process, process.report.incarnation) == nullptr) continue;
    ProcessReport& said = report.processes.emplace_back(process.report);
    if (process.killed_for.empty()) continue;
    said.state = State::kExited;  // A process that is stuck in the kernel may outlive its SIGKILL for long.
    said.failure = process.killed_for;
  }
  return report;
}
}  // namespace rs
