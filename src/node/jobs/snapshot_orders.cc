#include "node/jobs/snapshot_orders.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"
#include "control/job_life.h"
#include "lifecycle/restored_job.h"
#include "node/jobs/task_stores.h"

namespace rs {
namespace {
Status check_allows_snapshot(const JobHost& host, const std::string& job) {
  const KnownJob* const known = host.jobs().find(job);
  if (known == nullptr) return no_job(job);
  RS_RETURN_IF_ERROR(host.check_releases("a snapshot", kLevel040));
  const JobRecord& record = known->record;
  if (record.state == JobState::kRunning || (has_stopped_for_snapshot(record) && is_resumable(record))) return Ok();
  if (is_resumable(record))
    return snapshot_refused(job + " did not stop between two epochs", "resume it, and take the snapshot while it runs");
  return snapshot_refused(job + " has ended or is draining, so there is nothing to continue", "rainstorm jobs " + job);
}
}  // namespace

TaskLogListing::TaskLogListing(JobHost* host, const std::string& job, JobHost::Answered done)
    : host_(*host), done_(std::move(done)), until_ns_(host->deps().clock.now_ns() + 15 * kSecond) {
  if (const Status allowed = check_allows_snapshot(host_, job); !allowed.ok()) {
    finish(allowed);
    return;
  }
  record_ = host_.jobs().find(job)->record;
  found_ = {.plan = spec_name(record_), .begins_behind = record_.begins_behind.value};
  found_.is_loading = record_.loads_from != Uuid();
  if (found_.is_loading) {
    finish(JobAnswer{.logs = found_});
    return;
  }
  if (has_ended(record_.state)) {
    *committed_ = UINT64_MAX;
  } else {
    host_.ask(
        {.kind = NodeQuestion::Kind::kCommitted, .job = job}, "",
        [to = committed_](const StatusOr<JobAnswer>& given) { *to = given.ok() ? given->committed.value_or(0) : 0; });
  }
  reading_ = std::make_unique<WholeFile>(host_.deps().files, found_.plan, record_.spec, [this](const auto& bytes) {
    const StatusOr<SubmittedJob> plan = bytes.ok() ? decode_job(*bytes) : bytes.status();
    plan.ok() ? list(*plan) : finish(plan.status());
  });
}

void TaskLogListing::list(const SubmittedJob& job) {
  RS_CHECK(chains_.empty(), "the plan is read once");
  for (size_t process = 0; process < std::min(job.processes.size(), record_.processes.size()); ++process) {
    for (const TaskId task : job.processes[process]) {
      if (!has_copied_log(job.graph, task)) continue;
      chains_.push_back(std::make_unique<files::LogChain>(
          host_.deps().files,
          files::LogChainOptions{log_name(job, record_.layout, task), record_.processes[process].incarnation},
          files::LogEvents{.failed = [this](const Status& why) { finish(why); }}));
      chains_.back()->list([this, task](const std::vector<files::LogFile>& parts, uint64_t needed) {
        JobTaskLogs::Log& log = found_.logs.emplace_back(JobTaskLogs::Log{task.value, needed, {}});
        for (const files::LogFile& part : parts) log.files.push_back({part.name, uuid_text(part.id), part.first});
        host_.deps().files.news();
      });
    }
  }
  host_.deps().files.news();
}

void TaskLogListing::step() {
  if (!chains_.empty() && found_.logs.size() == chains_.size() && *committed_)
    return finish(JobAnswer{.logs = found_, .committed = *committed_});
  if (host_.deps().clock.now_ns() >= until_ns_)
    finish(make_error(ErrorId::kFsTimedOut, "the logs of " + record_.id + " could not be listed in time",
                      {{"next", "rainstorm status"}}));
}

void TaskLogListing::finish(StatusOr<JobAnswer> answer) {
  if (!done_) return;
  std::exchange(done_, nullptr)(std::move(answer));
  host_.deps().files.news();
}

void stop_for_snapshot(JobHost* host, const std::string& job, const JobHost::Answered& done) {
  if (const Status allowed = check_allows_snapshot(*host, job); !allowed.ok()) return done(allowed);
  const KnownJob& known = *host->jobs().find(job);
  JobRecord next = known.record;
  const JobAnswer answer{.jobs = {job_info(next, host->deps().clock.wall_ns())}};
  if (has_ended(next.state) || stops_for_snapshot(next)) return done(answer);
  if (next.next)
    return done(
        snapshot_refused(job + " is being rescaled or updated", "repeat the command when that has taken effect"));
  RS_CHECK(change_layout(&next, {next.spec, static_cast<uint32_t>(next.processes.size())}), "the job runs");
  host->commit(swap_record(next, known.revision), [host, job, done, answer](const Status& status) {
    if (is_conflict(status)) return stop_for_snapshot(host, job, done);
    status.ok() ? done(answer) : done(status);
  });
}

Status check_not_handed_over(const JobRecord& record) {
  if (!has_stopped_for_snapshot(record)) return Ok();
  return snapshot_refused(
      record.id + " was stopped for a snapshot, and another job may be continuing from that",
      "use submit --from-snapshot; or, if no job has done so, rainstorm resume --force " + record.id);
}

uint64_t committed_epoch(const std::vector<const ProcessReport*>& reports) {
  uint64_t least = UINT64_MAX;
  for (const ProcessReport* report : reports) {
    if (report == nullptr) return 0;
    if (report->state != ProcessReport::State::kFinished) least = std::min(least, report->epoch.value);
  }
  return least;
}
}  // namespace rs
