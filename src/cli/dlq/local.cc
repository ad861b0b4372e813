// The quarantine of `rainstorm run`. A replay is a job of its own in this process.
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/dlq/sink_replay.h"
#include "cli/dlq/store.h"
#include "embedded/output_lock.h"
#include "embedded/run.h"
#include "embedded/state.h"
#include "engine/task/chunk.h"
#include "io/path.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
class LocalDlq final : public DlqStore {
 public:
  LocalDlq(std::string path, const ClientCommand& command, const Console& console, const ClientBackend& backend)
      : path_(std::move(path)), command_(command), console_(console), backend_(backend), files_(*backend.directory) {}

  StatusOr<DlqContents> load() override {
    using Kind = ClientCommand::Kind;
    if (command_.kind == Kind::kDlqReplay || command_.kind == Kind::kDlqDrop)
      RS_RETURN_IF_ERROR(lock(ledger_path(path_), &ledger_lock_));
    RS_ASSIGN_OR_RETURN(ledger, read_ledger(path_, &files_));
    RS_ASSIGN_OR_RETURN(rows, io::read_whole(path_, SIZE_MAX, &files_));
    job_ = job_in(ledger);
    least_bytes_ = most_bytes_ = job_.output_bytes;
    for (const DlqRecord& record : ledger) track(record);
    return DlqContents{std::move(rows), std::move(ledger), job_, !job_.state.empty()};
  }

  Status record(const DlqRecord& record) override {
    RS_CHECK(ledger_lock_ != nullptr, "one command at a time changes the ledger");
    RS_ASSIGN_OR_RETURN(ledger, read_ledger(path_, &files_));
    if (job_in(ledger).id != job_.id) return make_error(ErrorId::kReplayRefused, "another job has replaced " + path_);
    ledger.push_back(record);
    track(record);
    RS_RETURN_IF_ERROR(write_ledger(path_, ledger, &files_));
    if (std::holds_alternative<DlqDelivered>(record) || std::holds_alternative<DlqWithdrawn>(record)) {
      remove_state(send_state()).IgnoreError();
      files_.remove(send_state() + ".in").IgnoreError();
    }
    return Ok();
  }

  StatusOr<std::string> run(JobSpec stages, const std::string& lines) override {
    RS_CHECK(ledger_lock_ != nullptr, "the lock covers the scratch files too");
    if (command_.through.empty() && job_.folder != console_.working_directory)
      return make_error(ErrorId::kReplayRefused, "the job ran in another directory, where its programs are looked up",
                        {{"next", "cd " + quote_word(job_.folder)}});
    const std::string in = ledger_path(path_) + ".in", out = ledger_path(path_) + ".out";
    stages.source = {{.scheme = "file", .paths = {{in}}, .settings = stages.source.settings}};
    stages.sink.scheme = "file";
    stages.sink.path = out;
    Status status = write_scratch(in, lines);
    if (status.ok()) status = write_scratch(out, "");
    if (status.ok()) status = run_to_end(stages, std::nullopt);
    StatusOr<std::string> result = status.ok() ? io::read_whole(out, SIZE_MAX, &files_) : status;
    for (const std::string& path : {in, out}) files_.remove(path).IgnoreError();
    return result;
  }

  // The job has a state of its own for each decision, so running it again resumes it or finds it finished.
  Status send(JobSpec job, const std::string& lines, bool* wrote_nothing) override {
    RS_CHECK(ledger_lock_ != nullptr, "the lock covers the state and its input");
    const std::string in = send_state() + ".in";
    if (io::read_whole(in, SIZE_MAX, &files_).value_or("") != lines) RS_RETURN_IF_ERROR(write_scratch(in, lines));
    job.source.scheme = "file";
    job.source.paths = {{in}};
    const Status sent = run_to_end(job, send_state());
    const StatusOr<StateInfo> state = read_state(send_state());
    const bool has_begun = state.ok() ? state->status != "empty" : error_id(state.status()) != ErrorId::kNoState;
    *wrote_nothing = failed_on_row(sent) || !has_begun;
    return sent;
  }

  StatusOr<uint64_t> claim_output() override {
    const StatusOr<StateInfo> state = job_.state.empty() ? StateInfo{.status = "finished"} : read_state(job_.state);
    if (state.ok() && state->status != "finished") return cannot_append("the job has not finished");
    if (!output_lock_) RS_RETURN_IF_ERROR(lock(job_.output, &output_lock_));
    const StatusOr<io::FileStat> stat = files_.stat(job_.output);
    const bool fits = stat.ok() && stat->size >= least_bytes_ && stat->size <= most_bytes_;
    if (fits && !job_.output_identity.empty() && output_fingerprint(job_, &files_) == job_.output_identity)
      return stat->size;
    return cannot_append(job_.output + " is no longer the file that the job wrote");
  }

  // Writing the same bytes at the same offset can be repeated.
  Status deliver(const DlqDecision& decision) override {
    RS_CHECK(output_lock_ != nullptr, "the output was claimed");
    RS_ASSIGN_OR_RETURN(file, files_.open(job_.output, io::OpenMode::kReadWrite));
    std::string there(decision.result.size(), '\0');
    RS_RETURN_IF_ERROR(file->read(decision.offset, there).status());
    // After a power loss, bytes that were not synced may read as NULs.
    const auto is_ours = [](char found, char written) { return found == written || found == '\0'; };
    if (file->size().value_or(0) < decision.offset ||
        !std::equal(there.begin(), there.end(), decision.result.begin(), is_ours))
      return cannot_append(job_.output + " was changed during a replay");
    RS_RETURN_IF_ERROR(file->pwrite(decision.offset, decision.result));
    return file->fdatasync();
  }

 private:
  std::string send_state() const { return absl::StrCat(ledger_path(path_), ".", absl::Hex(job_.id), "-", results_); }

  void track(const DlqRecord& record) {
    results_ += owes_result(record) ? 1 : 0;
    if (const auto* decision = std::get_if<DlqDecision>(&record)) most_bytes_ += decision->result.size();
    if (std::holds_alternative<DlqDelivered>(record)) least_bytes_ = most_bytes_;
  }

  Status lock(const std::string& path, std::unique_ptr<OutputLock>* held) {
    RS_ASSIGN_OR_RETURN(taken, OutputLock::take(path, backend_.random(), &files_));
    *held = std::move(taken);
    return Ok();
  }

  Status write_scratch(const std::string& path, const std::string& bytes) {
    files_.remove(path).IgnoreError();
    RS_ASSIGN_OR_RETURN(file, files_.open_like(path, io::OpenMode::kCreateNew, path_));
    RS_RETURN_IF_ERROR(file->append(bytes));
    RS_RETURN_IF_ERROR(file->fdatasync());
    return files_.sync(io::folder_of(path));
  }

  Status run_to_end(const JobSpec& job, std::optional<std::string> state) {
    FailurePolicy policy;
    RS_RETURN_IF_ERROR(read_failure_options(command_, &policy));
    const RunOptions options{.job = job,
                             .line = one_line(job),
                             .state = std::move(state),
                             .working_directory = console_.working_directory,
                             .max_line_bytes = kLargestLineLimitBytes,
                             .program_limits = policy.limits};
    const StatusOr<RunReport> report = run_job(options, {});
    const bool is_cut = report.ok() && report->end != RunEnd::kFinished && report->end != RunEnd::kAlreadyFinished;
    return is_cut ? absl::CancelledError("interrupted") : report.status();
  }

  const std::string path_;
  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  io::Directory& files_;
  DlqJob job_;
  uint64_t least_bytes_ = 0, most_bytes_ = 0;  // The size of the output, by the ledger.
  uint64_t results_ = 0;                       // The number of its decisions that have a result.
  std::unique_ptr<OutputLock> ledger_lock_, output_lock_;
};
}  // namespace

std::unique_ptr<DlqStore> local_dlq(const std::string& path, const ClientCommand& command, const Console& console,
                                    const ClientBackend& backend) {
  return std::make_unique<LocalDlq>(path, command, console, backend);
}
}  // namespace rs
