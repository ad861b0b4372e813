#include "node/jobs/layout_change.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "control/layout.h"
#include "node/jobs/job_answers.h"

namespace rs {
LayoutChange::LayoutChange(JobHost* host, std::string job, Sizes sizes, Done done, io::Revision term)
    : host_(*host),
      job_(std::move(job)),
      sizes_(std::move(sizes)),
      done_(std::move(done)),
      term_(term),
      calls_(host->deps().files, files::kJobPatienceMs) {
  begin();
}

LayoutChange::~LayoutChange() { host_.forget(committing_); }

void LayoutChange::finish(StatusOr<JobAnswer> answer) {
  done_(std::move(answer));
  host_.deps().files.news();
}

// A layout that was asked for and not reached is changed further, so that several stages change at once.
void LayoutChange::begin() {
  const KnownJob* known = host_.jobs().find(job_);
  if (known == nullptr || known->record.state != JobState::kRunning || stops_for_snapshot(known->record))
    return finish(make_error(ErrorId::kJobEnded, absl::StrCat("job ", job_, " has already ended or is stopping")));
  seen_ = known->record;
  const bool goes_on = seen_.next.has_value();
  if (goes_on && seen_.next->update)  // The update may give the stages other numbers.
    return finish(make_error(ErrorId::kBadParallel, absl::StrCat("job ", job_, " is being updated"),
                             {{"next", "repeat the command when the update has taken effect"}}));
  const Uuid spec = goes_on ? seen_.next->spec : seen_.spec;
  const std::string name = goes_on ? spec_name(seen_.id, seen_.layout + 1, spec) : spec_name(seen_);
  reading_ = std::make_unique<WholeFile>(host_.deps().files, name, spec, [this](auto bytes) {
    const StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
    if (const Status status = job.ok() ? plan(*job) : job.status(); !status.ok()) return finish(status);
    outputs_.emplace(host_.deps().files, &planned_, [this](const Status& status) {
      if (!status.ok()) return finish(status);
      write();
    });
  });
}

Status LayoutChange::plan(const SubmittedJob& job) {
  planned_ = job;
  for (const auto& [stage, tasks] : sizes_) {
    RS_ASSIGN_OR_RETURN(next, with_tasks(planned_, stage, tasks, seen_.output));
    planned_ = std::move(next);
  }
  planned_.former = seen_.next ? job.former : group_sizes(job.graph);  // a layout that never ran has no logs
  planned_.former_circuits = seen_.next ? job.former_circuits : std::vector<uint32_t>();
  planned_.origins.clear();
  const size_t sources = planned_.graph.sources.size(), former_sources = planned_.former.at(0);
  if (sources != former_sources) {
    RS_RETURN_IF_ERROR(host_.check_releases("rescaling source tasks", kLevel040));
    planned_.is_numbered = true;
    planned_.source_layouts.resize(former_sources, 1);
    planned_.source_layouts.resize(std::max(sources, former_sources), seen_.layout + 1);
  }
  return check_layout_size(planned_, job, host_.living().size());
}

void LayoutChange::write() {
  io::Random& random = host_.deps().random;
  next_ = {random_uuid(random.next(), random.next()), static_cast<uint32_t>(planned_.processes.size())};
  const auto sources = static_cast<uint32_t>(planned_.graph.sources.size());
  if (sources < planned_.former.at(0) && host_.cluster_level() >= kTemporalLevel) next_.remaining_sources = sources;
  hydfs::WriterOptions options{
      .name = spec_name(seen_.id, seen_.layout + 1, next_.spec), .file = next_.spec, .creates = true};
  options.writer = random_uuid(random.next(), random.next());
  writer_.emplace(&host_.deps().files.fs.caller(), options, [this] {
    if (!writer_ || writer_->status().ok()) return;
    const ErrorReport why = report_of(writer_->status());
    finish(make_error(error_id(writer_->status()).value_or(ErrorId::kFsTimedOut),
                      job_ + " was not rescaled: the new layout could not be stored",
                      {{"why", why.message}, {"next", "repeat the command; there is no upload to settle"}}));
  });
  writer_->append({std::make_shared<const std::string>(encode_job(planned_))}, "",
                  [this](const StatusOr<hydfs::Written>& written) {
                    if (written.ok()) ask();
                  });
}

// The record changes with each process that is replaced, which does not matter here.
void LayoutChange::ask() {
  const KnownJob* known = host_.jobs().find(job_);
  const bool same = known != nullptr && known->record.spec == seen_.spec && known->record.next == seen_.next;
  JobRecord next = same ? known->record : seen_;
  if (!same || !change_layout(&next, next_)) return give_up();
  io::MetaTransaction swap = swap_record(next, known->revision);
  if (term_.value != 0) swap = while_leading(term_, std::move(swap));
  committing_ = host_.commit(std::move(swap), [this, next](const Status& status) {
    if (absl::IsFailedPrecondition(status)) return ask();
    if (!status.ok()) return finish(status);
    finish(JobAnswer{.jobs = {job_info(next, host_.deps().clock.wall_ns())}});
  });
}

// Nobody will read what was written. Of a job that goes on it would go with the job.
void LayoutChange::give_up() {
  calls_.remove(spec_name(seen_.id, seen_.layout + 1, next_.spec), next_.spec, [this](const auto&) {
    finish(
        make_error(ErrorId::kJobEnded, absl::StrCat("job ", job_, " ended or was changed during the rescale"),
                   {{"next", absl::StrCat("check rainstorm jobs ", job_, ", and try again if it is still running")}}));
  });
}
}  // namespace rs
