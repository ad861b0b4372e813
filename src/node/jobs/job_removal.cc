#include "node/jobs/job_removal.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "control/job_life.h"
#include "node/jobs/job_answers.h"

namespace rs {
JobRemoval::JobRemoval(JobHost* host, std::string job, Done done)
    : host_(*host), job_(std::move(job)), done_(std::move(done)) {
  hide();
}

JobRemoval::~JobRemoval() { host_.forget(committing_); }

void JobRemoval::finish(StatusOr<JobAnswer> answer) {
  removed_.reset();
  done_(std::move(answer));
  host_.deps().files.news();
}

void JobRemoval::hide() {
  constexpr int64_t kDeletionPatienceNs = 5 * kSecond;
  const KnownJob* known = host_.jobs().resolve(job_);
  if (known == nullptr) return finish(no_job(job_));
  RS_CHECK(known->record.id == job_, "the caller has resolved the name");
  if (!has_ended(known->record.state))
    return finish(make_error(ErrorId::kJobRunning, absl::StrCat("job ", job_, " is still running"),
                             {{"next", absl::StrCat("stop it first with rainstorm stop ", job_)}}));
  JobRecord hidden = known->record;
  remove_job(&hidden);
  io::MetaTransaction transaction = swap_record(hidden, known->revision);
  JobInfo info = job_info(known->record, host_.deps().clock.wall_ns());
  info.resumable_until_wall_ns = 0;
  info.name = host_.jobs().names()[job_];
  if (!info.name.empty()) {
    const std::string key = name_key(info.name);
    transaction.compares.push_back({key, host_.jobs().alias(key).revision});
    transaction.writes.push_back({key, std::nullopt, {}});
  }
  committing_ = host_.commit_and_watch(std::move(transaction), [this, info](const StatusOr<io::Revision>& revision) {
    if (is_conflict(revision.status())) {
      committing_ = host_.catch_up([this](const Status& status) { status.ok() ? hide() : finish(status); });
      return;
    }
    if (!revision.ok()) return finish(revision.status());
    removed_ = JobAnswer{.jobs = {info}};
    until_ns_ = host_.deps().clock.now_ns() + kDeletionPatienceNs;
  });
}

void JobRemoval::step() {
  if (!removed_) return;
  const bool is_gone = host_.jobs().find(job_) == nullptr;
  if (!is_gone && host_.deps().clock.now_ns() < until_ns_) return;
  if (!is_gone) removed_->warnings.push_back(absl::StrCat("the state of ", job_, " is still being deleted"));
  finish(*std::move(removed_));
}
}  // namespace rs
