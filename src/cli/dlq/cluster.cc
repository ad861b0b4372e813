// The quarantine of `rainstorm submit`. A replay is a job of its own on the cluster. Each record of the ledger is a
// numbered file, so that of two commands only one can create the next.
#include <algorithm>
#include <utility>

#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/rules.h"
#include "cli/client/files/download.h"
#include "cli/client/files/upload.h"
#include "cli/client/jobs/job_revision.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/submit.h"
#include "cli/dlq/connector_output.h"
#include "cli/dlq/sink_replay.h"
#include "cli/dlq/store.h"
#include "control/job_record.h"
#include "control/submitted_job.h"
#include "format/file_view.h"
#include "format/text/scan.h"
#include "plan/released/recorded_job.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
constexpr int kInvalidJobExitCode = 2;

std::string ledger_file(const std::string& job, size_t number) {
  return quarantine_name(job) + ".dlq/" + std::to_string(number);
}

// It takes a copy of the client, since it may be called in the middle of another upload.
Status upload_bytes(const UploadCall& call, std::string bytes, ApiClient client, const ClientBackend& backend) {
  LocalInput input = LocalInput::of(std::move(bytes));
  return upload(call, &input, &client, backend).status();
}

// A folder is known by its first part.
StatusOr<Json> stat_output(const std::string& output, ApiClient* client) {
  return ask_json(
      {.target = "/api/v1/files/" + encode_component(output.ends_with('/') ? output + "part-00001" : output)}, client);
}

// The sink of the job, unless it writes HyDFS files or is not known.
std::optional<SinkAddress> other_sink(const DlqJob& job) {
  const StatusOr<JobSpec> parsed = job_of_record(job.line, job.definition);
  if (!parsed.ok() || !parsed->sink.on_cluster() || parsed->sink.scheme == "hydfs") return std::nullopt;
  return parsed->sink;
}

class ClusterDlq final : public DlqStore {
 public:
  ClusterDlq(std::string job, const ClientCommand& command, const Console& console, const ClientBackend& backend,
             ApiClient* client, const std::function<bool()>& cancelled)
      : id_(std::move(job)),
        command_(command),
        console_(console),
        backend_(backend),
        client_(client),
        cancelled_(cancelled) {}

  StatusOr<DlqContents> load() override {
    RS_RETURN_IF_ERROR(client_->choose(ApiClient::Whose::kAny));
    client_->stream_to_file();
    std::string records;
    Status status = fetch(next_record(), &records);
    for (; status.ok(); status = fetch(next_record(), &records)) ++records_;
    if (error_id(status) != ErrorId::kFileMissing) return status;
    RS_ASSIGN_OR_RETURN(ledger, decode_ledger(records));
    DlqContents contents{.ledger = std::move(ledger)};
    status = fetch(quarantine_name(id_), &contents.rows);
    if (error_id(status) == ErrorId::kFileMissing)
      return make_error(ErrorId::kNoQuarantine, "the cluster has no quarantine for " + id_,
                        {{"next", "check the job ID; only a job submitted with --on-error quarantine has one"}});
    RS_RETURN_IF_ERROR(status);
    records_ = 0;
    for (const DlqRecord& record : contents.ledger) track(record);
    job_ = job_in(contents.ledger);
    for (const DlqRecord& record : contents.ledger) {  // An update or a resume adds a record with the job's new text.
      const auto* later = std::get_if<DlqJob>(&record);
      if (later == nullptr) continue;
      if (later->line != job_.line || !later->definition.empty()) job_.definition = later->definition;
      job_.line = later->line;
      job_.folder = later->folder;
    }
    if (job_.line.empty()) RS_RETURN_IF_ERROR(ask_for_job());
    contents.job = {.line = job_.line, .definition = job_.definition};
    if (!job_.output.empty() && !job_.output.starts_with(kJobFolder))
      contents.job.output = other_sink(job_).value_or(SinkAddress{"hydfs"}).scheme + ":" + job_.output;
    return contents;
  }

  Status record(const DlqRecord& record) override {
    const Status status = upload_bytes({.name = next_record()}, encode_dlq_record(record), *client_, backend_);
    if (status.ok()) track(record);
    if (error_id(status) != ErrorId::kFileExists) return status;
    return make_error(ErrorId::kReplayRefused, "another dlq command has changed the quarantine of " + id_,
                      {{"next", "rainstorm dlq ls " + id_}});
  }

  // This is `rainstorm submit` with the lines as its standard input.
  StatusOr<std::string> run(JobSpec stages, const std::string& lines) override {
    ClientCommand submit = submission_of(stages);
    submit.shipped_files = command_.shipped_files;
    submit.env = command_.env;
    submit.requirements = command_.requirements;
    std::string result;
    Console console = console_;
    // `./p` means the program in the job's folder. If this machine lacks that folder, the current one is used.
    if (command_.through.empty() && !job_.folder.empty() && backend_.directory->stat(job_.folder).ok())
      console.working_directory = job_.folder;
    if (console.working_directory != console_.working_directory && !command_.quiet && !command_.json)
      console_.err("note: programs are taken from " + job_.folder + ", where the job was submitted\n");
    console.out = [&result](std::string_view bytes) { result += bytes; };
    console.out_fault = [] { return std::error_code(); };
    RS_RETURN_IF_ERROR(submit_lines(submit, console, lines));
    return result;
  }

  // The job is named after the decision, so submitting it again resumes it or finds it finished (L10). One that has
  // failed on a row is removed, since its rows will wait again and nobody may resume it.
  Status send(JobSpec job, const std::string& lines, bool* wrote_nothing) override {
    ClientCommand submit = submission_of(job);
    submit.name = "replay-" + id_ + "-" + std::to_string(last_decision_);
    const Status sent = submit_lines(submit, console_, lines);
    // A job that is refused as invalid has not been started, unless an earlier command has submitted it.
    const bool is_invalid = error_id(sent) && report_of(sent).row->exit_code == kInvalidJobExitCode;
    *wrote_nothing = is_invalid && error_id(ask_job(submit.name, client_).status()) == ErrorId::kNoJob;
    if (!failed_on_row(sent)) return sent;
    RS_RETURN_IF_ERROR(client_->send({.method = "DELETE", .target = "/api/v1/jobs/" + submit.name}).status());
    *wrote_nothing = true;
    return sent;
  }

  StatusOr<uint64_t> claim_output() override {
    if (const std::optional<SinkAddress> sink = other_sink(job_)) {
      if (sink->is_external()) return cannot_append("a replay does not write to " + sink->scheme + ":");
      RS_ASSIGN_OR_RETURN(identity, connector_output_identity(*sink, client_));
      if (identity == job_.output_identity) return 0;
      return cannot_append(sink->scheme + ":" + sink->path + " is not known to be the one that the job wrote");
    }
    const StatusOr<Json> file = stat_output(job_.output, client_);
    if (!file.ok() && error_id(file.status()) != ErrorId::kFileMissing) return file.status();
    if (job_.output_identity.empty()) return cannot_append("it is not known which file " + id_ + " wrote");
    if (file.ok() && text_in(*file, "id") == job_.output_identity) return number_in(*file, "size");
    return cannot_append("hydfs:" + job_.output + " is no longer the file that the job wrote");
  }

  // An upload commits only once its ticket is in the ledger, and the next begins only once that one can't commit (H18).
  Status deliver(const DlqDecision& decision) override {
    RS_CHECK(!job_.output.empty() && !decision.result.empty(), "the output was claimed, and something is owed to it");
    if (const std::optional<SinkAddress> sink = other_sink(job_)) {
      const storage::WriterId writer{derived_uuid(id_ + "/dlq"), last_decision_};
      return append_once(*sink, writer, std::to_string(last_decision_), decision.result, client_);
    }
    UploadCall call{.kind = "append", .name = job_.output};
    if (call.name.ends_with('/')) {
      call.name += "part-replayed";
      const Status made = upload_bytes({.name = call.name}, "", *client_, backend_);
      if (error_id(made) != ErrorId::kFileExists) RS_RETURN_IF_ERROR(made);
    }
    const StatusOr<bool> written = ticket_.empty() ? false : settle_upload(call.name, ticket_, client_);
    if (error_id(written.status()) == ErrorId::kFsUnknownOutcome)
      return cannot_append("the cluster cannot determine whether an interrupted replay was written to it");
    if (!written.ok() || *written) return written.status();
    call.before_commit = [this](const std::string& ticket) {
      if (ticket.empty()) return cannot_append("this node runs an earlier version");
      if (ticket != ticket_) RS_RETURN_IF_ERROR(record(DlqUpload{ticket}));
      failpoint("dlq.committing");
      return Ok();
    };
    return upload_bytes(call, decision.result, *client_, backend_);
  }

 private:
  ClientCommand submission_of(const JobSpec& job) const {
    ClientCommand submit;
    static_cast<FailureOptions&>(submit) = command_;
    submit.kind = ClientCommand::Kind::kSubmit;
    submit.words = {one_line(job)};
    submit.quiet = true;
    submit.max_line = "16MiB";
    return submit;
  }

  Status submit_lines(const ClientCommand& submit, const Console& console, const std::string& lines) {
    ClientBackend backend = backend_;
    backend.std_in = [&lines] { return std::make_unique<RewoundFile>(nullptr, lines, true); };
    uint64_t read = 0;
    const Status status = run_submit(submit, console, backend, client_, cancelled_, &read).status();
    client_->set_cancelled(cancelled_);
    if (!status.ok() || read >= count_newlines(lines)) return status;
    return make_error(ErrorId::kReplayRefused,
                      "the replay job was drained before it had read all lines; nothing was replayed",
                      {{"next", "repeat the command"}});
  }

  std::string next_record() const { return ledger_file(id_, records_ + 1); }

  void track(const DlqRecord& record) {
    ++records_;
    if (owes_result(record)) last_decision_ = records_;
    if (const auto* begun = std::get_if<DlqUpload>(&record)) ticket_ = begun->ticket;
    if (std::holds_alternative<DlqDelivered>(record)) ticket_.clear();
  }

  // For a job that was submitted through the API, and so began no ledger.
  Status ask_for_job() {
    const StatusOr<Json> told = ask_job(id_, client_);
    if (!told.ok()) return error_id(told.status()) == ErrorId::kNoJob ? Ok() : told.status();
    if (text_in(*told, "text").size() < kMostRecordText) job_.line = text_in(*told, "text");
    job_.output = text_in(*told, "output");
    return Ok();
  }

  Status fetch(const std::string& name, std::string* to) {
    const auto take = [to](std::string_view bytes) {
      to->append(bytes);
      return Ok();
    };
    return download({.name = name, .bytes = take}, client_).status();
  }

  const std::string id_;
  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  const std::function<bool()>& cancelled_;
  size_t records_ = 0, last_decision_ = 0;  // Records are numbered from 1.
  DlqJob job_;
  std::string ticket_;  // Of the last upload of a result that is not known to be delivered.
};
}  // namespace

std::unique_ptr<DlqStore> cluster_dlq(std::string job, const ClientCommand& command, const Console& console,
                                      const ClientBackend& backend, ApiClient* client,
                                      const std::function<bool()>& cancelled) {
  return std::make_unique<ClusterDlq>(std::move(job), command, console, backend, client, cancelled);
}

Status begin_cluster_ledger(const std::string& job, DlqJob record, ApiClient* client, const ClientBackend& backend) {
  RS_CHECK(!job.empty() && !record.line.empty(), "the job was submitted");
  // The commands of the release that began an earlier job would call a record with a definition damaged.
  const std::optional<SubmittedJob> plan = plan_of_job({{"job", job}}, *client);
  if (plan && !plan->graph.rules().stores_definition) record.definition.clear();
  if (const std::optional<SinkAddress> sink = other_sink(record)) {
    RS_ASSIGN_OR_RETURN(identity, sink->is_external() ? std::string() : connector_output_identity(*sink, client));
    record.output_identity = identity;
  } else {
    RS_ASSIGN_OR_RETURN(file, stat_output(record.output, client));
    record.output_identity = text_in(file, "id");
  }
  for (size_t number = 1;; ++number) {
    const Status status = upload_bytes({.name = ledger_file(job, number)}, encode_dlq_record(record), *client, backend);
    if (error_id(status) != ErrorId::kFileExists) return status;
  }
}

bool has_quarantined(const std::string& job, ApiClient* client) {
  const StatusOr<Json> file =
      ask_json({.target = "/api/v1/files/" + encode_component(quarantine_name(job)), .answer_ms = 1'000}, client);
  return file.ok() && number_in(*file, "size") > 0;
}

StatusOr<uint64_t> count_quarantined(const std::string& job, ApiClient* client) {
  uint64_t rows = 0;
  std::string row;
  const auto count = [&](std::string_view bytes) {
    for (size_t end = bytes.find('\n'); end != bytes.npos; end = bytes.find('\n')) {
      row += bytes.substr(0, end);
      rows += !is_late(parse_quarantine_row(std::exchange(row, "")).value_or(QuarantineRow{}));
      bytes.remove_prefix(end + 1);
    }
    row += bytes;
    return Ok();
  };
  RS_RETURN_IF_ERROR(download({.name = quarantine_name(job), .bytes = count}, client).status());
  return rows;
}
}  // namespace rs
