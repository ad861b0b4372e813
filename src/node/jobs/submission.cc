#include "node/jobs/submission.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/time.h"
#include "control/layout.h"
#include "control/released/required_level.h"
#include "hydfs/name.h"
#include "lifecycle/rebuild.h"
#include "lifecycle/restored_job.h"
#include "lifecycle/start.h"
#include "node/jobs/connection_check.h"
#include "node/jobs/input_replicas.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/output_checks.h"
#include "node/jobs/sampled_tables.h"
#include "node/jobs/task_stores.h"
#include "node/jobs/updated_plan.h"
#include "plan/bind/bind.h"
#include "plan/bind/dates.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/inputs.h"
#include "plan/bind/output_names.h"
#include "plan/definition_facts.h"
#include "plan/query.h"

namespace rs {
namespace {
constexpr int64_t kPatienceMs = 15'000;
constexpr int64_t kNewNodeNs = 3 * kSecond;  // A node that has just joined may not have announced its release yet.

// The submitter has just created a CSV output, with its header.
bool is_replaced_by_fresh(const SinkSpec& sink) {
  return sink.on_cluster() && !sink.is_external() && !sink.is_view() && (!sink.csv || !sink.partitions.empty());
}

Status no_member() { return make_error(ErrorId::kNoQuorum, "this node is not a member of a cluster"); }

// A job keeps the rules with which it starts, so its submitter is told if later ones give other results.
JobAnswer started_answer(JobInfo started, const JobSpec& job) {
  JobAnswer answer{.jobs = {std::move(started)}, .outcome = "started"};
  const auto is_over = [](const StageSpec& stage) { return stage.type() == VerbType::kOver; };
  const bool is_affected =
      job.source.codec != nullptr || !job.joined.empty() || std::ranges::any_of(job.stages, is_over);
  if (!job.rules().holds_watermarks && is_affected)
    answer.warnings.emplace_back(
        "this job keeps the rules of an older release for late rows and the order of columns; to get the current "
        "ones, submit it again when all nodes have been upgraded");
  return answer;
}
}  // namespace

Submission::Submission(JobHost* host, JobRequest request, RequestedJob requested, JobClaim claim, Done done)
    : host_(*host),
      request_(std::move(request)),
      claim_(std::move(claim)),
      done_(std::move(done)),
      begun_ns_(host->deps().clock.now_ns()),
      calls_(host->deps().files, kPatienceMs),
      parsed_(std::move(requested.job)),
      typed_(std::move(requested.typed)),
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
  if (request_.max_line_bytes > kLargestLineLimitBytes)
    return finish(make_error(ErrorId::kBadValue, "max_line_bytes: the maximum is 16 MiB"));
  if (!parsed_.source.on_cluster() || !std::ranges::all_of(parsed_.joined, &SourceSpec::on_cluster) ||
      parsed_.sink.is_local_file())
    return finish(
        make_error(ErrorId::kBadScheme, "a cluster job can only read and write the cluster's files and streams",
                   {{"next", "use hydfs:NAME | ... > hydfs:NAME, or rainstorm submit, which uploads local files"}}));
  if (const Status read = read_table_options(&parsed_); !read.ok()) return finish(read);
  if (has_external_end(parsed_)) external_ = external_job(host_.deps(), request_.name);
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
                               choosing_since_ns_ = host_.deps().clock.now_ns();
                               choose_rules();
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
  if (source_ && !finished_) resolve_source();
  if (choosing_since_ns_ != kNever && !finished_) choose_rules();
  if (planned_ && !finished_) check_releases();
  if (output_resolver_ && !finished_) check_output();
  if (sinks_ && !finished_) resolve_sink();
}

void Submission::begin_source() {
  JobSpec asked = parsed_;
  SourceSpec& source = asked.source_of(sources_.size());
  source = source_to_resolve(snapshot_ ? &snapshot_->old() : nullptr, source);
  source_.emplace(&host_.deps(), &client_, asked, sources_.size(), external_);
  resolve_source();
}

void Submission::resolve_source() {
  std::optional<StatusOr<FoundSource>> step = source_.value().step();
  if (!step) return;
  source_.reset();
  if (!step->ok()) return finish(step->status());
  ResolvedInput found{std::move((*step)->source.files), std::move((*step)->source.config)};
  SourceSpec& source = parsed_.source_of(sources_.size());
  const Status same = snapshot_ ? continue_input(snapshot_->old(), sources_.size(), source, &found) : Ok();
  if (!same.ok()) return finish(same);
  if (parsed_.rules().checks_times && (!snapshot_ || snapshot_->old().restarts_input))
    source.dates = dates_at_first_start(source, found.files, (*step)->object_dates, host_.deps().clock.wall_ns());
  input_bytes_ += (*step)->source.bytes;
  sources_.push_back({std::move(found.files), std::move(found.config)});
  if (sources_.size() < parsed_.inputs()) return begin_source();
  for (const InputFile& file : sources_[0].files) job_.inputs.push_back(file.id);
  look_up_shipment();
}

// The output is created last, when the job has been planned and nothing else can refuse it.
void Submission::resolve_sink() {
  const std::optional<Status> resolved = sinks_.value().step();
  if (!resolved) return;
  sinks_.reset();
  resolved->ok() ? find_files() : finish(*resolved);
}

void Submission::look_up_shipment() {
  lookup_.emplace(files(), request_);
  lookup_->start([this](StatusOr<Shipment> shipment) {
    if (!shipment.ok()) return finish(shipment.status());
    shipment_ = *std::move(shipment);
    if (const Status given = give_shipped_tables(shipment_.tables, &parsed_); !given.ok()) return finish(given);
    parsed_.revision.former_tables = host_.cluster_level() < kLevel030 && !needs_rows(parsed_);
    plan();
  });
}

// During an upgrade, a job that the older nodes can run is planned as they would plan it. A node that has just started
// only seems older, so it is given time to announce its release.
void Submission::choose_rules() {
  const int64_t now_ns = host_.deps().clock.now_ns();
  const bool undecided = std::ranges::any_of(host_.nodes(), [&](const ClusterNode& node) {
    return node.level < kReleaseLevel && node.state != ClusterNode::State::kLost &&
           now_ns - node.since_ns < kAnnounceNs;
  });
  if (undecided && now_ns - choosing_since_ns_ < kNewNodeNs) return;  // step() comes back
  choosing_since_ns_ = kNever;
  parsed_.revision = revision_for_level(parsed_, host_.cluster_level());
  if (!request_.from_snapshot.empty() || request_.snapshots.every_ms > 0) {
    const Status releases = host_.check_releases("a snapshot", kLevel040);
    if (!releases.ok()) return finish(releases);
  }
  if (!request_.from_snapshot.empty()) return read_snapshot();
  Status names = check_output_names(parsed_, nullptr);
  if (has_packed_output(parsed_)) names.Update(host_.check_releases("a compressed output", kLevel050));
  names.ok() ? begin_source() : finish(names);
}

void Submission::read_snapshot() {
  snapshot_.emplace(files(), request_.from_snapshot, [this](Status status) {
    if (status.ok()) status = keep_rules(snapshot_->old(), &parsed_);
    if (status.ok() && snapshot_->old().definition)
      status = keep_reader_columns(*snapshot_->old().definition, &parsed_);
    if (status.ok()) status = check_output_names(parsed_, &snapshot_->old().graph);
    status.ok() ? begin_source() : finish(status);
    files().news();
  });
}

StatusOr<JobPlan> Submission::plan_tasks(const JobSpec& job, uint32_t living) const {
  const PlanOptions options{
      .cores = default_stage_tasks(living),
      .emit_changes = request_.emit_changes,
      .rate = request_.rate,
      .max_line_bytes = request_.max_line_bytes > 0 ? request_.max_line_bytes : kDefaultLineLimitBytes,
      .quarantine = request_.quarantine ? quarantine_name(job_.id) : "",
      .program_limits = {request_.batch_timeout_ms, request_.program_memory_bytes, request_.program_processes},
      .late_rows = quarantine_name(job_.id),
      .early_windows = request_.emit_changes,
      .gates = host_.cluster_level() < kViewsLevel ? Gates::kNone : Gates::kForErrors,
      .cluster = OnCluster{record_.output, request_.classic, living, input_bytes_, request_.memory_bytes},
      .latency_ms = request_.latency_ms,
      .backlog_bytes = request_.backlog_bytes,
      .skip_missing = request_.skip_missing};
  return plan_start(job, sources_, {.of_snapshot = snapshot_ ? &snapshot_->old().graph : nullptr}, options);
}

// The rules before 0.4.0 lack some functions, which SQL calls without the user's knowledge. If the rules of 0.4.0
// accept the job, the older nodes are the cause of the error.
Status Submission::explained_plan_error(const Status& error, uint32_t living) const {
  const Status same = host_.check_releases("this job", kLevel040);
  if (same.ok() || error_id(error) != ErrorId::kExpression) return error;
  JobSpec later = parsed_;
  later.revision = revision_for_level(later, kLevel040);
  return plan_tasks(later, living).ok() ? same : error;
}

void Submission::plan() {
  const auto living = static_cast<uint32_t>(host_.living().size());
  if (living == 0) return finish(no_member());
  const bool named = parsed_.sink.on_cluster();
  if (named) record_.sink = parsed_.sink.scheme;
  record_.endless = parsed_.unbounded();
  record_.output = named ? output_name(parsed_.sink) : absl::StrCat(std::string(kJobFolder), job_.id, "/output");

  if (request_.classic && record_.output.ends_with('/'))
    return finish(make_error(ErrorId::kBadSink, "the classic command writes one file", {{"next", "name a file"}}));
  if (parsed_.any_sink([this](const SinkSpec& sink) { return sink.path == quarantine_name(job_.id); }))
    return finish(make_error(ErrorId::kBadSink, quarantine_name(job_.id) + " is the job's quarantine",
                             {{"next", "choose another file"}}));
  if (const Status stored = check_query_by_rules(parsed_); !stored.ok()) return finish(stored);
  if (const Status sampled = check_sampled_by_rules(parsed_); !sampled.ok()) return finish(sampled);
  job_.text = typed_.text;
  job_.definition = job_to_store(typed_, parsed_);
  if (request_.classic && request_.marks)
    for (StageSpec& stage : parsed_.stages) stage.parallel_most = std::max(stage.parallel, kMostClassicTasks);
  parsed_.describes_outputs = has_small_tables(shipment_.tables);
  StatusOr<JobPlan> plan = plan_tasks(parsed_, living);
  if (!plan.ok()) return finish(explained_plan_error(plan.status(), living));
  io::Random& random = host_.deps().random;
  for (int i = 0; i < 4; ++i) absl::StrAppend(&job_.key, absl::Hex(random.next(), absl::kZeroPad16));
  if (parsed_.pipelines() > 1) job_.planned_text = request_.text;
  if (parsed_.describes_outputs) job_.stages = tappable_stages(typed_, *plan);
  job_.former_ends = parsed_.revision.former_ends;
  job_.exactly_once = request_.exactly_once;
  job_.classic = request_.classic;
  if (parsed_.sink.csv) job_.header = bind_sink(parsed_).value_or(SinkLayout()).header;
  job_.graph = std::move(plan->segments[0]);
  job_.processes = std::move(plan->processes);
  if (const Status scaled = scale(plan->stages); !scaled.ok()) return finish(scaled);
  if (const Status same = snapshot_ ? snapshot_->continue_job(parsed_, &job_, &record_) : Ok(); !same.ok())
    return finish(same);
  if (serves_views(job_.graph)) job_.graph.job_id = random.next();
  job_.snapshots = request_.snapshots;
  if (job_.snapshots.every_ms > 0 && has_replication_slot(job_.graph))
    return finish(
        snapshot_refused("a replication slot keeps no past changes, so regular snapshots could not be continued",
                         "omit --snapshot-every"));
  for (uint32_t task = 0; task < job_.graph.tasks.size(); ++task)
    if (has_own_log(job_.graph, TaskId(task))) prepare(log_name(job_, record_.layout, TaskId(task)));
  give_own_directory(&job_);
  if (const auto added = add_shipment(shipment_, &job_, &record_.secret, &random); !added.ok())
    return finish(added.status());
  apply_options(request_, job_, &record_);
  planned_ = true;
  check_releases();
}

// A job that older nodes cannot read would be lost to their leader, so it is refused while there are any.
void Submission::check_releases() {
  const uint32_t level = host_.cluster_level();
  job_.is_numbered = level >= kLevel040;
  const uint32_t level_of_record = needs_current_release(record_) ? kLevel030 : 0;
  const Status same = host_.check_releases("this job", std::max(required_level(job_), level_of_record));
  const bool awaits_release =
      request_.quarantine && std::ranges::any_of(job_.graph.tasks, rejects_rows) && level < kLevel040;
  // A node that has just joined announces its release soon, and step() then calls this again.
  if ((!same.ok() || awaits_release) && host_.deps().clock.now_ns() - begun_ns_ < kNewNodeNs) return;
  planned_ = false;
  if (!same.ok()) return finish(same);
  host_.quarantine_rejected_rows(&job_);
  if (const Status rests = host_.enable_rest(&job_); !rests.ok()) return finish(rests);
  if (level >= kLevel040) {
    job_.replicas = find_input_replicas(job_.graph, files().fs.host().authority(), usable_nodes(host_.nodes()));
    record_.submitted_by = request_.submitted_by.substr(0, kMostRecordText);
  }
  if (!request_.fresh || !parsed_.any_sink(is_replaced_by_fresh)) return open_output();
  output_resolver_.emplace(&client_, files::new_uuid(host_.deps().random), nullptr);
  check_output();
}

// The files are listed before the claim is confirmed and deleted by id, so a job that wins the name meanwhile is safe.
void Submission::check_output() {
  std::vector<InputFile> inputs;
  for (const ResolvedInput& source : sources_) inputs.insert(inputs.end(), source.files.begin(), source.files.end());
  auto doomed = output_resolver_->run([&](Resolver* asked) -> StatusOr<std::vector<storage::FileChange>> {
    std::vector<storage::FileChange> all;
    for (const uint32_t branch : parsed_.sinks()) {
      if (!is_replaced_by_fresh(parsed_.sink_of(branch))) continue;
      const FreshStart start{parsed_.sink_of(branch), inputs, host_.jobs(), request_.overwrite, claim_.replaces_job()};
      RS_ASSIGN_OR_RETURN(files, outputs_to_replace(start, asked));
      all.insert(all.end(), files.begin(), files.end());
    }
    return all;
  });
  if (!doomed) return;
  output_resolver_.reset();
  if (!doomed->ok()) return finish(doomed->status());
  if ((*doomed)->empty()) return open_output();
  committing_ = host_.commit_and_watch(claim_.prepare(), [this, doomed = **doomed](const StatusOr<io::Revision>& at) {
    if (!at.ok()) return finish(at.status());
    claim_.prepared(*at);
    delete_outputs(doomed);
  });
}

void Submission::delete_outputs(std::vector<storage::FileChange> doomed) {
  RS_CHECK(request_.fresh, "only a fresh start deletes outputs");
  if (doomed.empty()) return open_output();
  const storage::FileChange file = std::move(doomed.back());
  doomed.pop_back();
  calls_.remove(file.name, file.id, [this, doomed = std::move(doomed)](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return finish(reply.status());
    delete_outputs(doomed);
  });
}

void Submission::open_output() {
  sinks_.emplace(&host_.deps(), &client_, SinkResolution::Request{parsed_, parsed_.sinks(), request_.name, external_},
                 &job_.graph);
  resolve_sink();
}

// Notes in the record which stages the leader may rescale.
Status Submission::scale(const std::vector<PlannedStage>& stages) {
  RS_ASSIGN_OR_RETURN(ranges, plan_ranges(job_, parsed_.stages, stages, record_.output, host_.living().size()));
  if (ranges.empty() && (request_.marks || request_.dry_run))
    return make_error(ErrorId::kBadParallel, "no stage of this job can be rescaled",
                      {{"next", "give a stage a range of tasks, such as 1-8x count"}});
  if (ranges.empty()) return Ok();
  Scaling scaling{.rate = request_.rate, .dry_run = request_.dry_run, .ranges = ranges};
  if (request_.marks) {
    scaling.policy = Scaling::Policy::kMarks;
    std::tie(scaling.low, scaling.high) = *request_.marks;
  }
  record_.scaling = std::move(scaling);
  return Ok();
}

// The quarantine is made like an output, and then kept apart from them.
void Submission::find_files() {
  for (const TaskSpec& task : job_.graph.tasks)
    if (task.sink && writes_file(task) && output_of(job_, task) == nullptr)
      (task.sink->branch_id == 0 ? job_.outputs : job_.branch_outputs).push_back({.name = task.sink->path});
  outputs_.emplace(files(), &job_, [this](const Status& status) {
    if (!status.ok()) return finish(status);
    if (!job_.outputs.empty() && job_.outputs[0].name == quarantine_name(job_.id)) {  // Its sink comes first.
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
  record_.id = job_.id;
  spec_writer_.emplace(files(), spec_name(record_), record_.spec, job_, [this](const Status& status) {
    if (!status.ok()) return finish(status);
    if (!snapshot_) return write_record();
    snapshot_->adopt_logs(job_, [this](const Status& adopted) { adopted.ok() ? write_record() : finish(adopted); });
  });
}

void Submission::write_record() {
  RS_CHECK(!job_.processes.empty() && record_.spec != Uuid(), "a record names what was written, and who runs it");
  record_.text = job_.text.substr(0, kMostRecordText);
  record_.sql = listed_query(job_.definition.get()).substr(0, kMostRecordText);
  if (host_.cluster_level() >= kLevel060) record_.facts = facts_of_definition(typed_);
  record_.exactly_once = job_.exactly_once;
  record_.submitted_wall_ns = host_.deps().clock.wall_ns();
  record_.input_bytes = input_bytes_;
  const std::vector<Uuid> usable = usable_nodes(host_.nodes(), record_);
  if (usable.empty()) return finish(no_member());  // this node has left meanwhile
  const ProcessCounts running = host_.process_counts(job_.id);
  assign_processes(&record_, job_.processes.size(), usable, running, nodes_for_sources(job_, usable, running));
  committing_ = host_.commit_and_watch(claim_.start(record_), [this](const StatusOr<io::Revision>& at) {
    if (absl::IsUnavailable(at.status()))  // A client that took this for a refusal would remove the job's inputs.
      return finish(make_error(ErrorId::kTimedOut,
                               absl::StrCat("the meta store did not confirm the submission of ", job_.id),
                               {{"next", "check rainstorm jobs before you submit it again"}}));
    if (at.ok()) return finish(started_answer(job_info(record_, host_.deps().clock.wall_ns()), parsed_));
    // No record will ever name the plan.
    calls_.remove(spec_name(record_), record_.spec, [this, refusal = at.status()](const auto&) { finish(refusal); });
  });
}
}  // namespace rs
