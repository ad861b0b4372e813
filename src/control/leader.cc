#include "control/leader.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"
#include "control/job_life.h"

namespace rs {
namespace {
constexpr int64_t kRetryNs = 1 * kSecond;
constexpr int64_t kMissingNs = 10 * kSecond;           // a node that is not in the list for so long is lost
constexpr int64_t kUpdatePauseNs = 10 * kMillisecond;  // a job that starts has news with each endpoint
constexpr int64_t kProbationNs = 10 * kSecond;         // until running processes move to a node that has returned
constexpr int64_t kSilentNs = 3 * kSecond;
constexpr int64_t kStepNs = 1 * kSecond;
constexpr int64_t kRetryStepNs = 100 * kMillisecond;  // Between steps while a failed process waits for its retry.
constexpr int64_t kPaceNs = 900 * kMillisecond;       // reports come once a second, or more often
using State = ProcessReport::State;

std::string name_of(const Uuid& node, const std::vector<ClusterNode>& nodes) {
  const auto found = std::find_if(nodes.begin(), nodes.end(), [&](const ClusterNode& n) { return n.node == node; });
  return found == nodes.end() ? uuid_text(node) : found->name;
}

const char* happened(JobState state) {
  constexpr const char* kWords[] = {"job runs", "job drains", "job has finished", "job has failed", "job is canceled"};
  RS_CHECK(static_cast<size_t>(state) < std::size(kWords), "each state has its words");
  return kWords[static_cast<size_t>(state)];
}

const char* purpose_of(const JobRecord& record, const JobDecision& decision) {
  if (has_ended(decision.next.state)) return "end the job";
  if (decision.next.layout > record.layout) return "rescale the job";
  return decision.replaced.empty() ? "record that a task has recovered" : "replace a task";
}

Leader::Rates rates(const Leader::Pace::Sums& from, const Leader::Pace::Sums& to) {
  RS_CHECK(to.at_ns > from.at_ns, "a time in which something was counted");
  const auto span = static_cast<double>(to.at_ns - from.at_ns);
  // A source takes back its count of the splits that a new pacer deals again.
  return {static_cast<double>(to.tuples - std::min(from.tuples, to.tuples)) * kSecond / span,
          static_cast<double>(to.out - from.out) * kSecond / span,
          static_cast<double>(to.busy_ns - from.busy_ns) / span,
          static_cast<double>(to.blocked_ns - from.blocked_ns) / span};
}

// Reports take a while, and not always the same: the clock of the process tells how long it took for what it counted.
// Of a process that starts nothing counts yet: a source goes on from what its earlier lives had read.
// The few epochs that it counts again may raise its first rate.
void measure(const ProcessReport& report, int64_t heard_ns, Leader::Pace* pace) {
  Leader::Pace::Sums sums{.at_ns = report.at_ns != 0 ? report.at_ns : heard_ns};
  if (!report.tasks.empty()) {
    sums.tuples = report.tasks.front().tuples_in;
    sums.out = report.tasks.front().tuples_out;
  }
  for (const TaskFacts& task : report.tasks) {  // a task and its sink share a thread
    sums.busy_ns += task.busy_ns;
    sums.blocked_ns += task.blocked_ns;
  }
  if (report.state == State::kStarting) {
    *pace = {};
  } else if (pace->incarnation != report.incarnation) {
    *pace = {.incarnation = report.incarnation, .newest = sums};
  } else if (sums.at_ns - pace->newest.at_ns >= kPaceNs) {
    pace->now = rates(pace->newest, sums);
    pace->steady = pace->measured ? rates(pace->before, sums) : pace->now;
    pace->before = std::exchange(pace->newest, sums);
    pace->measured = true;
  }
}
}  // namespace

void Leader::hear(const Uuid& node, NodeReport report, int64_t now_ns) {
  Listener& listener = listeners_[node] = {.heard_ns = now_ns};
  reported_ns_[node] = now_ns;
  for (JobVersion& version : report.jobs) listener.versions[version.job] = version;
  for (ProcessReport& process : report.processes) {
    ProcessReport& last = jobs_[process.job].reports[process.process];
    const bool late = process.incarnation < last.incarnation ||
                      (process.incarnation == last.incarnation && last.state == State::kExited);
    if (late) continue;
    if (process.incarnation != last.incarnation || process.state != last.state)
      jobs_[process.job].state_since_ns[process.process] = now_ns;
    last = std::move(process);
    measure(last, now_ns, &jobs_[last.job].paces[last.process]);
  }
}

const Leader::Pace* Leader::pace(const JobRecord& record, ProcessId process) const {
  RS_CHECK(process.value < record.processes.size(), "a process of this job");
  const auto job = jobs_.find(record.id);
  if (job == jobs_.end()) return nullptr;
  const auto pace = job->second.paces.find(process);
  const bool known = pace != job->second.paces.end() && pace->second.measured &&
                     pace->second.incarnation == record.processes[process.value].incarnation;
  return known ? &pace->second : nullptr;
}

int64_t Leader::state_age_ns(const JobRecord& record, ProcessId process) const {
  RS_CHECK(report(record, process) != nullptr, "the process has reported a state");
  const std::map<ProcessId, int64_t>& since_ns = jobs_.at(record.id).state_since_ns;
  return since_ns.contains(process) ? std::max<int64_t>(stepped_ns_ - since_ns.at(process), 0) : 0;
}

double Leader::tuples_per_second(const JobRecord& record, ProcessId process) const {
  const Pace* known = pace(record, process);
  return known == nullptr ? 0 : known->now.tuples_per_second;
}

const ProcessReport* Leader::report(const JobRecord& record, ProcessId process) const {
  const auto job = jobs_.find(record.id);
  if (job == jobs_.end()) return nullptr;
  RS_CHECK(process.value < record.processes.size(), "a process of this job");
  const auto report = job->second.reports.find(process);
  if (report == job->second.reports.end()) return nullptr;
  const bool current = report->second.incarnation == record.processes[process.value].incarnation;
  return current || broken(Variant::kReportWithoutIncarnation) ? &report->second : nullptr;
}

std::vector<const ProcessReport*> Leader::reports(const JobRecord& record) const {
  std::vector<const ProcessReport*> all;
  for (uint32_t i = 0; i < record.processes.size(); ++i) all.push_back(report(record, ProcessId(i)));
  return all;
}

void Leader::settled(const LeaderOrders::Write& write, const Status& status, int64_t now_ns) {
  Job& job = jobs_[write.job];
  if (status.ok() || job.decided != write.seen) return;  // the watch will show the record
  job.next.reset();
  job.retry_ns = now_ns + kRetryNs;
}

Leader::Around Leader::look(const LeaderFacts& facts) {
  Around around;
  std::set<Uuid> listed;
  for (const ClusterNode& node : facts.nodes) {
    listed.insert(node.node);
    if (node.state == ClusterNode::State::kLost) around.lost.insert(node.node);
    if (node.drained) around.drained.insert(node.node);
    if (node.full) around.full.insert(node.node);
    if (node.cut_off) around.cut_off.insert(node.node);
    if (node.is_older() && node.state != ClusterNode::State::kLost) around.older.insert(node.node);
  }
  for (const auto& [id, job] : facts.jobs.all()) count_processes(job.record, &around.running);
  std::erase_if(missing_ns_, [&](const auto& node) { return listed.count(node.first) > 0; });
  for (const auto& [node, processes] : around.running) {
    if (listed.count(node) > 0) continue;
    const int64_t since_ns = missing_ns_.try_emplace(node, facts.now_ns).first->second;
    if (facts.now_ns - since_ns >= kMissingNs) around.lost.insert(node);
  }
  return around;
}

// Jobs are balanced once after each return. Doing it at all times would move a process back to where it just failed.
void Leader::note_returns(const LeaderFacts& facts) {
  std::set<std::pair<Uuid, uint64_t>> usable;
  bool returned = false;
  for (const ClusterNode& node : facts.nodes) {
    if (node.state == ClusterNode::State::kLost || node.drained || node.full || node.cut_off) continue;
    usable.emplace(node.node, node.generation);
    // A new leader takes over the returns that its predecessor had no time to act on.
    returned |= begun_ ? !usable_.contains({node.node, node.generation}) : facts.now_ns - node.since_ns < kProbationNs;
  }
  if (returned)
    for (const auto& [id, known] : facts.jobs.all()) jobs_[id].balance_ns = facts.now_ns + kProbationNs;
  usable_ = std::move(usable);
}

std::string Leader::unwritten(const JobRecord& record) const {
  const auto job = jobs_.find(record.id);
  return job != jobs_.end() && job->second.deciding_ns <= stepped_ns_ - kRetryNs ? job->second.purpose : "";
}

bool Leader::is_silent(const Uuid& node) const {
  const auto last = reported_ns_.find(node);
  return last != reported_ns_.end() && stepped_ns_ - last->second >= kMissingNs;
}

void Leader::decide_job(const KnownJob& known, const Around& around, const LeaderFacts& facts, LeaderOrders* orders) {
  const JobRecord& record = known.record;
  Job& job = jobs_[record.id];
  if (job.next && known.revision > job.decided) {
    if (record == *job.next) std::move(job.events.begin(), job.events.end(), std::back_inserter(orders->log));
    job.next.reset();
  }
  if (known.revision > job.decided) job.deciding_ns = kNever;
  const bool refused = known.revision == job.decided && facts.now_ns < job.retry_ns;
  if (job.next || refused || has_ended(record.state)) return;

  RS_CHECK(job.decided < known.revision || job.retry_ns > 0,
           "a record is followed by one decision, until it is refused");
  const bool balances = (facts.now_ns >= job.balance_ns || broken(Variant::kAlwaysBalanced)) && !is_changing(record);
  const std::vector<Uuid> usable = usable_nodes(facts.nodes, record);
  JobFacts about{record,        reports(record), usable,      around.lost, around.running,
                 facts.wall_ns, around.drained,  around.full, balances,    around.older};
  about.cut_off = around.cut_off;
  for (uint32_t i = 0; i < record.processes.size(); ++i)
    about.state_ages_ns.push_back(facts.now_ns - job.state_since_ns[ProcessId(i)]);
  if (is_retrying(record)) orders->next_ns = std::min(orders->next_ns, facts.now_ns + kRetryStepNs);
  std::optional<JobDecision> decision = decide(about);
  if (!decision) {
    if (balances) job.balance_ns = kNever;
    job.deciding_ns = kNever;
    return;
  }
  job.deciding_ns = std::min(job.deciding_ns, facts.now_ns);
  job.purpose = purpose_of(record, *decision);
  job.events.clear();
  if (is_retrying(record) && decision->next.reason.empty() && !has_ended(decision->next.state))
    job.events.push_back({"job has recovered", {{"job", record.id}}});
  for (const auto& [process, why] : decision->replaced) {
    const ProcessReport* last = about.reports[process.value];
    job.events.push_back({"task is replaced",
                          {{"job", record.id},
                           {"task", process_name(last, process)},
                           {"was-on", name_of(record.processes[process.value].node, facts.nodes)},
                           {"pid", last == nullptr ? 0 : last->pid},
                           {"reason", why},
                           {"node", name_of(decision->next.processes[process.value].node, facts.nodes)}}});
  }
  if (decision->next.layout > record.layout)
    job.events.push_back({"job has a new layout",
                          {{"job", record.id},
                           {"layout", decision->next.layout},
                           {"processes", decision->next.processes.size()},
                           {"before", record.processes.size()}}});
  orders->writes.push_back({record.id, known.revision, swap_record(decision->next, known.revision)});
  job.next = std::move(decision->next);
  job.decided = known.revision;
}

// Each node that runs a process of the job, or believes so, gets what it lacks.
void Leader::send_updates(const KnownJob& known, int64_t now_ns, LeaderOrders* orders) {
  const JobRecord& record = known.record;
  Job& job = jobs_[record.id];
  std::set<Uuid> nodes;
  for (const Assignment& process : record.processes)
    if (!has_ended(record.state)) nodes.insert(process.node);
  for (const auto& [node, listener] : listeners_)
    if (listener.versions.count(record.id) > 0) nodes.insert(node);
  if (nodes.empty()) return;

  std::vector<std::string> endpoints = known.endpoints;
  RS_CHECK(endpoints.size() == record.processes.size(), "who gets an update refuses it if an endpoint is missing");
  for (uint32_t i = 0; i < record.processes.size(); ++i)
    if (const ProcessReport* last = report(record, ProcessId(i))) endpoints[i] = last->endpoint;
  const auto empty = std::count(endpoints.begin(), endpoints.end(), "");
  const JobVersion version{record.id, known.revision,
                           static_cast<uint32_t>(endpoints.size() - static_cast<size_t>(empty))};
  const bool paused = now_ns < job.update_ns;
  for (const Uuid& node : nodes) {
    const auto [listener, fresh] = listeners_.try_emplace(node, Listener{.heard_ns = now_ns});
    JobVersion& there = listener->second.versions[record.id];
    if (!older(there, version)) continue;
    if (paused) {
      orders->next_ns = std::min(orders->next_ns, job.update_ns);
      return;
    }
    orders->updates.emplace_back(node, JobUpdate{term_, encode_record(record), known.revision, endpoints});
    there = version;
    job.update_ns = now_ns + kUpdatePauseNs;
  }
}

void Leader::log_paces(const JobRecord& record, int64_t now_ns, LeaderOrders* orders) {
  Job& job = jobs_[record.id];
  if (has_ended(record.state) || now_ns < job.log_paces_ns) return;
  job.log_paces_ns = now_ns + kStepNs;
  std::string paces;
  bool silent = true;
  for (uint32_t i = 0; i < record.processes.size(); ++i) {
    const ProcessReport* last = report(record, ProcessId(i));
    if (last == nullptr || last->state == State::kStarting) continue;
    const auto tuples = static_cast<uint64_t>(tuples_per_second(record, ProcessId(i)) + 0.5);
    silent &= tuples == 0;
    absl::StrAppend(&paces, paces.empty() ? "" : " ", last->stage, ".", last->number, "=", tuples);
  }
  if (paces.empty() || (std::exchange(job.silent, silent) && silent)) return;  // A silence is logged once.
  orders->log.push_back({"tuples per second", {{"job", record.id}, {"tasks", paces}}});
}

void Leader::log_changes(const KnownJob& known, const LeaderFacts& facts, LeaderOrders* orders) {
  const JobRecord& record = known.record;
  Job& job = jobs_[record.id];
  const bool old_news = !begun_ && has_ended(record.state);  // it ended before this node led
  if (job.logged != record.state && !old_news) {
    orders->log.push_back({happened(record.state), {{"job", record.id}, {"text", record.text}}});
    if (!record.reason.empty()) orders->log.back().fields.emplace_back("reason", record.reason);
    if (record.scaling && record.scaling->policy == Scaling::Policy::kMarks) {
      std::string stages;
      for (const Scaling::Range& range : record.scaling->ranges)
        absl::StrAppend(&stages, stages.empty() ? "" : " ", range.stage);
      orders->log.back().fields.emplace_back("marks", absl::StrCat(record.scaling->low, "-", record.scaling->high));
      orders->log.back().fields.emplace_back("stages", stages);
    }
  }
  job.logged = record.state;
  for (uint32_t i = 0; i < record.processes.size(); ++i) {
    const ProcessReport* last = report(record, ProcessId(i));
    if (last == nullptr || (last->state != State::kRunning && last->state != State::kFinished)) continue;
    const std::pair now(last->incarnation, last->state);
    if (std::exchange(job.logged_processes[ProcessId(i)], now) == now) continue;
    orders->log.push_back({last->state == State::kRunning ? "task runs" : "task has finished",
                           {{"job", record.id},
                            {"task", process_name(last, ProcessId(i))},
                            {"node", name_of(record.processes[i].node, facts.nodes)},
                            {"pid", last->pid},
                            {"log", last->log}}});
  }
}

LeaderOrders Leader::step(const LeaderFacts& facts) {
  LeaderOrders orders{.next_ns = facts.now_ns + kStepNs};
  const Around around = look(facts);
  note_returns(facts);
  stepped_ns_ = facts.now_ns;
  // Who does not report may not know who leads: it hears that, and everything else, again.
  std::erase_if(listeners_, [&](const auto& node) { return facts.now_ns - node.second.heard_ns >= kSilentNs; });
  for (const ClusterNode& node : facts.nodes)
    if (node.state == ClusterNode::State::kAlive &&
        listeners_.try_emplace(node.node, Listener{.heard_ns = facts.now_ns}).second)
      orders.updates.emplace_back(node.node, JobUpdate{.term = term_});
  for (const auto& [id, known] : facts.jobs.all()) {
    decide_job(known, around, facts, &orders);
    send_updates(known, facts.now_ns, &orders);
    log_changes(known, facts, &orders);
    log_paces(known.record, facts.now_ns, &orders);
  }
  // A report can arrive before its job's record, so only a job whose record was seen and is gone is forgotten.
  std::erase_if(jobs_, [&](const auto& job) { return job.second.logged && facts.jobs.find(job.first) == nullptr; });
  begun_ = true;
  RS_CHECK(orders.next_ns > facts.now_ns, "what was due is done, or the loop would spin");
  return orders;
}
}  // namespace rs
