#include "embedded/run.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "connectors/file/file_writer.h"
#include "connectors/file/input_digest.h"
#include "embedded/cluster_ends.h"
#include "embedded/cluster_queue.h"
#include "embedded/dlq_ledger.h"
#include "embedded/embedded.h"
#include "embedded/journal/journal.h"
#include "embedded/journal/null_log.h"
#include "embedded/new_layout.h"
#include "embedded/output_lock.h"
#include "embedded/own_output.h"
#include "embedded/run_site.h"
#include "embedded/state_folder.h"
#include "engine/program_error.h"
#include "format/file_view.h"
#include "format/packed_file.h"
#include "format/table/record_view.h"
#include "io/path.h"
#include "io/real/cgroup.h"
#include "io/real/find_program.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/surroundings.h"
#include "operators/registry.h"
#include "plan/identity.h"
#include "plan/job_text.h"
#include "plan/plan.h"
#include "plan/table/columns.h"
#include "plan/table/recognize.h"

namespace rs {
namespace {
constexpr int kOutputTries = 200;  // 10 ms apart

RunOptions with_memory(RunOptions options) {
  if (options.memory_bytes == 0) options.memory_bytes = io::memory_size() / 4;
  return options;
}

std::vector<ProgramSpec> all_programs(const JobPlan& plan) {
  std::vector<ProgramSpec> programs = plan.programs;
  for (const Graph& segment : plan.segments) {
    for (const TaskSpec& task : segment.tasks) {
      if (task.program && begins_group(task)) programs.push_back(*task.program);
    }
  }
  return programs;
}

Status check_programs_exist(const JobPlan& plan) {
  for (const ProgramSpec& program : all_programs(plan)) {
    const Status found = io::find_program(program.argv[0]).status();
    if (!found.ok()) return program_not_started(program, found);
  }
  return Ok();
}

// True if sort or an aggregate holds the result back until the input ends.
bool answers_at_the_end(const JobPlan& plan) {
  for (const Graph& segment : plan.segments) {
    for (const TaskSpec& task : segment.tasks) {
      if (task.fold && !task.emit_changes) return true;
    }
  }
  return std::any_of(plan.programs.begin(), plan.programs.end(), [](const auto& program) { return program.spills; });
}

// One run, in the order in which things are looked at (run_site.h) and taken. Nothing is written before everything was
// checked.
class EmbeddedRun {
 public:
  EmbeddedRun(const RunOptions& options, const RunWatch& watch)
      : options_(with_memory(options)),
        watch_(watch),
        clock_(io::real_clock()),
        random_(io::real_random()),
        directory_(io::real_directory()),
        stdin_(as_text(io::std_in(), "standard input")),
        stdout_(io::std_out()),
        site_(options_, directory_.get()),
        cluster_(options_, watch, clock_.get(), random_.get()) {}

  StatusOr<RunReport> run() {
    RS_RETURN_IF_ERROR(site_.look());
    RS_RETURN_IF_ERROR(recognize_stream());
    io::catch_signals();  // before anything is taken that must be given back
    RS_RETURN_IF_ERROR(options_.state ? open_state() : take_output_alone());
    if (finished_ && !site_.output_exists && site_.job.sink.is_local_file())
      return finished_without_output(site_.job.sink.path);
    if (finished_) {
      RunReport report{.end = RunEnd::kAlreadyFinished,
                       .tuples_in = finished_->tuples_in,
                       .tuples_out = finished_->tuples_out,
                       .bytes_in = finished_->bytes_in,
                       .quarantined = finished_->quarantined};
      return report;
    }
    RS_RETURN_IF_ERROR(plan());
    if (state_ && plan_.keys_of_words && !record_.keys_of_words)
      return make_error(ErrorId::kJobChanged,
                        "an earlier version ignored `words` in this job, so its state holds wrong results",
                        {{"next", "add --fresh to discard the state and its output"}});
    if (watch_.note) std::ranges::for_each(plan_.notes, watch_.note);
    note_line_ends();
    note_limits();
    quarantines_ = plan_.quarantines();
    RS_RETURN_IF_ERROR(take_further_quarantines());
    RS_RETURN_IF_ERROR(keep_earlier_quarantines());
    if (state_) RS_RETURN_IF_ERROR(note_output(record_, state_.get(), directory_.get()));
    if (state_) RS_RETURN_IF_ERROR(begin_ledgers(false));
    if (next_) {
      const Graph before = plan_.segments[0];
      StatusOr<RunReport> report = execute();
      if (!report.ok() || !settled_) return report;
      RS_RETURN_IF_ERROR(change_layout(before, report->tuples_out));
    }
    return execute();
  }

  StatusOr<Plan> describe() {
    RS_RETURN_IF_ERROR(site_.look());
    RS_RETURN_IF_ERROR(recognize_stream());
    RS_RETURN_IF_ERROR(plan_as_new());
    Plan plan{.source = source_text(), .sink = sink_text(), .source_tasks = plan_.source_tasks, .stages = plan_.stages};
    plan.delivery = options_.state     ? absl::StrCat("exactly once, state in ", *options_.state)
                    : !replaces_file() ? "as in a pipe: output already written remains if the job fails"
                                       : "all or nothing";
    if (table_) plan.table = table_->description;
    return plan;
  }

  // What the system reports, in the project's words.
  Status explain(const Status& status) const {
    if (absl::IsCancelled(status)) return status;
    if (error_id(status)) return with_append_warning(with_way_out(status));
    const std::string next = rerun_advice();
    if (status.code() == absl::StatusCode::kResourceExhausted) {
      return make_error(ErrorId::kNoSpace, absl::StrCat("NO_SPACE: ", status.message()),
                        {{"next", absl::StrCat("free some disk space, then ", next)}});
    }
    if (status.code() == absl::StatusCode::kDataLoss)
      return make_error(ErrorId::kStateDamaged, absl::StrCat(status.message()));
    return make_error(ErrorId::kIo, absl::StrCat(status.message()), {{"next", next}});
  }

 private:
  // True if the output is a regular file of this machine.
  bool replaces_file() const { return site_.job.sink.is_local_file() && !site_.sink_is_stream; }
  bool reads_local_files() const { return !site_.job.source.on_cluster(); }

  // The output is created last, when nothing else can refuse the job any more.
  Status resolve_cluster_ends() {
    if (!cluster_.exist()) return Ok();
    RS_RETURN_IF_ERROR(plan());
    RS_RETURN_IF_ERROR(check_programs_exist(plan_));
    RS_RETURN_IF_ERROR(cluster_.resolve_source(&record_));
    return cluster_.resolve_sink(&record_);
  }

  // Plans the job as a first start would, and touches nothing.
  Status plan_as_new() {
    RS_RETURN_IF_ERROR(site_.missing);
    record_.files = site_.files;
    record_.packed = site_.packed;
    record_.quarantine = site_.quarantine;
    RS_RETURN_IF_ERROR(plan());
    return check_programs_exist(plan_);
  }

  // How to run the job again after a failure without writing any line twice.
  const char* rerun_advice() const {
    if (options_.state) return "run the same command again to resume";
    if (site_.job.sink.on_cluster())
      return "run the job again with a new output; the same output would get its lines twice";
    return replaces_file() ? "run the same command again to start over; the output is unchanged"
                           : "run the same command again to start over; output already written remains";
  }

  static bool is_tuple_error(ErrorId id) {
    return id == ErrorId::kNotANumber || id == ErrorId::kBrokenCsv || id == ErrorId::kBrokenJson ||
           id == ErrorId::kLineTooLong || id == ErrorId::kRowWidth;
  }

  // The advice of these errors starts the job over, and a sink on the cluster keeps what it was sent before.
  Status with_append_warning(const Status& status) const {
    ErrorReport report = report_of(status);
    const ErrorId id = report.row->id;
    const bool starts_over = is_tuple_error(id) || id == ErrorId::kJobChanged || id == ErrorId::kInputChanged ||
                             (id == ErrorId::kMemory && !options_.state);
    if (!starts_over || !site_.job.sink.on_cluster()) return status;
    report.details.emplace_back(
        "warning", "lines already written to the cluster remain, even with --fresh; to start over, use a new output");
    return make_error(id, report.message, report.details);
  }

  // Completes the advice of an error with what depends on this run. The job of an existing state cannot be changed,
  // so the usual remedies for a bad line require starting over.
  Status with_way_out(const Status& status) const {
    const ErrorReport report = report_of(status);
    if (report.row->id == ErrorId::kProgramFailed && !report.details.empty()) {
      ErrorDetails details = report.details;
      absl::StrAppend(&details.back().second, ", then ", rerun_advice());
      if (!options_.quarantine.empty() && status.GetPayload(kWholeStreamPayload).has_value())
        details.back().second += "; or put 1x before the program to quarantine the lines on which it fails";
      return make_error(report.row->id, report.message, details);
    }
    const bool of_tuple = is_tuple_error(report.row->id);
    const bool of_stream =
        resumed_ && (report.row->id == ErrorId::kStreamMissing || report.row->id == ErrorId::kStreamExpired);
    if (!of_stream && (!options_.state || !of_tuple || !options_.quarantine.empty())) return status;
    ErrorDetails details = report.details;
    std::erase_if(details, [](const auto& detail) { return detail.first == "next"; });
    if (report.row->id == ErrorId::kStreamMissing)
      details.emplace_back(
          "note",
          "the state belongs to a stream that was removed; a new stream with the same name does not replace it");
    if (of_stream) {
      details.emplace_back("next", "add --fresh to discard the state and read the source again from the beginning");
      return make_error(report.row->id, report.message, details);
    }
    if (report.row->id == ErrorId::kLineTooLong && options_.max_line_bytes < kLargestLineLimitBytes)
      details.emplace_back("note", "the same state can resume with a higher limit, up to --max-line 16MiB");
    details.emplace_back("next",
                         "a state's job cannot be changed: start over with --fresh, and add --on-error quarantine:FILE "
                         "or a filter before this stage");
    return make_error(report.row->id, report.message, details);
  }

  // Of the parts of the job behind programs: files of their own, which the plan names.
  Status check_further_quarantines() const {
    for (const std::string& path : plan_.quarantines()) {
      if (path != site_.quarantine) RS_RETURN_IF_ERROR(site_.check_quarantine(path));
    }
    return Ok();
  }
  Status take_further_quarantines() {
    for (const std::string& path : plan_.quarantines()) {
      if (path != site_.quarantine) RS_RETURN_IF_ERROR(take_output(path, &further_locks_.emplace_back()));
    }
    return Ok();
  }

  // The holder may be dying, as that of a state may. Nobody holds what is streamed into.
  Status take_output(const std::string& path, std::unique_ptr<OutputLock>* held) {
    for (int i = 0; i < kOutputTries; ++i) {
      StatusOr<std::unique_ptr<OutputLock>> lock = OutputLock::take(path, random_->next(), directory_.get());
      if (lock.ok()) return *held = *std::move(lock), Ok();
      if (error_id(lock.status()) != ErrorId::kOutputBusy || i + 1 == kOutputTries) return lock.status();
      io::nap_ns(10'000'000);
    }
    RS_CHECK(false, "the last try returns");
  }
  Status take_output() {
    if (!site_.quarantine.empty()) RS_RETURN_IF_ERROR(take_output(site_.quarantine, &quarantine_lock_));
    if (replaces_file()) RS_RETURN_IF_ERROR(take_output(site_.job.sink.path, &output_lock_));
    site_.look_again();
    return Ok();
  }

  Status take_output_alone() {
    RS_RETURN_IF_ERROR(take_output());
    record_.files = site_.files;
    record_.packed = site_.packed;
    record_.quarantine = site_.quarantine;
    record_.job_id = random_->next();
    return resolve_cluster_ends();
  }

  void fix_parallelism_for_plan(const JobIdentity* recorded) {
    fixed_ = site_.job;
    rs::fix_parallelism(recorded, io::core_count(), &fixed_);
  }

  // A job that is refused neither leaves a new state behind nor discards an old one.
  Status open_state() {
    if (options_.fresh) RS_RETURN_IF_ERROR(plan_as_new());
    if (options_.fresh) RS_RETURN_IF_ERROR(cluster_.resolve_source(&record_));
    const bool folder_existed = directory_->stat(*options_.state).ok();
    StatusOr<std::unique_ptr<StateFolder>> state =
        StateFolder::lock(*options_.state, random_->next(), directory_.get());
    if (!state.ok()) return state.status();
    state_ = *std::move(state);
    const Status status = resume_or_record_job();
    if (!status.ok() && !holds_job(state_->path(), directory_.get())) {
      state_->remove_lock().IgnoreError();
      if (!folder_existed) directory_->remove(state_->path()).IgnoreError();
    }
    return status;
  }

  Status resume_or_record_job() {
    RS_RETURN_IF_ERROR(take_output());
    if (options_.fresh) RS_RETURN_IF_ERROR(give_up());
    StatusOr<std::optional<StateJob>> record = state_->job();
    if (!record.ok()) return record.status();
    if (!*record) RS_RETURN_IF_ERROR(discard());
    std::optional<JobIdentity> recorded;
    if (*record) {
      StatusOr<JobIdentity> parsed = parse_identity((*record)->identity);
      if (!parsed.ok()) return parsed.status();
      recorded = *std::move(parsed);
    }
    fix_parallelism_for_plan(recorded ? &*recorded : nullptr);
    JobIdentity now = identity_of(fixed_, options_.working_directory);
    if (recorded) {
      const bool is_stream = site_.job.source.is_stdin() && (*record)->files.empty();
      const bool has_next = !is_stream && has_other_parallelism(*recorded, now);  // a stream can't be read twice
      if (!has_next) RS_RETURN_IF_ERROR(check_same_job(*recorded, now));
      record_ = **std::move(record);
      resumed_ = true;
      if (has_next) next_ = fixed_;
      plan_as_recorded(*recorded);
      RS_RETURN_IF_ERROR(check_same_options());
      if (reads_local_files() && !site_.job.source.unbounded()) recognize_inputs(&record_.files, directory_.get());
      RS_RETURN_IF_ERROR(check_same_stdin());
      if (reads_local_files()) note_growth();
      StatusOr<std::optional<FinishedRecord>> finished = state_->finished();
      if (!finished.ok()) return finished.status();
      finished_ = *finished;
      return Ok();
    }
    RS_RETURN_IF_ERROR(check_foreign_output());
    RS_RETURN_IF_ERROR(site_.missing);
    record_ = {.job_id = random_->next(),
               .identity = now.text(),
               .line = options_.line,
               .sink_path = replaces_file() ? site_.job.sink.path : "",
               .quarantine = site_.quarantine,
               .max_line_bytes = options_.max_line_bytes,
               .cores = io::core_count(),
               .emit_changes = options_.emit_changes,
               .no_chain = options_.no_chain,
               .packed = site_.packed,
               .files = site_.files};
    RS_RETURN_IF_ERROR(resolve_cluster_ends());
    RS_RETURN_IF_ERROR(plan());
    RS_RETURN_IF_ERROR(check_programs_exist(plan_));
    record_.keys_of_words = plan_.keys_of_words;
    record_.final_values = plan_.segments.back().tasks.back().sink->mode == SinkMode::kFinal;
    if (reads_local_files() && !site_.job.source.unbounded())
      RS_RETURN_IF_ERROR(digest_inputs(&record_.files, directory_.get()));
    RS_RETURN_IF_ERROR(remove_foreign_output());
    return state_->save_job(record_);
  }

  // The plan of a state depends on which numbers of tasks were typed, and not only on the numbers.
  void plan_as_recorded(const JobIdentity& recorded) {
    const StatusOr<JobSpec> typed = parse_job(record_.line);
    for (size_t i = 0; i < fixed_.stages.size(); ++i) {
      StageSpec& stage = fixed_.stages[i];
      stage.parallel = recorded.stages[i].parallel;
      if (typed.ok() && typed->stages.size() == fixed_.stages.size()) stage.by_default = typed->stages[i].parallel == 0;
    }
  }

  // What the state holds moves to the tasks that the job has now (new_layout.h). A crash before the job's record is
  // written leaves the state as it was.
  Status change_layout(const Graph& before, uint64_t tuples_out) {
    const uint32_t layout = record_.layout;
    fixed_ = *std::exchange(next_, std::nullopt);
    record_.identity = identity_of(fixed_, options_.working_directory).text();
    record_.line = options_.line;
    record_.sources = static_cast<uint32_t>(before.sources.size());
    RS_RETURN_IF_ERROR(plan());
    const std::unique_ptr<io::Runner> runner = io::thread_runner(*clock_);
    StatusOr<std::unique_ptr<Journal>> journal =
        Journal::recover({directory_.get(), random_.get(), runner.get(), state_->path()});
    if (!journal.ok()) return journal.status();
    runner->start(journal->get(), "journal");
    const Incarnation writer((*journal)->start_number() << 20);
    const StatusOr<uint32_t> next =
        write_next_layout({before, plan_.segments[0], layout, writer, tuples_out}, journal->get());
    (*journal)->close();
    runner->join();
    if (!next.ok()) return next.status();
    RS_RETURN_IF_ERROR((*journal)->status());
    record_.layout = *next;
    failpoint("layout.written");
    RS_RETURN_IF_ERROR(state_->save_job(record_));
    failpoint("layout.recorded");
    if (watch_.note) watch_.note("the state has been rescaled to the new numbers of tasks");
    return Ok();
  }

  Status check_same_options() const {
    const auto differs = [](bool recorded, const std::string& option) {
      return make_error(ErrorId::kJobChanged,
                        absl::StrCat("this state was started ", recorded ? "with " : "without ", option),
                        {{"next", absl::StrCat(recorded ? "add " : "omit ", option,
                                               ", or add --fresh to discard the state and its output")}});
    };
    if (record_.emit_changes != options_.emit_changes) return differs(record_.emit_changes, "--emit changes");
    if (record_.no_chain != options_.no_chain) return differs(record_.no_chain, "--no-chain");
    if (record_.quarantine == site_.quarantine) return check_same_bound();
    return differs(!record_.quarantine.empty(),
                   "--on-error quarantine:" + (record_.quarantine.empty() ? site_.quarantine : record_.quarantine));
  }

  // Which lines were refused depends on it.
  Status check_same_bound() const {
    if (site_.quarantine.empty() || record_.max_line_bytes == options_.max_line_bytes) return Ok();
    return make_error(ErrorId::kJobChanged,
                      absl::StrCat("this state rejects lines longer than ", record_.max_line_bytes, " bytes"),
                      {{"next", absl::StrCat("use --max-line ", record_.max_line_bytes,
                                             "B, or add --fresh to discard the state and its output")}});
  }

  Status check_foreign_output() const {
    if (options_.overwrite || (!site_.output_exists && !site_.quarantine_exists)) return Ok();
    const std::string foreign = !site_.quarantine_exists ? site_.job.sink.path
                                : !site_.output_exists   ? site_.quarantine
                                                         : site_.job.sink.path + " and " + site_.quarantine;
    return make_error(ErrorId::kOutputExists, foreign + " already exists and was not written by this state",
                      {{"next", "choose another output, or add --overwrite"}});
  }

  Status remove_foreign_output() {
    if (site_.quarantine_exists) RS_RETURN_IF_ERROR(remove_durably(site_.quarantine));
    return site_.output_exists ? remove_durably(site_.job.sink.path) : Ok();
  }

  // A removed output that comes back with the power would look like bytes that no record explains.
  Status remove_durably(const std::string& path) {
    RS_RETURN_IF_ERROR(directory_->remove(path));
    return directory_->sync(io::folder_of(path));
  }

  // Another file on standard input is another job: what is committed came from the first one.
  Status check_same_stdin() const {
    if (!site_.job.source.is_stdin() || record_.files.empty()) return Ok();
    const io::FileStat& then = record_.files[0].at_start;
    if (!site_.files.empty() && site_.files[0].at_start.inode == then.inode) return Ok();
    return make_error(
        ErrorId::kJobChanged, "standard input is not the file that this state was started with",
        {{"where", record_.files[0].path},
         {"next", "redirect that file again, choose another --state and output, or start over with --fresh"}});
  }

  bool wrote_output(const StateJob& record) const { return rs::wrote_output(record, state_.get(), directory_.get()); }

  // --fresh discards the state and the output it wrote.
  Status give_up() {
    StatusOr<std::optional<StateJob>> record = state_->job();
    if (record.ok() && !*record) record = state_->discarded();  // of a --fresh that did not come to its end
    const bool known = record.ok() && *record;
    if (known && (*record)->quarantine == site_.quarantine &&
        wrote_quarantine(**record, state_.get(), directory_.get()))
      site_.quarantine_exists = false;  // discard() removes it
    if (known && (*record)->sink_path == site_.job.sink.path && wrote_output(**record)) site_.output_exists = false;
    RS_RETURN_IF_ERROR(check_foreign_output());
    if (known && !(*record)->sink_config.empty() && watch_.note)
      watch_.note("the output of the discarded state remains on the cluster, and this job appends to it");
    return state_->give_up();
  }

  // What an earlier start or this one gave up goes, or what is left of a state without a job. If the record is damaged
  // nobody knows what the state wrote.
  Status discard() {
    StatusOr<std::optional<StateJob>> record = state_->discarded();
    if (record.ok() && *record) {
      RS_RETURN_IF_ERROR(directory_->sync(state_->path()));  // the rename, if who gave up died before its sync
      remove_kept_result(**record, directory_.get());
    }
    if (record.ok() && *record && wrote_quarantine(**record, state_.get(), directory_.get())) {
      const std::string& path = (*record)->quarantine;
      std::unique_ptr<OutputLock> lock;
      if (path != site_.quarantine) RS_RETURN_IF_ERROR(take_output(path, &lock));
      RS_RETURN_IF_ERROR(remove_durably(path));
      if (path == site_.quarantine) site_.quarantine_exists = false;
    }
    if (record.ok() && *record && wrote_output(**record)) {
      const std::string& path = (*record)->sink_path;
      std::unique_ptr<OutputLock> lock;
      if (path != site_.job.sink.path) RS_RETURN_IF_ERROR(take_output(path, &lock));
      RS_RETURN_IF_ERROR(remove_durably(path));
      if (path == site_.job.sink.path) site_.output_exists = false;
    }
    return state_->clear();
  }

  // Progress bars write a CR without LF too, so it does not end a line. Only the first file is looked at.
  void note_line_ends() const {
    if (!watch_.note || table_ || record_.packed || record_.files.empty() || !reads_local_files()) return;
    const std::string& path = record_.files[0].path;
    const StatusOr<std::unique_ptr<io::File>> file = directory_->open(path, io::OpenMode::kRead);
    char bytes[4096];
    const std::string_view head(bytes, file.ok() ? (*file)->read(0, bytes).value_or(io::ReadResult{}).size : 0);
    if (head.find('\n') == head.npos && std::ranges::count(head, '\r') > 1)
      watch_.note(path + " seems to use CR line endings, so it is read as one line; convert it with tr '\\r' '\\n'");
  }

  void note_limits() const {
    const ProgramLimits& limits = options_.program_limits;
    if (!watch_.note || all_programs(plan_).empty()) return;
    for (const ProgramSpec& program : plan_.programs) {
      if (limits.timeout_ms > 0 && !program.spills)
        watch_.note("--batch-timeout does not apply to `" + program.stage + "`; put 1x before it to run it in batches");
    }
    const std::string note = limits.memory_bytes > 0 || limits.processes > 0 ? io::limits_without_cgroup() : "";
    if (!note.empty()) watch_.note(note);
  }

  // A quarantine is replaced like the output that it belongs to. But all jobs without an output file share one name,
  // and what they read from a stream exists nowhere else.
  Status keep_earlier_quarantines() {
    if (state_ || options_.overwrite || !site_.quarantine.ends_with("/rainstorm.quarantine")) return Ok();
    for (const std::string& path : quarantines_) {
      RS_ASSIGN_OR_RETURN(aside, set_waiting_lines_aside(path, directory_.get()));
      if (!aside.empty() && watch_.note) watch_.note("lines quarantined by an earlier run were moved to " + aside);
    }
    return Ok();
  }

  // Leaves beside each quarantine what `rainstorm dlq` needs to know of the job.
  Status begin_ledgers(bool finished) {
    if (quarantines_.empty()) return Ok();
    DlqJob job{.id = record_.job_id,
               .line = options_.line,
               .folder = options_.working_directory,
               .state = options_.state.value_or("")};
    if (replaces_file()) job.output = site_.job.sink.path;
    if (finished && !job.output.empty()) {
      job.output_bytes = directory_->stat(job.output).value_or(io::FileStat{}).size;
      job.output_identity = output_fingerprint(job, directory_.get());
    }
    for (const std::string& path : quarantines_) RS_RETURN_IF_ERROR(begin_ledger(path, job, directory_.get()));
    return Ok();
  }

  void note_growth() {
    if (site_.job.source.unbounded()) {
      if (watch_.note && error_id(site_.missing) == ErrorId::kNoInput)
        watch_.note(report_of(site_.missing).message + "; reading what remains of the log and waiting for a new file");
      return;
    }
    const bool listed = !site_.job.source.is_stdin();
    if (watch_.note && listed && site_.files.size() > record_.files.size()) {
      watch_.note(absl::StrCat("there are ", site_.files.size(), " input files now; reading only the ",
                               record_.files.size(), " that existed when the job first started"));
    }
    for (const InputFile& file : record_.files) {
      StatusOr<io::FileStat> now = directory_->stat(file.path);
      if (watch_.note && now.ok() && now->size > file.at_start.size) {
        watch_.note(absl::StrCat(file.path, " has grown since the job first started; reading only its original ",
                                 file.at_start.size, " bytes"));
      }
    }
  }

  // A table on standard input: its beginning is read now, while Ctrl-C still ends the process, and comes again later.
  Status recognize_stream() {
    const SourceSpec& source = site_.job.source;
    if (source.format == TableFormat::kNone || !source.is_stdin() || !site_.files.empty()) return Ok();
    const bool answers_at_end =
        !site_.job.sink.is_stdout() ||
        (!options_.emit_changes && std::ranges::any_of(site_.job.stages, [](const StageSpec& stage) {
          return takes_columns(stage.argv[0]) && find_verb(stage.argv[0])->traits.keys != KeyEffect::kKeeps;
        }));
    StatusOr<TableSample> sample = take_sample(*stdin_, "standard input", UINT64_MAX, answers_at_end);
    StatusOr<SourceTable> table = recognize_table(site_.job, 1, [&](size_t) { return sample; });
    if (!table.ok()) return table.status();
    table_ = *std::move(table);
    stdin_ =
        record_view(std::make_unique<RewoundFile>(std::move(stdin_), sample->text, sample->whole), table_->files[0]);
    return Ok();
  }

  // Files are looked at up to the sizes that they had at the first start, so each start finds the same.
  Status recognize_files() {
    if (site_.job.source.format == TableFormat::kNone || table_) return Ok();
    StatusOr<SourceTable> table = recognize_table(site_.job, record_.files.size(), [&](size_t file) {
      return sample_file(record_.files[file].path, record_.files[file].at_start.size, *directory_);
    });
    if (table.ok()) table_ = *table;
    return table.status();
  }

  Status plan() {
    RS_RETURN_IF_ERROR(recognize_files());
    fixed_.source.table = site_.job.source.table = table_;
    const std::string base = options_.temp_folder.empty() ? "/tmp" : options_.temp_folder;
    sort_folder_ = absl::StrCat(site_.absolute(base), "/rainstorm-sort-", absl::Hex(random_->next()));
    PlanOptions options{.cores = state_ ? record_.cores : io::core_count(),
                        .state = options_.state.has_value(),
                        .emit_changes = options_.emit_changes,
                        .no_chain = options_.no_chain,
                        .sources = record_.sources,
                        .rate = options_.rate,
                        .memory_bytes = options_.memory_bytes,
                        .temp_folder = sort_folder_,
                        .max_line_bytes = options_.max_line_bytes,
                        .quarantine = record_.quarantine,
                        .packed = record_.packed,
                        .overwrite = options_.overwrite};
    options.former_text_rules = record_.former_text_rules;
    options.program_limits = options_.program_limits;
    options.job_id = record_.job_id;
    options.source_config = record_.source_config;
    options.sink_config = record_.sink_config;
    options.sink_is_stream = site_.sink_is_stream;
    StatusOr<JobPlan> plan = plan_job(state_ ? fixed_ : site_.job, record_.files, options);
    if (!plan.ok()) return plan.status();
    plan_ = *std::move(plan);
    plan_.segments[0].find_logs = site_.log_finder();
    return check_further_quarantines();
  }

  // Returns null unless the output is a device or a named pipe.
  StatusOr<std::unique_ptr<io::File>> open_device() {
    if (!site_.sink_is_stream || !site_.job.sink.is_local_file()) return nullptr;
    StatusOr<std::unique_ptr<io::File>> opened = directory_->open(site_.job.sink.path, io::OpenMode::kReadWrite);
    if (!absl::IsPermissionDenied(opened.status())) return opened;
    return make_error(ErrorId::kOutputDenied, absl::StrCat("could not write the output: ", opened.status().message()),
                      {{"next", "choose a writable output"}});
  }

  // Returns null if the job has no end in a cluster.
  StatusOr<std::unique_ptr<ClusterQueue>> connect_cluster(EmbeddedWorld* world) {
    if (!cluster_.exist()) return nullptr;
    RS_ASSIGN_OR_RETURN(queue, ClusterQueue::start(options_.connect, clock_.get()));
    world->cluster = cluster_.access(queue.get(), record_.job_id);
    world->report_outage = [this, reached = queue.get()] { reached->report_outage(watch_); };
    return std::move(queue);
  }

  StatusOr<RunReport> execute() {
    std::unique_ptr<io::Children> children;
    if (!all_programs(plan_).empty()) {
      const bool sorts =
          std::any_of(plan_.programs.begin(), plan_.programs.end(), [](const auto& program) { return program.spills; });
      if (sorts) RS_RETURN_IF_ERROR(directory_->make(sort_folder_));
      StatusOr<std::unique_ptr<io::Children>> guardian = io::start_guardian(sorts ? sort_folder_ : "");
      if (!guardian.ok()) return guardian.status();
      children = *std::move(guardian);
    }
    io::tune_allocator(size_t{256} << 20);
    std::unique_ptr<io::Runner> runner = io::thread_runner(*clock_);
    NullLogStore nothing;
    std::unique_ptr<Journal> journal;
    std::unique_ptr<LayoutLogs> logs;
    EmbeddedWorld world{.clock = clock_.get(),
                        .directory = directory_.get(),
                        .children = children.get(),
                        .runner = runner.get(),
                        .logs = &nothing,
                        .signals = io::caught_signals};
    world.stream_in = stdin_.get();
    world.stream_out = stdout_.get();
    set_up_live_programs(&world);
    if (!state_) {  // The marks of an earlier job must not hide the lines of this one, whenever it is killed.
      world.before_publishing = [this] {
        for (const std::string& path : quarantines_) directory_->remove(ledger_path(path)).IgnoreError();
      };
    }
    RS_ASSIGN_OR_RETURN(device, open_device());
    if (device) world.stream_out = device.get();
    const StatusOr<std::unique_ptr<ClusterQueue>> cluster = connect_cluster(&world);
    RS_RETURN_IF_ERROR(cluster.status());
    if (state_) {
      JournalDeps deps{directory_.get(), random_.get(), runner.get(), state_->path()};
      StatusOr<std::unique_ptr<Journal>> opened = Journal::recover(deps);
      if (!opened.ok()) return opened.status();
      journal = *std::move(opened);
      logs = std::make_unique<LayoutLogs>(journal.get(), record_.layout, record_.sources);
      world.logs = logs.get();
      world.start_number = journal->start_number();
      world.drains = next_.has_value();
      world.close_logs = [&journal] { journal->close(); };
      runner->start(journal.get(), "journal");
      if (Status status = logs->forget_others(Incarnation(world.start_number << 20)); !status.ok()) {
        journal->close();
        runner->join();
        return status;
      }
    }
    sink_ = plan_.segments.back().tasks.back().sink.value();
    EmbeddedJob job(std::move(plan_), world, options_, watch_);
    if (Status status = job.start(); !status.ok()) {
      if (journal) journal->close();
      runner->join();
      return status;
    }
    runner->join();
    settled_ = job.settled();
    return end(job);
  }

  StatusOr<RunReport> end(const EmbeddedJob& job) {
    StatusOr<RunReport> report = job.report();
    if (!report.ok()) return report.status();
    report->signal = report->end == RunEnd::kStopped ? io::last_signal() : 0;
    if (job.published()) RS_RETURN_IF_ERROR(begin_ledgers(true));
    if (state_ && report->end == RunEnd::kFinished) {
      RS_RETURN_IF_ERROR(
          state_->save_finished({report->tuples_in, report->tuples_out, report->bytes_in, report->quarantined}));
    }
    if (sink_.mode == SinkMode::kToken && report->end == RunEnd::kFinished)
      cluster_.close_writer(sink_, record_.job_id);
    return report;
  }

  // A write for each line is slow, so programs keep their buffers unless somebody may be waiting for single lines.
  void set_up_live_programs(EmbeddedWorld* world) const {
    const bool streams_out = site_.sink_is_stream || (site_.job.sink.on_cluster() && !state_);
    if (streams_out && site_.job.sink.on_cluster()) world->signal_ends_input = true;  // What was read is delivered.
    if (!streams_out || all_programs(plan_).empty()) return;
    const bool follows = site_.job.source.unbounded(), paced = options_.rate > 0;
    const bool piped = site_.job.source.is_stdin() && !io::stdin_file();
    if (!follows && (!(paced || piped) || answers_at_the_end(plan_))) return;
    RS_CHECK(!state_, "a signal must not end the input of a job that can be resumed");
    world->signal_ends_input = true;
    if (plan_.programs.empty()) return;
    const bool watched = io::look_around().value_or(io::Surroundings{}).stdout_is_terminal;
    world->line_by_line = follows || paced || watched || !io::stdin_comes_in_bulk();
  }

  std::string source_text() const {
    if (!reads_local_files()) return one_line({.source = site_.job.source});
    uint64_t bytes = 0;
    for (const InputFile& file : record_.files) bytes += file.at_start.size;
    if (site_.job.source.is_stdin() && record_.files.empty()) return "stdin:";
    std::string what = record_.files.size() == 1 ? record_.files[0].path : absl::StrCat(record_.files.size(), " files");
    return absl::StrCat(what, " (", bytes, " bytes)");
  }
  std::string sink_text() const {
    if (site_.job.sink.csv) return "csv:" + (site_.job.sink.path.empty() ? "-" : site_.job.sink.path);
    return site_.job.sink.scheme + ":" + site_.job.sink.path;
  }

  const RunOptions options_;
  const RunWatch& watch_;
  std::unique_ptr<io::Clock> clock_;
  std::unique_ptr<io::Random> random_;
  std::unique_ptr<io::Directory> directory_;
  std::unique_ptr<io::File> stdin_, stdout_;
  RunSite site_;
  ClusterEnds cluster_;
  JobSpec fixed_;                // its job, with the number of tasks of each stage
  std::optional<JobSpec> next_;  // the same with the numbers that its state is to get first
  bool settled_ = false;         // the last run of tasks drained for that
  std::optional<SourceTable> table_;
  std::string sort_folder_;
  std::vector<std::string> quarantines_;
  std::unique_ptr<StateFolder> state_;
  std::unique_ptr<OutputLock> output_lock_, quarantine_lock_;
  std::vector<std::unique_ptr<OutputLock>> further_locks_;
  StateJob record_;
  std::optional<FinishedRecord> finished_;
  JobPlan plan_;
  bool resumed_ = false;   // The state was made by an earlier run.
  SinkSpecPhysical sink_;  // Of the plan that ran last.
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
  return plan.ok() ? plan : run.explain(plan.status());
}
}  // namespace rs
