#include "node/jobs/plan_amendment.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "control/added_quarantine.h"
#include "control/job_life.h"
#include "control/released/job_formats.h"

namespace rs {
namespace {
void amend_limit(const char* what, uint64_t wanted, uint64_t* limit, std::vector<std::string>* changes) {
  if (wanted == 0 || std::exchange(*limit, wanted) == wanted) return;
  changes->push_back(absl::StrCat(what, ": ", wanted));
}

// Recorded epochs are replayed under the amended plan, so it must accept every line that the original accepted.
Status amend_line_limit(const JobRequest& request, SubmittedJob* job, std::vector<std::string>* changes) {
  Graph& graph = job->graph;
  if (request.max_line_bytes == 0 || request.max_line_bytes == graph.max_line_bytes) return Ok();
  if (request.max_line_bytes > kLargestLineLimitBytes)
    return make_error(ErrorId::kBadValue, "max_line_bytes: the maximum is 16 MiB");
  const bool quarantines = job->quarantine && !graph.quarantines_only_late_rows;
  if (request.max_line_bytes < graph.max_line_bytes || quarantines)
    return make_error(ErrorId::kBadValue,
                      quarantines ? "the line limit of a job with a quarantine cannot change when it is resumed"
                                  : "the line limit cannot be lowered when a job is resumed",
                      {{"why", "recorded input must give the same lines when it is read again"},
                       {"next", absl::StrCat("keep the limit of ", graph.max_line_bytes, " bytes")}});
  graph.max_line_bytes = request.max_line_bytes;
  graph.read_line_bytes = std::max(graph.read_line_bytes, graph.max_line_bytes);
  changes->push_back(absl::StrCat("line limit in bytes: ", graph.max_line_bytes));
  return Ok();
}
}  // namespace

StatusOr<std::vector<std::string>> amend_plan(const JobRequest& request, const Shipment& shipment, SubmittedJob* job,
                                              Uuid* secret, io::Random* random) {
  const size_t tasks = job->graph.tasks.size();
  RS_ASSIGN_OR_RETURN(changes, add_shipment(shipment, job, secret, random));
  RS_RETURN_IF_ERROR(amend_line_limit(request, job, &changes));
  ProgramLimits& limits = job->graph.program_limits;
  amend_limit("batch timeout in ms", request.batch_timeout_ms, &limits.timeout_ms, &changes);
  amend_limit("memory of a program in bytes", request.program_memory_bytes, &limits.memory_bytes, &changes);
  amend_limit("processes of a program", request.program_processes, &limits.processes, &changes);
  amend_limit("memory of a task process in bytes", request.memory_bytes, &job->graph.memory_bytes, &changes);
  amend_limit("latency in ms", request.latency_ms, &job->graph.latency_ms, &changes);
  amend_limit("backlog of a sink in bytes", request.backlog_bytes, &job->graph.backlog_bytes, &changes);
  if (request.skip_missing && !std::exchange(job->graph.source.skip_missing, true))
    changes.emplace_back("input that retention has removed is skipped");
  for (JoinedInput& input : job->graph.joined) input.source.skip_missing = job->graph.source.skip_missing;
  if (request.quarantine && (!job->quarantine || job->graph.quarantines_only_late_rows)) {
    *job = with_quarantine(std::move(*job));
    changes.emplace_back("bad lines go to the quarantine");
  }
  RS_CHECK(job->graph.tasks.size() >= tasks, "an amendment removes no task");
  return std::move(changes);
}

SpecWriter::SpecWriter(const files::Deps& files, std::string name, const Uuid& file, const SubmittedJob& job,
                       std::function<void(const Status&)> done)
    : done_(std::move(done)) {
  RS_CHECK(file != Uuid() && done_, "the caller draws the id, and waits for the result");
  const auto finish = [this](const Status& status) {
    if (const auto once = std::exchange(done_, nullptr)) once(status);
  };
  hydfs::WriterOptions options{.name = std::move(name), .file = file, .creates = true};
  options.writer = random_uuid(files.random.next(), files.random.next());
  writer_.emplace(&files.fs.caller(), options, [this, finish] {
    if (writer_ && !writer_->status().ok()) finish(writer_->status());
  });
  writer_->append({std::make_shared<const std::string>(encode_job(job))}, "",
                  [finish](const StatusOr<hydfs::Written>& written) { finish(written.status()); });
  files.news();
}

// A value that equals the default is not stored, so that older nodes can still read the record.
void apply_options(const JobRequest& request, const SubmittedJob& job, JobRecord* record) {
  if (request.retry_for_ms) record->retry_for_ms = request.retry_for_ms;
  if (record->endless && record->retry_for_ms == kRetryWithoutLimit) record->retry_for_ms.reset();
  if (request.keep_state_ms != 0)
    record->keep_state_ms = request.keep_state_ms == kDefaultKeepStateMs ? 0 : request.keep_state_ms;
  record->recent_plan |= is_recent_plan(job);
}
}  // namespace rs
