#include "node/views/view_statuses.h"

#include "base/time.h"

namespace rs {
int64_t ViewStatuses::step() {
  std::erase_if(jobs_, [this](const auto& job) { return !places_.jobs_here().contains(job.first); });
  if (places_.jobs_here().empty()) return kNever;
  const int64_t now_ns = host_.deps().clock.now_ns();
  if (now_ns < due_ns_) return due_ns_;
  due_ns_ = now_ns + kSecond;
  for (const std::string& id : places_.jobs_here()) {
    std::shared_ptr<Job>& job = jobs_[id];
    if (job == nullptr) job = std::make_shared<Job>();
    if (!job->is_asking) ask(id, job);
  }
  return host_.has_news() ? now_ns : due_ns_;
}

void ViewStatuses::ask(const std::string& id, const std::shared_ptr<Job>& job) {
  job->is_asking = true;
  const auto answered = [&deps = host_.deps(), views = places_.directory(id),
                         weak = std::weak_ptr(job)](const StatusOr<JobAnswer>& answer) {
    const std::shared_ptr<Job> asker = weak.lock();
    if (asker == nullptr) return;
    asker->is_asking = false;
    if (answer.ok() && !answer->jobs.empty())
      asker->file.write(views, answer->jobs.front(), deps.clock.wall_ns(), &deps.directory);
  };
  host_.ask({.kind = NodeQuestion::Kind::kList, .job = id}, "", answered);
}
}  // namespace rs
