// For tests: jobs that are values in a list. Each submission makes one, which a test then moves on itself. All on the
// loop of the node; a test changes it between calls.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/job_service.h"
#include "base/error.h"

namespace rs {
class FakeJobs final : public JobService {
 public:
  std::unique_ptr<JobOperation> begin(const JobOrder& order) override {
    orders.push_back(order);
    return std::make_unique<Operation>(*this, failure.ok() ? answer(order) : failure);
  }

  std::vector<JobInfo> failed_jobs() const override {
    std::vector<JobInfo> failed = jobs;
    std::erase_if(failed, [](const JobInfo& job) { return job.state != "FAILED"; });
    return failed;
  }

  // One that runs, and its only task.
  JobInfo& add(const JobRequest& request) {
    JobInfo job;
    job.id = "j" + std::to_string(jobs.size() + 1);
    job.text = request.text;
    job.name = request.name;
    job.state = "RUNNING";
    job.delivery = request.exactly_once ? "exactly-once" : "at-least-once";
    job.output = output.empty() ? ".jobs/" + job.id + "/output" : output;
    job.submitted_wall_ns = 1'700'000'000'000'000'000;
    job.tasks = 1;
    tasks.push_back({job.id, 1, 1, "n1", 4711, "grep -i science", "jobs/" + job.id + "/1.1.log", "running", 1, 99.5});
    jobs.push_back(std::move(job));
    on_submit(&jobs.back());
    return jobs.back();
  }

  std::vector<JobInfo> jobs;
  std::vector<JobTask> tasks;
  std::optional<JobMetrics> metrics;  // Of every job.
  std::vector<JobOrder> orders;
  std::string output;                          // of each new job; empty: a file of its own
  Status failure;                              // what everything ends with
  int slow = 0;                                // so many times nothing, before each answer
  std::vector<std::string> changes, warnings;  // These are reported by every update, and by every new job.
  bool deduplicates = false;  // A repeated request id starts no job. It is off because most tests use a constant id.
  std::function<void(JobInfo*)> on_submit = [](JobInfo*) {};
  std::function<void()> on_list = [] {};  // somebody asks for a job, or for all: time goes on
  std::function<void()> on_tasks = [] {};
  std::function<void()> wake = [] {};

 private:
  struct Operation final : JobOperation {
    Operation(FakeJobs& all, StatusOr<JobAnswer> answer) : all(all), answer(std::move(answer)), waits(all.slow) {}
    std::optional<StatusOr<JobAnswer>> poll() override {
      if (waits-- > 0) return all.wake(), std::nullopt;
      return answer;
    }
    FakeJobs& all;
    StatusOr<JobAnswer> answer;
    int waits;
  };

  JobInfo* find(const std::string& id) {
    for (JobInfo& job : jobs)
      if (job.id == id || (!id.empty() && job.name == id)) return &job;
    return nullptr;
  }

  StatusOr<JobAnswer> answer(const JobOrder& order) {
    using Kind = JobOrder::Kind;
    if (order.kind == Kind::kSubmit) return submit(order.request);
    if (order.kind == Kind::kKill) return kill(order);
    if (order.kind == Kind::kList) on_list();
    if (order.kind == Kind::kTasks) on_tasks();
    if (order.kind == Kind::kDrain) return JobAnswer{{}, tasks};
    JobInfo* const job = find(order.job);
    if (!order.job.empty() && job == nullptr)
      return make_error(ErrorId::kNoJob, "unknown job " + order.job, {{"next", "rainstorm jobs"}});
    if (order.kind == Kind::kStop) return stop(job, order.drain);
    if (order.kind == Kind::kRescale) return JobAnswer{{*job}, {}};
    if (order.kind == Kind::kResume) return resume(job);
    if (order.kind == Kind::kUpdate) return update(job, order.request);
    if (order.kind == Kind::kRemove) return remove(*job);
    if (order.kind == Kind::kMetrics) return JobAnswer{.jobs = {*job}, .metrics = metrics};
    JobAnswer all;
    if (order.kind == Kind::kList) all.jobs = job ? std::vector<JobInfo>{*job} : jobs;
    for (const JobTask& task : tasks)
      if (order.kind == Kind::kTasks && (job == nullptr || task.job == job->id)) all.tasks.push_back(task);
    return all;
  }

  StatusOr<JobAnswer> submit(const JobRequest& request) {
    if (const auto repeated = requests_.find(request.request_id); repeated != requests_.end())
      return JobAnswer{.jobs = {*find(repeated->second)}, .outcome = "started"};
    JobInfo* const named = find(request.name);
    if (named != nullptr && request.fresh) named->name.clear();
    if (named == nullptr || request.fresh) {
      const JobInfo& job = add(request);
      if (deduplicates) requests_[request.request_id] = job.id;
      return JobAnswer{.jobs = {job}, .outcome = "started", .warnings = warnings};
    }
    if (named->resumable_until_wall_ns != 0) return resume(named);
    return JobAnswer{.jobs = {*named}, .outcome = named->state == "FINISHED" ? "finished" : "attached"};
  }

  static StatusOr<JobAnswer> resume(JobInfo* job) {
    if (job->resumable_until_wall_ns == 0) return make_error(ErrorId::kNotResumable, job->id + " cannot be resumed");
    job->state = "RUNNING";
    job->ended_wall_ns = job->resumable_until_wall_ns = 0;
    return JobAnswer{.jobs = {*job}, .outcome = "resumed"};
  }

  StatusOr<JobAnswer> update(JobInfo* job, const JobRequest& request) const {
    job->text = request.text;
    job->changing = !changes.empty();
    return JobAnswer{.jobs = {*job}, .changes = changes};
  }

  StatusOr<JobAnswer> remove(const JobInfo& job) {
    if (job.ended_wall_ns == 0) return make_error(ErrorId::kJobRunning, job.id + " is still running");
    const JobAnswer removed{.jobs = {job}};
    std::erase_if(jobs, [&removed](const JobInfo& each) { return each.id == removed.jobs[0].id; });
    return removed;
  }

  static StatusOr<JobAnswer> stop(JobInfo* job, bool drain) {
    if (job->ended_wall_ns != 0) return make_error(ErrorId::kJobEnded, job->id + " has ended already");
    job->state = drain ? "DRAINING" : "CANCELED";
    if (!drain) job->ended_wall_ns = job->submitted_wall_ns + 2'000'000'000;
    return JobAnswer{{*job}, {}};
  }

  StatusOr<JobAnswer> kill(const JobOrder& order) {
    for (JobTask& task : tasks) {
      if (task.node != order.node || task.pid != order.pid) continue;
      const JobAnswer killed{{}, {task}};
      ++task.pid;
      ++task.incarnation;
      return killed;
    }
    return make_error(ErrorId::kNoTask, "no task runs as process " + std::to_string(order.pid) + " on " + order.node,
                      {{"next", "rainstorm tasks"}});
  }

  std::map<std::string, std::string> requests_;  // Maps a request id to the job that it started.
};
}  // namespace rs
