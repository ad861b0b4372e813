#include "node/views/view_places.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"
#include "io/real/lmdb.h"

namespace rs {
namespace {
StatusOr<std::optional<size_t>> process_of_views(const StatusOr<std::string>& plan) {
  RS_RETURN_IF_ERROR(plan.status());
  RS_ASSIGN_OR_RETURN(job, decode_job(*plan));
  const std::optional<TaskId> task = views_task(job.graph);
  for (size_t process = 0; task && process < job.processes.size(); ++process)
    if (std::ranges::count(job.processes[process], *task) > 0) return process;
  return std::nullopt;
}
}  // namespace

ViewPlaces::ViewPlaces(const Uuid& self, std::string folder, const KnownJobs* jobs, const files::Deps* files,
                       io::Directory* directory)
    : self_(self), folder_(std::move(folder)), jobs_(*jobs), files_(*files), directory_(*directory) {
  io::remove_lmdb_directory(folder_);
}

std::optional<StatusOr<ViewPlace>> ViewPlaces::find(const std::string& id_or_name) {
  const KnownJob* const known = jobs_.resolve(id_or_name);
  if (known == nullptr && !jobs_.complete())
    return make_error(ErrorId::kViewsAway, "this node does not know the jobs yet");
  if (known == nullptr)
    return make_error(ErrorId::kNoJob, "there is no job " + id_or_name,
                      {{"next", "rainstorm jobs lists their ids and names"}});
  const JobRecord& record = known->record;
  if (has_ended(record.state))
    return make_error(
        ErrorId::kViewsAway, absl::StrCat("job ", id_or_name, " has ended"),
        {{"next", "see rainstorm why " + record.id + "; a stopped job serves again after rainstorm resume"}});
  Plan& plan = plans_[record.id];
  if (plan.spec != record.spec) {
    plan = {record.spec};
    plan.reading = std::make_unique<WholeFile>(files_, spec_name(record), record.spec,
                                               [this, &plan](const StatusOr<std::string>& bytes) {
                                                 plan.process = process_of_views(bytes);
                                                 files_.news();
                                               });
    files_.news();
  }
  if (!plan.process) return std::nullopt;
  if (!plan.process->ok()) {
    plan.spec = {};
    return make_error(ErrorId::kViewsAway,
                      "could not read the job's plan: " + report_of(plan.process->status()).message);
  }
  const std::optional<size_t> process = **plan.process;
  if (!process || *process >= record.processes.size())
    return make_error(ErrorId::kNoView, absl::StrCat("job ", id_or_name, " serves no views"),
                      {{"next", "submit its script with --serve"}});
  return ViewPlace{record.id, record.processes[*process].node};
}

bool ViewPlaces::may_be_here(const std::string& job) {
  const KnownJob* const known = jobs_.find(job);
  if (known == nullptr || !runs_on(known->record, self_)) return false;
  const std::optional<StatusOr<ViewPlace>> place = find(job);
  return !place || !place->ok() || (*place)->node == self_;
}

// A task that has been replaced may still publish a file before it ends, so the folder is searched again and again.
void ViewPlaces::step() {
  const int64_t now_ns = files_.clock.now_ns();
  if (now_ns < sweep_ns_ && swept_at_ == jobs_.watched()) return;
  sweep_ns_ = now_ns + kSecond;
  swept_at_ = jobs_.watched();
  jobs_here_.clear();
  for (const std::string& name : directory_.list(folder_).value_or(std::vector<std::string>())) {
    const std::string job = name.substr(0, name.find('.'));  // The files beside a directory have a suffix.
    if (!may_be_here(job))
      io::remove_lmdb_directory(directory(name));
    else if (name == job)
      jobs_here_.insert(job);
  }
  std::erase_if(plans_, [this](const auto& plan) {
    const KnownJob* const known = jobs_.find(plan.first);
    return known == nullptr || has_ended(known->record.state);
  });
}
}  // namespace rs
