#include "node/jobs/node_question.h"

#include <algorithm>

#include "base/fields.h"

namespace rs {
namespace {
constexpr char kQuestionFormat = 1;
constexpr char kLongAnswerFormat = 2;  // For each job its missing numbers follow; written only if one has some.

bool needs_long_format(const NodeAnswer& answer) {
  return std::ranges::any_of(answer.answer.jobs, [](const JobInfo& job) { return job.missing_numbers > 0; });
}
}  // namespace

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

std::string encode(const NodeQuestion& question) { return kQuestionFormat + write_fields(question); }
std::string encode(const NodeAnswer& answer) {
  if (!needs_long_format(answer)) return kQuestionFormat + write_fields(answer);
  std::string bytes = kLongAnswerFormat + write_fields(answer);
  for (const JobInfo& job : answer.answer.jobs) put_varint(&bytes, job.missing_numbers);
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
  if (format == kLongAnswerFormat)
    for (JobInfo& job : answer->answer.jobs) reader(job.missing_numbers);
  return reader.ok() && in.done() && format == (needs_long_format(*answer) ? kLongAnswerFormat : kQuestionFormat);
}
}  // namespace rs
