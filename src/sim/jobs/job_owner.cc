#include "sim/jobs/job_owner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time.h"
#include "control/job_life.h"
#include "lifecycle/repair_plan.h"

namespace rs::sim {
namespace {
using Coverage = VersionedResult::Coverage;
using Fold = VersionedJob::Fold;

constexpr int64_t kOwnerPauseNs = 200 * kMillisecond;
constexpr int64_t kLongestStopNs = kSecond;

storage::Target file_named(const std::string& name) { return {storage::Target::Kind::kFile, name, derived_uuid(name)}; }

// The HyDFS file is named after its content.
UploadedFile rules_file(std::string_view rules) { return {"rules", std::string(rules), hash64(rules)}; }

bool is_refusal(const StatusOr<JobAnswer>& answer, ErrorId id) { return error_id(answer.status()) == id; }
}  // namespace

bool is_owned(const JobRecord& record) { return record.output == kOwnedOutput || record.sink == kViewScheme; }

JobOwner::JobOwner(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, Verdict* verdict)
    : workload_(workload),
      world_(*world),
      cluster_(*cluster),
      verdict_(*verdict),
      random_(world->seed, "job owner"),
      jobs_(world, cluster),
      storage_(world, cluster) {
  add_versioned_programs(world, &database_);
  draw_job();
  if (workload_.knob("repairs").high > 0) draw_repair();
  draw_actions();
  store_input();
}

// ------------------------------------------------------------------------------------------------ what is drawn

void JobOwner::draw_job() {
  endless_ = chance("live");
  brief_retention_ = endless_ && chance("brief_retention");
  if (chance("bad_lines")) flaw_ = random_.below(3) == 0 ? kLongKey : kBadKey;
  corrects_ = random_.coin();
  duration_ns_ = static_cast<int64_t>(knob("seconds")) * kSecond;
  database_.needed_at_start = random_.coin();
  output_ = {endless_ && random_.coin() ? storage::Target::Kind::kStream : storage::Target::Kind::kFile, kOwnedOutput};

  job_.source = endless_ ? "stream:numbered" : "hydfs:numbered";
  job_.sink = absl::StrCat(output_.kind == storage::Target::Kind::kStream ? "stream:" : "hydfs:", kOwnedOutput);
  job_.lines = numbered_lines(knob("lines"), flaw_, &random_);
  job_.fold = chance("operators") ? Fold::kOperator : random_.coin() ? Fold::kCount : Fold::kNone;
  job_.fold_tasks = random_.between(1, 2);
  for (uint64_t left = 1 + knob("updates"); left > 0; --left) {
    const uint64_t tasks = random_.between(job_.fold == Fold::kNone ? 1 : 0, 2);
    job_.versions.push_back({.filters = random_.coin(), .program_tasks = tasks});
  }

  request_.text = job_.text(1);
  request_.files = {rules_file(kStrictRules)};
  request_.emit_changes = job_.fold == Fold::kCount && (endless_ || random_.coin());
  if (!endless_ && duration_ns_ > 0)
    request_.rate = static_cast<double>(job_.lines.size()) * kSecond / static_cast<double>(duration_ns_);
  if (random_.coin()) request_.name = "mine";
  if (flaw_ == kLongKey) request_.max_line_bytes = kLineLimitBytes;
  request_.quarantine = random_.below(4) == 0;
  if (random_.coin()) request_.retry_for_ms = random_.between(1, 2'000);
  const bool quarantines = request_.quarantine || (!flaw_.empty() && !corrects_);
  if ((flaw_.empty() || !quarantines) && random_.below(4) == 0) request_.retry_for_ms = kRetryWithoutLimit;
  // Until a program has passed some line, only time can tell an outage from a bad line.
  if (quarantines && !database_.needed_at_start && workload_.knob("outages").high > 0)
    request_.retry_for_ms = 2 * workload_.knob("outage_ms").high;
  if (chance("abandons")) {
    removes_ = random_.coin();
    if (!removes_) request_.keep_state_ms = random_.between(1, kLongestStopNs / kMillisecond);
  }
}

// Two tasks count, so one of them can commit epochs that the other must receive again.
void JobOwner::draw_repair() {
  flaw_ = kBadKey;
  job_.lines = numbered_lines(knob("lines"), flaw_, &random_);
  job_.check = random_.coin() ? VersionedJob::Check::kFirst : VersionedJob::Check::kLast;
  job_.fold = Fold::kCount;
  job_.fold_tasks = 2;
  job_.versions = {{.filters = random_.coin()}, {.filters = random_.coin()}};
  request_.text = job_.text(1);
  request_.emit_changes = endless_ || random_.coin();
  request_.max_line_bytes = 0;
  request_.quarantine = false;
}

void JobOwner::draw_actions() {
  std::vector<Action> actions(job_.versions.size() - 1, Action::kUpdate);
  const bool repairs = job_.check != VersionedJob::Check::kNone;
  if (repairs && random_.below(4) > 0) actions.clear();  // Most updates wait for the failure.
  if (!actions.empty() && !repairs && job_.fold != Fold::kNone && random_.below(4) == 0)
    actions.push_back(Action::kIncompatibleUpdate);
  actions.insert(actions.end(), knob("stops"), Action::kStop);
  actions.insert(actions.end(), knob("outages"), Action::kOutage);
  if (!endless_ && chance("drains")) actions.push_back(Action::kDrain);
  for (const Action action : actions)
    actions_.insert(actions_.begin() + static_cast<std::ptrdiff_t>(random_.below(actions_.size() + 1)), action);
  gap_ns_ = std::max(duration_ns_, kOwnerPauseNs) / static_cast<int64_t>(actions_.size() + 1);
}

// An endless job gets its last line only after all updates.
void JobOwner::store_input() {
  FeedPlan input{.target = file_named("numbered"), .duration_ns = duration_ns_};
  (endless_ ? input.text : input.before) =
      absl::StrJoin(job_.lines.begin(), job_.lines.end() - (endless_ ? 1 : 0), "\n") + "\n";
  if (endless_) input.target.kind = storage::Target::Kind::kStream;
  if (brief_retention_) input.retention.bytes = input.text.size() / random_.between(3, 8);
  feeds_.emplace_back(input, &world_, &storage_, &verdict_);
  for (const std::string_view rules : {kStrictRules, kLenientRules})
    feeds_.emplace_back(FeedPlan{.target = file_named(std::string(rules)), .before = std::string(rules)}, &world_,
                        &storage_, &verdict_);
}

JobRequest JobOwner::submission(const std::string& request_id) const {
  JobRequest request = request_;
  request.request_id = request_id;
  return request;
}

bool JobOwner::needs_remedy() const {
  const bool is_stuck = record_->state == JobState::kFailed || is_retrying(*record_);
  return is_stuck && !flaw_.empty() && !remedied_ && !request_.quarantine;
}

// The options of a resume. Once they have been accepted, they must stay in force without being repeated.
JobRequest JobOwner::remedy() const {
  JobRequest request;
  request.skip_missing = overtaken_;
  if (!needs_remedy()) return request;
  request.quarantine = !corrects_;
  if (corrects_ && flaw_ == kBadKey) request.files = {rules_file(kLenientRules)};
  if (corrects_ && flaw_ == kLongKey) request.max_line_bytes = 4 * kLineLimitBytes;
  return request;
}

// ------------------------------------------------------------------------------------------------ the job's life

bool JobOwner::is_prepared() const { return std::ranges::all_of(feeds_, &Feed::is_prepared); }

// The two submissions have the same name, or else the second is a copy of the first.
void JobOwner::begin() {
  RS_CHECK(is_prepared() && phase_ == Phase::kSubmitting, "the job is submitted once its input exists");
  submit("first");
  storage_.later(random_.coin() ? 0 : static_cast<int64_t>(random_.below(kOwnerPauseNs)),
                 [this] { submit(request_.name.empty() ? "first" : "second"); });
}

void JobOwner::submit(const std::string& request_id) {
  jobs_.send({.kind = JobOrder::Kind::kSubmit, .request = submission(request_id)},
             [=, this](const StatusOr<JobAnswer>& answer) {
               last_answer_ = answer.status().ToString();
               if (!answer.ok()) return storage_.later(kOwnerPauseNs, [=, this] { submit(request_id); });
               read_record();
               if (!record_ || answer->jobs.size() != 1 || answer->jobs[0].id != record_->id)
                 return breach(Invariant::kOneJob, "a submission was answered with another job");
               ++counts_["submissions that " + answer->outcome];
               if (--submitters_ > 0) return;
               phase_ = Phase::kLiving;
               feeds_.front().begin();
               wait_up_to(gap_ns_);
             });
}

void JobOwner::read_record() {
  const io::MetaTable& table = cluster_.meta().table();
  if (std::exchange(looked_, table.revision()) == table.revision()) return;
  removed_ = record_ && !table.find(job_key(record_->id));
  for (const io::MetaEntry& entry : table.below(kRecordKeys)) {
    const JobRecord record = decode_record(entry.value).value();
    if (!is_owned(record)) continue;
    if (record_ && record_->id != record.id) return breach(Invariant::kOneJob, "it was started again as " + record.id);
    const std::optional<JobRecord> before = std::exchange(record_, record);
    if (before && before->state == JobState::kFinished && record.state != JobState::kFinished)
      return breach(Invariant::kResult, "it runs again after it has finished");
    if (!has_ended(record.state) || (before && before->ended_wall_ns == record.ended_wall_ns)) continue;
    judge_end();
    wait_up_to(random_.coin() ? kOwnerPauseNs / 10 : kLongestStopNs);
  }
  if (removed_ && !removes_) breach(Invariant::kReason, "its record is gone");
}

bool JobOwner::may_fail(const Status& why) const {
  const std::optional<ErrorId> id = error_id(why);
  if (id == ErrorId::kStreamExpired) return brief_retention_;
  if (id == ErrorId::kValueType) return job_.check != VersionedJob::Check::kNone;
  if (id == ErrorId::kLineTooLong) return flaw_ == kLongKey;
  return id == ErrorId::kProgramFailed && (flaw_ == kBadKey || outage_begun_);
}

void JobOwner::judge_end() {
  RS_CHECK(has_ended(record_->state), "the job has ended");
  if (record_->state == JobState::kCanceled && !stop_sent_) return breach(Invariant::kReason, "nobody stopped it");
  if (record_->state != JobState::kFailed) return;
  ++counts_["owned jobs that failed"];
  const bool expired = brief_retention_ && record_->reason.find("retention deleted lines") != std::string::npos;
  overtaken_ |= expired;
  const bool retries = request_.retry_for_ms.value_or(endless_ ? kRetryWithoutLimit : 0) == kRetryWithoutLimit;
  const bool flawed = !flaw_.empty() && !remedied_ && !request_.quarantine;
  if (!expired && !flawed && (!outage_begun_ || retries)) breach(Invariant::kReason, record_->reason);
}

void JobOwner::look() {
  read_record();
  if (busy_ || world_.clock.now_ns() < next_ns_) return;
  if (phase_ == Phase::kChecked) return look_for_files();
  if (phase_ == Phase::kEnded) {
    busy_ = true;
    return read(output_, [this](const std::string& output) {
      read({storage::Target::Kind::kFile, quarantine_name(record_->id)},
           [this, output](const std::string& quarantine) { check_result(output, quarantine); });
    });
  }
  if (phase_ != Phase::kLiving) return;
  if (removed_) {
    ++counts_["owned jobs that were removed"];
    phase_ = Phase::kEnded;
  } else if (record_->state == JobState::kFinished) {
    ask_after_end();
  } else if (needs_remedy() && job_.check != VersionedJob::Check::kNone) {
    repair();
  } else {
    has_ended(record_->state) || needs_remedy() ? tend_stopped() : tend_running();
  }
}

void JobOwner::tend_running() {
  if (!actions_.empty()) return act(actions_.front());
  if (record_->next || record_->state != JobState::kRunning) return;
  if (amended_ && record_->text != job_.text(version_)) {  // A resume with changes has discarded the update.
    --version_;
    return actions_.push_back(Action::kUpdate);
  }
  const bool awaits_repair = job_.check != VersionedJob::Check::kNone && version_ == 1;
  if (endless_ && feeds_.front().is_done() && !awaits_repair) finish_endless();
}

// An action stays at the front of the queue until its outcome is known.
void JobOwner::act(Action action) {
  const auto next_action = [this](const StatusOr<JobAnswer>& answer) {
    if (answer.ok() || is_refusal(answer, ErrorId::kJobEnded)) actions_.pop_front();
    wait_up_to(gap_ns_);
  };
  switch (action) {
    case Action::kStop:
      stop_sent_ = true;
      return order({.kind = JobOrder::Kind::kStop}, next_action);
    case Action::kDrain:
      drain_sent_ = true;
      return order({.kind = JobOrder::Kind::kStop, .drain = true}, next_action);
    case Action::kUpdate:
      return update(job_.text(version_ + 1), true);
    case Action::kIncompatibleUpdate:
      return update(absl::StrReplaceAll(job_.text(version_), {{"by 1", "by 2"}, {"by 3", "by 2"}}), false);
    case Action::kOutage:
      outage_begun_ = true;
      database_.away_until_ns = world_.clock.now_ns() + static_cast<int64_t>(knob("outage_ms")) * kMillisecond;
      ++counts_["outages of a database"];
      return next_action(JobAnswer{});
  }
}

void JobOwner::update(const std::string& text, bool compatible) {
  JobOrder change{.kind = JobOrder::Kind::kUpdate};
  change.request.text = text;
  order(change, [=, this](const StatusOr<JobAnswer>& answer) {
    const bool refused = is_refusal(answer, ErrorId::kUpdateRefused);
    if (!answer.ok() && !refused) return;
    if (refused == compatible) return breach(Invariant::kReason, absl::StrCat("update to ", text, ": ", last_answer_));
    ++counts_[refused ? "updates that were refused" : "updates"];
    if (compatible) ++version_;
    actions_.pop_front();
    wait_up_to(random_.coin() ? 1 : gap_ns_);
  });
}

// The job is drained only after its output has caught up, so a lost timer keeps it from ending.
void JobOwner::finish_endless() {
  if (!std::exchange(last_line_sent_, true)) return feeds_.front().extend(job_.lines.back() + "\n");
  busy_ = true;
  read(output_, [this](const std::string& output) {
    busy_ = false;
    last_answer_ = "its output has not caught up";
    next_ns_ = world_.clock.now_ns() + kOwnerPauseNs;
    if (has_caught_up(job_, output)) order({.kind = JobOrder::Kind::kStop, .drain = true}, [](const auto&) {});
  });
}

// An update that was requested while the job still ran is repeated. Once one has repaired the job, it must not fail.
void JobOwner::repair() {
  std::erase(actions_, Action::kUpdate);
  version_ = 2;
  JobOrder change{.kind = JobOrder::Kind::kUpdate};
  change.request.text = job_.text(version_);
  order(change, [this](const StatusOr<JobAnswer>& answer) {
    if (is_refusal(answer, ErrorId::kUpdateRefused)) return breach(Invariant::kReason, last_answer_);
    const auto repairs = [](const std::string& warning) { return warning.starts_with(kRepairWarning); };
    if (!answer.ok() || std::ranges::none_of(answer->warnings, repairs)) return;
    ++counts_["repairs"];
    remedied_ = true;
  });
}

// A resume races with a copy of itself, with `jobs rm`, or with the expiry of the state.
void JobOwner::tend_stopped() {
  const JobOrder resume{.kind = JobOrder::Kind::kResume, .request = remedy(), .job = record_->id};
  const bool remedies = needs_remedy();
  amended_ |= remedies || overtaken_;
  const bool plain = !amended_ && !removes_ && request_.keep_state_ms == 0;
  if (plain && !request_.name.empty() && job_.versions.size() == 1 && random_.coin())
    return order({.kind = JobOrder::Kind::kSubmit, .request = submission(absl::StrCat("again ", random_.next()))},
                 [this](const StatusOr<JobAnswer>& answer) {
                   if (answer.ok()) ++counts_["submissions that " + answer->outcome];
                 });
  if (removes_ || random_.below(4) == 0)
    storage_.later(static_cast<int64_t>(random_.below(kOwnerPauseNs / 10)), [this, resume] {
      jobs_.send(removes_ ? JobOrder{.kind = JobOrder::Kind::kRemove, .job = resume.job} : resume, [](const auto&) {});
    });
  order(resume, [this, remedies, ended_ns = record_->ended_wall_ns](const StatusOr<JobAnswer>& answer) {
    if (answer.ok()) ++counts_["resumes"];
    remedied_ |= answer.ok() && remedies;
    const bool still_stopped = has_ended(record_->state) && record_->ended_wall_ns == ended_ns;
    const int64_t expires_ns = ended_ns + static_cast<int64_t>(request_.keep_state_ms) * kMillisecond;
    const bool expired = request_.keep_state_ms > 0 && world_.clock.wall_ns() >= expires_ns;
    if (!is_refusal(answer, ErrorId::kNotResumable) || !still_stopped || !expired) return;
    ++counts_["owned jobs that expired"];
    phase_ = Phase::kEnded;
  });
}

// A finished job is final, whoever asks.
void JobOwner::ask_after_end() {
  const bool by_name = !request_.name.empty() && job_.versions.size() == 1 && flaw_.empty();
  JobOrder again{.kind = JobOrder::Kind::kResume};
  if (by_name) again = {.kind = JobOrder::Kind::kSubmit, .request = submission("after the end")};
  order(again, [this, by_name](const StatusOr<JobAnswer>& answer) {
    if (by_name ? !answer.ok() || answer->outcome != "finished" : !is_refusal(answer, ErrorId::kNotResumable)) return;
    order({.kind = JobOrder::Kind::kList}, [this](const StatusOr<JobAnswer>& listed) {
      if (!listed.ok() || listed->jobs.at(0).state != "FINISHED") return;
      partial_ = listed->jobs[0].partial;
      phase_ = Phase::kEnded;
    });
  });
}

void JobOwner::check_result(const std::string& output, const std::string& quarantine) {
  RS_CHECK(phase_ == Phase::kEnded && busy_, "the result is checked once");
  const bool finished = record_->state == JobState::kFinished;
  if (partial_ && !drain_sent_) breach(Invariant::kResult, "its result is called partial, but nobody drained it early");
  if (partial_) ++counts_["partial results"];
  if (!quarantine.empty()) ++counts_["owned jobs with quarantined lines"];
  if (overtaken_ && finished) ++counts_["owned jobs that skipped input"];
  const Coverage coverage = !finished || overtaken_ ? Coverage::kSome : partial_ ? Coverage::kPrefix : Coverage::kAll;
  const std::string wrong = wrong_result(job_, {output, quarantine, coverage, finished, endless_ ? version_ : 1});
  if (!wrong.empty()) breach(Invariant::kResult, wrong);
  phase_ = Phase::kChecked;
  busy_ = false;
}

void JobOwner::look_for_files() {
  busy_ = true;
  storage_.insist(storage::ListFiles{absl::StrCat(std::string(kJobFolder), record_->id, "/")},
                  [this](const StatusOr<storage::Reply>& reply) {
                    busy_ = false;
                    next_ns_ = world_.clock.now_ns() + kOwnerPauseNs;
                    if (!reply.ok()) return;
                    for (const storage::FileChange& file : std::get<storage::FileChanges>(*reply).files) {
                      last_answer_ = file.name + " stays";
                      if (file.name != quarantine_name(record_->id)) return;
                    }
                    phase_ = Phase::kDone;
                  });
}

std::string JobOwner::waits_for() const {
  if (phase_ == Phase::kDone) return "";
  return absl::StrCat(record_ ? record_->id : "no job", ", ", job_.text(version_), ": ", record_ ? record_->reason : "",
                      "; in phase ", static_cast<int>(phase_), " with ", actions_.size(),
                      " actions left; last answer: ", last_answer_);
}

// ------------------------------------------------------------------------------------------------ requests

void JobOwner::order(JobOrder order, const Answered& answered) {
  RS_CHECK(!busy_ && record_, "the owner has one order under way, about a job that exists");
  busy_ = true;
  if (order.kind != JobOrder::Kind::kSubmit)
    order.job = request_.name.empty() || random_.coin() ? record_->id : request_.name;
  jobs_.send(std::move(order), [this, answered](const StatusOr<JobAnswer>& answer) {
    busy_ = false;
    last_answer_ = answer.status().ToString();
    if (!answer.ok()) wait_up_to(kOwnerPauseNs);
    read_record();
    answered(answer);
  });
}

void JobOwner::read(const storage::Target& target, const std::function<void(std::string)>& done) {
  storage_.read_all(target, [this, done](const StatusOr<std::string>& text) {
    text.ok() ? done(*text) : breach(Invariant::kResult, text.status().ToString());
  });
}

void JobOwner::wait_up_to(int64_t ns) {
  RS_CHECK(ns > 0, "there is a time to draw");
  next_ns_ = world_.clock.now_ns() + static_cast<int64_t>(random_.below(static_cast<uint64_t>(ns)));
}

void JobOwner::breach(Invariant invariant, const std::string& what) {
  verdict_.breach(invariant, absl::StrCat(record_ ? record_->id : "no job", ", ", job_.text(version_), ": ", what));
}
}  // namespace rs::sim
