#include "node/jobs/job_api.h"

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "control/job_life.h"
#include "control/node_releases.h"
#include "control/release_level.h"
#include "control/released/required_level.h"
#include "node/jobs/admission.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/job_removal.h"
#include "node/jobs/job_update.h"
#include "node/jobs/layout_change.h"
#include "node/jobs/resumption.h"
#include "node/jobs/snapshot_orders.h"

namespace rs {
namespace {
using Answer =
    std::shared_ptr<std::optional<StatusOr<JobAnswer>>>;  // shared with who answers: an operation may end first

// Adds the names, the submitters, the queries and the facts of the jobs to an answer. Only the node that was asked
// needs to know them.
class Operation final : public JobOperation {
 public:
  // `step` owns whatever does the work.
  Operation(const JobHost& host, Answer answer, std::function<void()> step)
      : host_(host), answer_(std::move(answer)), step_(std::move(step)) {}
  std::optional<StatusOr<JobAnswer>> poll() override {
    if (!*answer_) step_();
    if (!*answer_ || !(*answer_)->ok()) return *answer_;
    const std::map<std::string, std::string> names = host_.jobs().names();
    for (JobInfo& job : (**answer_)->jobs) {
      if (const auto name = names.find(job.id); name != names.end()) job.name = name->second;
      if (const KnownJob* known = host_.jobs().find(job.id)) {
        const JobRecord& record = known->record;
        job.submitted_by = record.submitted_by;
        job.sql = record.sql;
        job.facts = record.facts;
        if ((record.layout > 1 || record.first_spec_amended) && (!has_ended(record.state) || is_resumable(record)))
          job.plan_file = spec_name(record);
      }
    }
    return *answer_;
  }

 private:
  const JobHost& host_;
  const Answer answer_;
  const std::function<void()> step_;
};

template <class Work>
std::unique_ptr<JobOperation> stepped(const JobHost& host, const Answer& answer, const std::shared_ptr<Work>& work) {
  return std::make_unique<Operation>(host, answer, [work] { work->step(); });
}

// Starts the work once this node has every earlier change of a job, so that `stop` and `resume` can go to different
// nodes. The callback holds the work weakly, because the operation may end first.
template <class Work, class... Arguments>
std::unique_ptr<JobOperation> after_catching_up(JobHost* host, const Answer& answer, Arguments... arguments) {
  const auto work = std::make_shared<std::optional<Work>>();
  host->catch_up([host, answer, weak = std::weak_ptr(work), arguments...](const Status& status) {
    const auto done = [answer](StatusOr<JobAnswer> given) { answer->emplace(std::move(given)); };
    if (!status.ok()) return done(status);
    if (const auto wanted = weak.lock()) wanted->emplace(host, arguments..., done);
  });
  return std::make_unique<Operation>(*host, answer, [work] {
    if (*work) (*work)->step();
  });
}

// Of a job that this node does not know. Its record may be on its way here: whoever has just submitted it asks at once.
class NewsOfJob final : public JobOperation {
 public:
  NewsOfJob(JobApi* api, JobHost* host, JobOrder order)
      : api_(*api), host_(*host), order_(std::move(order)), until_ns_(host->deps().clock.now_ns() + kSecond) {}
  std::optional<StatusOr<JobAnswer>> poll() override {
    if (!known_ && host_.jobs().resolve(order_.job) != nullptr) known_ = api_.begin(order_);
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
void stop(JobHost* host, const JobOrder& order, const JobTotals& so_far, const Answer& answer, bool caught_up = false) {
  const KnownJob* known = host->jobs().find(order.job);
  if (known == nullptr) {  // it was removed meanwhile
    answer->emplace(no_job(order.job));
    return;
  }
  if (is_resumable(known->record) && !caught_up) {  // Another node may just have resumed it.
    host->catch_up([host, order, so_far, answer](const Status&) { stop(host, order, so_far, answer, true); });
    return;
  }
  if (order.drain && has_written_tables(known->record)) {
    answer->emplace(make_error(ErrorId::kWrittenRowsLost,
                               "--drain would discard the rows that clients have written to the tables of " + order.job,
                               {{"next", "stop it without --drain, or first send DROP TABLE for these tables"}}));
    return;
  }
  JobRecord next = known->record;
  if (!stop_job(&next, order.drain, host->deps().clock.wall_ns())) {
    answer->emplace(make_error(ErrorId::kJobEnded, absl::StrCat("job ", order.job, " has already ended or is stopping"),
                               {{"next", order.drain && is_resumable(known->record) ? "resume it, and then drain it"
                                                                                    : "rainstorm jobs " + order.job}}));
    return;
  }
  JobAnswer stopped;
  if (!order.drain) {
    next.totals = so_far;
    keep_state(known->record, !older_nodes(host->nodes()).empty(), &next);
    if (!is_resumable(next))
      stopped.warnings.push_back(order.job + " cannot be resumed, because some nodes run an older release");
  }
  stopped.jobs = {job_info(next, host->deps().clock.wall_ns())};
  host->commit(swap_record(next, known->revision), [host, order, so_far, answer, stopped](const Status& status) {
    if (absl::IsFailedPrecondition(status)) return stop(host, order, so_far, answer);  // its record changed meanwhile
    if (status.ok()) {
      answer->emplace(stopped);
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

void list_jobs(JobHost* host, const JobOrder& order, const JobHost::Answered& done) {
  const auto kind = order.kind == JobOrder::Kind::kMetrics ? NodeQuestion::Kind::kMetrics : NodeQuestion::Kind::kList;
  const auto listed = [host, job = order.job, done](StatusOr<JobAnswer> given) {
    if (given.ok())
      merge_own_records(host->jobs(), job, host->has_older_leader(), host->deps().clock.wall_ns(), &*given);
    if (given.ok() && given->jobs.empty() && !job.empty()) given = no_job(job);
    done(std::move(given));
  };
  host->ask({.kind = kind, .job = order.job, .after_second = order.after_second}, "", listed);
}
}  // namespace

std::unique_ptr<JobOperation> JobApi::begin(const JobOrder& asked) {
  const KnownJob* const known = host_.jobs().resolve(asked.job);
  if (!asked.job.empty() && known == nullptr) return std::make_unique<NewsOfJob>(this, &host_, asked);
  JobOrder order = asked;
  if (known != nullptr) order.job = known->record.id;
  const Answer answer = std::make_shared<std::optional<StatusOr<JobAnswer>>>();
  const auto done = [answer](StatusOr<JobAnswer> given) { answer->emplace(std::move(given)); };
  switch (order.kind) {
    case JobOrder::Kind::kSubmit:
      return stepped(host_, answer, std::make_shared<Admission>(&host_, order.request, done));
    case JobOrder::Kind::kResume:
      return after_catching_up<Resumption>(&host_, answer, order.job, order.request);
    case JobOrder::Kind::kUpdate:
      return after_catching_up<PlanUpdate>(&host_, answer, order.job, order.request);
    case JobOrder::Kind::kCancelUpdate:
      host_.catch_up([host = &host_, job = order.job, done](const Status&) { cancel_update(host, job, done); });
      break;
    case JobOrder::Kind::kRemove:
      return after_catching_up<JobRemoval>(&host_, answer, order.job);
    case JobOrder::Kind::kTaskLogs:
      return after_catching_up<TaskLogListing>(&host_, answer, order.job);
    case JobOrder::Kind::kStopForSnapshot:
      stop_for_snapshot(&host_, order.job, done);
      break;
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
    case JobOrder::Kind::kRescale: {
      const auto change = std::make_shared<LayoutChange>(&host_, order.job, order.sizes, done);
      return std::make_unique<Operation>(host_, answer, [change] {});
    }
    case JobOrder::Kind::kDrain:
      drain_node(&host_, order, done);
      break;
    case JobOrder::Kind::kKill:
      host_.ask({.kind = NodeQuestion::Kind::kKill, .pid = order.pid}, order.node, done);
      break;
    case JobOrder::Kind::kList:
    case JobOrder::Kind::kMetrics:
      list_jobs(&host_, order, done);
      break;
    case JobOrder::Kind::kTasks:
      host_.ask({.kind = NodeQuestion::Kind::kTasks, .job = order.job}, "", done);
  }
  return std::make_unique<Operation>(host_, answer, [] {});
}

// A node that has just started has no level until it has announced its release.
uint32_t JobApi::lowest_known_level() const {
  const int64_t now_ns = host_.deps().clock.now_ns();
  uint32_t level = kReleaseLevel;
  for (const ClusterNode& node : host_.nodes()) {
    const bool is_known = node.level > 0 || now_ns - node.since_ns >= kAnnounceNs;
    if (node.state != ClusterNode::State::kLost && is_known) level = std::min(level, node.level);
  }
  return level;
}

bool JobApi::has_older_nodes() const { return lowest_known_level() < kReleaseLevel; }

uint32_t JobApi::job_revision() const { return revision_for_level(JobSpec(), lowest_known_level()).number; }

std::vector<JobInfo> JobApi::failed_jobs() const {
  std::map<std::string, std::string> names = host_.jobs().names();
  std::vector<JobInfo> failed;
  for (const JobRecord* record : by_age(host_.jobs()))
    if (record->state == JobState::kFailed)
      failed.emplace_back(job_info(*record, host_.deps().clock.wall_ns())).name = names[record->id];
  return failed;
}

bool JobApi::has_live_jobs() const {
  return std::ranges::any_of(host_.jobs().all(), [](const auto& job) {
    return job.second.record.endless && !has_ended(job.second.record.state);
  });
}
}  // namespace rs
