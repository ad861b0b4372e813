#include "node/jobs/node_question.h"

#include <algorithm>

#include "base/fields.h"

namespace rs {
namespace {
constexpr char kQuestionFormat = 1;
constexpr char kLongAnswerFormat = 2, kLiveAnswerFormat = 3, kResumeAnswerFormat = 4;  // Each adds fields.
constexpr char kTimeAnswerFormat = 5, kMetricsAnswerFormat = 6, kCommittedAnswerFormat = 7, kKeysAnswerFormat = 8;
constexpr char kWalAnswerFormat = 9, kPartsAnswerFormat = 10;

bool needs_metrics_format(const JobAnswer& answer) {
  return answer.metrics || std::ranges::any_of(answer.jobs, [](const JobInfo& job) { return job.why.has_value(); }) ||
         std::ranges::any_of(answer.tasks, [](const JobTask& task) { return !task.address.empty(); });
}

// An answer is written in the oldest format that holds it, so that nodes of earlier versions can read it.
char answer_format(const NodeAnswer& answer) {
  if (std::ranges::any_of(answer.answer.jobs, [](const JobInfo& job) { return !job.parts.empty(); }))
    return kPartsAnswerFormat;
  if (std::ranges::any_of(answer.answer.jobs, [](const JobInfo& job) { return job.wal_bytes.has_value(); }))
    return kWalAnswerFormat;
  if (!answer.answer.state_keys.empty()) return kKeysAnswerFormat;
  if (answer.answer.committed) return kCommittedAnswerFormat;
  if (needs_metrics_format(answer.answer)) return kMetricsAnswerFormat;
  if (std::ranges::any_of(answer.answer.jobs, [](const JobInfo& job) { return job.event_time.has_value(); }))
    return kTimeAnswerFormat;
  char format = kQuestionFormat;
  for (const JobInfo& job : answer.answer.jobs) {
    if (job.partial || job.resumable_until_wall_ns != 0 || job.changing) return kResumeAnswerFormat;
    if (job.endless || job.sink != JobInfo().sink || job.lag_bytes > 0 || job.expiring_bytes > 0)
      format = kLiveAnswerFormat;
    if (job.missing_numbers > 0) format = std::max(format, kLongAnswerFormat);
  }
  return format;
}

template <class Fields>
void later_fields(char format, JobAnswer* answer, Fields& f) {
  for (JobInfo& job : answer->jobs) {
    if (format >= kLongAnswerFormat) f(job.missing_numbers);
    if (format >= kLiveAnswerFormat) f(job.sink, job.endless, job.lag_bytes, job.expiring_bytes);
    if (format >= kResumeAnswerFormat) f(job.partial, job.resumable_until_wall_ns, job.changing);
    if (format >= kTimeAnswerFormat) f(job.event_time);
    if (format >= kMetricsAnswerFormat) f(job.why);
    if (format >= kWalAnswerFormat) f(job.wal_bytes);
    if (format >= kPartsAnswerFormat) f(job.parts);
  }
  if (format < kMetricsAnswerFormat) return;
  for (JobTask& task : answer->tasks) f(task.address);
  f(answer->metrics);
  if (format >= kCommittedAnswerFormat) f(answer->committed);
  if (format >= kKeysAnswerFormat) f(answer->state_keys);
}
}  // namespace

template <class Fields>
void fields_of(JobTime& time, Fields& f) {
  f(time.watermark_micros, time.partition, time.partition_state, time.late_rows, time.ahead_rows);
}
template <class Fields>
void fields_of(JobInfo& job, Fields& f) {
  f(job.id, job.text, job.state, job.reason, job.delivery, job.output, job.output_begin, job.submitted_wall_ns,
    job.ended_wall_ns, job.seconds, job.tuples_in, job.tuples_out, job.bytes_in, job.bytes_total, job.tasks,
    job.restarts, job.duplicates_rejected, job.rate);
}
template <class Fields>
void fields_of(JobTask& task, Fields& f) {
  f(task.job, task.stage, task.task, task.node, task.pid, task.operation, task.log, task.state, task.incarnation,
    task.rate, task.rate_out, task.busy, task.blocked, task.state_keys, task.state_bytes);
}
template <class Fields>
void fields_of(StageMetrics& stage, Fields& f) {
  f(stage.stage, stage.operation, stage.input, stage.writes_output, stage.is_quarantine, stage.rescalable, stage.tasks,
    stage.running, stage.starting, stage.finished, stage.min_tasks, stage.max_tasks);
  f(stage.tuples_in, stage.tuples_out, stage.bytes_in, stage.bytes_out, stage.rate, stage.rate_out, stage.byte_rate,
    stage.byte_rate_out);
  f(stage.busy, stage.blocked, stage.max_busy, stage.max_blocked, stage.busy_seconds, stage.blocked_seconds,
    stage.commits, stage.total_commit_seconds, stage.commit_seconds, stage.lag_seconds);
  f(stage.restarts, stage.retries, stage.state_keys, stage.state_bytes, stage.spilled_bytes, stage.late_rows,
    stage.quarantined_rows);
}
template <class Fields>
void fields_of(EdgeMetrics& edge, Fields& f) {
  f(edge.from, edge.to, edge.routing, edge.quarantine, edge.tuples, edge.bytes, edge.rate, edge.byte_rate);
}
template <class Fields>
void fields_of(ScalingPolicy& scaling, Fields& f) {
  f(scaling.by_marks, scaling.low, scaling.high, scaling.dry_run);
}
template <class Fields>
void fields_of(RescaleEvent& event, Fields& f) {
  f(event.wall_ns, event.stage, event.from, event.to, event.reason, event.dry_run);
}
template <class Fields>
void fields_of(JobLoad& load, Fields& f) {
  f(load.rate, load.rate_out, load.lag_bytes, load.watermark_micros, load.latency_seconds, load.state_bytes);
}
template <class Fields>
void fields_of(HistoryPoint::Stage& stage, Fields& f) {
  f(stage.stage, stage.tasks, stage.rate, stage.busy);
}
template <class Fields>
void fields_of(HistoryPoint& point, Fields& f) {
  f(point.second, point.load, point.stages);
}
template <class Fields>
void fields_of(JobMetrics& metrics, Fields& f) {
  f(metrics.load, metrics.rate_limit, metrics.scaling, metrics.stages, metrics.edges, metrics.rescales,
    metrics.history);
}
template <class Fields>
void fields_of(JobAnswer& answer, Fields& f) {
  f(answer.jobs, answer.tasks);
}
template <class Fields>
void fields_of(NodeQuestion& question, Fields& f) {
  f(question.id, choice(question.kind, NodeQuestion::Kind::kStateKeys), question.job, question.pid);
  if (question.kind == NodeQuestion::Kind::kMetrics) f(question.after_second);
}
template <class Fields>
void fields_of(NodeAnswer& answer, Fields& f) {
  f(answer.id, answer.trouble, answer.answer);
}

void drop_recent_fields(NodeAnswer* answer) {
  for (JobInfo& job : answer->answer.jobs) {
    job.partial = job.changing = false;
    job.resumable_until_wall_ns = 0;
    job.event_time.reset();
  }
  drop_metrics(answer);
}

void drop_metrics(NodeAnswer* answer) {
  for (JobInfo& job : answer->answer.jobs) job.why.reset();
  for (JobTask& task : answer->answer.tasks) task.address.clear();
  answer->answer.metrics.reset();
}

void drop_parts(NodeAnswer* answer) {
  for (JobInfo& job : answer->answer.jobs) {
    job.parts.clear();
    if (job.why && job.why->cause == JobCause::kStoppedTable) job.why->cause = JobCause::kRetries;
  }
}

std::string encode(const NodeQuestion& question) { return kQuestionFormat + write_fields(question); }
std::string encode(const NodeAnswer& answer) {
  std::string bytes = answer_format(answer) + write_fields(answer);
  JobAnswer fields = answer.answer;
  StructWriter writer(&bytes);
  later_fields(answer_format(answer), &fields, writer);
  return bytes;
}
bool decode(std::string_view bytes, NodeQuestion* question) {
  return !bytes.empty() && bytes.front() == kQuestionFormat && read_fields(bytes.substr(1), question);
}
bool decode(std::string_view bytes, NodeAnswer* answer) {
  ByteReader in(bytes);
  const char format = in.fixed<char>();
  StructReader reader(&in);
  reader(*answer);
  later_fields(format, &answer->answer, reader);
  return reader.ok() && in.done() && format == answer_format(*answer);
}
}  // namespace rs
