#include "embedded/run.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/rules.h"
#include "connectors/file/file_writer.h"
#include "embedded/cluster_ends.h"
#include "embedded/cluster_queue.h"
#include "embedded/embedded.h"
#include "embedded/held_state.h"
#include "embedded/journal/null_log.h"
#include "embedded/late_row_file.h"
#include "embedded/live_update.h"
#include "embedded/own_output.h"
#include "embedded/pinned_tables.h"
#include "embedded/run_advice.h"
#include "embedded/run_inputs.h"
#include "embedded/run_options.h"
#include "embedded/run_outputs.h"
#include "embedded/run_plan.h"
#include "embedded/run_programs.h"
#include "embedded/run_quarantines.h"
#include "embedded/run_sinks.h"
#include "embedded/run_site.h"
#include "embedded/run_snapshot.h"
#include "embedded/state_folder.h"
#include "embedded/state_rows.h"
#include "embedded/state_update.h"
#include "engine/source/input_slots.h"
#include "engine/spill/budget.h"
#include "engine/task/repair.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/surroundings.h"
#include "lifecycle/start.h"
#include "lifecycle/unnamed_sinks.h"
#include "operators/weighted/specs.h"
#include "plan/bind/dates.h"
#include "plan/bind/sink_table.h"
#include "plan/definition_facts.h"
#include "plan/plan.h"
#include "plan/sample/parquet_ends.h"
#include "plan/stored/definition.h"
#include "plan/stored/identity.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
// One run, in the order in which things are looked at (run_site.h) and taken. Nothing is written before everything was
// checked.
class EmbeddedRun {
 public:
  EmbeddedRun(const RunOptions& options, const RunWatch& watch)
      : options_(with_memory(options)),
        watch_(watch),
        clock_(io::real_clock()),
        random_(io::real_random()),
        held_(options.held_state != nullptr ? *options.held_state : own_state_),
        directory_(held_.directory()),
        stdout_(io::std_out()),
        site_(options_, directory_.get()),
        cluster_(options_, watch, clock_.get(), random_.get()),
        inputs_({options_, watch, site_, cluster_, *directory_}, &record_),
        sinks_(options_, site_, &cluster_, random_.get(), &record_),
        outputs_(options_, watch, &site_, directory_.get(), random_.get()) {}

  StatusOr<RunReport> run() {
    RS_RETURN_IF_ERROR(site_.look());
    RS_RETURN_IF_ERROR(inputs_.sample_stdin());
    io::catch_signals();  // before anything is taken that must be given back
    RS_RETURN_IF_ERROR(options_.state ? open_state() : take_output_alone());
    if (finished_ && updates_) return has_finished();
    if (finished_ && !site_.outputs.back().exists && site_.job.sink.is_local_file() &&
        site_.job.sink.partitions.empty())
      return finished_without_output(site_.job.sink.path);
    if (finished_) {
      RS_RETURN_IF_ERROR(inputs_.check_unchanged_since_finish());
      RunReport report{.end = RunEnd::kAlreadyFinished,
                       .tuples_in = finished_->tuples_in,
                       .tuples_out = finished_->tuples_out,
                       .bytes_in = finished_->bytes_in,
                       .quarantined = finished_->quarantined};
      if (report.quarantined > 0) report.quarantine_files = {site_.quarantine};
      return report;
    }
    RS_RETURN_IF_ERROR(plan());
    if (state_ && plan_.keys_of_words && !record_.keys_of_words)
      return make_error(ErrorId::kJobChanged,
                        "an earlier version ignored `words` in this job, so its state holds wrong results",
                        {{"next", "add --fresh to discard the state and its output"}});
    if (next_job_) RS_RETURN_IF_ERROR(plan_change());
    if (updates_) announce_update(next_->change, watch_);
    if (watch_.warn) warn_of_plan(next_job_ ? *next_job_ : fixed_, next_ ? next_->plan : plan_, watch_);
    inputs_.warn_of_line_ends();
    note_limits(options_, plan_, watch_);
    quarantines_ = plan_.quarantines();
    has_weights_ = reads_changes(site_.job) || std::ranges::any_of(plan_.segments, weighted::has_weighted_verb);
    RS_RETURN_IF_ERROR(outputs_.lock_further(quarantines_));
    if (resumed_) RS_RETURN_IF_ERROR(adds_quarantine_ ? record_quarantine() : record_line_limit());
    if (resumed_ && !next_) RS_RETURN_IF_ERROR(record_reworded_query());
    if (state_) RS_RETURN_IF_ERROR(note_output(record_, state_, directory_.get()));
    if (state_) RS_RETURN_IF_ERROR(begin_ledgers(false));
    if (next_) {
      const Graph before = plan_.segments[0];
      is_repaired_ |= has_repairs(before);
      StatusOr<RunReport> report = drain();
      if (report.ok() && report->end == RunEnd::kFinished && !options_.view_directory.empty()) return has_finished();
      if (report.ok() && report->end == RunEnd::kFinished && updates_) RS_RETURN_IF_ERROR(finish_update_at_end());
      if (report.ok() && report->end == RunEnd::kFinished) close_writers(true);
      if (!report.ok() || !settled_) return report;
      RS_RETURN_IF_ERROR(change_layout(before, *report));
      RS_RETURN_IF_ERROR(note_output(record_, state_, directory_.get()));
      RS_RETURN_IF_ERROR(begin_ledgers(false));
    }
    StatusOr<RunReport> report = execute();
    const bool is_finished = report.ok() && report->end == RunEnd::kFinished;
    close_writers(is_finished);
    if (is_finished) inputs_.warn_of_totals();
    return report;
  }

  StatusOr<Plan> describe() {
    describes_ = true;
    RS_RETURN_IF_ERROR(site_.look());
    RS_RETURN_IF_ERROR(inputs_.sample_stdin());
    RS_RETURN_IF_ERROR(plan_as_new());
    if (options_.only_connects) RS_RETURN_IF_ERROR(cluster_.resolve_sources(&record_));
    if (options_.only_connects) RS_RETURN_IF_ERROR(cluster_.check_external(site_.job));
    return plan_for_people(options_, site_, inputs_, plan_);
  }

  // It takes no lock and writes nothing, so the job may be running.
  StatusOr<UpdateReport> describe_update(StateJob record, bool counts_rows) {
    describes_ = true;
    RS_RETURN_IF_ERROR(site_.look());
    RS_RETURN_IF_ERROR(continue_record(std::move(record)));
    if (!updates_) return UpdateReport();
    if (finished_) return has_finished();
    RS_RETURN_IF_ERROR(plan());
    RS_RETURN_IF_ERROR(plan_change());
    const JobChange& change = next_->change;
    UpdateReport report{change.lines,         change.warnings, change.changes_views,
                        change.reads_history, change.notices,  change.backfilled_views};
    if (report.changes.empty()) report.changes.emplace_back("change only the text of the job");
    if (!change.filled.empty() && counts_rows)
      report.changes.push_back(reading_line(
          count_kept_rows(options_, plan_.segments[0], record_.layout, change.read_groups, directory_.get())));
    return report;
  }

  Status begin_fill() {
    if (!next_) return Ok();
    return held_.begin_update({plan_.segments[0], next_->plan.segments[0], next_->change.groups, next_->change.filled},
                              scratch_options(next_->plan, options_, directory_.get()));
  }

  Status explain_fill(const Status& failure) {
    is_filling_ = site_.look().ok();
    return explain(failure);
  }

  Status explain(const Status& failure) const {
    return with_advice(failure, {options_, site_, resumed_, draining_ && updates_, is_repaired_, repair_.obstacle,
                                 has_weights_, is_filling_});
  }

 private:
  uint32_t cores() const {
    return options_.is_memory_default ? io::core_count() : cores_within(options_.memory_bytes, io::core_count());
  }

  // The output is created last, when nothing else can refuse the job any more.
  Status resolve_cluster_ends() {
    if (!cluster_.exist()) return sinks_.resolve_branches(site_.job);
    RS_RETURN_IF_ERROR(plan());
    RS_RETURN_IF_ERROR(check_programs_exist(plan_));
    if (!options_.snapshot) RS_RETURN_IF_ERROR(cluster_.resolve_sources(&record_));
    for (size_t input = 0; input < site_.job.inputs(); ++input) {
      SourceSpec& source = site_.job.source_of(input);
      if (source.scheme == "hydfs") source.table.reset();  // A directory may have other files by now.
    }
    RS_RETURN_IF_ERROR(plan());
    RS_RETURN_IF_ERROR(sinks_.resolve_branches(site_.job));
    return sinks_.resolve_last(site_.job);
  }

  // Without a state, no later start continues the writers and readers of an unfinished job in other systems.
  void close_writers(bool finished) {
    for (const SinkSpecPhysical& sink : token_sinks_)
      if (finished || (!state_ && find_sink(sink.connector)->external != nullptr))
        cluster_.close_writer(sink, record_.job_id);
    if (finished || !state_) end_external_sources(record_, watch_.warn);
  }

  // Plans the job as a first start would, and touches nothing.
  Status plan_as_new() {
    RS_RETURN_IF_ERROR(site_.unread_table);
    RS_RETURN_IF_ERROR(site_.missing);
    inputs_.take_listed_files();
    record_.quarantine = site_.quarantine;
    RS_RETURN_IF_ERROR(plan());
    return check_programs_exist(plan_);
  }

  // Of the parts of the job behind programs: files of their own, which the plan names.
  Status check_further_quarantines() const {
    for (const std::string& path : plan_.quarantines()) {
      if (path != site_.quarantine) RS_RETURN_IF_ERROR(site_.check_quarantine(path));
    }
    return Ok();
  }
  Status take_output_alone() {
    RS_RETURN_IF_ERROR(outputs_.lock());
    inputs_.take_listed_files();
    record_.quarantine = site_.quarantine;
    record_.job_id = random_->next();
    return resolve_cluster_ends();
  }

  JobIdentity fix_job(const JobIdentity* recorded) {
    fixed_ = site_.job;
    fix_parallelism(recorded, cores(), &fixed_);
    return identity_of(fixed_, options_.working_directory);
  }

  // A job that is refused neither leaves a new state behind nor discards an old one.
  Status open_state() {
    if (options_.fresh) RS_RETURN_IF_ERROR(plan_as_new());
    if (options_.fresh) RS_RETURN_IF_ERROR(cluster_.resolve_sources(&record_));
    if (options_.fresh) RS_RETURN_IF_ERROR(cluster_.check_external(site_.job));
    const bool folder_existed = directory_->stat(*options_.state).ok();
    RS_ASSIGN_OR_RETURN(state, held_.lock(*options_.state, random_->next()));
    state_ = state;
    const Status status = resume_or_record_job();
    if (!status.ok() && !holds_job(state_->path(), directory_.get())) {
      state_->remove_lock().IgnoreError();
      if (!folder_existed) directory_->remove(state_->path()).IgnoreError();
    }
    return status;
  }

  Status resume_or_record_job() {
    if (options_.fresh) RS_RETURN_IF_ERROR(check_no_written_rows(options_, state_->job()));
    RS_RETURN_IF_ERROR(outputs_.lock());
    if (options_.fresh) RS_RETURN_IF_ERROR(outputs_.give_up(state_));
    RS_ASSIGN_OR_RETURN(record, state_->job());
    if (!record) RS_RETURN_IF_ERROR(outputs_.discard(state_));
    if (record) return continue_record(*std::move(record));
    if (options_.snapshot) RS_RETURN_IF_ERROR(take_rules_of_snapshot());
    RS_RETURN_IF_ERROR(site_.unread_table);
    return record_job(fix_job(nullptr));
  }

  Status continue_record(StateJob record) {
    record_ = std::move(record);
    RS_ASSIGN_OR_RETURN(recorded, parse_identity(record_.identity));
    keep_recorded_programs(recorded, &site_.job);
    inherit_query(definition_in(record_).value_or(JobSpec()), &site_.job);
    if (!options_.update)
      RS_RETURN_IF_ERROR(use_pinned_tables(recorded, state_->path(), directory_.get(), watch_.warn, &site_.job));
    if (state_) RS_RETURN_IF_ERROR(check_continues_state(options_, state_, directory_.get()));
    const JobIdentity now = fix_job(&recorded);
    if (options_.update) RS_RETURN_IF_ERROR(inputs_.respell(now, &recorded));
    recorded_ = std::move(recorded);
    return resume(recorded_, now);
  }

  // The command has compared the outputs with the snapshot, so those that rows are appended to are not foreign.
  Status take_rules_of_snapshot() {
    if (site_.quarantine_exists && !options_.overwrite)
      return snapshot_refused("the quarantine " + site_.quarantine + " belongs to an earlier job",
                              "give this job its own: --on-error quarantine:FILE");
    site_.unread_table = options_.snapshot->restore_tables(site_.unread_table, watch_.warn, &site_.job);
    for (RunSite::Output& output : site_.outputs) output.exists &= options_.overwrite;
    return keep_rules(options_.snapshot->job, &site_.job);
  }

  Status continue_snapshot(const JobIdentity& identity) {
    Graph& graph = plan_.segments[0];
    RS_ASSIGN_OR_RETURN(origins, continue_stages(options_.snapshot->job, identity, false, &graph));
    for (const TaskSpec& task : graph.tasks) {
      const bool is_renamed =
          task.sink && !task.sink->refused && task.sink->partitioning.empty() &&
          (task.sink->mode == SinkMode::kFinal || (task.sink->mode != SinkMode::kToken && !task.sink->parquet.empty()));
      if (is_renamed) RS_RETURN_IF_ERROR(outputs_.claim(task.sink->path, directory_->stat(task.sink->path).ok()));
    }
    RS_RETURN_IF_ERROR(outputs_.remove_foreign());
    const SnapshotStart start{*options_.snapshot, graph, origins, scratch_options(plan_, options_, directory_.get())};
    RS_ASSIGN_OR_RETURN(layout, write_restored_logs(start, state_->path(), directory_.get()));
    record_.layout = layout;
    return state_->set_mark(StateMark::kRestored, options_.snapshot->id);
  }

  Status record_job(const JobIdentity& now) {
    RS_RETURN_IF_ERROR(outputs_.check_foreign());
    RS_RETURN_IF_ERROR(site_.missing);
    record_ = {.job_id = random_->next(),
               .identity = now.text(),
               .line = options_.line,
               .sink_path = site_.last_file(),
               .quarantine = site_.quarantine,
               .max_line_bytes = options_.max_line_bytes,
               .cores = cores(),
               .emit_changes = options_.emit_changes,
               .no_chain = options_.no_chain,
               .query = options_.query};
    inputs_.take_listed_files();
    if (record_.quarantine.empty()) set_largest_line_limit();
    if (options_.snapshot) {
      RS_RETURN_IF_ERROR(cluster_.resolve_sources(&record_));
      RS_RETURN_IF_ERROR(continue_inputs(*options_.snapshot, site_.job, now, directory_.get(), &record_));
    }
    RS_RETURN_IF_ERROR(resolve_cluster_ends());
    RS_RETURN_IF_ERROR(plan());
    RS_RETURN_IF_ERROR(check_programs_exist(plan_));
    record_.keys_of_words = plan_.keys_of_words;
    record_.keeps_late_rows = plan_.segments[0].quarantines_only_late_rows;
    if (options_.snapshot) RS_RETURN_IF_ERROR(continue_snapshot(now));
    sinks_.record_plan(plan_.segments.back());
    RS_RETURN_IF_ERROR(inputs_.complete_record(site_.job));
    if (!options_.snapshot) RS_RETURN_IF_ERROR(outputs_.remove_foreign());
    RS_RETURN_IF_ERROR(pin_tables(fixed_, state_->path(), directory_.get()));
    return state_->save_job(record_);
  }

  // Leaves in fixed_ the job that the state last ran, and in next_job_ the one that it is to get.
  Status resume(const JobIdentity& recorded, const JobIdentity& now) {
    RS_ASSIGN_OR_RETURN(finished, read_finished_record(options_.state.value(), directory_.get()));
    finished_ = finished;
    const bool is_stream = inputs_.reads_pipe();
    const auto stored_plan = decode_plan(record_.plan).value_or(StoredPlan());
    const bool has_other_setting = stored_plan.definition && now == recorded &&
                                   script_parallelism(*stored_plan.definition) != script_parallelism(site_.job);
    const bool rescales = !is_stream && (has_other_setting || has_other_parallelism(recorded, now));
    // The plan names places in the script, so it follows a script that was only reworded, if it can.
    const bool rewords =
        stored_plan.definition && !is_stream && !finished_ && !has_same_scripts(*stored_plan.definition, site_.job);
    const Graph& stored = stored_plan.graph;
    updates_ = options_.update && ((now != recorded && !rescales) || rewords || options_.history == History::kReplay ||
                                   !check_same_bound(options_, record_).ok() || !inputs_.respelled().empty() ||
                                   !options_.former_names.empty());
    if (updates_ && is_stream) return update_refused("a job that reads a pipe cannot be updated");
    const bool has_other_ends =
        now.sources != recorded.sources || serves_views(stored) || options_.history == History::kReplay;
    if (updates_ && has_other_ends && stored_plan.definition && may_change_inputs({recorded, stored}, fixed_)) {
      RS_RETURN_IF_ERROR(inputs_.begin_change(match_inputs(recorded, now)));
    } else if (updates_) {
      RS_ASSIGN_OR_RETURN(old, recorded_job(recorded, record_, site_.job, options_.working_directory));
      fixed_ = std::move(old);
      RS_RETURN_IF_ERROR(use_pinned_tables(recorded, *options_.state, directory_.get(), nullptr, &fixed_));
    } else {
      Status same = rescales ? Ok() : check_same_job(recorded, now);
      if (!same.ok() && !record_.query.empty() && record_.query != options_.query)
        same = with_query_message(same, options_.state_name, site_.job.any_sink(&SinkSpec::is_view));
      if (!same.ok()) return finished_ || is_stream ? without_update_advice(same) : same;
      keep_recorded_tasks(recorded, record_, &fixed_);
    }
    fixed_.revision = site_.job.revision = revision_of(record_, stored.revision);
    for (JobSpec* job : {&fixed_, &site_.job})
      inputs_.is_changing() ? keep_dates(stored, match_inputs(recorded, now), job) : keep_dates(stored, job);
    rescales_ = rescales;
    if (updates_ || rescales || has_repairs(stored)) next_job_ = site_.job;  // Only a new layout ends a repair.
    // An update moves a job on plain lines to the current rules. The state of a table's aggregate has no such way.
    if (updates_ && site_.job.source.format == TableFormat::kNone && site_.job.rules().updates_freely)
      next_job_->revision.former_tables = false;
    resumed_ = true;
    adds_quarantine_ = record_.quarantine.empty() && !site_.quarantine.empty();
    if (record_.keeps_late_rows && !site_.quarantine.empty()) quarantine_with_late_rows();
    if (adds_quarantine_) {
      record_.quarantine = site_.quarantine;
      record_.max_line_bytes = options_.max_line_bytes;
      record_.quarantine_added = !record_.keeps_late_rows;
    }
    RS_RETURN_IF_ERROR(check_same_options(options_, record_, site_.quarantine, updates_));
    const StatusOr<JobSpec> before = definition_in(record_);
    const Status same_types = before.ok() ? check_same_parquet_types(site_.job, *before, updates_) : Ok();
    if (!finished_ && site_.job.rules().checks_parquet_types && !record_.quarantine.empty())
      RS_RETURN_IF_ERROR(same_types);
    has_new_types_ = !updates_ && !same_types.ok();
    return inputs_.compare_with_record();
  }

  // A job has one quarantine sink, and its log describes the file that it began with.
  void quarantine_with_late_rows() {
    site_.quarantine = state_late_rows();
    site_.quarantine_exists = false;
    if (adds_quarantine_) note("rejected lines go to " + site_.quarantine + ", where this state keeps its late rows");
  }
  std::string state_late_rows() const {
    return StateFolder::late_rows_path(site_.absolute(options_.state.value_or("")));
  }

  uint64_t largest_line_limit() const {
    return record_.largest_line_limit != 0 ? record_.largest_line_limit : kDefaultLineLimitBytes;
  }
  void set_largest_line_limit() {
    record_.largest_line_limit = options_.max_line_bytes == kDefaultLineLimitBytes ? 0 : options_.max_line_bytes;
  }

  Status record_line_limit() {
    if (!record_.quarantine.empty() || options_.max_line_bytes <= largest_line_limit()) return Ok();
    set_largest_line_limit();
    return state_->save_job(inputs_.record_to_save());
  }

  // The query has changed, but not its job. From now on, it is the new text that finds the plan of the state.
  Status record_reworded_query() {
    if (options_.query.empty() || options_.query == record_.query) return Ok();
    record_.query = options_.query;
    return state_->save_job(record_);
  }

  Status record_quarantine() {
    RS_CHECK(record_.quarantine_added || record_.keeps_late_rows, "the plan has the quarantine");
    RS_RETURN_IF_ERROR(check_limit_of_added_quarantine(options_.max_line_bytes, largest_line_limit()));
    RS_RETURN_IF_ERROR(outputs_.claim(site_.quarantine, site_.quarantine_exists));
    record_.largest_line_limit = 0;
    if (repair_.graph) {  // Once a line has been quarantined, it is too late for a repair.
      for (TaskSpec& task : repair_.graph->tasks)
        if (task.program) task.input_repair.clear();  // It would take all lines, and the job may be healthy.
      begin_repair();
    }
    return state_->save_job(inputs_.record_to_save());
  }

  // Sets next_, with the inputs and sinks that the record has now.
  Status plan_next_job(const ChangeOptions& change) {
    JobIdentity recorded = inputs_.is_changing() ? recorded_ : identity_of(fixed_, options_.working_directory);
    recorded.branches = recorded_.branches;  // Their paths may have been typed in another directory.
    NewJob next{.job = next_job_.value(), .inputs = inputs_.resolved()};
    fix_parallelism(nullptr, record_.cores, &next.job);
    next.identity = identity_of(next.job, options_.working_directory);
    PlanOptions options = plan_options(next.job);
    options.max_line_bytes = options_.max_line_bytes;
    options.gates = updates_ ? Gates::kAll : gates_to_keep(plan_.segments[0]);
    if (updates_ && serves_views(plan_.segments[0])) options.has_circuit = options.isolates_failures = true;
    RS_ASSIGN_OR_RETURN(update,
                        plan_update({recorded, plan_.segments[0], fixed_.stages}, std::move(next), change, options));
    std::ranges::copy(inputs_.respelled(), std::back_inserter(update.change.lines));
    if (!update.fallback) update.fallback = std::move(update.without_removed);
    next_ = std::move(update);
    return Ok();
  }

  // Plans next_job_ and checks that it can continue plan_. Nothing is written yet.
  Status plan_change() {
    JobSpec& job = next_job_.value();
    const int64_t wall_ns = clock_->wall_ns();
    RS_RETURN_IF_ERROR(inputs_.prepare_update(wall_ns, &job));
    const ChangeOptions change{options_.history,
                               record_.layout,
                               unnamed_sinks(definition_in(record_).value_or(options_.job), options_.job),
                               options_.accepts_loss,
                               std::bind_front(&RunInputs::remaining, &inputs_),
                               inputs_.listed_again(),
                               wall_ns,
                               options_.former_names,
                               options_.is_edit};
    RS_RETURN_IF_ERROR(plan_next_job(change));
    if (!next_->change.replayed.empty()) {
      RS_RETURN_IF_ERROR(inputs_.begin_replay(next_->change.replayed, wall_ns, &job));
      RS_RETURN_IF_ERROR(plan_next_job(change));
    }
    RS_RETURN_IF_ERROR(check_update_of_revision(*next_));
    if (describes_) return Ok();
    if (updates_) RS_RETURN_IF_ERROR(check_programs_exist(next_->plan));
    for (const StateSink& sink : record_.branches) RS_RETURN_IF_ERROR(outputs_.lock_further({sink.path}));
    // The outputs of new branches are created only when nothing else can refuse the update.
    if (const std::vector<RunSite::Output> added = sinks_.added_branches(); !added.empty()) {
      for (const RunSite::Output& output : added)
        RS_RETURN_IF_ERROR(outputs_.claim(site_.file_of(output), output.exists));
      RS_RETURN_IF_ERROR(sinks_.resolve_branches(job));
      RS_RETURN_IF_ERROR(plan_next_job(change));
    }
    const Graph& graph = next_->plan.segments[0];
    if (updates_ && options_.emit_changes && !accepts_early_windows(record_) && graph.has_watermarks && watch_.warn)
      watch_.warn("despite --emit changes, windows give no early results, because this state began without any");
    if (updates_ && !next_->change.rebuilds)
      repair_ = plan_repair({plan_.segments[0], fixed_.stages, graph, next_->job, next_->change,
                             !record_.quarantine.empty() && !adds_quarantine_, next_->plan_another});
    return Ok();
  }

  // Finishes the recorded epochs under the old plan, and reads no new input.
  StatusOr<RunReport> drain() {
    token_sinks_ = token_sinks_of(plan_.segments[0]);
    settled_ = !adds_quarantine_ && can_skip_drain(plan_.segments[0], next_.value().change) &&
               read_mark(state_->path(), StateMark::kSettled, directory_.get());
    if (settled_) return RunReport{.end = RunEnd::kStopped};
    draining_ = true;
    StatusOr<RunReport> report = execute();
    if (is_program_failure(report.status()) && next_->fallback) {
      note(report_of(report.status()).message + "; the new job takes over the input that the old one did not finish");
      plan_ = {.segments = {*next_->fallback}};
      next_->fallback.reset();
      report = execute();
    } else if ((is_program_failure(report.status()) || is_row_failure(report.status())) && repair_.graph) {
      note(report_of(report.status()).message + "; the rows on which the old job fails pass through the new stages");
      failpoint("repair.planned");
      begin_repair();
      RS_RETURN_IF_ERROR(state_->save_job(record_));
      failpoint("repair.recorded");
      report = execute();
    }
    draining_ = !report.ok();
    return report;
  }

  // E24: the caller saves the record before the plan runs, because a replay must choose the same stages for each row.
  void begin_repair() {
    RS_CHECK(next_ && repair_.graph, "a repair was planned");
    plan_ = {.segments = {*std::exchange(repair_.graph, std::nullopt)}};
    record_.plan = plan_to_record(plan_.segments[0], record_).value_or(record_.plan);
    is_repaired_ = true;
  }

  Status record_next_job() {
    RS_CHECK(next_.has_value(), "the next job was planned");
    inputs_.end_change();
    record_.identity = next_->identity.text();
    record_.line = options_.line;
    record_.query = options_.query;
    record_.keys_of_words = next_->plan.keys_of_words;
    record_.keeps_late_rows |= next_->plan.segments[0].quarantines_only_late_rows;
    record_.former_tables = next_->job.revision.former_tables;
    record_.max_line_bytes = options_.max_line_bytes;
    RS_RETURN_IF_ERROR(pin_tables(next_->job, state_->path(), directory_.get()));
    RS_RETURN_IF_ERROR(state_->save_job(record_));
    unpin_other_tables(next_->job, state_->path(), directory_.get());
    return Ok();
  }

  // A finished state is never planned again, so it needs no new logs. Naming the new job lets the command be repeated.
  Status finish_update_at_end() {
    if (watch_.warn)
      watch_.warn(absl::StrCat("the old job had already recorded the end of the input, so the update affected no lines",
                               is_repaired_ ? " other than those on which the old job failed" : ""));
    sinks_.record_definition();
    return record_next_job();
  }

  // Moves the state to the tasks of the next plan (new_layout.h). A crash before the job's record is written leaves
  // the state with its old job and its old logs.
  Status change_layout(const Graph& before, const RunReport& drained) {
    RS_CHECK(next_ && settled_, "all recorded epochs are in the output");
    failpoint("layout.drained");
    Scratch scratch(scratch_options(next_->plan, options_, directory_.get()));
    LayoutMove move{before,  next_->plan.segments[0], next_->change.groups, record_.layout, {}, drained.sink_tuples,
                    &scratch};
    move.filled = next_->change.filled;
    move.is_cancelled = [this] { return signals() > 0; };
    move.warn = [this](const std::string& text) { add_warning(text, watch_, &next_.value().change); };
    is_filling_ = true;
    RS_ASSIGN_OR_RETURN(next, held_.write_next_layout(std::move(move)));
    is_filling_ = false;
    record_.layout = next;
    record_.sources = static_cast<uint32_t>(before.sources.size());
    failpoint("layout.written");
    const std::vector<StateSink> removed = sinks_.record_plan(next_->plan.segments[0]);
    RS_RETURN_IF_ERROR(record_next_job());
    held_.note_next_layout(next);
    failpoint("layout.recorded");
    for (const StateSink& sink : removed) {
      if (!sink.path.empty()) remove_unpublished(sink.path, record_.job_id, directory_.get());
      for (const SinkSpecPhysical& spec : token_sinks_)
        if (spec.branch_id == sink.id) cluster_.close_writer(spec, record_.job_id);
    }
    note(updates_    ? "the update has taken effect"
         : rescales_ ? "the state has been rescaled to the new numbers of tasks"
                     : "an unfinished update has been undone, but the failing rows have passed through its stages");
    plan_ = std::move(next_->plan);
    next_.reset();
    repair_ = {};
    return Ok();
  }

  int signals() const { return io::caught_signals() + (watch_.stops && watch_.stops() ? 1 : 0); }

  void note(const std::string& text) const {
    if (watch_.note) watch_.note(text);
  }

  Status begin_ledgers(bool finished) {
    if (quarantines_.empty()) return Ok();
    DlqJob job{record_.job_id, next_ ? record_.line : options_.line, options_.working_directory,
               options_.state.value_or(""), site_.last_file()};
    const std::shared_ptr<const JobSpec> definition = state_
                                                          ? decode_plan(record_.plan).value_or(StoredPlan()).definition
                                                          : definition_of(options_.job, options_.job);
    if (definition) job.definition = encode_definition(*definition);
    return rs::begin_ledgers(quarantines_, job, finished, directory_.get());
  }

  RunInputs::Start start() const {
    return resumed_     ? RunInputs::Start::kResumed
           : describes_ ? RunInputs::Start::kOnlyPlanned
                        : RunInputs::Start::kFirst;
  }

  Status plan() {
    const std::string base = options_.temp_folder.empty() ? "/tmp" : options_.temp_folder;
    sort_folder_ = absl::StrCat(site_.absolute(base), "/rainstorm-sort-", absl::Hex(random_->next()));
    if (inputs_.is_changing()) {
      plan_ = with_quarantines({.segments = {inputs_.former_graph()}}, plan_options(site_.job));
      return Ok();
    }
    JobSpec &recognized = updates_ ? fixed_ : site_.job, &other = updates_ ? site_.job : fixed_;
    RS_RETURN_IF_ERROR(inputs_.recognize_tables(start(), &recognized));
    const bool keeps_dates = options_.snapshot && !options_.snapshot->job.restarts_input;
    if (!resumed_ && record_.plan.empty() && !keeps_dates)
      RS_RETURN_IF_ERROR(inputs_.find_dates(clock_->wall_ns(), &recognized));
    other.source = recognized.source;
    other.joined = recognized.joined;
    const JobSpec& job = state_ || resumed_ ? fixed_ : site_.job;
    const EarlierPlans earlier{options_.snapshot ? &options_.snapshot->job.graph : nullptr, record_.plan,
                               has_new_types_};
    RS_ASSIGN_OR_RETURN(planned, plan_start(job, inputs_.resolved(), earlier, plan_options(job)));
    plan_ = std::move(planned);
    return check_further_quarantines();
  }

  PlanOptions plan_options(const JobSpec& job) const {
    PlanOptions options{.cores = state_ || resumed_ ? record_.cores : cores(),
                        .state = options_.state.has_value(),
                        .emit_changes = options_.emit_changes,
                        .no_chain = options_.no_chain,
                        .sources = record_.sources,
                        .rate = options_.rate,
                        .memory_bytes = options_.memory_bytes,
                        .temp_folder = sort_folder_,
                        .max_line_bytes = options_.max_line_bytes,
                        .quarantine = record_.quarantine_added ? "" : record_.quarantine,
                        .job_id = record_.job_id,
                        .overwrite = options_.overwrite,
                        .program_limits = options_.program_limits,
                        .sinks = sinks_.resolved(job),
                        .keeps_late_rows = record_.keeps_late_rows,
                        .early_windows = options_.emit_changes && (!resumed_ || accepts_early_windows(record_)),
                        .latency_ms = options_.latency_ms,
                        .backlog_bytes = options_.backlog_bytes,
                        .skip_missing = options_.skip_missing,
                        .added_quarantine = record_.quarantine_added ? record_.quarantine : "",
                        .quarantines_rejected_rows = true};
    if (!record_.quarantine_added)
      options.late_rows =
          options_.state ? state_late_rows() : late_rows_path(site_.last_file(), options_.working_directory);
    if (updates_ && !record_.quarantine.empty()) options.max_line_bytes = record_.max_line_bytes;
    return options;
  }

  StatusOr<std::unique_ptr<io::Children>> guard_programs() {
    const bool sorts = std::ranges::any_of(all_programs(plan_), &ProgramSpec::spills);
    if (sorts) RS_RETURN_IF_ERROR(directory_->make(sort_folder_));
    return io::start_guardian(sorts ? sort_folder_ : "");
  }

  StatusOr<RunReport> execute() {
    std::unique_ptr<io::Children> children;
    if (!all_programs(plan_).empty() && options_.children == nullptr) {
      RS_ASSIGN_OR_RETURN(guardian, guard_programs());
      children = std::move(guardian);
    }
    if (watch_.serve && !draining_) RS_RETURN_IF_ERROR(watch_.serve());
    tune_allocator(options_);
    std::unique_ptr<io::Runner> runner = io::thread_runner(*clock_);
    NullLogStore nothing;
    EmbeddedWorld world{.clock = clock_.get(),
                        .directory = directory_.get(),
                        .children = children ? children.get() : options_.children,
                        .runner = runner.get(),
                        .logs = &nothing,
                        .signals = [this] { return signals(); }};
    world.is_replayable = state_ != nullptr;
    world.drains = draining_;
    world.stream_in = inputs_.standard_input();
    world.stream_out = stdout_.get();
    world.job = &site_.job;
    if (watches_reader(site_.job)) world.has_reader_left = io::stdout_reader_left;
    world.retry = {options_.retry_for_ms, site_.job.unbounded()};
    // An update may be the fix for the old program, so that one is waited for only if asked and if nothing replaces it.
    const bool has_remedy = next_ && (next_->fallback || repair_.graph);
    if (draining_ && updates_) world.retry = {.for_ms = has_remedy ? std::nullopt : options_.retry_for_ms};
    set_up_live_programs(options_, site_, plan_, &world);
    if (!state_) {  // The marks of an earlier job must not hide the lines of this one, whenever it is killed.
      world.before_publishing = [this] {
        return retire_earlier_quarantines(quarantines_, site_, options_.overwrite, watch_, directory_.get());
      };
    }
    const auto devices = open_devices(plan_.segments.back(), &world);
    RS_RETURN_IF_ERROR(devices.status());
    token_sinks_ = token_sinks_of(plan_.segments.back());
    plan_.segments[0] = in_slot_order(std::move(plan_.segments[0]));
    const StatusOr<ClusterEnds::Clients> cluster = cluster_.connect_job(plan_, record_, &world);
    RS_RETURN_IF_ERROR(cluster.status());
    if (state_) RS_RETURN_IF_ERROR(state_->clear_mark(StateMark::kSettled));
    if (state_) RS_RETURN_IF_ERROR(held_.prepare_job(record_.layout, plan_.segments[0], &world));

    EmbeddedJob job(std::move(plan_), world, options_, watch_);
    held_.attach(&job);
    const Status started = job.start();
    runner->join();
    const bool is_durable = state_ && held_.end_job(&job).ok();
    RS_RETURN_IF_ERROR(started);
    settled_ = job.settled();
    const bool stopped_between_epochs = is_durable && job.stopped_between_epochs() && !draining_;
    if (stopped_between_epochs) state_->set_mark(StateMark::kSettled).IgnoreError();
    return end(job);
  }

  StatusOr<RunReport> end(const EmbeddedJob& job) {
    StatusOr<RunReport> report = job.report();
    if (!report.ok()) return report.status();
    report->signal = report->end == RunEnd::kStopped ? io::last_signal() : 0;
    if (job.published()) RS_RETURN_IF_ERROR(begin_ledgers(true));
    if (state_ && report->end == RunEnd::kFinished && options_.view_directory.empty())
      RS_RETURN_IF_ERROR(
          state_->save_finished({report->tuples_in, report->tuples_out, report->bytes_in, report->quarantined}));
    return report;
  }

  const RunOptions options_;
  const RunWatch& watch_;
  std::unique_ptr<io::Clock> clock_;
  std::unique_ptr<io::Random> random_;
  HeldState own_state_{false};
  HeldState& held_;
  std::shared_ptr<io::Directory> directory_;
  std::unique_ptr<io::File> stdout_;
  RunSite site_;
  ClusterEnds cluster_;
  StateJob record_;
  RunInputs inputs_;
  RunSinks sinks_;
  JobIdentity recorded_;               // That of the record, with its inputs spelled as an update spells them.
  JobSpec fixed_;                      // The job that the state last ran, with the number of tasks of each stage.
  std::optional<JobSpec> next_job_;    // The job as typed, if the state must change to it first.
  std::optional<PlannedUpdate> next_;  // That change, once it is planned.
  RepairPlan repair_;                  // For the rows on which the old job fails before that change.
  bool updates_ = false;               // It is an update, and not only a rescale.
  bool rescales_ = false;              // It has other numbers of tasks.
  bool is_filling_ = false;            // See RunFacts.
  bool is_repaired_ = false;           // The old plan has repairs (E24).
  bool draining_ = false;              // The old plan runs without new input.
  bool settled_ = false;               // The drain is complete.
  bool has_new_types_ = false;         // The stored plan checks other types= of a Parquet sink than the command has.
  bool describes_ = false;
  std::string sort_folder_;
  std::vector<std::string> quarantines_;
  bool has_weights_ = false;
  StateFolder* state_ = nullptr;
  RunOutputs outputs_;
  std::optional<FinishedRecord> finished_;
  JobPlan plan_;
  bool adds_quarantine_ = false;               // The state has none yet, and this run gives it one.
  bool resumed_ = false;                       // The state was made by an earlier run.
  std::vector<SinkSpecPhysical> token_sinks_;  // Of the plan that ran last.
};
}  // namespace

StatusOr<RunReport> run_job(const RunOptions& options, const RunWatch& watch) {
  EmbeddedRun run(options, watch);
  StatusOr<RunReport> report = run.run();
  return report.ok() ? report : run.explain(report.status());
}
StatusOr<Plan> describe_plan(const RunOptions& options) {
  RunWatch nobody;
  EmbeddedRun run(options, nobody);
  StatusOr<Plan> plan = run.describe();
  if (!plan.ok()) return run.explain(plan.status());
  if (!options.update || !holds_job(options.state.value(), io::real_directory().get())) return plan;
  RS_ASSIGN_OR_RETURN(update, describe_update(options, true));
  plan->update = std::move(update);
  return plan;
}

StatusOr<UpdateReport> describe_update(const RunOptions& options, bool counts_rows) {
  RS_ASSIGN_OR_RETURN(record, read_job_record(options.state.value(), io::real_directory().get()));
  return record ? EmbeddedRun(options, {}).describe_update(*record, counts_rows) : UpdateReport();
}

StatusOr<UpdateReport> begin_update(const RunOptions& options) {
  RS_ASSIGN_OR_RETURN(record, read_job_record(options.state.value(), io::real_directory().get()));
  const RunWatch nobody;
  EmbeddedRun run(options, nobody);
  RS_ASSIGN_OR_RETURN(report, record ? run.describe_update(*record, false) : UpdateReport());
  RS_RETURN_IF_ERROR(run.begin_fill());
  return std::move(report);
}

StatusOr<bool> is_ready_for_update(const RunOptions& options) {
  const StatusOr<bool> is_ready = options.held_state->is_ready_for_update();
  return is_ready.ok() ? is_ready : EmbeddedRun(options, {}).explain_fill(is_ready.status());
}
}  // namespace rs
