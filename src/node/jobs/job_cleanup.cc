#include "node/jobs/job_cleanup.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"
#include "connectors/connector.h"
#include "control/job_claim.h"
#include "control/job_life.h"
#include "control/layout.h"
#include "control/release_level.h"
#include "control/submitted_job.h"
#include "hydfs/name.h"
#include "hydfs/writer.h"
#include "node/jobs/external_fences.h"
#include "node/jobs/job_files.h"
#include "node/jobs/task_stores.h"

namespace rs {
namespace {
constexpr int64_t kRecordNs = 7 * 24 * 3600 * kSecond;
constexpr int64_t kRecommitNs = 5 * kSecond;
constexpr size_t kMostAtOnce = 8;  // a new leader looks at a week of jobs, beside those that run
}  // namespace

class JobCleanup::Removal {
 public:
  Removal(const Deps& deps, const JobRecord& record, Work work)
      : files_(deps.files),
        storage_(deps.storage),
        fences_(deps.external, deps.wake),
        record_(record),
        work_(work),
        last_(fence_incarnation(record)),
        calls_(deps.files, files::kJobPatienceMs) {
    RS_CHECK(work == Work::kFormerLayout ? record.loads_from != Uuid() : has_ended(record.state),
             "a running job loses only its previous layout");
    look(spec_name(record), [this](const hydfs::FileFact* spec) {
      if (spec == nullptr) return remove_output();  // an earlier leader has done all else
      reading_ = std::make_unique<WholeFile>(files_, spec->name, record_.spec, [this](auto bytes) { begin(bytes); });
    });
  }
  void step() {  // after the loop was woken
    if (fences_.step(record_.id)) one_less();
    while (listing_) {
      const FileStep step = listing_->next();
      if (step.kind == FileStep::Kind::kNothing) return;
      if (step.kind == FileStep::Kind::kFile) remove_other_spec(step.file);
      is_whole_ &= step.kind != FileStep::Kind::kProblem && (step.kind != FileStep::Kind::kEnd || step.status.ok());
      if (step.kind != FileStep::Kind::kEnd) continue;
      listing_.reset();
      if (!is_whole_) list_specs();
      one_less();
    }
  }
  enum class Phase { kWorks, kDone, kGaveUp };  // given up: the next leader tries again
  Phase phase() const { return phase_; }

 private:
  // nullptr: there is no such file.
  void look(const std::string& name, std::function<void(const hydfs::FileFact*)> found) {
    calls_.look_up(name, [found = std::move(found)](const StatusOr<hydfs::Reply>& reply) {
      if (!reply.ok()) return;
      const bool there = reply->kind == hydfs::Reply::Kind::kFiles && !reply->files.empty();
      found(there ? &reply->files.front() : nullptr);
    });
  }
  void remove(const std::string& name, const Uuid& file, std::function<void()> done) {
    calls_.remove(name, file, [done = std::move(done)](const StatusOr<hydfs::Reply>& reply) {
      if (reply.ok()) done();
    });
  }

  void give_up(const Status& why) {
    phase_ = Phase::kGaveUp;
    log_event(LogLevel::kError, "could not remove the files of a job",
              {{"job", record_.id}, {"reason", report_of(why).message}});
  }

  void begin(const StatusOr<std::string>& bytes) {
    const StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
    if (!job.ok()) {
      give_up(job.status());
      return;
    }
    left_ = 1;  // this function
    const bool deletes = work_ != Work::kFence;
    if (deletes && record_.loads_from != Uuid()) remove_former(*job);
    for (uint32_t id = 0; id < job->graph.tasks.size() && has_ended(record_.state); ++id) {
      const TaskKind kind = job->graph.tasks[id].kind;
      if (deletes && has_own_log(job->graph, TaskId(id))) remove_log(*job, TaskId(id));
      if (kind != TaskKind::kSink || broken(Variant::kCleanedWithoutFence)) continue;
      if (writes_file(job->graph.tasks[id]))
        end_session(*job, *output_of(*job, TaskId(id)), TaskId(id));
      else
        close_writer(*job, *job->graph.tasks[id].sink, TaskId(id));
    }
    for (size_t input = 0; input < job->graph.inputs() && deletes && has_ended(record_.state); ++input) {
      // The job that continues a snapshot needs what this one keeps on the server.
      if (!has_stopped_for_snapshot(record_)) fences_.end_source(job->graph.source_of(input));
      for (const InputFile& file : job->graph.files_of(input)) {
        if (!file.path.starts_with(kUploadFolder) || job->graph.source_of(input).connector != "hydfs") continue;
        ++left_;
        remove(file.path, file.id, [this] { one_less(); });
      }
    }
    if (deletes && has_ended(record_.state)) remove_traces_of_updates(*job);
    left_ += fences_.start(deletes && has_ended(record_.state)) ? 1 : 0;
    one_less();
  }

  void remove_traces_of_updates(const SubmittedJob& job) {
    for (uint32_t log = 0; log < record_.fill_logs; ++log) remove_log(job, TaskId(kFirstFillLog.value + log));
    for (const JoinedInput& input : job.graph.dropped_inputs)
      if (!has_stopped_for_snapshot(record_)) fences_.end_source(input.source);
  }

  // The sources keep their logs. Sinks share one output, or have one each.
  void remove_former(const SubmittedJob& job) {
    for (const FormerTask& task : former_tasks(job)) {
      // V11: a job that goes on has those files in the log of its circuit.
      remove_log(job, task.id,
                 work_ == Work::kFormerLayout && record_.heir.value != 0 && !broken(Variant::kInheritedFilesDeleted) &&
                     std::ranges::contains(continued_logs(job), task.id));
      const auto removed = std::ranges::find(job.removed_sinks, task.group, &RemovedSink::group);
      if (removed != job.removed_sinks.end()) close_removed(job, *removed, task.id);
      if (task.sink == nullptr || keeps_backlog(*task.sink)) continue;  // The writer of a backlog goes on.
      const SinkSpecPhysical& sink = *task.sink->sink;
      if (!writes_file(*task.sink))
        close_writer(job, sink, task.id);
      else if (sink.refused || sink.branch_id != 0)
        end_session(job, *output_of(job, *task.sink), task.id);
      else
        end_session(job, job.outputs[task.number % job.outputs.size()], task.id);
    }
    ++left_;
    remove(spec_name(record_, record_.layout - 1, record_.loads_from), record_.loads_from, [this] { one_less(); });
  }

  void close_removed(const SubmittedJob& job, const RemovedSink& removed, TaskId task) {
    if (removed.output) return end_session(job, *removed.output, task);
    SinkSpecPhysical sink{.mode = SinkMode::kToken, .path = removed.path, .connector = removed.connector};
    sink.config = removed.config;
    sink.partitioning = removed.partitioning;
    close_writer(job, sink, task);
    sink.keeps_backlog = find_sink(sink.connector)->rejects_rows;  // It may have had one, and so another writer.
    if (sink.keeps_backlog && required_level(job) >= kLevel060) close_writer(job, sink, task);
    fences_.end_sink(sink);
  }

  // A log that can't be made anew is gone: an earlier leader has begun this.
  void remove_log(const SubmittedJob& job, TaskId task, bool is_taken_over = false) {
    ++left_;
    files::LogEvents events{[](const LogContents&, uint64_t) {}, [](uint64_t) {},
                            [this](const Status& why) {
                              if (error_id(why) == ErrorId::kFileMissing)
                                one_less();
                              else
                                give_up(why);
                            }};
    logs_.push_back(std::make_unique<files::LogChain>(
        files_,
        files::LogChainOptions{log_name(job, record_.layout, task), is_former(job, task) ? kReaderOfFormer : last_},
        std::move(events)));
    logs_.back()->remove([this] { one_less(); }, is_taken_over);
  }

  bool keeps_tokens() const { return work_ == Work::kFence && !broken(Variant::kStopForgetsTokens); }

  // Of an output that stays. One that was removed meanwhile has no sessions any more.
  void end_session(const SubmittedJob& job, const JobOutput& output, TaskId task) {
    ++left_;
    hydfs::WriterOptions options{.name = output.name, .file = output.file};
    options.writer = sink_writer(job, record_.layout, task);
    options.epoch = sink_epoch(last_);
    options.owner = hydfs::kOfJob;
    options.patience_ns = hydfs::kAsLongAsItTakes;
    sessions_.push_back(std::make_unique<hydfs::Writer>(&files_.fs.caller(), options, [] {}));
    sessions_.back()->open([this, options](const StatusOr<hydfs::Opened>& opened) {
      if (!opened.ok() || keeps_tokens()) return one_less();
      hydfs::EntryHead end = hydfs::expiry_of(options.file, options.writer, options.epoch);
      calls_.call({0, hydfs::group_of(options.name), hydfs::SubmitAsk{std::move(end), nullptr}},
                  [this](const auto&) { one_less(); });
    });
  }

  // Fences the writer of another connector. If its output was removed, there is nothing left to fence. On a full
  // disk the writer stays open, because the deletions that would make room must not wait for it.
  void close_writer(const SubmittedJob& job, const SinkSpecPhysical& sink, TaskId task) {
    if (find_sink(sink.connector)->external != nullptr) return add_fence(job, sink, task);
    if (!sink.partitioning.empty()) return;  // Its files keep the few bytes of their tokens.
    if (sink.connector == kViewScheme) return;
    ++left_;
    const Uuid writer = sink_writer(job, record_.layout, task);
    const storage::Request close = find_sink(sink.connector)->close(sink, {writer, UINT64_MAX});
    if (!keeps_tokens()) return send_close(close, task);
    send_close(storage::OpenWriter{*storage::target_of(close), {writer, last_.value}, job.id}, task);
  }
  void add_fence(const SubmittedJob& job, const SinkSpecPhysical& sink, TaskId task) {
    const bool former = is_former(job, task);
    const uint32_t number = task.value - (former ? static_cast<uint32_t>(job.graph.tasks.size()) : 0);
    const bool has_one_writer = sink.keeps_backlog;
    fences_.add(sink, has_one_writer ? 0 : record_.layout - (former ? 1 : 0), has_one_writer ? 0 : number,
                keeps_tokens() ? std::optional(last_) : std::nullopt, files_.clock.wall_ns());
  }
  void send_close(const storage::Request& request, TaskId task) {
    closing_[task] = storage_.call(request, [this, request, task](const StatusOr<storage::Reply>& reply) {
      const bool timed_out = storage::is_transient(reply.status()) && !absl::IsResourceExhausted(reply.status());
      if (timed_out) return send_close(storage::Request(request), task);
      one_less();
    });
  }

  // Finds the plans that a resume replaced, and those of layouts that were never reached.
  void list_specs() {
    ++left_;
    is_whole_ = true;
    listing_ = files::make_operation(
        files_, {.kind = FileOrder::Kind::kList, .name = std::string(kJobFolder) + record_.id + "/"});
  }
  void remove_other_spec(const FileInfo& file) {
    const std::optional<Uuid> id = parse_uuid(file.id);
    const bool is_obsolete = file.name.starts_with(spec_name(record_.id)) ||
                             (work_ == Work::kEverything && file.name == snapshot_list_name(record_.id));
    if (!is_obsolete || !id || *id == record_.spec) return;
    ++left_;
    remove(file.name, *id, [this] { one_less(); });
  }

  void one_less() {
    RS_CHECK(left_ > 0, "each part ends once");
    if (--left_ > 0) return;
    if (work_ == Work::kFormerLayout || work_ == Work::kFence) {
      phase_ = Phase::kDone;
    } else if (!std::exchange(listed_, true)) {
      list_specs();
    } else {
      remove(spec_name(record_), record_.spec, [this] { remove_output(); });
    }
  }

  void remove_output() {
    const std::string own = std::string(kJobFolder) + record_.id + "/";
    if (work_ != Work::kEverything || !record_.output.starts_with(own)) {
      phase_ = Phase::kDone;
      return;
    }
    look(record_.output, [this](const hydfs::FileFact* output) {
      if (output == nullptr)
        phase_ = Phase::kDone;
      else
        remove(output->name, output->id, [this] { phase_ = Phase::kDone; });
    });
  }

  const files::Deps& files_;
  storage::Service& storage_;
  ExternalFences fences_;
  const JobRecord record_;
  const Work work_;
  const Incarnation last_;
  files::Calls calls_;
  std::unique_ptr<WholeFile> reading_;
  std::vector<std::unique_ptr<files::LogChain>> logs_;
  std::vector<std::unique_ptr<hydfs::Writer>> sessions_;
  std::map<TaskId, std::unique_ptr<storage::Call>> closing_;
  std::unique_ptr<FileOperation> listing_;
  bool listed_ = false, is_whole_ = true;
  size_t left_ = 0;
  Phase phase_ = Phase::kWorks;
};

JobCleanup::JobCleanup(const Deps& deps, std::function<void(io::MetaTransaction)> commit)
    : files_(deps.files), deps_(deps), commit_(std::move(commit)) {}
JobCleanup::~JobCleanup() = default;

void JobCleanup::stop() {
  former_.clear();
  ended_.clear();
}

void JobCleanup::step(const KnownJobs& jobs, const Leader& leader) {
  std::erase_if(former_, [&jobs](const auto& entry) {
    return jobs.find(entry.first) == nullptr || has_ended(jobs.find(entry.first)->record.state);
  });
  std::erase_if(ended_, [&jobs](const auto& entry) {
    return jobs.find(entry.first) == nullptr || !has_ended(jobs.find(entry.first)->record.state);
  });
  fencing_ = deleting_ = 0;
  for (const auto& [id, ended] : ended_)
    if (ended.removal) ++(ended.work == Work::kFence ? fencing_ : deleting_);
  const std::map<std::string, std::string> names = jobs.names();
  for (const auto& [id, job] : jobs.all()) {
    if (has_ended(job.record.state))
      remove_ended(job, names.contains(id));
    else
      remove_former(job, leader);
  }
  if (files_.clock.now_ns() < aliases_ns_) return;
  aliases_ns_ = files_.clock.now_ns() + kSecond;
  for (io::MetaTransaction& removal : remove_stale_aliases(jobs)) commit_(std::move(removal));
  for (io::MetaTransaction& removal : jobs.remove_stale_dashboards()) commit_(std::move(removal));
}

// First the files go and then the record says so: else nobody would know of what a leader that dies leaves behind.
void JobCleanup::remove_former(const KnownJob& job, const Leader& leader) {
  const JobRecord& record = job.record;
  if (record.loads_from == Uuid()) {
    former_.erase(record.id);
    return;
  }
  Former& former = former_[record.id];
  // A node that lags may see the next change without ever seeing the end of this one.
  if (former.layout != record.layout) former = {.layout = record.layout};
  if (!former.removal && has_loaded(record, leader.reports(record)))
    former.removal = std::make_unique<Removal>(deps_, record, Work::kFormerLayout);
  if (former.removal) former.removal->step();
  if (!former.removal || former.removal->phase() == Removal::Phase::kWorks) return;
  if (former.told == job.revision && files_.clock.now_ns() < former.retry_ns) return;
  former.told = job.revision;
  former.retry_ns = files_.clock.now_ns() + kSecond;
  JobRecord next = record;
  next.loads_from = {};
  commit_(swap_record(next, job.revision));
}

JobCleanup::Work JobCleanup::work_for(const JobRecord& record, bool named) const {
  const int64_t wall_ns = files_.clock.wall_ns();
  if (record.kept)
    return broken(Variant::kCleanedWhileResumable) && wall_ns >= record.kept->until_wall_ns ? Work::kState
                                                                                            : Work::kFence;
  const bool is_old = !named && wall_ns - record.ended_wall_ns >= kRecordNs;
  return is_old || is_removed(record) ? Work::kEverything : Work::kState;
}

void JobCleanup::remove_ended(const KnownJob& job, bool named) {
  const JobRecord& record = job.record;
  const Work work = work_for(record, named);
  Ended& ended = ended_[record.id];
  if (ended.work != work || ended.minted != record.minted) ended = {.work = work, .minted = record.minted};
  if (!ended.done && !ended.gave_up) advance(record, &ended);

  const bool expired = work == Work::kFence && files_.clock.wall_ns() >= record.kept->until_wall_ns;
  const bool is_empty = work == Work::kEverything && ended.done;
  if ((!expired && !is_empty) || files_.clock.now_ns() < ended.commit_ns) return;
  ended.commit_ns = files_.clock.now_ns() + kRecommitNs;
  if (is_empty) return commit_({{{job_key(record.id), job.revision}}, {{job_key(record.id), std::nullopt, {}}}});
  JobRecord last = record;
  last.kept.reset();
  commit_(swap_record(last, job.revision));
}

// Fences have their own limit: on a full disk they wait, and must not hold up the deletions that make room.
void JobCleanup::advance(const JobRecord& record, Ended* ended) {
  RS_CHECK(ended->work != Work::kFormerLayout, "the job has ended");
  size_t& under_way = ended->work == Work::kFence ? fencing_ : deleting_;
  if (!ended->removal && under_way >= kMostAtOnce) return;
  if (!ended->removal) {
    ended->removal = std::make_unique<Removal>(deps_, record, ended->work);
    ++under_way;
  }
  ended->removal->step();
  ended->done = ended->removal->phase() == Removal::Phase::kDone;
  ended->gave_up = ended->removal->phase() == Removal::Phase::kGaveUp;
  if (ended->done || ended->gave_up) ended->removal.reset();
}
}  // namespace rs
