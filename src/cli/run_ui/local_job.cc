#include "cli/run_ui/local_job.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"
#include "control/task_report.h"
#include "embedded/held_state.h"
#include "node/jobs/diagnosis.h"
#include "node/jobs/job_answers.h"
#include "plan/definition_facts.h"
#include "plan/query.h"
#include "worker/task_process.h"

namespace rs {
namespace {
constexpr char kLocalJobId[] = "j1";

class ReadyAnswer final : public JobOperation {
 public:
  explicit ReadyAnswer(StatusOr<JobAnswer> answer) : answer_(std::move(answer)) {}
  std::optional<StatusOr<JobAnswer>> poll() override { return answer_; }

 private:
  const StatusOr<JobAnswer> answer_;
};

// The state of a server gives it its name, as it does to its database.
std::string name_of_run(const RunOptions& options) {
  if (!options.name.empty() || !options.state || options.view_directory.empty()) return options.name;
  const std::string state = options.state_name.substr(0, options.state_name.find_last_not_of('/') + 1);
  return state.substr(state.rfind('/') + 1);
}

TaskId result_sink_of(const Graph& graph) {
  const auto sink = std::ranges::find_if(
      graph.tasks, [](const TaskSpec& task) { return task.sink && !task.sink->refused && task.sink->branch_id == 0; });
  RS_CHECK(sink != graph.tasks.end(), "every segment writes a result");
  return TaskId(static_cast<uint32_t>(sink - graph.tasks.begin()));
}
}  // namespace

LocalJob::LocalJob(const RunOptions& options, const RunView& view, io::Clock* clock)
    : options_(options),
      clock_(*clock),
      nodes_{{.name = "local"}},
      record_{.id = kLocalJobId},
      sampled_ns_(clock->now_ns()) {
  record_.submitted_wall_ns = clock->wall_ns();
  take_plan(view);
}

// A job that serves views starts again for each change of its script. That counts as a new layout.
void LocalJob::take_plan(const RunView& view) {
  if (!described_.empty()) ++record_.layout;
  start_number_ = view.start_number;
  next_report_ns_ = 0;
  program_busy_ns_.assign(view.segments.size(), 0);
  described_.clear();
  for (const RunView::Segment& segment : view.segments) describe(segment, described_.empty());
  record_.text = options_.line.substr(0, kMostRecordText);
  record_.sql = listed_query(&options_.job).substr(0, kMostRecordText);
  record_.facts = facts_of_definition(options_.job);
  record_.exactly_once = !options_.at_least_once;
  record_.former_processes = record_.minted;
  record_.minted += described_.size();
  record_.processes.clear();
  for (const ProcessReport& report : described_) record_.processes.push_back({.incarnation = report.incarnation});
  record_.sink = options_.job.sink.scheme;
  record_.output = options_.job.sink.path;
  record_.input_bytes = view.input_bytes;
  record_.endless = options_.job.unbounded();
  publish_record();
}

// The stages of a segment are numbered after those of the earlier ones. The sink before a program stands for it.
void LocalJob::describe(const RunView::Segment& segment, bool is_first) {
  SubmittedJob job{.id = kLocalJobId, .graph = *segment.graph};
  for (uint32_t task = 0; task < job.graph.tasks.size(); ++task) job.processes.push_back({TaskId(task)});
  const uint32_t first_stage = is_first ? 0 : described_.back().stage + 1;
  const size_t first_task = described_.size();
  for (uint32_t task = 0; task < job.processes.size(); ++task) {
    ProcessReport report = describe_process(job, ProcessId(task));
    RS_CHECK(report.metrics.has_value(), "a described process has metrics");
    report.process = ProcessId(static_cast<uint32_t>(described_.size()));
    report.incarnation = Incarnation(record_.minted + described_.size() + 1);
    report.stage += first_stage;
    for (OutputFacts& output : report.metrics->outputs) output.stage += first_stage;
    if (!is_first && !job.graph.tasks[task].sink) report.metrics->input.clear();
    described_.push_back(std::move(report));
  }
  ProcessReport& sink = described_[first_task + result_sink_of(job.graph).value];
  sink.writes_output = segment.program.empty();
  sink.operation =
      sink.writes_output ? "> " + options_.job.sink.scheme + ":" + options_.job.sink.path : segment.program;
}

bool LocalJob::observe(const RunView& view) {
  if (view.start_number != start_number_) take_plan(view);
  RS_CHECK(view.segments.size() == program_busy_ns_.size() && !has_ended(record_.state), "a start has one plan");
  const int64_t now_ns = clock_.now_ns();
  sample_programs(view, now_ns);
  if (now_ns < next_report_ns_ && !view.is_last) return false;
  // The first report of a later layout says that all views are starting, which is true only for a moment.
  next_report_ns_ = now_ns + (next_report_ns_ == 0 && record_.layout > 0 ? 20 * kMillisecond : kSecond);
  report(view, now_ns);
  monitor_.observe(record_, leader_.reports(record_), now_ns, clock_.wall_ns());
  return true;
}

// A program counts as busy while it has input that it has not taken or not answered, and its reader waits for it.
void LocalJob::sample_programs(const RunView& view, int64_t now_ns) {
  const int64_t elapsed_ns = now_ns - std::exchange(sampled_ns_, now_ns);
  for (size_t i = 0; i + 1 < view.segments.size(); ++i) {
    const RunView::Segment &before = view.segments[i], &after = view.segments[i + 1];
    const TaskId sink = result_sink_of(*before.graph), reader = after.graph->sources.front();
    const bool has_input =
        before.counters[sink.value]->commits.pending_wall_ns.get() > 0 || before.finished->contains(sink);
    if (has_input && after.counters[reader.value]->symptoms.get(now_ns).limit == IntakeLimit::kInput)
      program_busy_ns_[i] += elapsed_ns;
  }
}

void LocalJob::report(const RunView& view, int64_t now_ns) {
  NodeReport all;
  for (size_t i = 0; i < view.segments.size(); ++i) {
    const RunView::Segment& segment = view.segments[i];
    const TaskId sink = result_sink_of(*segment.graph);
    for (uint32_t t = 0; t < segment.counters.size(); ++t) {
      ProcessReport report = described_.at(all.processes.size());
      const bool finished = segment.finished->contains(TaskId(t));
      report.state = finished ? ProcessReport::State::kFinished : ProcessReport::State::kRunning;
      report.at_ns = now_ns;
      add_counters(TaskId(t), *segment.counters[t], now_ns, clock_.wall_ns(), &report);
      TaskFacts& facts = report.tasks.front();
      facts.symptoms.is_pacer &= i == 0;
      if (all.processes.empty() && options_.held_state != nullptr) report.fill_rows = options_.held_state->fill_rows();
      if (const auto outage = segment.outages.find(TaskId(t)); outage != segment.outages.end()) {
        facts.outage = outage->second;
        report.failure = std::string(kServerWaitMark) + facts.outage;
      }
      if (TaskId(t) == sink && !segment.program.empty()) {
        const RunView::Segment& after = view.segments.at(i + 1);
        const TaskCounters& reader = *after.counters[after.graph->sources.front().value];
        WorkCounts& work = report.metrics->work;
        facts.busy_ns = program_busy_ns_[i];
        facts.blocked_ns = 0;
        work.busy_ns = static_cast<uint64_t>(facts.busy_ns);
        work.blocked_ns = 0;
        work.tuples_out = facts.tuples_out = reader.tuples_in.get();
        work.bytes_out = reader.bytes_in.get();
        const uint32_t next_stage = described_.at(all.processes.size() - t + segment.counters.size()).stage;
        report.metrics->outputs = {{.stage = next_stage, .tuples = work.tuples_out, .bytes = work.bytes_out}};
        if (!after.finished->contains(after.graph->sources.front())) report.state = ProcessReport::State::kRunning;
      }
      all.processes.push_back(std::move(report));
    }
  }
  leader_.hear(nodes_.front().node, std::move(all), now_ns);
}

void LocalJob::end(const StatusOr<RunReport>& result) {
  RS_CHECK(!has_ended(record_.state), "a job ends once");
  record_.totals = totals_of(record_, leader_.reports(record_));
  if (!result.ok())
    end_job(&record_, JobState::kFailed, error_words(result.status()), clock_.wall_ns());
  else
    end_job(&record_, result->end == RunEnd::kFinished ? JobState::kFinished : JobState::kCanceled, "",
            clock_.wall_ns());
  publish_record();
  monitor_.observe(record_, leader_.reports(record_), clock_.now_ns(), clock_.wall_ns());
}

void LocalJob::publish_record() {
  revision_ = revision_.next();
  const bool taken = known_.take(JobUpdate{.record = encode_record(record_),
                                           .revision = revision_,
                                           .endpoints = std::vector<std::string>(record_.processes.size())});
  RS_CHECK(taken, "the record can be read back");
}

JobAnswer LocalJob::answer(JobOrder::Kind kind) const {
  const AnswerFacts facts{
      .jobs = known_, .leader = leader_, .nodes = nodes_, .wall_ns = clock_.wall_ns(), .on_cluster = false};
  if (kind == JobOrder::Kind::kTasks) return tasks_answer(facts, kLocalJobId);
  JobAnswer answer = jobs_answer(facts, kLocalJobId);
  JobInfo& job = answer.jobs.at(0);
  job.name = name_of_run(options_);
  job.sql = record_.sql;
  if (has_ended(record_.state)) job.why = diagnose({.job = job, .on_cluster = false});
  return answer;
}

Status LocalJob::check_name(const std::string& job) const {
  return job.empty() || job == kLocalJobId || job == name_of_run(options_) ? Ok() : no_job(job);
}

std::unique_ptr<JobOperation> LocalJob::begin(const JobOrder& order) {
  using Kind = JobOrder::Kind;
  RS_CHECK(order.kind == Kind::kList || order.kind == Kind::kTasks || order.kind == Kind::kMetrics,
           "the page of a run is read-only");
  if (const Status known = check_name(order.job); !known.ok()) return std::make_unique<ReadyAnswer>(known);
  asked_ns_ = clock_.now_ns();
  JobAnswer given = answer(order.kind);
  if (order.kind == Kind::kMetrics) given.metrics = monitor_.metrics(order.after_second);
  has_shown_end_ |= has_ended(record_.state) && order.kind == Kind::kMetrics;
  return std::make_unique<ReadyAnswer>(std::move(given));
}
}  // namespace rs
