#include "node/jobs/submission.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/hydfs/lookup.h"
#include "control/layout.h"
#include "hydfs/name.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/task_stores.h"
#include "plan/plan.h"

namespace rs {
namespace {
constexpr int64_t kPatienceMs = 15'000;
constexpr uint32_t kMostTasksByDefault = 4;  // of a stage
constexpr uint32_t kMostClassicTasks = 64;   // of a stage whose size the classic command leaves to the job

Status no_member() { return make_error(ErrorId::kNoQuorum, "this node is not a member of a cluster"); }
}  // namespace

Submission::Submission(JobHost* host, JobRequest request, Done done)
    : host_(*host),
      request_(std::move(request)),
      done_(std::move(done)),
      begun_ns_(host->deps().clock.now_ns()),
      calls_(host->deps().files, kPatienceMs),
      client_(&host->deps().storage) {
  begin();
}

Submission::~Submission() { host_.forget(committing_); }

void Submission::finish(StatusOr<JobAnswer> answer) {
  if (std::exchange(finished_, true)) return;
  done_(std::move(answer));
  files().news();
}

void Submission::begin() {
  StatusOr<JobSpec> parsed = parse_job(request_.text);
  if (!parsed.ok()) return finish(parsed.status());
  parsed_ = *std::move(parsed);
  if (request_.max_line_bytes > kLargestLineLimitBytes)
    return finish(make_error(ErrorId::kBadValue, "max_line_bytes: the maximum is 16 MiB"));
  if (!parsed_.source.on_cluster() || parsed_.sink.is_local_file())
    return finish(
        make_error(ErrorId::kBadScheme, "a cluster job can only read and write the cluster's files and streams",
                   {{"next", "use hydfs:NAME | ... > hydfs:NAME, or rainstorm submit, which uploads local files"}}));
  if (parsed_.source.format != TableFormat::kNone) {
    StatusOr<SourceTable> table = table_of(parsed_.source.format, parsed_.source.options);
    if (!table.ok()) return finish(table.status());
    parsed_.source.table = *std::move(table);
  }
  reserve();
}

// Numbers are never used again: names of logs in HyDFS are made of them.
void Submission::reserve() {
  if (reserving_ || finished_ || !job_.id.empty()) return;
  if (!host_.last_job()) return;  // step() comes back
  reserving_ = true;
  const auto [last, revision] = *host_.last_job();
  const std::string key(kLastJobKey);
  committing_ = host_.commit({{{key, revision}}, {{key, std::to_string(last + 1), {}}}},
                             [this, number = last + 1](const Status& status) {
                               reserving_ = false;
                               if (finished_) return;
                               if (absl::IsFailedPrecondition(status) || absl::IsAborted(status))
                                 return;  // somebody was faster: again
                               if (!status.ok()) return finish(status);
                               RS_CHECK(job_.id.empty(), "a job gets one number");
                               job_.id = absl::StrCat("j", number);
                               prepare(spec_name(job_.id));
                               source_resolver_.emplace(new_resolver());
                               resolve_source();
                             });
}

// A group gets its first view with its first file, which takes a while: for a file that comes soon that begins now.
void Submission::prepare(const std::string& name) { files().fs.host().found_group(hydfs::group_of(name)); }

void Submission::step() {
  reserve();
  const bool waits = !finished_ && job_.id.empty();
  if (waits && host_.deps().clock.now_ns() - begun_ns_ >= kPatienceMs * kMillisecond) {
    const Status health = host_.deps().meta.health();
    return finish(make_error(ErrorId::kFsTimedOut, "the meta store did not assign a job ID; the job was not started",
                             {{"why", health.ok() ? "it is not responding" : std::string(health.message())},
                              {"next", "check the meta store with rainstorm status"}}));
  }
  if (source_resolver_ && !finished_) resolve_source();
  if (sink_resolver_ && !finished_) resolve_sink();
}

Resolver Submission::new_resolver() {
  io::Random& random = host_.deps().random;
  const uint64_t high = random.next();
  return {&client_, random_uuid(high, random.next()), nullptr};
}

void Submission::resolve_source() {
  const SourceSpec& source = parsed_.source;
  auto resolved = source_resolver_->run([&](Resolver* asked) { return source.connector().resolve(source, asked); });
  if (!resolved) return;
  source_resolver_.reset();
  if (!resolved->ok()) return finish(resolved->status());
  source_ = **std::move(resolved);
  for (const InputFile& file : source_.files) job_.inputs.push_back(file.id);
  look_up_program();
}

// The output is created last, when the job has been planned and nothing else can refuse it.
void Submission::resolve_sink() {
  const SinkSpec& sink = parsed_.sink;
  const auto config = sink_resolver_->run([&](Resolver* asked) { return sink.connector().resolve(sink, asked); });
  if (!config) return;
  sink_resolver_.reset();
  if (!config->ok()) return finish(config->status());
  for (TaskSpec& task : job_.graph.tasks)
    if (task.sink && !writes_file(task)) task.sink->config = **config;
  find_files();
}

void Submission::look(const std::string& name, std::function<void(std::optional<hydfs::FileFact>)> found) {
  if (const Status status = hydfs::check_name(name); !status.ok()) return finish(status);
  calls_.call({0, hydfs::group_of(name), hydfs::LookAsk{name, true, "", std::nullopt, false}},
              [this, found = std::move(found)](const StatusOr<hydfs::Reply>& reply) {
                if (!reply.ok()) return finish(reply.status());
                const bool there = reply->kind == hydfs::Reply::Kind::kFiles && !reply->files.empty();
                found(there ? std::optional(reply->files.front()) : std::nullopt);
              });
}

void Submission::look_up_program() {
  if (next_program_ == request_.programs.size()) return plan();
  const JobProgram& program = request_.programs[next_program_];
  look(program.file, [this, program](const std::optional<hydfs::FileFact>& file) {
    if (!file) return finish(no_such_input(program.file));
    job_.programs.push_back({program.argv0, program.file, program.hash, file->id});
    ++next_program_;
    look_up_program();
  });
}

void Submission::plan() {
  const auto living = static_cast<uint32_t>(host_.living().size());
  if (living == 0) return finish(no_member());
  const bool named = parsed_.sink.on_cluster();
  if (named) record_.sink = parsed_.sink.scheme;
  record_.endless = parsed_.source.unbounded();
  record_.output = named ? parsed_.sink.path : absl::StrCat(std::string(kJobFolder), job_.id, "/output");
  if (request_.classic && record_.output.ends_with('/'))
    return finish(make_error(ErrorId::kBadSink, "the classic command writes one file", {{"next", "name a file"}}));
  if (record_.output == quarantine_name(job_.id))
    return finish(
        make_error(ErrorId::kBadSink, record_.output + " is the job's quarantine", {{"next", "choose another file"}}));
  if (request_.classic && request_.marks)
    for (StageSpec& stage : parsed_.stages) stage.parallel_most = std::max(stage.parallel, kMostClassicTasks);
  const ClusterOptions options{
      .tasks = std::clamp(living, 1u, kMostTasksByDefault),
      .classic = request_.classic,
      .emit_changes = request_.emit_changes,
      .rate = request_.rate,
      .output = record_.output,
      .quarantine = request_.quarantine ? quarantine_name(job_.id) : "",
      .max_line_bytes = request_.max_line_bytes > 0 ? request_.max_line_bytes : kDefaultLineLimitBytes,
      .program_limits = {request_.batch_timeout_ms, request_.program_memory_bytes, request_.program_processes},
      .source_config = source_.config,
      .input_bytes = source_.bytes};
  StatusOr<ClusterPlan> plan = plan_cluster_job(parsed_, source_.files, options);
  if (!plan.ok()) return finish(plan.status());
  io::Random& random = host_.deps().random;
  for (int i = 0; i < 4; ++i) absl::StrAppend(&job_.key, absl::Hex(random.next(), absl::kZeroPad16));
  job_.text = request_.typed.empty() ? request_.text : request_.typed;
  job_.exactly_once = request_.exactly_once;
  job_.classic = request_.classic;
  job_.graph = std::move(plan->graph);
  job_.processes = std::move(plan->processes);
  if (!scale(plan->stages)) return;
  for (uint32_t task = 0; task < job_.graph.tasks.size(); ++task)
    if (job_.graph.tasks[task].kind != TaskKind::kTransparent) prepare(log_name(job_, record_.layout, TaskId(task)));
  if (writes_file(job_.graph.tasks.back())) return find_files();
  sink_resolver_.emplace(new_resolver());
  resolve_sink();
}

// Says in the record which stages the leader may change. The classic command leaves those out that can't.
bool Submission::scale(const std::vector<PlannedStage>& stages) {
  RS_CHECK(stages.size() == parsed_.stages.size(), "each stage was planned");
  Scaling scaling{.rate = request_.rate, .dry_run = request_.dry_run};
  if (request_.marks) {
    scaling.policy = Scaling::Policy::kMarks;
    std::tie(scaling.low, scaling.high) = *request_.marks;
  }
  uint32_t number = 0;  // the sources, and what runs in their tasks, are stage 0
  for (size_t i = 0; i < stages.size(); ++i) {
    const StageSpec& stage = parsed_.stages[i];
    if (!stages[i].chained) ++number;
    if (stage.parallel_most == 0) continue;
    const Status can_change = with_tasks(job_, number, stage.parallel_most, record_.output).status();
    if (can_change.ok()) {
      scaling.ranges.push_back({number, request_.classic ? 1 : stage.parallel, stage.parallel_most});
    } else if (!request_.classic) {
      finish(can_change);
      return false;
    }
  }
  if (const Status fits = fit_ranges(&scaling.ranges); !fits.ok()) {
    finish(fits);
    return false;
  }
  if (!scaling.ranges.empty()) record_.scaling = std::move(scaling);
  if (record_.scaling || (!request_.marks && !request_.dry_run)) return true;
  finish(make_error(ErrorId::kBadParallel, "no stage of this job can be rescaled",
                    {{"next", "give a stage a range of tasks, such as 1-8x count"}}));
  return false;
}

// The largest layout that the ranges allow has to fit the cluster. Nobody typed those of the classic command, so they
// are halved until it does.
Status Submission::fit_ranges(std::vector<Scaling::Range>* ranges) const {
  for (;;) {
    SubmittedJob largest = job_;
    for (const Scaling::Range& range : *ranges)
      largest = with_tasks(largest, range.stage, range.most, record_.output).value();
    Status fits = check_layout_size(largest, job_, host_.living().size());
    if (fits.ok() || !request_.classic) return fits;
    for (Scaling::Range& range : *ranges) range.most = (range.most + 1) / 2;
  }
}

// The quarantine is made like an output, and then kept apart from them.
void Submission::find_files() {
  for (uint32_t task = 0; task < job_.graph.tasks.size(); ++task)
    if (writes_file(job_.graph.tasks[task]) && output_of(job_, TaskId(task)) == nullptr)
      job_.outputs.push_back({.name = job_.graph.tasks[task].sink->path});
  outputs_.emplace(files(), &job_, [this](const Status& status) {
    if (!status.ok()) return finish(status);
    if (request_.quarantine) {
      RS_CHECK(job_.outputs[0].name == quarantine_name(job_.id), "the quarantine's sink comes before the others");
      job_.quarantine = job_.outputs[0];
      job_.outputs.erase(job_.outputs.begin());
    }
    if (job_.outputs.size() == 1) record_.output_begin = job_.outputs[0].begin;
    write_spec();
  });
}

void Submission::write_spec() {
  RS_CHECK(!job_.id.empty() && !spec_writer_, "what is submitted is written once, below the number of the job");
  io::Random& random = host_.deps().random;
  record_.spec = random_uuid(random.next(), random.next());
  hydfs::WriterOptions options{.name = spec_name(job_.id), .file = record_.spec, .creates = true};
  options.writer = random_uuid(random.next(), random.next());
  spec_writer_.emplace(&files().fs.caller(), options, [this] {
    if (spec_writer_ && !spec_writer_->status().ok()) finish(spec_writer_->status());
  });
  spec_writer_->append({std::make_shared<const std::string>(encode_job(job_))}, "",
                       [this](const StatusOr<hydfs::Written>& written) {
                         if (written.ok()) write_record();
                       });
}

void Submission::write_record() {
  RS_CHECK(!job_.processes.empty() && record_.spec != Uuid(), "a record names what was written, and who runs it");
  record_.id = job_.id;
  record_.text = job_.text.substr(0, kMostRecordText);
  record_.exactly_once = job_.exactly_once;
  record_.submitted_wall_ns = host_.deps().clock.wall_ns();
  record_.input_bytes = source_.bytes;
  ProcessCounts running;
  for (const auto& [id, job] : host_.jobs().all()) count_processes(job.record, &running);
  const std::vector<Uuid> living = usable_nodes(host_.nodes());
  if (living.empty()) return finish(no_member());  // this node has left meanwhile
  assign_processes(&record_, job_.processes.size(), living, std::move(running));
  committing_ = host_.commit(swap_record(record_, {}), [this](const Status& status) {
    if (absl::IsUnavailable(status))  // who took it for a refusal would remove the inputs, or submit the job again
      return finish(make_error(ErrorId::kTimedOut,
                               absl::StrCat("the meta store did not confirm the submission of ", job_.id),
                               {{"next", "check rainstorm jobs before you submit it again"}}));
    if (!status.ok()) return finish(status);
    finish(JobAnswer{.jobs = {job_info(record_, host_.deps().clock.wall_ns())}});
  });
}
}  // namespace rs
