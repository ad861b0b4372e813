#include "node/jobs/resumption.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "control/job_life.h"
#include "engine/task/repair.h"
#include "lifecycle/repair_plan.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/output_checks.h"
#include "node/jobs/snapshot_orders.h"
#include "node/jobs/start_over.h"

namespace rs {
namespace {
constexpr int kMostResumeAttempts = 5;
constexpr int64_t kResumePatienceMs = 15'000;

Status ended_for_good(const JobRecord& record) {
  RS_CHECK(has_ended(record.state) && !is_resumable(record), "the job has ended for good");
  const char* const why = record.state != JobState::kFinished    ? "its state has expired, or an older release ended it"
                          : is_partial(record) || record.endless ? "it was drained, which is final"
                                                                 : "it has finished";
  return make_error(ErrorId::kNotResumable, absl::StrCat("job ", record.id, " cannot be resumed: ", why),
                    {{"next", absl::StrCat("to start over, repeat the submit command; for a named job, use ",
                                           fresh_options(record))}});
}

Status changed_meanwhile(const std::string& job) {
  return make_error(ErrorId::kJobEnded, absl::StrCat("job ", job, " was changed by another command meanwhile"),
                    {{"next", absl::StrCat("check rainstorm jobs ", job, ", and try again")}});
}
}  // namespace

Resumption::Resumption(JobHost* host, std::string job, JobRequest request, Done done, Command command)
    : host_(*host),
      job_(std::move(job)),
      request_(std::move(request)),
      done_(std::move(done)),
      command_(command),
      calls_(host->deps().files, kResumePatienceMs),
      client_(&host->deps().storage) {
  begin();
}

Resumption::~Resumption() { host_.forget(committing_); }

// An attempt is replaced here, and never from within one of its callbacks.
void Resumption::step() {
  if (std::exchange(starts_over_, false)) begin();
  if (!finished_ && attempt_->checking) check_outputs();
}

void Resumption::finish(StatusOr<JobAnswer> answer) {
  if (std::exchange(finished_, true)) return;
  done_(std::move(answer));
  files().news();
}

JobAnswer Resumption::answer(const JobRecord& record, const char* outcome) const {
  return {.jobs = {job_info(record, host_.deps().clock.wall_ns())}, .outcome = outcome};
}

void Resumption::begin() {
  ++attempts_;
  attempt_ = std::make_shared<Attempt>();
  const KnownJob* known = host_.jobs().resolve(job_);
  if (known == nullptr) return finish(no_job(job_));
  const JobRecord& record = known->record;
  if (record.state == JobState::kFinished && command_ == Command::kSubmit) return finish(answer(record, "finished"));
  if (has_ended(record.state) && !is_resumable(record)) return finish(ended_for_good(record));
  if (const Status own = check_not_handed_over(record); !own.ok() && !request_.force) return finish(own);
  attempt_->seen = record;
  attempt_->secret = record.secret;
  attempt_->reading.emplace(files(), spec_name(record), record.spec, [this](const StatusOr<std::string>& bytes) {
    if (!bytes.ok()) return start_over(bytes.status());  // The job may have ended or got another layout.
    StatusOr<SubmittedJob> plan = decode_job(*bytes);
    if (!plan.ok()) return finish(plan.status());
    attempt_->plan = *std::move(plan);
    const bool may_have_one = attempt_->plan.graph.isolates_failures && !has_ended(attempt_->seen.state);
    may_have_one&& command_ == Command::kResume ? find_stopped_table() : look_up_shipment();
  });
}

// The record does not show a stopped table. Only the reports do, which the leader has.
void Resumption::find_stopped_table() {
  const auto answered = [this, weak = std::weak_ptr(attempt_)](const StatusOr<JobAnswer>& given) {
    if (weak.expired()) return;
    attempt_->has_stopped_table =
        given.ok() && !given->jobs.empty() &&
        std::ranges::count(given->jobs.front().parts, PartState::kStopped, &PartStatus::status) > 0;
    look_up_shipment();
  };
  host_.ask({.kind = NodeQuestion::Kind::kList, .job = attempt_->seen.id}, "", answered);
}

void Resumption::look_up_shipment() {
  attempt_->lookup.emplace(files(), request_);
  attempt_->lookup->start([this](const StatusOr<Shipment>& shipment) { amend(shipment); });
}

void Resumption::amend(const StatusOr<Shipment>& shipment) {
  if (!shipment.ok()) return finish(shipment.status());
  Attempt& attempt = *attempt_;
  const auto changes = amend_plan(request_, *shipment, &attempt.plan, &attempt.secret, &host_.deps().random);
  if (changes.ok()) attempt.changes = *changes;
  const bool restarts = is_resumable(attempt.seen) || attempt.has_stopped_table ||
                        (is_retrying(attempt.seen) && command_ == Command::kResume);
  if (!restarts) return attach(changes.status());
  if (!changes.ok()) return finish(changes.status());
  if (!attempt.changes.empty())
    if (const Status rests = host_.enable_rest(&attempt.plan); !rests.ok()) return finish(rests);
  if (host_.quarantine_rejected_rows(&attempt.plan))
    attempt.changes.emplace_back("rows that the sink rejects go to the quarantine");
  attempt.checking.emplace(&client_, Uuid(), nullptr);
  check_outputs();
}

void Resumption::attach(const Status& amended) {
  const JobRecord& record = attempt_->seen;
  RS_CHECK(!has_ended(record.state), "only a running job is attached to");
  JobAnswer attached = answer(record, "attached");
  std::vector<std::string> differences = attempt_->changes;
  if (!amended.ok()) differences.push_back(report_of(amended).message);
  JobRecord wanted = record;
  apply_options(request_, attempt_->plan, &wanted);
  if (wanted.retry_for_ms != record.retry_for_ms) differences.emplace_back("another --retry-for");
  if (wanted.keep_state_ms != record.keep_state_ms) differences.emplace_back("another --keep-state");
  if (differences.empty()) return finish(std::move(attached));
  const std::string listed = absl::StrJoin(differences, "; ");
  // Only the client knows the paths that were typed, so the options cannot be spelled out here.
  const std::string update = absl::StrCat("rainstorm update ", job_, " ", quote_word(attempt_->plan.text),
                                          " with the same --file, --env and other options");
  if (command_ == Command::kResume)
    return finish(make_error(ErrorId::kNotResumable, absl::StrCat("job ", job_, " is running, so nothing was changed"),
                             {{"not applied", listed}, {"next", "run " + update + ", or stop the job first"}}));
  attached.warnings.push_back(
      absl::StrCat(job_, " is already running, so this was not applied: ", listed, ". To apply it, run ", update));
  finish(std::move(attached));
}

void Resumption::check_outputs() {
  const auto checked =
      attempt_->checking->run([this](Resolver* asked) { return check_outputs_remain(attempt_->plan, asked); });
  if (!checked) return;
  attempt_->checking.reset();
  if (!checked->ok()) return finish(*checked);
  if (attempt_->changes.empty()) return swap();
  remove_input_repairs(&attempt_->plan.graph);  // Their update is discarded.
  if (const Status same = host_.check_releases("resuming a job with changes"); !same.ok()) return finish(same);
  attempt_->creating.emplace(files(), &attempt_->plan, [this](const Status& status) {  // Creates an added quarantine.
    if (!status.ok()) return finish(status);
    store_plan();
  });
}

std::string Resumption::amended_name() const {
  JobRecord amended = attempt_->seen;
  amended.first_spec_amended = true;
  return spec_name(amended, amended.layout, attempt_->amended_spec);
}

void Resumption::store_plan() {
  RS_CHECK(!attempt_->changes.empty() && !attempt_->writing, "a plan is stored once, and only if it has changed");
  io::Random& random = host_.deps().random;
  attempt_->amended_spec = random_uuid(random.next(), random.next());
  attempt_->writing.emplace(files(), amended_name(), attempt_->amended_spec, attempt_->plan,
                            [this](const Status& status) {
                              if (!status.ok()) return finish(status);
                              swap();
                            });
}

// The record of a job that is retrying changes with each attempt of its task, which does not matter here.
void Resumption::swap() {
  const Attempt& attempt = *attempt_;
  const KnownJob* known = host_.jobs().resolve(job_);
  const bool same = known != nullptr && known->record.spec == attempt.seen.spec &&
                    known->record.secret == attempt.seen.secret &&
                    (is_resumable(known->record) || (is_retrying(known->record) && is_retrying(attempt.seen)) ||
                     (attempt.has_stopped_table && !has_ended(known->record.state)));
  if (!same) return remove_plan([this] { start_over(changed_meanwhile(job_)); });
  const auto refuse = [this](const Status& why) { remove_plan([this, why] { finish(why); }); };

  JobRecord next = known->record;
  next.secret = attempt.secret;
  apply_options(request_, attempt.plan, &next);
  std::optional<AmendedPlan> amended;
  if (attempt.writing) amended = {attempt.amended_spec, static_cast<uint32_t>(attempt.plan.processes.size())};
  const std::vector<Uuid> usable = usable_nodes(host_.nodes(), next);
  if (usable.empty()) return refuse(make_error(ErrorId::kNoQuorum, "this node is not a member of a cluster"));
  resume_job(&next, amended, usable, host_.process_counts(job_));
  if (const Status releases = host_.check_releases("this job"); !releases.ok() && needs_current_release(next))
    return refuse(releases);

  JobAnswer resumed = answer(next, "resumed");
  if (amended && has_repairs(attempt.plan.graph))
    resumed.warnings.emplace_back(
        "until the next update or rescale, failing rows still pass through the unfinished update");
  resumed.changes = attempt.changes;
  if (known->record.next && !next.next)
    resumed.warnings.push_back(absl::StrCat("the pending ", known->record.next->update ? "update" : "rescale", " of ",
                                            job_, " was discarded; repeat it if it is still wanted"));
  committing_ = host_.commit_and_watch(swap_record(next, known->revision), [this, resumed](const auto& revision) {
    if (revision.ok()) return finish(resumed);
    if (!is_conflict(revision.status())) return finish(revision.status());
    committing_ = host_.catch_up([this](const Status& status) { status.ok() ? swap() : finish(status); });
  });
}

// REQUIRES: no transaction that names the amended plan can still succeed.
void Resumption::remove_plan(std::function<void()> then) {
  if (!attempt_->writing) return then();
  calls_.remove(amended_name(), attempt_->amended_spec, [then = std::move(then)](const auto&) { then(); });
}

void Resumption::start_over(const Status& last_resort) {
  if (attempts_ == kMostResumeAttempts) return finish(last_resort);
  committing_ = host_.catch_up([this](const Status& status) {
    if (!status.ok()) return finish(status);
    starts_over_ = true;
    files().news();
  });
}
}  // namespace rs
