#include "node/jobs/admission.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/job_name.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "control/released/recorded_text.h"
#include "engine/graph.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/start_over.h"
#include "plan/definition_facts.h"
#include "plan/stored/definition.h"

namespace rs {
namespace {
constexpr size_t kMostRequestIdBytes = 128;

// Uploaded inputs get random names, so a job is recognized by what was typed. `known` is a record or its update.
template <class Known>
bool is_same_job(const Known& known, const JobSpec& typed, uint64_t digest) {
  return known.facts ? known.facts->digest == digest : matches_recorded_text(known.text, typed);
}

Status name_taken(const JobRecord& record, const JobRequest& request, const std::string& typed) {
  const auto described = [&](const std::string& text, bool exactly_once) {
    if (record.exactly_once == request.exactly_once) return text;
    return text + (exactly_once ? " (exactly once)" : " (at least once)");
  };
  const bool can_change = !has_ended(record.state) || record.kept;
  const std::string update =
      can_change ? absl::StrCat("change it with rainstorm update ", request.name, " ", quote_word(typed), ", ") : "";
  const char* const replace = has_ended(record.state) ? "replace it with " : "stop it and use ";
  return make_error(ErrorId::kNameTaken,
                    absl::StrCat("the name ", request.name, " belongs to ", record.id, ", which is a different job"),
                    {{"existing", described(record.text, record.exactly_once)},
                     {"submitted", described(typed.substr(0, kMostRecordText), request.exactly_once)},
                     {"next", absl::StrCat(update, replace, fresh_options(record), ", or choose another name")}});
}

std::vector<std::string> twin_warnings(const KnownJobs& jobs, const JobInfo& started, const JobSpec& typed) {
  const uint64_t digest = facts_of_definition(typed).digest;
  for (const JobRecord* record : by_age(jobs)) {
    if (has_ended(record->state) || record->id == started.id || !is_same_job(*record, typed, digest)) continue;
    const char* const effect =
        record->output == started.output && record->sink != kViewScheme ? ", and both write to the same output" : "";
    return {absl::StrCat("the same job is already running as ", record->id, effect,
                         "; with --name, a repeated submission joins the job instead")};
  }
  return {};
}
}  // namespace

// A plain submission does not catch up first. If this node lags, its claim fails and it decides again.
Admission::Admission(JobHost* host, JobRequest request, Done done)
    : host_(*host), request_(std::move(request)), requested_(read_requested_job(request_)), done_(std::move(done)) {
  if (const Status valid = request_.name.empty() ? Ok() : check_job_name(request_.name); !valid.ok())
    finish(valid);
  else if (request_.request_id.size() > kMostRequestIdBytes)
    finish(make_error(ErrorId::kBadValue, "request_id: the maximum is 128 bytes"));
  else if (!requested_.ok())
    finish(requested_.status());
  else if (request_.only_connects)
    check_.emplace(host_.deps(), requested_->job, request_.sink_content, host_.cluster_level());
  else if (request_.name.empty() && !request_.fresh)
    decide();
  else
    catch_up();
}

Admission::~Admission() { host_.forget(catching_up_); }

void Admission::finish(StatusOr<JobAnswer> answer) {
  done_(std::move(answer));
  host_.deps().files.news();
}

void Admission::catch_up() {
  catching_up_ = host_.catch_up([this](const Status& status) {
    if (!status.ok()) return finish(status);
    decides_ = true;
    host_.deps().files.news();
  });
}

void Admission::step() {
  if (std::exchange(decides_, false)) decide();
  if (const auto job = check_ ? check_->take() : std::nullopt)
    finish(job->ok() ? StatusOr<JobAnswer>({.changes = {(*job)->text, encode_definition(**job)}}) : job->status());
  if (submission_) submission_->step();
  if (resumption_) resumption_->step();
}

void Admission::decide() {
  RS_CHECK(!resumption_, "a resumption gives the final answer");
  submission_.reset();
  const KnownJobs& jobs = host_.jobs();
  if (const KnownJob* earlier = jobs.find(jobs.alias(request_key(request_.request_id)).job))
    return finish(JobAnswer{.jobs = {job_info(earlier->record, host_.deps().clock.wall_ns())}, .outcome = "started"});
  const KnownJob* named = jobs.resolve(request_.name);
  if (named != nullptr && !request_.fresh) return continue_job(named->record);
  if (named != nullptr && named->record.kept && has_written_tables(named->record) && !request_.accepts_loss)
    return finish(make_error(
        ErrorId::kWrittenRowsLost,
        "--fresh would discard the rows that clients have written to the tables of " + request_.name,
        {{"next", absl::StrCat("continue it with rainstorm resume ", request_.name, ", or add --accept-loss")}}));
  if (named == nullptr || has_ended(named->record.state)) return start_job();
  finish(make_error(ErrorId::kJobRunning,
                    absl::StrCat(request_.name, " is still running as ", named->record.id, ", so it was not replaced"),
                    {{"next", absl::StrCat("stop it with rainstorm stop ", request_.name, ", and submit it again")}}));
}

// A job is also recognized by the text of an update that has not taken effect yet. The request's files then belong to
// the next plan, which has them already.
void Admission::continue_job(const JobRecord& record) {
  const JobSpec& typed = requested_->typed;
  const uint64_t digest = facts_of_definition(typed).digest;
  const bool is_current = is_same_job(record, typed, digest);
  const bool is_next = record.next && record.next->update && is_same_job(*record.next->update, typed, digest);
  if ((!is_current && !is_next) || record.exactly_once != request_.exactly_once)
    return finish(name_taken(record, request_, typed.text));
  resumption_.emplace(&host_, record.id, is_current ? request_ : JobRequest(), done_, Resumption::Command::kSubmit);
}

void Admission::start_job() {
  JobClaim claim(host_.jobs(), request_.name, request_.request_id);
  submission_.emplace(&host_, request_, *requested_, std::move(claim), [this](StatusOr<JobAnswer> answer) {
    if (is_conflict(answer.status()) && (!request_.name.empty() || !request_.request_id.empty())) return catch_up();
    if (answer.ok())
      std::ranges::move(twin_warnings(host_.jobs(), answer->jobs.front(), requested_->typed),
                        std::back_inserter(answer->warnings));
    finish(std::move(answer));
  });
}
}  // namespace rs
