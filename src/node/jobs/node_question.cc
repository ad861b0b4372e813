#include "node/jobs/node_question.h"

#include <algorithm>

#include "base/fields.h"

namespace rs {
namespace {
constexpr char kQuestionFormat = 1;
constexpr char kLongAnswerFormat = 2, kLiveAnswerFormat = 3, kResumeAnswerFormat = 4;  // Each adds fields.
constexpr char kTimeAnswerFormat = 5;

// An answer is written in the oldest format that holds it, so that nodes of earlier versions can read it.
char answer_format(const NodeAnswer& answer) {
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
void later_job_fields(char format, std::vector<JobInfo>* jobs, Fields& f) {
  for (JobInfo& job : *jobs) {
    if (format >= kLongAnswerFormat) f(job.missing_numbers);
    if (format >= kLiveAnswerFormat) f(job.sink, job.endless, job.lag_bytes, job.expiring_bytes);
    if (format >= kResumeAnswerFormat) f(job.partial, job.resumable_until_wall_ns, job.changing);
    if (format >= kTimeAnswerFormat) f(job.event_time);
  }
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
void fields_of(JobAnswer& answer, Fields& f) {
  f(answer.jobs, answer.tasks);
}
template <class Fields>
void fields_of(NodeQuestion& question, Fields& f) {
  f(question.id, choice(question.kind, NodeQuestion::Kind::kKill), question.job, question.pid);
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
}

std::string encode(const NodeQuestion& question) { return kQuestionFormat + write_fields(question); }
std::string encode(const NodeAnswer& answer) {
  std::string bytes = answer_format(answer) + write_fields(answer);
  std::vector<JobInfo> jobs = answer.answer.jobs;
  StructWriter writer(&bytes);
  later_job_fields(answer_format(answer), &jobs, writer);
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
  later_job_fields(format, &answer->answer.jobs, reader);
  return reader.ok() && in.done() && format == answer_format(*answer);
}
}  // namespace rs
