#include "node/jobs/job_api.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/layout_change.h"
#include "node/jobs/submission.h"

namespace rs {
namespace {
using Answer =
    std::shared_ptr<std::optional<StatusOr<JobAnswer>>>;  // shared with who answers: an operation may end first

Status no_job(const std::string& id) {
  const bool number = !id.empty() && id.find_first_not_of("0123456789") == std::string::npos;
  const std::string next = number ? "did you mean j" + id + "?" : "list the jobs with rainstorm jobs";
  return make_error(ErrorId::kNoJob, absl::StrCat("unknown job ", id), {{"next", next}});
}

class Operation final : public JobOperation {
 public:
  explicit Operation(Answer answer, std::unique_ptr<Submission> submission = nullptr,
                     std::unique_ptr<LayoutChange> change = nullptr)
      : answer_(std::move(answer)), submission_(std::move(submission)), change_(std::move(change)) {}
  std::optional<StatusOr<JobAnswer>> poll() override {
    if (submission_) submission_->step();
    return *answer_;
  }

 private:
  const Answer answer_;
  const std::unique_ptr<Submission> submission_;
  const std::unique_ptr<LayoutChange> change_;
};

// Of a job that this node does not know. Its record may be on its way here: whoever has just submitted it asks at once.
class NewsOfJob final : public JobOperation {
 public:
  NewsOfJob(JobApi* api, JobHost* host, JobOrder order)
      : api_(*api), host_(*host), order_(std::move(order)), until_ns_(host->deps().clock.now_ns() + kSecond) {}
  std::optional<StatusOr<JobAnswer>> poll() override {
    if (!known_ && host_.jobs().find(order_.job) != nullptr) known_ = api_.begin(order_);
    if (known_) return known_->poll();
    if (host_.deps().clock.now_ns() < until_ns_) return std::nullopt;
    return no_job(order_.job);
  }

 private:
  JobApi& api_;
  JobHost& host_;
  const JobOrder order_;
  const int64_t until_ns_;
  std::unique_ptr<JobOperation> known_;
};

// `so_far`: what a job that ends at once has done, for its record.
void stop(JobHost* host, const JobOrder& order, const JobTotals& so_far, const Answer& answer) {
  const KnownJob* known = host->jobs().find(order.job);
  if (known == nullptr) {  // it was removed meanwhile
    answer->emplace(no_job(order.job));
    return;
  }
  JobRecord next = known->record;
  if (!stop_job(&next, order.drain, host->deps().clock.wall_ns())) {
    answer->emplace(
        make_error(ErrorId::kJobEnded, absl::StrCat("job ", order.job, " has already ended or is stopping")));
    return;
  }
  if (!order.drain) next.totals = so_far;
  host->commit(swap_record(next, known->revision), [host, order, so_far, answer, next](const Status& status) {
    if (absl::IsFailedPrecondition(status)) return stop(host, order, so_far, answer);  // its record changed meanwhile
    if (status.ok()) {
      answer->emplace(JobAnswer{.jobs = {job_info(next, host->deps().clock.wall_ns())}});
    } else {
      answer->emplace(status);
    }
  });
}

Status check_drain(const JobHost& host, const ClusterNode& node) {
  if (node.state == ClusterNode::State::kLost)
    return make_error(ErrorId::kCannotDrain,
                      absl::StrCat(node.name, " is down, so its tasks are moved without a drain"),
                      {{"next", "rainstorm node ls"}});
  for (const ClusterNode& other : host.nodes())
    if (other.node != node.node && other.state != ClusterNode::State::kLost && !other.drained && !other.full)
      return Ok();
  return make_error(ErrorId::kCannotDrain, absl::StrCat("no other node can take over the tasks of ", node.name),
                    {{"next",
                      "see which nodes are drained or full with rainstorm status; undo a drain with rainstorm node "
                      "drain --undo NODE"}});
}

// By the records, so that the answer needs no leader.
JobAnswer tasks_assigned_to(const ClusterNode& node, const KnownJobs& jobs) {
  RS_CHECK(jobs.complete(), "a node is called empty only if all jobs are known");
  JobAnswer left;
  for (const auto& [id, job] : jobs.all())
    for (const Assignment& process : job.record.processes)
      if (process.node == node.node && !has_ended(job.record.state))
        left.tasks.push_back({.job = id, .node = node.name, .incarnation = process.incarnation.value});
  return left;
}

void drain_node(JobHost* host, const JobOrder& order, const JobHost::Answered& done) {
  const ClusterNode* node = host->node_named(order.node);
  if (node == nullptr)
    return done(make_error(ErrorId::kNoNode, "the cluster has no node " + order.node, {{"next", "rainstorm node ls"}}));
  if (const Status possible = check_drain(*host, *node); order.drain && !possible.ok()) return done(possible);
  host->commit(set_drained(node->node, order.drain), [host, drained = *node, done](const Status& status) {
    if (!status.ok()) return done(status);
    if (!host->jobs().complete())
      return done(
          make_error(ErrorId::kTimedOut, "this node has not loaded the list of jobs yet", {{"next", "try again"}}));
    done(tasks_assigned_to(drained, host->jobs()));
  });
}
}  // namespace

std::unique_ptr<JobOperation> JobApi::begin(const JobOrder& order) {
  if (!order.job.empty() && host_.jobs().find(order.job) == nullptr)
    return std::make_unique<NewsOfJob>(this, &host_, order);
  const Answer answer = std::make_shared<std::optional<StatusOr<JobAnswer>>>();
  const auto done = [answer](StatusOr<JobAnswer> given) { answer->emplace(std::move(given)); };
  switch (order.kind) {
    case JobOrder::Kind::kSubmit:
      return std::make_unique<Operation>(answer, std::make_unique<Submission>(&host_, order.request, done));
    case JobOrder::Kind::kStop:
      if (order.drain) {  // whoever sees the end of it writes the totals
        stop(&host_, order, {}, answer);
        break;
      }
      host_.ask({.kind = NodeQuestion::Kind::kList, .job = order.job}, "",
                [answer, &host = host_, order](const StatusOr<JobAnswer>& given) {
                  JobTotals so_far;  // nobody may know, and the job is stopped all the same
                  if (given.ok() && !given->jobs.empty()) {
                    const JobInfo& job = given->jobs.front();
                    so_far = {job.tuples_in, job.tuples_out, job.bytes_in, job.duplicates_rejected};
                  }
                  stop(&host, order, so_far, answer);
                });
      break;
    case JobOrder::Kind::kRescale:
      return std::make_unique<Operation>(answer, nullptr,
                                         std::make_unique<LayoutChange>(&host_, order.job, order.sizes, done));
    case JobOrder::Kind::kDrain:
      drain_node(&host_, order, done);
      break;
    case JobOrder::Kind::kKill:
      host_.ask({.kind = NodeQuestion::Kind::kKill, .pid = order.pid}, order.node, done);
      break;
    case JobOrder::Kind::kList:
    case JobOrder::Kind::kTasks: {
      const bool lists = order.kind == JobOrder::Kind::kList;
      const auto listed = [answer, &host = host_, order, lists](StatusOr<JobAnswer> given) {
        const KnownJob* known = host.jobs().find(order.job);
        if (lists && given.ok() && given->jobs.empty() && known != nullptr)  // it is news to the leader
          given->jobs.push_back(job_info(known->record, host.deps().clock.wall_ns()));
        answer->emplace(std::move(given));
      };
      host_.ask({.kind = lists ? NodeQuestion::Kind::kList : NodeQuestion::Kind::kTasks, .job = order.job}, "", listed);
    }
  }
  return std::make_unique<Operation>(answer);
}

bool JobApi::has_live_jobs() const {
  return std::ranges::any_of(host_.jobs().all(), [](const auto& job) {
    return job.second.record.endless && !has_ended(job.second.record.state);
  });
}
}  // namespace rs
