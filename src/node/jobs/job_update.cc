#include "node/jobs/job_update.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "base/variants.h"
#include "control/job_life.h"
#include "control/layout.h"
#include "control/released/required_level.h"
#include "lifecycle/rebuild.h"
#include "node/jobs/connection_check.h"
#include "node/jobs/job_answers.h"
#include "node/jobs/output_checks.h"
#include "node/jobs/snapshot_orders.h"
#include "node/jobs/start_over.h"
#include "plan/bind/dates.h"
#include "plan/bind/external_plan.h"
#include "plan/definition_facts.h"
#include "plan/group_graph.h"
#include "plan/query.h"

namespace rs {
namespace {
constexpr int64_t kEarlierChangeNs = 20 * kSecond;  // For an earlier rescale or update to take effect.

Status check_updatable(const JobRecord& record) {
  const std::string next =
      absl::StrCat("submit the new job; to reuse the name of this one, use ", fresh_options(record));
  if (has_ended(record.state) && !is_resumable(record))
    return make_error(ErrorId::kJobEnded, absl::StrCat("job ", record.id, " has ended and has no state to update"),
                      {{"next", next}});
  if (record.state == JobState::kDraining || (record.kept && record.kept->draining))
    return make_error(ErrorId::kJobEnded,
                      absl::StrCat("job ", record.id, " was told to drain, so it reads no new input"),
                      {{"next", next}});
  return Ok();
}

// True if the current plan is unlikely to finish its recorded epochs. A job that was stopped in the middle of a drain
// may have a program that hangs.
bool cannot_drain(const JobRecord& record) {
  return record.state == JobState::kFailed || is_retrying(record) || (has_ended(record.state) && record.next);
}

// Tells how the recorded epochs of a failing job will be finished.
std::string drain_warning(const UpdatedPlan& plan) {
  if (plan.fallback) return "the new job takes over the input that the old one did not finish";
  if (plan.without_removed) return "the removed branches drop the input that their programs did not finish";
  const std::string& obstacle = plan.repair.obstacle;
  const bool repairs = plan.repair.graph && obstacle.empty();
  return absl::StrCat(repairs ? kRepairWarning : "the old job must first finish the input that it had recorded",
                      obstacle.empty() ? "" : ", and this update cannot take its failing rows, because ", obstacle,
                      "; if it fails again, ", kRepairAdvice,
                      "; or add --on-error quarantine to get past a bad line, or start over with submit --fresh");
}
}  // namespace

PlanUpdate::PlanUpdate(JobHost* host, std::string job, JobRequest request, Done done)
    : host_(*host),
      job_(std::move(job)),
      request_(std::move(request)),
      requested_(read_requested_job(request_)),
      done_(std::move(done)),
      begun_ns_(host->deps().clock.now_ns()),
      calls_(host->deps().files, files::kJobPatienceMs),
      client_(&host->deps().storage),
      lookup_(host->deps().files, request_) {
  if (!requested_.ok()) {
    finish(requested_.status());
    return;
  }
  lookup_.start([this](StatusOr<Shipment> shipment) {
    if (!shipment.ok()) return finish(shipment.status());
    shipment_ = *std::move(shipment);
    host_.deps().files.news();
  });
}

PlanUpdate::~PlanUpdate() { host_.forget(committing_); }

void PlanUpdate::finish(StatusOr<JobAnswer> answer) {
  if (std::exchange(finished_, true)) return;
  done_(std::move(answer));
  host_.deps().files.news();
}

// An update waits for a pending change of a healthy job, so it is always planned from the plan that runs.
void PlanUpdate::step() {
  if (!finished_ && state_keys_) return describe();
  if (!finished_ && attempt_ && is_inquiring()) return take_answers();
  if (!finished_ && attempt_ && attempt_->source) return resolve_sources();
  if (!finished_ && attempt_ && attempt_->checking) return check_outputs();
  if (!finished_ && attempt_ && attempt_->sinks) return resolve_sinks();
  if (finished_ || !shipment_ || (attempt_ && !attempt_->overtaken)) return;
  attempt_.reset();
  const KnownJob* known = host_.jobs().find(job_);
  if (known == nullptr) return finish(make_error(ErrorId::kNoJob, absl::StrCat("job ", job_, " was removed")));
  if (const Status possible = check_updatable(known->record); !possible.ok()) return finish(possible);
  if (const Status own = check_not_handed_over(known->record); !own.ok()) return finish(own);
  const Status releases = host_.check_releases("update");
  if (releases.ok() && (!known->record.next || cannot_drain(known->record))) return begin(known->record);
  const int64_t waited_ns = host_.deps().clock.now_ns() - begun_ns_;
  if (!releases.ok() && waited_ns >= 3 * kSecond) return finish(releases);  // A new node announces its release late.
  if (waited_ns < kEarlierChangeNs) return;
  finish(make_error(
      ErrorId::kTimedOut, absl::StrCat("an earlier change of job ", job_, " has not taken effect yet"),
      {{"next", absl::StrCat("repeat the command later; if a program hangs, first run rainstorm stop ", job_)}}));
}

void PlanUpdate::begin(const JobRecord& record) {
  attempt_ = std::make_unique<Attempt>();
  attempt_->seen = record;
  attempt_->secret = record.secret;
  attempt_->reading = std::make_unique<WholeFile>(
      host_.deps().files, spec_name(record), record.spec, [this](const StatusOr<std::string>& bytes) {
        const KnownJob* known = host_.jobs().find(job_);
        attempt_->overtaken = known == nullptr || known->record.spec != attempt_->seen.spec;
        if (attempt_->overtaken) return host_.deps().files.news();
        const StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
        job.ok() ? take_plan(*job) : finish(job.status());
      });
}

void PlanUpdate::take_plan(SubmittedJob job) {
  Attempt& attempt = *attempt_;
  attempt.current = std::move(job);
  StatusOr<AddedInputs> inputs = find_added_inputs(attempt.current, attempt.seen, request_, *requested_, setting(1));
  if (is_inquiring()) return take_answers();
  if (!inputs.ok()) return finish(inputs.status());
  attempt.inputs = *std::move(inputs);
  if (!attempt.inputs.missing.empty() && has_external_end(attempt.inputs.job)) attempt.external = external_of_inputs();
  resolve_sources();
}

void PlanUpdate::resolve_sources() {
  Attempt& attempt = *attempt_;
  for (AddedInputs& inputs = attempt.inputs; !inputs.missing.empty(); inputs.missing.pop_back()) {
    const size_t input = inputs.missing.back();
    if (!attempt.source) attempt.source.emplace(&host_.deps(), &client_, inputs.job, input, attempt.external);
    std::optional<StatusOr<FoundSource>> found = attempt.source->step();
    if (!found) return;
    attempt.source.reset();
    if (!found->ok()) return finish(found->status());
    inputs.found[input] = added_input(inputs.job.source_of(input), **found);
  }
  const Status planned = plan(attempt.current);
  if (is_inquiring()) return take_answers();
  if (!planned.ok()) return finish(planned);
  if (request_.only_plans) return describe();
  if (!has_ended(attempt.seen.state)) return store_amended();
  attempt.checking.emplace(&client_, Uuid(), nullptr);
  check_outputs();
}

// Only the tasks of a running job report the sizes of their states.
void PlanUpdate::describe() {
  const UpdatedPlan& plan = attempt_->plan;
  const bool counts = !plan.job.filled.empty() && !has_ended(attempt_->seen.state);
  if (counts && !state_keys_) {
    state_keys_ = std::make_shared<std::optional<JobAnswer>>();
    host_.ask({.kind = NodeQuestion::Kind::kStateKeys, .job = job_}, "",
              [keys = state_keys_](const StatusOr<JobAnswer>& given) { *keys = given.value_or(JobAnswer()); });
  }
  if (counts && !*state_keys_) return;
  JobAnswer answer{.jobs = {job_info(attempt_->seen, host_.deps().clock.wall_ns())},
                   .changes = plan.changes,
                   .warnings = plan.warnings};
  answer.changes_views = plan.changes_views;
  answer.reads_history = plan.reads_history;
  answer.backfilled_views = plan.backfilled_views;
  answer.notices = plan.notices;
  if (const std::vector<uint64_t> keys = counts ? (*state_keys_)->state_keys : std::vector<uint64_t>(); !keys.empty()) {
    const GroupGraph groups(attempt_->current.graph);
    uint64_t rows = 0;
    for (const uint32_t group : plan.read_groups)
      for (const TaskId task : groups.tasks(group)) rows += task.value < keys.size() ? keys[task.value] : 0;
    answer.changes.push_back(reading_line(rows));
  }
  finish(std::move(answer));
}

void PlanUpdate::check_outputs() {
  std::optional<Resolver>& checking = attempt_->checking;
  RS_CHECK(checking.has_value(), "the check has begun");
  const auto checked =
      checking->run([this](Resolver* asked) { return check_outputs_remain(attempt_->current, asked); });
  if (!checked) return;
  checking.reset();
  if (!checked->ok()) return finish(*checked);
  store_amended();
}

ExternalJob PlanUpdate::external_of_inputs() const {
  ExternalJob external = external_job(host_.deps(), job_);
  external.id = external_id_of_inputs(attempt_->current.graph).value_or(external.id);
  return external;
}

AddedInput PlanUpdate::added_input(const SourceSpec& source, const FoundSource& found) const {
  return {{found.source.files, found.source.config},
          dates_at_first_start(source, found.source.files, found.object_dates, host_.deps().clock.wall_ns())};
}

StatusOr<AddedInput> PlanUpdate::inquire(const JobSpec& job, size_t input, bool as_added) {
  const auto [entry, is_new] = attempt_->inquiries.try_emplace({input, as_added});
  Inquiry& inquiry = entry->second;
  if (!is_new) return inquiry.answer;
  inquiry.source = job.source_of(input);
  const InputToResolve wanted = as_added ? InputToResolve{job, input} : input_to_resolve_again(job, input);
  inquiry.resolution.emplace(&host_.deps(), &client_, wanted.job, wanted.input,
                             inquiry.source.is_external() ? std::optional(external_of_inputs()) : std::nullopt);
  return inquiry.answer;
}

bool PlanUpdate::is_inquiring() const {
  return std::ranges::any_of(attempt_->inquiries, [](const auto& each) { return each.second.resolution.has_value(); });
}

void PlanUpdate::take_answers() {
  for (auto& [key, inquiry] : attempt_->inquiries) {
    const std::optional<StatusOr<FoundSource>> found = inquiry.resolution ? inquiry.resolution->step() : std::nullopt;
    if (!found) continue;
    inquiry.resolution.reset();
    inquiry.answer = found->ok() ? StatusOr<AddedInput>(added_input(inquiry.source, **found)) : found->status();
  }
  if (!is_inquiring()) take_plan(attempt_->current);
}

ClusterSetting PlanUpdate::setting(size_t nodes) {
  return {nodes,
          shipment_.value().tables,
          attempt_->inputs.found,
          std::bind_front(&PlanUpdate::inquire, this),
          host_.deps().clock.wall_ns(),
          host_.cluster_level() >= kLevel060};
}

Status PlanUpdate::plan(const SubmittedJob& job) {
  RS_CHECK(shipment_.has_value(), "the request's files were looked up");
  const size_t nodes = host_.living().size();
  if (nodes == 0) return make_error(ErrorId::kNoQuorum, "this node is not a member of a cluster");
  Attempt& attempt = *attempt_;
  RS_ASSIGN_OR_RETURN(planned, plan_cluster_update(job, attempt.seen, request_, *requested_, setting(nodes)));
  planned.job.is_numbered = job.is_numbered || host_.cluster_level() >= kLevel040;
  RS_RETURN_IF_ERROR(host_.check_releases("this update", required_level(planned.job)));
  attempt.plan = std::move(planned);
  attempt.warnings = attempt.plan.warnings;
  host_.quarantine_rejected_rows(&attempt.plan.job);
  RS_RETURN_IF_ERROR(host_.enable_rest(&attempt.plan.job));
  const bool failing = cannot_drain(attempt.seen);
  if (!failing) attempt.plan.fallback.reset();
  if (!failing || attempt.plan.without_removed) attempt.plan.repair = {};
  if (attempt.plan.repair.graph && host_.cluster_level() < kLevel050)
    attempt.plan.repair = {.obstacle = "a node runs a release before 0.5.0"};
  // The recorded epochs of a stopped job may need these options too.
  const bool unblocks = has_ended(attempt.seen.state) && (request_.skip_missing || request_.quarantine);
  if (failing || unblocks) RS_RETURN_IF_ERROR(amend(job));
  if (broken(Variant::kUpdateWithoutDrain) && attempt.plan.job.processes == job.processes) {
    attempt.amended = job;
    attempt.amended->graph = attempt.plan.job.graph;
  }
  RS_ASSIGN_OR_RETURN(shipped, add_shipment(*shipment_, &attempt.plan.job, &attempt.secret, &host_.deps().random));
  attempt.plan.changes.insert(attempt.plan.changes.end(), shipped.begin(), shipped.end());
  return Ok();
}

// The recorded epochs keep the old stages. They get the new programs only if the result is the new job.
Status PlanUpdate::amend(const SubmittedJob& job) {
  Attempt& attempt = *attempt_;
  SubmittedJob amended = job;
  const std::optional<Graph>& fallback = attempt.plan.fallback;
  if (fallback) {
    amended.graph = *fallback;
    amended.text = attempt.plan.job.text;
    amended.definition = definition_of_fallback(job, attempt.plan);
  } else if (attempt.plan.without_removed && cannot_drain(attempt.seen)) {
    amended.graph = *attempt.plan.without_removed;
  }
  if (cannot_drain(attempt.seen)) remove_input_repairs(&amended.graph);
  const std::optional<Graph>& repaired = attempt.plan.repair.graph;
  if (repaired) {
    amended.graph = *repaired;
    amended.is_numbered = true;
  }
  JobRequest options = request_;
  // Such a line limit would change what recorded epochs contain, so it applies only to the next plan.
  if (job.quarantine || options.max_line_bytes < job.graph.max_line_bytes) options.max_line_bytes = 0;
  RS_RETURN_IF_ERROR(amend_plan(options, fallback || repaired ? *shipment_ : Shipment(), &amended, &attempt.secret,
                                &host_.deps().random)
                         .status());
  host_.quarantine_rejected_rows(&amended);
  RS_RETURN_IF_ERROR(host_.enable_rest(&amended));
  if (cannot_drain(attempt.seen)) attempt.warnings.push_back(drain_warning(attempt.plan));
  if (attempt.seen.next) attempt.warnings.emplace_back("this replaces a change that had not taken effect");
  if (group_sizes(amended.graph) != group_sizes(job.graph)) {  // It has gained a quarantine.
    RS_ASSIGN_OR_RETURN(
        again, plan_cluster_update(amended, attempt.seen, request_, *requested_, setting(host_.living().size())));
    attempt.plan.job.former = again.job.former;
    attempt.plan.job.former_circuits = again.job.former_circuits;
    attempt.plan.job.origins = again.job.origins;
    attempt.plan.job.first_fill = again.job.first_fill;
  }
  attempt.amended = std::move(amended);
  return Ok();
}

void PlanUpdate::store_amended() {
  if (!attempt_->amended) return store_next();
  attempt_->amended_outputs.emplace(host_.deps().files, &*attempt_->amended, [this](const Status& found) {
    if (!found.ok()) return finish(found);
    Attempt& attempt = *attempt_;
    RS_CHECK(attempt.amended.has_value(), "the plan outlives the search for its outputs");
    attempt.plan.job.quarantine = attempt.amended->quarantine;
    attempt.amended_spec = files::new_uuid(host_.deps().random);
    attempt.amended_writer.emplace(host_.deps().files, spec_name(job_, 0, attempt.amended_spec), attempt.amended_spec,
                                   *attempt.amended, [this](const Status& stored) {
                                     if (!stored.ok()) return finish(stored);
                                     store_next();
                                   });
  });
}

void PlanUpdate::store_next() {
  if (attempt_->plan.changes.empty()) return swap();
  UpdatedPlan& plan = attempt_->plan;
  attempt_->sinks.emplace(&host_.deps(), &client_, SinkResolution::Request{plan.spec, plan.added_sinks, job_},
                          &plan.job.graph);
  resolve_sinks();
}

void PlanUpdate::resolve_sinks() {
  const std::optional<Status> resolved = attempt_->sinks.value().step();
  if (!resolved) return;
  attempt_->sinks.reset();
  if (!resolved->ok()) return finish(*resolved);
  attempt_->next_outputs.emplace(host_.deps().files, &attempt_->plan.job, [this](const Status& found) {
    if (!found.ok()) return finish(found);
    Attempt& attempt = *attempt_;
    attempt.next_spec = files::new_uuid(host_.deps().random);
    attempt.next_writer.emplace(host_.deps().files, spec_name(job_, attempt.seen.layout + 1, attempt.next_spec),
                                attempt.next_spec, attempt.plan.job, [this](const Status& stored) {
                                  if (!stored.ok()) return finish(stored);
                                  swap();
                                });
  });
}

StatusOr<JobRecord> PlanUpdate::updated_record(JobRecord record) const {
  const Attempt& attempt = *attempt_;
  record.secret = attempt.secret;
  apply_options(request_, attempt.plan.job, &record);
  if (broken(Variant::kUpdateWithoutDrain) && attempt.amended) record.reason = "updated";
  if (is_resumable(record) || attempt.amended) {
    const std::vector<Uuid> usable = usable_nodes(host_.nodes(), record);
    if (usable.empty()) return make_error(ErrorId::kNoQuorum, "no node can run the job's tasks");
    std::optional<AmendedPlan> amended;
    if (attempt.amended) amended = {attempt.amended_spec, static_cast<uint32_t>(attempt.amended->processes.size())};
    resume_job(&record, amended, usable, host_.process_counts(job_));
  }
  // With a fallback the new stages run from now on, so the text changes at once, and the next layout carries none.
  std::string text = attempt.plan.job.text.substr(0, kMostRecordText);
  std::string sql = listed_query(attempt.plan.job.definition.get()).substr(0, kMostRecordText);
  std::optional<DefinitionFacts> facts;
  // A node of an earlier release that returns can still read the record of a job that it knows.
  const bool needs_facts = record.facts || text.size() == kMostRecordText;
  if (needs_facts && host_.cluster_level() >= kLevel060) facts = facts_of_definition(requested_->typed);
  if (attempt.plan.fallback) {
    record.facts = std::exchange(facts, std::nullopt);
    record.text = std::exchange(text, "");
    record.sql = std::exchange(sql, "");
  }
  if (attempt.plan.changes.empty()) return record;
  const SubmittedJob& next = attempt.plan.job;
  const Graph& before = attempt.amended ? attempt.amended->graph : attempt.current.graph;
  const uint32_t fill_logs =
      first_fill_log(next, before).value - kFirstFillLog.value + static_cast<uint32_t>(next.filled.size());
  PlanChange change{std::move(text), attempt.plan.scaling, std::move(sql), next.filled.empty() ? 0 : fill_logs};
  if (has_logs_for_fill_in_place(before, next.graph) && !attempt.amended && !record.next &&
      !has_ended(attempt.seen.state)) {
    change.in_place = InPlaceFill{record.processes.at(before.sources.size()).incarnation};
    record.fill_logs = fill_logs + 1;
  }
  change.facts = std::move(facts);
  if (serves_views(attempt.current.graph) && serves_views(next.graph))
    change.staying_processes = static_cast<uint32_t>(next.graph.sources.size() + 1);
  if (attempt.plan.spec.sink.is_view()) record.output = output_name(attempt.plan.spec.sink);
  const bool accepted = change_layout(
      &record,
      {.spec = attempt.next_spec, .processes = static_cast<uint32_t>(next.processes.size()), .update = change});
  RS_CHECK(accepted, "a job that can be updated runs, or has just been resumed");
  return record;
}

void PlanUpdate::swap_again() {
  committing_ = host_.catch_up([this](const Status& status) {
    if (!status.ok()) return finish(status);
    swap();
  });
}

// Deletes the plans that were stored, because the job's cleanup may already be over.
// REQUIRES: no swap that names them can still succeed.
void PlanUpdate::start_over() {
  Attempt& attempt = *attempt_;
  const Uuid spec = std::exchange(attempt.amended_spec != Uuid() ? attempt.amended_spec : attempt.next_spec, Uuid());
  attempt.overtaken = spec == Uuid();
  if (attempt.overtaken) return host_.deps().files.news();
  calls_.remove(spec_name(job_, 0, spec), spec, [this](const auto&) { start_over(); });
}

// The record also changes when a process is replaced, which does not matter here.
void PlanUpdate::swap() {
  const JobRecord& seen = attempt_->seen;
  const KnownJob* known = host_.jobs().find(job_);
  const bool overtaken = known == nullptr || !check_updatable(known->record).ok() || known->record.spec != seen.spec ||
                         known->record.next != seen.next || known->record.secret != seen.secret ||
                         cannot_drain(known->record) != cannot_drain(seen) || known->record.fill_logs != seen.fill_logs;
  if (overtaken) return start_over();
  const StatusOr<JobRecord> record = updated_record(known->record);
  if (!record.ok()) return finish(record.status());
  JobAnswer answer;
  answer.changes = attempt_->plan.changes;
  if (record->retry_for_ms != known->record.retry_for_ms) answer.changes.emplace_back("change --retry-for");
  if (record->keep_state_ms != known->record.keep_state_ms) answer.changes.emplace_back("change --keep-state");
  if (has_ended(known->record.state)) answer.changes.emplace_back("resume the job");
  answer.warnings = attempt_->warnings;
  answer.changes_views = attempt_->plan.changes_views;
  answer.reads_history = attempt_->plan.reads_history;
  answer.backfilled_views = attempt_->plan.backfilled_views;
  answer.notices = attempt_->plan.notices;
  answer.jobs = {
      job_info(answer.changes.empty() && !attempt_->amended ? known->record : *record, host_.deps().clock.wall_ns())};
  if (answer.changes.empty() && !attempt_->amended) return finish(std::move(answer));
  committing_ = host_.commit_and_watch(swap_record(*record, known->revision), [this, answer](
                                                                                  const StatusOr<io::Revision>& at) {
    if (is_conflict(at.status())) return swap_again();
    if (absl::IsUnavailable(at.status()))
      return finish(make_error(ErrorId::kTimedOut, absl::StrCat("the meta store did not confirm the update of ", job_),
                               {{"next", "repeat the command; an update that has taken effect is not applied twice"}}));
    if (!at.ok()) return finish(at.status());
    finish(answer);
  });
}

void cancel_update(JobHost* host, const std::string& job, const PlanUpdate::Done& done) {
  const KnownJob* known = host->jobs().find(job);
  if (known == nullptr) return done(make_error(ErrorId::kNoJob, absl::StrCat("job ", job, " was removed")));
  if (const Status same = host->check_releases("--cancel", kViewsLevel); !same.ok()) return done(same);
  JobRecord next = known->record;
  if (!abandon_update(&next, "it was cancelled"))
    return done(make_error(ErrorId::kUpdateRefused,
                           absl::StrCat("job ", job, " has no update that is waiting to take effect"),
                           {{"next", "to undo one that has taken effect, update the job again"}}));
  host->commit_and_watch(swap_record(next, known->revision), [=](const StatusOr<io::Revision>& at) {
    if (is_conflict(at.status())) return void(host->catch_up([=](const Status&) { cancel_update(host, job, done); }));
    done(at.ok() ? StatusOr<JobAnswer>({.jobs = {job_info(next, host->deps().clock.wall_ns())}}) : at.status());
  });
}
}  // namespace rs
