#include "node/jobs/plan_sweep.h"

#include <optional>
#include <utility>

#include "base/check.h"
#include "control/job_life.h"

namespace rs {
PlanSweep::PlanSweep(JobHost* host)
    : host_(*host),
      calls_(host->deps().files, kPlanSweepIntervalNs / kMillisecond),
      programs_(host),
      due_ns_(host->deps().clock.now_ns() + kPlanSweepIntervalNs) {}

PlanSweep::~PlanSweep() { forget_checks(); }

void PlanSweep::forget_checks() {
  for (const io::MetaCall call : std::exchange(checks_, {})) host_.forget(call);
}

void PlanSweep::step() {
  const int64_t now_ns = host_.deps().clock.now_ns();
  const bool has_had_jobs = host_.last_job() && host_.last_job()->first > 0;
  if (!listing_ && now_ns >= due_ns_ && has_had_jobs) {
    forget_checks();
    listing_ =
        files::make_operation(host_.deps().files, {.kind = FileOrder::Kind::kList, .name = std::string(kJobFolder)});
  }
  while (listing_) {
    const FileStep found = listing_->next();
    if (found.kind == FileStep::Kind::kNothing) return;
    if (found.kind == FileStep::Kind::kFile) remove_if_obsolete(found.file);
    if (found.kind != FileStep::Kind::kEnd) continue;
    listing_.reset();
    programs_.consider(std::exchange(program_files_, {}));
    due_ns_ = now_ns + kPlanSweepIntervalNs;
  }
}

// Only plans that are named by their id qualify. A submission stores the first plan before the record exists.
void PlanSweep::remove_if_obsolete(const FileInfo& file) {
  RS_CHECK(file.name.starts_with(kJobFolder), "the listing has this prefix");
  const std::string job = file.name.substr(kJobFolder.size(), file.name.rfind('/') - kJobFolder.size());
  const std::optional<Uuid> plan = parse_uuid(file.id);
  if (plan && file.name.starts_with(kProgramFolder)) program_files_[*plan] = file.name;
  if (!plan || file.name != spec_name(job, 0, *plan)) return;
  if (const KnownJob* known = host_.jobs().find(job); known != nullptr) {
    // A final job stays final, so even an outdated record is proof. The cleanup still needs the current plan.
    const JobRecord& record = known->record;
    if (has_ended(record.state) && !is_resumable(record) && *plan != record.spec)
      calls_.remove(file.name, *plan, [](const auto&) {});
    return;
  }
  // This node may lag, or be too old to read the record. Only the meta store can prove that there is none.
  io::MetaTransaction is_gone{{{job_key(job), io::Revision(0)}}, {{std::string(kSyncKey), "1", {}}}};
  checks_.push_back(host_.commit(std::move(is_gone), [this, name = file.name, id = *plan](const Status& status) {
    if (status.ok()) calls_.remove(name, id, [](const auto&) {});
  }));
}
}  // namespace rs
