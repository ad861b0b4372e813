#include "node/jobs/job_monitor.h"

#include <algorithm>
#include <iterator>

#include "api/operation_text.h"
#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kShortestRateNs = 900 * kMillisecond;  // Tasks report once a second, and more often during a change.
constexpr int64_t kStaleReportNs = 3 * kSecond;          // The rates of a task that is silent for this long are zero.
constexpr size_t kMaxHistoryStages = 100;  // This keeps a whole history well within one message between nodes.

double in_seconds(uint64_t ns) { return static_cast<double>(ns) / kSecond; }

// A source takes back its count of the input that a new pacer assigns again, so a count can fall.
uint64_t growth(uint64_t from, uint64_t to) { return to - std::min(from, to); }

// Returns by how much `count` exceeds the highest value so far, and makes it the highest.
uint64_t advance(uint64_t count, uint64_t* highest) {
  const uint64_t more = growth(*highest, count);
  *highest += more;
  return more;
}

const char* routing_name(Routing routing) {
  constexpr const char* kNames[] = {"one", "hash", "rotate", "spread"};
  RS_CHECK(static_cast<size_t>(routing) < std::size(kNames), "each routing has a name");
  return kNames[static_cast<size_t>(routing)];
}

// A task is blocked by its own sink while that is busy, and such time counts only as busy.
void add_to_totals(const WorkCounts& work, uint64_t span_ns, WorkCounts* counted, StageMetrics* totals) {
  totals->tuples_in += advance(work.tuples_in, &counted->tuples_in);
  totals->tuples_out += advance(work.tuples_out, &counted->tuples_out);
  totals->bytes_in += advance(work.bytes_in, &counted->bytes_in);
  totals->bytes_out += advance(work.bytes_out, &counted->bytes_out);
  const uint64_t busy_ns = advance(work.busy_ns, &counted->busy_ns);
  const uint64_t blocked_ns = advance(work.blocked_ns, &counted->blocked_ns);
  totals->busy_seconds += in_seconds(busy_ns);
  totals->blocked_seconds += in_seconds(std::min(blocked_ns, growth(busy_ns, span_ns)));
  totals->commits += advance(work.commits, &counted->commits);
  totals->total_commit_seconds += in_seconds(advance(work.commit_ns, &counted->commit_ns));
  totals->retries += advance(work.retries, &counted->retries);
  totals->spilled_bytes += advance(work.spilled_bytes, &counted->spilled_bytes);
  totals->quarantined_rows += advance(work.quarantined_rows, &counted->quarantined_rows);
}

void add_state(const ProcessReport& report, StageMetrics* stage) {
  stage->running += report.state == ProcessReport::State::kRunning;
  stage->starting += report.state == ProcessReport::State::kStarting;
  stage->finished += report.state == ProcessReport::State::kFinished;
  stage->tasks = std::max(stage->tasks, stage->running + stage->starting + stage->finished);
  for (const TaskFacts& task : report.tasks) {
    stage->state_keys += task.state_keys;
    stage->state_bytes += task.state_bytes;
  }
}

void raise_to(double value, std::optional<double>* highest) { *highest = std::max(highest->value_or(0), value); }

// Returns the lag and the watermark. While a task is being replaced they are unknown, and keep their `last` values.
JobLoad input_load(const JobRecord& record, const std::vector<const ProcessReport*>& reports, const JobLoad& last) {
  if (has_ended(record.state)) return {};
  uint64_t lag_bytes = 0, read_bytes = 0;
  TimeReport time;
  for (const ProcessReport* report : reports) {
    if (report == nullptr || report->state == ProcessReport::State::kStarting || report->tasks.empty())
      return {.lag_bytes = last.lag_bytes, .watermark_micros = last.watermark_micros};
    lag_bytes += report->lag_bytes;
    if (report->stage == 0) read_bytes += report->tasks.front().bytes_in;
    time.add(report->time);
  }
  JobLoad load{.lag_bytes = record.endless ? lag_bytes : growth(read_bytes, record.input_bytes)};
  if (time.has_clocks && time.watermark != kNoWatermark && time.watermark != kEndOfTime)
    load.watermark_micros = time.watermark;
  return load;
}

void add_scaling(const std::optional<Scaling>& scaling, JobMetrics* metrics) {
  metrics->scaling.reset();
  if (!scaling) return;
  metrics->scaling = {scaling->policy == Scaling::Policy::kMarks, scaling->low, scaling->high, scaling->dry_run};
  for (const Scaling::Range& range : scaling->ranges) {
    const auto stage = std::ranges::find(metrics->stages, range.stage, &StageMetrics::stage);
    if (stage == metrics->stages.end()) continue;
    stage->min_tasks = range.least;
    stage->max_tasks = range.most;
  }
}
}  // namespace

void JobMonitor::observe(const JobRecord& record, const std::vector<const ProcessReport*>& reports, int64_t now_ns,
                         int64_t wall_ns) {
  RS_CHECK(reports.size() == record.processes.size(), "there is a place for the report of each process");
  follow_layout(record);
  std::map<uint32_t, uint64_t> late_rows;  // By stage. Tasks store this count, so it covers all their incarnations.
  for (size_t i = 0; i < reports.size(); ++i) {
    Process& process = processes_[i];
    if (const Incarnation incarnation = record.processes[i].incarnation; incarnation != process.incarnation) {
      if (process.stage) ++stages_[*process.stage].totals.restarts;
      process = {.incarnation = incarnation, .stage = process.stage};
    }
    // A node reports a process before it has spoken, and does not know its stage yet.
    if (reports[i] == nullptr || reports[i]->number == 0) continue;
    process.stage = reports[i]->stage;
    describe(*reports[i], wall_ns);
    late_rows[reports[i]->stage] += reports[i]->time.late_rows;
    if (reports[i]->metrics) accumulate(*reports[i], now_ns, &process);
  }
  for (const auto& [stage, rows] : late_rows) advance(rows, &stages_[stage].totals.late_rows);
  if (std::ranges::all_of(processes_, [](const Process& process) { return process.stage.has_value(); }))
    forget_former_stages();
  summarize(record, reports, now_ns);
  record_load(record, reports, wall_ns);
  if (has_ended(record.state)) processes_.clear();  // The new incarnations of a resumed job are not restarts.
}

void JobMonitor::follow_layout(const JobRecord& record) {
  if (record.next && record.next != next_) {
    next_ = record.next;
    change_reason_ = next_->update ? "the job was updated" : "requested with rainstorm rescale";
    if (layout_ == 0 && !next_->update) change_reason_ = "requested before the leader changed";
  }
  if (std::exchange(layout_, record.layout) != record.layout) processes_.clear();
  processes_.resize(record.processes.size());
}

// Takes from a report what the plan says about its stage. After an update, the same number may be another stage.
void JobMonitor::describe(const ProcessReport& report, int64_t wall_ns) {
  Stage& stage = stages_[report.stage];
  StageMetrics& totals = stage.totals;
  const uint32_t last_layout = std::exchange(stage.layout, layout_);
  const std::string_view operation = without_task_count(report.operation);
  if (last_layout == 0 || (last_layout != layout_ && totals.operation != operation)) {
    stage = {.totals = {.stage = report.stage, .operation = std::string(operation)}, .layout = layout_};
    std::erase_if(edges_, [&](const auto& edge) { return edge.first.first == report.stage; });
  }
  totals.writes_output = report.writes_output;
  totals.tasks = std::max(totals.tasks, report.number);
  if (!report.metrics) return;
  totals.tasks = report.metrics->stage_tasks;
  totals.is_quarantine = report.metrics->is_quarantine;
  totals.rescalable = report.metrics->rescalable;
  totals.input = report.metrics->input;
  const uint32_t before = std::exchange(stage.planned_tasks, totals.tasks);
  if (before == 0 || before == totals.tasks) return;
  const bool was_decided = std::exchange(stage.wanted_tasks, 0) == totals.tasks;
  add_event({wall_ns, report.stage, before, totals.tasks, was_decided ? stage.reason : change_reason_});
}

void JobMonitor::accumulate(const ProcessReport& report, int64_t now_ns, Process* process) {
  const ProcessMetrics& metrics = *report.metrics;
  if (process->counted && metrics.at_ns <= process->counted->at_ns) return;  // The node has repeated the report.
  const bool is_first = !process->counted;
  ProcessMetrics& counted = is_first ? process->counted.emplace() : *process->counted;
  const uint64_t span_ns = is_first ? UINT64_MAX : static_cast<uint64_t>(metrics.at_ns - counted.at_ns);
  add_to_totals(metrics.work, span_ns, &counted.work, &stages_[report.stage].totals);
  counted.outputs.resize(metrics.outputs.size());
  for (size_t i = 0; i < metrics.outputs.size(); ++i) {
    const OutputFacts& output = metrics.outputs[i];
    const EdgeKey key{report.stage, i};
    if (output.stage == report.stage) {  // It leads to the task's own sink.
      edges_.erase(key);
      continue;
    }
    EdgeMetrics& edge = edges_[key];
    edge.from = report.stage;
    edge.to = output.stage;
    edge.routing = routing_name(output.routing);
    edge.quarantine = output.refused;
    edge.tuples += advance(output.tuples, &counted.outputs[i].tuples);
    edge.bytes += advance(output.bytes, &counted.outputs[i].bytes);
  }
  counted.at_ns = metrics.at_ns;
  counted.pending_ns = metrics.pending_ns;
  process->heard_ns = now_ns;
  if (is_first) process->base = metrics;
  if (metrics.at_ns - process->base.at_ns < kShortestRateNs) return;
  process->before = std::exchange(process->base, metrics);
  process->has_rates = true;
}

// REQUIRES: every process of the layout has reported.
void JobMonitor::forget_former_stages() {
  std::erase_if(stages_, [this](const auto& stage) { return stage.second.layout != layout_; });
  std::erase_if(edges_, [this](const auto& edge) {
    return !stages_.contains(edge.second.from) || !stages_.contains(edge.second.to);
  });
}

void JobMonitor::summarize(const JobRecord& record, const std::vector<const ProcessReport*>& reports, int64_t now_ns) {
  current_.stages.clear();
  for (const auto& [number, stage] : stages_) current_.stages.push_back(stage.totals);
  for (auto& [key, edge] : edges_) edge.rate = edge.byte_rate = 0;
  for (size_t i = 0; i < processes_.size(); ++i) {
    const Process& process = processes_[i];
    if (!process.stage || reports[i] == nullptr || has_ended(record.state)) continue;
    const auto stage = std::ranges::find(current_.stages, *process.stage, &StageMetrics::stage);
    RS_CHECK(stage != current_.stages.end(), "a stage is kept while the layout has a task of it");
    add_state(*reports[i], &*stage);
    for (const TaskFacts& task : reports[i]->tasks)
      if (task.symptoms.is_pacer) current_.rate_limit = task.symptoms.rate_limit;
    const bool is_live =
        reports[i]->state != ProcessReport::State::kExited && now_ns - process.heard_ns < kStaleReportNs;
    if (process.has_rates && is_live) add_rates(process, &*stage);
  }
  for (StageMetrics& stage : current_.stages) {
    stage.busy /= std::max(stage.tasks, 1u);
    stage.blocked /= std::max(stage.tasks, 1u);
  }
  current_.edges.clear();
  for (const auto& [key, edge] : edges_)
    if (stages_.contains(edge.to)) current_.edges.push_back(edge);
  add_scaling(record.scaling, &current_);
}

// Adds the shares of busy and blocked time as sums, which the caller divides by the number of tasks.
void JobMonitor::add_rates(const Process& process, StageMetrics* stage) {
  const ProcessMetrics &from = process.before, &to = process.base;
  RS_CHECK(to.at_ns > from.at_ns && process.counted, "rates come from two reports");
  const double seconds = in_seconds(static_cast<uint64_t>(to.at_ns - from.at_ns));
  const auto grown = [&](uint64_t WorkCounts::*count) {
    return static_cast<double>(growth(from.work.*count, to.work.*count));
  };
  stage->rate += grown(&WorkCounts::tuples_in) / seconds;
  stage->rate_out += grown(&WorkCounts::tuples_out) / seconds;
  stage->byte_rate += grown(&WorkCounts::bytes_in) / seconds;
  stage->byte_rate_out += grown(&WorkCounts::bytes_out) / seconds;
  const double busy = std::min(grown(&WorkCounts::busy_ns) / kSecond / seconds, 1.0);
  const double blocked = std::min(grown(&WorkCounts::blocked_ns) / kSecond / seconds, 1.0 - busy);
  stage->busy += busy;
  stage->blocked += blocked;
  stage->max_busy = std::max(stage->max_busy, busy);
  stage->max_blocked = std::max(stage->max_blocked, blocked);
  if (const double commits = grown(&WorkCounts::commits); commits > 0) {
    raise_to(grown(&WorkCounts::commit_ns) / kSecond / commits, &stage->commit_seconds);
    raise_to(grown(&WorkCounts::age_ns) / kSecond / commits, &stage->lag_seconds);
  }
  if (const int64_t pending_ns = process.counted->pending_ns; pending_ns > 0)
    raise_to(in_seconds(static_cast<uint64_t>(pending_ns)), &stage->lag_seconds);
  for (size_t i = 0; i < std::min(from.outputs.size(), to.outputs.size()); ++i) {
    const auto edge = edges_.find({stage->stage, i});
    if (edge == edges_.end()) continue;
    edge->second.rate += static_cast<double>(growth(from.outputs[i].tuples, to.outputs[i].tuples)) / seconds;
    edge->second.byte_rate += static_cast<double>(growth(from.outputs[i].bytes, to.outputs[i].bytes)) / seconds;
  }
}

void JobMonitor::record_load(const JobRecord& record, const std::vector<const ProcessReport*>& reports,
                             int64_t wall_ns) {
  HistoryPoint point{.second = wall_ns / kSecond, .load = input_load(record, reports, current_.load)};
  JobLoad& load = point.load;
  for (const StageMetrics& stage : current_.stages) {
    if (stage.stage == 0) load.rate = stage.rate;
    if (stage.writes_output) load.rate_out += stage.rate_out;
    if (stage.lag_seconds) raise_to(*stage.lag_seconds, &load.latency_seconds);
    load.state_bytes += stage.state_bytes;
    if (point.stages.size() < kMaxHistoryStages)
      point.stages.push_back({stage.stage, stage.tasks, stage.rate, stage.busy});
  }
  current_.load = load;
  if (has_ended(record.state) || point.stages.empty()) return;
  // Times must increase, even if the wall clock is set back.
  while (!history_.empty() && history_.back().second > point.second) history_.pop_back();
  if (history_.empty() || history_.back().second < point.second) history_.push_back(std::move(point));
  if (history_.size() > kHistorySeconds) history_.pop_front();
}

void JobMonitor::note_decision(RescaleEvent decision) {
  if (decision.dry_run) return add_event(std::move(decision));
  const auto stage = stages_.find(decision.stage);
  if (stage == stages_.end()) return;
  stage->second.wanted_tasks = decision.to;
  stage->second.reason = std::move(decision.reason);
}

void JobMonitor::add_event(RescaleEvent event) {
  std::vector<RescaleEvent>& events = current_.rescales;
  if (events.size() == kMaxRescaleEvents) events.erase(events.begin());
  events.push_back(std::move(event));
  RS_CHECK(events.size() <= kMaxRescaleEvents, "the list of rescales is bounded");
}

JobMetrics JobMonitor::metrics(int64_t after_second) const {
  JobMetrics metrics = current_;
  metrics.history.assign(std::ranges::upper_bound(history_, after_second, {}, &HistoryPoint::second), history_.end());
  return metrics;
}
}  // namespace rs
