#include "sim/jobs/branching_owner.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "control/job_life.h"
#include "engine/source/source.h"
#include "sim/jobs/job_owner.h"

namespace rs::sim {
namespace {
constexpr int64_t kOrderPauseNs = 200 * kMillisecond;

BranchingJob draw_branching_job(const Weather& workload, io::SimRandom* random) {
  const uint64_t rows = workload.knob("lines").draw(random), updates = workload.knob("updates").draw(random);
  return {rows, 1 + updates, kOwnedOutput, random};
}

storage::Target target_named(const std::string& name, bool is_stream) {
  return {is_stream ? storage::Target::Kind::kStream : storage::Target::Kind::kFile, name};
}
}  // namespace

BranchingOwner::BranchingOwner(const Weather& workload, io::SimWorld* world, NodeCluster* cluster,
                               const InputWatch& input_watch, Verdict* verdict)
    : world_(*world),
      cluster_(*cluster),
      input_watch_(input_watch),
      verdict_(*verdict),
      random_(world->seed, "branching owner"),
      job_(draw_branching_job(workload, &random_)),
      duration_ns_(static_cast<int64_t>(workload.knob("seconds").draw(&random_)) * kSecond),
      jobs_(world, cluster),
      storage_(world, cluster) {
  for (const BranchingJob::Input& input : job_.inputs()) {
    FeedPlan plan{.target = target_named(input.name, input.is_stream), .duration_ns = duration_ns_};
    plan.target.id = derived_uuid(input.name);
    for (const BranchingJob::Row& row : input.rows)
      absl::StrAppend(input.is_stream ? &plan.text : &plan.before, row.line(), "\n");
    feeds_.emplace_back(plan, world, &storage_, verdict);
  }
  counts_["sinks of branching jobs"] = job_.outputs().size();
  counts_["sources of branching jobs"] = job_.inputs().size();
}

bool BranchingOwner::is_prepared() const { return std::ranges::all_of(feeds_, &Feed::is_prepared); }

void BranchingOwner::begin() {
  JobOrder submission{.kind = JobOrder::Kind::kSubmit};
  submission.request.text = job_.text(1);
  submission.request.request_id = "branching";
  jobs_.send(submission, [this](const StatusOr<JobAnswer>& answer) {
    last_answer_ = answer.status().ToString();
    if (!answer.ok()) return storage_.later(kOrderPauseNs, [this] { begin(); });
    id_ = answer->jobs.at(0).id;
    busy_ = false;
    for (Feed& feed : feeds_) feed.begin();
  });
}

void BranchingOwner::boots(const TaskLife& life, const SubmittedJob& job) {
  const JobRecord& record = life.begun_with();
  if (!is_owned(record) || layouts_.contains(record.layout)) return;
  // Two versions may have the same text, and then either one describes the layout.
  size_t version = std::min(version_ + 1, job_.versions());
  while (version > 1 && job_.text(version) != job.text) --version;
  layouts_[record.layout] = {record.begins_behind, version};
}

// The owner decides by the job's record in the meta store, which is never stale.
void BranchingOwner::look() {
  if (busy_ || world_.clock.now_ns() < next_ns_) return;
  const JobRecord record = decode_record(cluster_.meta().table().find(job_key(id_)).value().value).value();
  if (record.state == JobState::kFinished) return read_outputs();
  if (has_ended(record.state)) return breach(Invariant::kReason, record.reason);
  if (record.state != JobState::kRunning || (record.next && record.text != job_.text(version_))) return;
  JobOrder next{.kind = JobOrder::Kind::kUpdate, .job = id_};
  if (version_ < job_.versions()) {
    next.request.text = job_.text(version_ + 1);
    order(std::move(next));
  } else if (has_read_all()) {
    order({.kind = JobOrder::Kind::kStop, .job = id_, .drain = true});
  }
}

void BranchingOwner::order(JobOrder order) {
  busy_ = true;
  const bool updates = order.kind == JobOrder::Kind::kUpdate;
  jobs_.send(std::move(order), [this, updates](const StatusOr<JobAnswer>& answer) {
    busy_ = false;
    last_answer_ = answer.status().ToString();
    const int64_t gap_ns = answer.ok() ? duration_ns_ / static_cast<int64_t>(job_.versions()) : 0;
    next_ns_ =
        world_.clock.now_ns() + static_cast<int64_t>(random_.below(static_cast<uint64_t>(gap_ns + kOrderPauseNs)));
    if (error_id(answer.status()) == ErrorId::kUpdateRefused)
      return breach(Invariant::kReason, absl::StrCat("update to ", job_.text(version_ + 1), ": ", last_answer_));
    if (updates && answer.ok() && job_.text(version_) != job_.text(version_ + 1))
      ++counts_["updates of branching jobs"];
    if (updates && answer.ok()) ++version_;
  });
}

// Returns the rows in the job's epochs. A row belongs to the split in which it starts.
std::vector<BranchingJob::Rows> BranchingOwner::rows_read() const {
  std::vector<BranchingJob::Rows> read(job_.inputs().size());
  for (const auto& [epoch, splits] : input_watch_.epochs_of(id_)) {
    size_t version = 1;
    for (const auto& [number, layout] : layouts_)
      if (layout.first < epoch) version = layout.second;
    for (const Split& split : splits) {
      const uint32_t input = input_of_file(split.file);
      uint64_t offset = 0;
      for (BranchingJob::Row row : job_.inputs().at(input).rows) {
        row.version = version;
        if (offset >= split.begin && offset < split.end) read[input].push_back(row);
        offset += row.line().size() + 1;
      }
    }
  }
  for (BranchingJob::Rows& rows : read) std::ranges::sort(rows, {}, &BranchingJob::Row::id);
  return read;
}

bool BranchingOwner::has_read_all() const {
  const auto is_whole = [](const BranchingJob::Rows& rows, const BranchingJob::Input& input) {
    return std::ranges::equal(rows, input.rows, {}, &BranchingJob::Row::id, &BranchingJob::Row::id);
  };
  return std::ranges::all_of(feeds_, &Feed::is_done) && std::ranges::equal(rows_read(), job_.inputs(), is_whole);
}

void BranchingOwner::read_outputs() {
  busy_ = true;
  for (const BranchingJob::Output& output : job_.outputs()) {
    storage_.read_all(target_named(output.name, output.is_stream),
                      [this, name = output.name](const StatusOr<std::string>& text) {
                        if (!text.ok()) return breach(Invariant::kResult, text.status().ToString());
                        contents_[name] = *text;
                        if (contents_.size() < job_.outputs().size()) return;
                        checked_ = true;
                        if (const std::string wrong = job_.wrong_result(rows_read(), contents_); !wrong.empty())
                          breach(Invariant::kResult, wrong);
                      });
  }
}

std::string BranchingOwner::waits_for() const {
  return checked_ ? "" : absl::StrCat(id_, ", ", job_.text(version_), " does not end; last answer: ", last_answer_);
}

void BranchingOwner::breach(Invariant invariant, const std::string& what) {
  verdict_.breach(invariant, absl::StrCat(id_, ", ", job_.text(version_), ": ", what));
}
}  // namespace rs::sim
