#include "control/job_decision.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "base/variants.h"
#include "control/job_life.h"

namespace rs {
namespace {
using State = ProcessReport::State;

bool all_finished(const JobFacts& facts) {
  return std::all_of(facts.reports.begin(), facts.reports.end(), [](const ProcessReport* report) {
    return report != nullptr && report->state == State::kFinished;
  });
}

// Is every effect up to here durable, whatever becomes of the process? One that has finished has no part in later
// epochs.
bool has_committed(const ProcessReport* report, Epoch epoch) {
  return report != nullptr && (report->state == State::kFinished || report->epoch >= epoch);
}

// The epoch behind which a job that pauses has stopped, if all up to there is in the output.
std::optional<Epoch> drained_epoch(const JobFacts& facts) {
  if (!pauses(facts.record)) return std::nullopt;
  const auto pacer = std::find_if(facts.reports.begin(), facts.reports.end(), [](const ProcessReport* report) {
    return report != nullptr && report->stopped_behind;
  });
  if (pacer == facts.reports.end()) return std::nullopt;
  const Epoch last = *(*pacer)->stopped_behind;
  const bool drained = std::all_of(facts.reports.begin(), facts.reports.end(),
                                   [last](const ProcessReport* report) { return has_committed(report, last); });
  return drained || broken(Variant::kDrainedByPacerAlone) ? std::optional(last) : std::nullopt;
}

// A source task counts its input through all layouts, so only the counts of removed ones move into the record.
void count_removed_sources(const std::vector<const ProcessReport*>& reports, uint32_t remaining, JobRecord* record) {
  for (const ProcessReport* report : reports) {
    if (report == nullptr || report->stage != 0 || report->number <= remaining || report->tasks.empty()) continue;
    record->former_tuples_in += report->tasks.front().tuples_in;
    record->former_bytes_in += report->tasks.front().bytes_in;
  }
}

// The sources get new incarnations too: the logs of the old ones refuse them, so nothing comes from there behind
// `last`.
JobRecord next_layout(const JobFacts& facts, Epoch last) {
  JobRecord next = facts.record;
  next.loads_from = next.spec;
  next.spec = next.next->spec;
  next.begins_behind = last;
  const JobTotals so_far = totals_of(next, facts.reports);
  if (next.next->remaining_sources > 0) count_removed_sources(facts.reports, next.next->remaining_sources, &next);
  next.totals = {next.former_tuples_in, so_far.tuples_out, next.former_bytes_in, so_far.duplicates_rejected};
  ++next.layout;
  next.former_processes += next.processes.size();
  next.fills_behind.reset();
  next.fill_logs = 0;
  next.heir = {};
  ProcessCounts others = facts.running;
  std::vector<Uuid> staying;
  for (const Assignment& process : std::exchange(next.processes, {})) {
    --others[process.node];
    if (staying.size() < next.next->update.value_or(PlanChange()).staying_processes)
      staying.push_back(std::ranges::count(facts.usable, process.node) > 0 ? process.node : facts.usable.front());
  }
  assign_processes(&next, next.next->processes, facts.usable, std::move(others), staying);
  if (broken(Variant::kSourcesGoOn)) next.processes[0] = facts.record.processes[0];
  if (const std::optional<PlanChange>& update = next.next->update) {
    if (!update->text.empty()) {
      next.text = update->text;
      next.sql = update->sql;
      next.facts = update->facts;
    }
    next.scaling = update->scaling;
  }
  next.reason.clear();
  next.next.reset();
  return next;
}

// Returns the failed connections between processes that both seem healthy. A process that is starting, or waiting for a
// retry, is not expected to be reachable.
std::vector<std::pair<size_t, size_t>> broken_links(const JobFacts& facts, const std::vector<ReplacedProcess>& gone) {
  std::map<Incarnation, size_t> there;
  for (size_t i = 0; i < facts.reports.size(); ++i) {
    const bool is_gone =
        std::any_of(gone.begin(), gone.end(), [&](const auto& process) { return process.process.value == i; });
    const ProcessReport* report = facts.reports[i];
    const bool is_down = report != nullptr && (report->state == State::kStarting || report->state == State::kExited);
    if (!is_gone && !is_down) there[facts.record.processes[i].incarnation] = i;
  }
  std::vector<std::pair<size_t, size_t>> links;
  for (const auto& [incarnation, process] : there) {
    if (facts.reports[process] == nullptr) continue;
    for (const Incarnation peer : facts.reports[process]->unreachable)
      if (const auto found = there.find(peer); found != there.end()) links.emplace_back(process, found->second);
  }
  return links;
}

// Replaces as few processes as end all broken links: those with the most of them first, and of a single link the one
// that could not be reached.
void replace_unreachable(const JobFacts& facts, std::vector<ReplacedProcess>* replaced) {
  auto links = broken_links(facts, *replaced);
  while (!links.empty()) {
    std::map<size_t, size_t> count;
    for (const auto& [from, to] : links) {
      ++count[from];
      ++count[to];
    }
    size_t worst = links.front().second;
    for (const auto& [process, broken] : count)
      if (broken > count[worst]) worst = process;
    replaced->push_back({ProcessId(static_cast<uint32_t>(worst)), "its peers could not reach it for 10 s"});
    std::erase_if(links, [&](const auto& link) { return link.first == worst || link.second == worst; });
  }
}

int64_t state_age_ns(const JobFacts& facts, size_t process) {
  return facts.state_ages_ns.empty() ? kNever : facts.state_ages_ns[process];
}

// The first line stays first, because lists show only that.
std::string with_task(const ProcessReport& report, const std::string& remark) {
  const size_t line = std::min(report.failure.find('\n'), report.failure.size());
  return absl::StrCat(report.failure.substr(0, line), "\ntask: ", process_name(&report, report.process), remark,
                      report.failure.substr(line));
}

JobRecord failed(const JobFacts& facts, JobRecord next, const ProcessReport& report, uint32_t failures) {
  const std::string count = failures == 1 ? "once" : absl::StrCat(failures, " times");
  next.totals = totals_of(facts.record, facts.reports);
  end_job(&next, JobState::kFailed, with_task(report, absl::StrCat(", which failed ", count, " without progress")),
          facts.wall_ns);
  keep_state(facts.record, !facts.older.empty(), &next);
  return next;
}

JobRecord stopped(const JobFacts& facts) {
  JobRecord next = facts.record;
  next.totals = totals_of(facts.record, facts.reports);
  next.next.reset();
  end_job(&next, JobState::kCanceled, kStoppedForSnapshot, facts.wall_ns);
  keep_state(facts.record, false, &next);
  return next;
}

// Sources count each byte of their input once, across restarts, so the total tells whether a drain cut the input short.
JobRecord finished(const JobFacts& facts) {
  JobRecord next = facts.record;
  next.totals = totals_of(facts.record, facts.reports);
  const bool partial = next.state == JobState::kDraining && !next.endless && next.totals.bytes_in < next.input_bytes;
  // An update without a text has already replaced the failing program, so the job has finished as the new one.
  if (next.next && next.next->update && next.next->update->text.empty()) next.next.reset();
  end_job(&next, JobState::kFinished, partial ? "it was drained before the end of its input" : "", facts.wall_ns);
  return next;
}

// Forgets the failures of each process that has recovered. The job stops waiting when all have.
void note_recoveries(const JobFacts& facts, JobRecord* next) {
  if (!is_retrying(*next)) return;
  for (size_t i = 0; i < next->processes.size(); ++i) {
    Assignment& process = next->processes[i];
    if (process.failures == 0 || !has_recovered(facts.record, facts.reports, i, state_age_ns(facts, i))) continue;
    process.failures = 0;
    process.failing_since_wall_ns = 0;
  }
  const auto is_well = [](const Assignment& process) { return process.failures == 0; };
  if (std::ranges::all_of(next->processes, is_well)) next->reason.clear();
}

// Why a process that has not exited must leave its node; empty: it may stay.
std::string reason_to_move(const JobFacts& facts, const Uuid& node, const ProcessReport* report) {
  if (facts.lost.contains(node)) return "its node is lost";
  if (std::ranges::count(facts.usable, node) > 0) return "";
  if (facts.older.contains(node) && needs_current_release(facts.record)) return "its node runs an older release";
  if (facts.drained.contains(node)) return "its node is drained";
  if (facts.cut_off.contains(node)) return "its node cannot connect to another node";
  const bool unstarted = report != nullptr && report->pid == 0;
  return unstarted && facts.full.contains(node) ? "the disk of its node is full" : "";
}

uint64_t state_bytes_of(const ProcessReport* report) {
  return report == nullptr || report->tasks.empty() ? 0 : report->tasks.front().state_bytes;
}

// Takes processes from the nodes with the most of this job. Those with the least state go, as they start soonest.
std::vector<ReplacedProcess> surplus_processes(const JobFacts& facts) {
  RS_CHECK(!facts.usable.empty(), "there is a node to compare with");
  std::map<Uuid, std::set<std::pair<uint64_t, uint32_t>>> movable;
  for (uint32_t i = 0; i < facts.reports.size(); ++i)
    movable[facts.record.processes[i].node].emplace(state_bytes_of(facts.reports[i]), i);
  ProcessCounts counts;
  count_processes(facts.record, &counts);
  std::vector<ReplacedProcess> surplus;
  for (;;) {
    const auto [least, most] = std::ranges::minmax(facts.usable, {}, [&](const Uuid& node) { return counts[node]; });
    if (counts[most] < counts[least] + 2) return surplus;
    auto& there = movable[most];
    RS_CHECK(!there.empty(), "a node that got a process gives none away");
    surplus.push_back({ProcessId(there.begin()->second), "rebalancing onto a node that has returned"});
    there.erase(there.begin());
    --counts[most];
    ++counts[least];
  }
}

void assign_anew(const JobFacts& facts, JobDecision* decision) {
  ProcessCounts of_job, of_all = facts.running;
  count_processes(facts.record, &of_job);
  for (const ReplacedProcess& replaced : decision->replaced) {
    const Uuid& last = facts.record.processes[replaced.process.value].node;
    RS_CHECK(of_job[last] > 0 && of_all[last] > 0, "a process is replaced once, and was counted");
    --of_job[last];
    --of_all[last];
  }
  for (const ReplacedProcess& replaced : decision->replaced) {
    Assignment& process = decision->next.processes[replaced.process.value];
    process.node = choose_node(facts.usable, of_job, of_all, process.node);
    process.incarnation = Incarnation(++decision->next.minted);
    ++of_job[process.node];
    ++of_all[process.node];
  }
}
JobDecision begin_fill(const JobFacts& facts, Epoch last) {
  JobDecision decision{facts.record, {{ProcessId(0), "it fills the states of the update"}}};
  decision.next.fills_behind = last;
  decision.next.fill_logs = std::max(facts.record.fill_logs, facts.record.next.value().update.value().fill_logs);
  decision.next.processes[0].incarnation = Incarnation(++decision.next.minted);
  return decision;
}

// V5: the other processes have committed all that they ever will in this layout, so they are not replaced, which would
// fence the fill.
std::optional<JobDecision> decide_fill(const JobFacts& facts) {
  const ProcessReport* const report = facts.reports[0];
  if (facts.usable.empty()) return std::nullopt;
  if (report != nullptr && report->state == State::kFinished)
    return JobDecision{next_layout(facts, facts.record.fills_behind.value()), {}};
  JobDecision decision{facts.record, {}};
  const bool has_exited = report != nullptr && report->state == State::kExited;
  if (has_exited && report->own_failure) {
    abandon_update(&decision.next, report->failure);
    return decision;
  }
  if (!has_exited && reason_to_move(facts, facts.record.processes[0].node, report).empty()) return std::nullopt;
  decision.replaced.push_back({ProcessId(0), "its fill was interrupted"});
  assign_anew(facts, &decision);
  return decision;
}

// V11: returns nothing while it waits for the filler or the drain. Processes are replaced meanwhile as at other times.
std::optional<JobRecord> decide_in_place(const JobFacts& facts, const InPlaceFill& fill) {
  const JobRecord& record = facts.record;
  const auto filler = static_cast<size_t>(std::ranges::find(record.processes, fill.filler, &Assignment::incarnation) -
                                          record.processes.begin());
  const ProcessReport* const report = facts.reports[filler];
  if (report == nullptr || !report->fill || report->fill->spec != record.next.value().spec) return std::nullopt;
  JobRecord next = record;
  std::optional<InPlaceFill>& own = next.next.value().update.value().in_place;
  switch (report->fill->state) {
    case FillReport::State::kDeclined:
      own.reset();
      return next;
    case FillReport::State::kFailed:
      abandon_update(&next, report->fill->failure);
      return next;
    case FillReport::State::kCaughtUp:
      own = {fill.filler, true, fill.drained ? fill.drained : drained_epoch(facts)};
      return own != fill ? std::optional(next) : std::nullopt;
    case FillReport::State::kWritten:
      if (facts.usable.empty() || !fill.drained) return std::nullopt;
      next = next_layout(facts, *fill.drained);
      next.heir = next.processes.at(filler).incarnation;
      return next;
  }
  return std::nullopt;
}
}  // namespace

std::string process_name(const ProcessReport* report, ProcessId process) {
  if (report == nullptr || report->operation.empty()) return absl::StrCat("process ", process.value);
  return absl::StrCat(report->operation, " (task ", report->number, " of stage ", report->stage, ")");
}

// Counters go on over the lives of a task, but for the duplicates that earlier ones rejected.
JobTotals totals_of(const JobRecord& record, const std::vector<const ProcessReport*>& reports) {
  JobTotals totals = record.totals;
  for (const ProcessReport* report : reports) {
    if (report == nullptr || report->tasks.empty()) continue;
    for (const TaskFacts& task : report->tasks) totals.duplicates_rejected += task.duplicates_rejected;
    totals.missing_numbers += report->missing_numbers;
    totals.late_rows += report->time.late_rows;
    totals.ahead_rows += report->time.ahead_rows;
    if (report->stage == 0) totals.tuples_in += report->tasks.front().tuples_in;
    if (report->stage == 0) totals.bytes_in += report->tasks.front().bytes_in;
    if (report->writes_output) totals.tuples_out += report->tasks.back().tuples_out;
  }
  return totals;
}

bool has_loaded(const JobRecord& record, const std::vector<const ProcessReport*>& reports) {
  RS_CHECK(reports.size() == record.processes.size(), "a place for the report of each process");
  const auto loaded = [&](const ProcessReport* report) { return has_committed(report, record.begins_behind); };
  if (broken(Variant::kDeletedAfterFirst)) return std::any_of(reports.begin(), reports.end(), loaded);
  return std::all_of(reports.begin(), reports.end(), loaded);
}

std::optional<JobDecision> decide(const JobFacts& facts) {
  const JobRecord& record = facts.record;
  RS_CHECK(!has_ended(record.state) && facts.reports.size() == record.processes.size(), "a job that runs");
  if (record.fills_behind) return decide_fill(facts);
  if (all_finished(facts)) return JobDecision{finished(facts), {}};
  if (const InPlaceFill* const fill = in_place_fill(record)) {
    if (std::optional<JobRecord> next = decide_in_place(facts, *fill)) return JobDecision{*std::move(next), {}};
  } else if (const std::optional<Epoch> last = drained_epoch(facts); last && !facts.usable.empty()) {
    if (record.next->update && record.next->update->fill_logs > 0) return begin_fill(facts, *last);
    return JobDecision{stops_for_snapshot(record) ? stopped(facts) : next_layout(facts, *last), {}};
  }
  JobDecision decision{record, {}};
  note_recoveries(facts, &decision.next);
  for (size_t i = 0; i < record.processes.size(); ++i) {
    const ProcessId process(static_cast<uint32_t>(i));
    const ProcessReport* report = facts.reports[i];
    if (report == nullptr || report->state != State::kExited) {
      if (std::string why = reason_to_move(facts, record.processes[i].node, report); !why.empty())
        decision.replaced.push_back({process, std::move(why)});
      continue;
    }
    if (report->own_failure) {
      const Retry retry = retry_after(record, record.processes[i], *report, facts.wall_ns);
      if (retry.gives_up) return JobDecision{failed(facts, decision.next, *report, retry.counted.failures), {}};
      if (state_age_ns(facts, i) < retry.pause_ns) continue;
      decision.next.processes[i] = retry.counted;
      if (retry.waits) decision.next.reason = with_task(*report, "").substr(0, kMostRecordText);
    }
    decision.replaced.push_back({process, report->failure});
  }
  replace_unreachable(facts, &decision.replaced);
  if (facts.usable.empty()) return std::nullopt;
  if (decision.replaced.empty() && facts.balances) decision.replaced = surplus_processes(facts);
  if (decision.replaced.empty() && decision.next == record) return std::nullopt;
  assign_anew(facts, &decision);
  RS_CHECK(decision.next.minted == record.minted + decision.replaced.size(), "each replacement has a new incarnation");
  return decision;
}
}  // namespace rs
