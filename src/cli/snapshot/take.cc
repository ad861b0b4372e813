#include "cli/snapshot/take.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/time_text.h"
#include "cli/client/files/local_file.h"
#include "cli/client/files/upload.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/format.h"
#include "cli/inspect/stored_lines.h"
#include "cli/notes.h"
#include "cli/snapshot/ends.h"
#include "cli/snapshot/verify.h"
#include "cli/table.h"
#include "cli/values.h"
#include "control/submitted_job.h"
#include "plan/released/recorded_job.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
class SnapshotCommand {
 public:
  SnapshotCommand(const ClientCommand& command, const Console& console, ApiClient* client)
      : command_(command), console_(console), backend_(client->backend()), client_(client) {}

  Status run() {
    const bool is_local = !command_.state.empty(), has_place = command_.words.size() == (is_local ? 1 : 2);
    const bool lists = !is_local && command_.words.size() == 1 && !command_.stop && command_.keep.empty();
    if (!has_place && !lists)
      return make_error(ErrorId::kUsage, "snapshot needs a job and a place",
                        {{"next", "rainstorm snapshot JOB DIR, or rainstorm snapshot --state NAME DIR"}});
    if (!command_.keep.empty() && (!absl::SimpleAtoi(command_.keep.back(), &keep_) || keep_ == 0))
      return make_error(ErrorId::kBadValue,
                        "--keep " + command_.keep.back() + ": expected a number of snapshots, at least 1");
    RS_RETURN_IF_ERROR(is_local ? find_state() : find_job());
    if (lists) return list();
    const int interrupts = backend_.interrupts();
    client_->set_cancelled([this, interrupts] { return backend_.interrupts() != interrupts; });
    Status taken = take();
    client_->set_cancelled(nullptr);
    if (!is_local && !absl::IsCancelled(taken)) record(taken).IgnoreError();  // The list is only for people.
    return taken;
  }

 private:
  Status find_state() {
    RS_ASSIGN_OR_RETURN(folder, state_folder(console_, command_.state));
    folder_ = std::move(folder);
    series_ = absl::StrCat("state-", absl::Hex(hash64(folder_) >> 40, absl::kZeroPad6));
    return Ok();
  }

  // Another cluster may have a job with the same id, so the name of a series also depends on the time of submission.
  Status find_job() {
    RS_RETURN_IF_ERROR(client_->choose(ApiClient::Whose::kAny));
    RS_ASSIGN_OR_RETURN(job, ask_job(command_.words[0], client_));
    job_ = text_in(job, "job");
    series_ = absl::StrCat(has(job, "name") ? text_in(job, "name") : job_, "-",
                           absl::Hex(hash64(text_in(job, "submitted")) >> 40, absl::kZeroPad6));
    return Ok();
  }

  Status take() {
    RS_CHECK(job_.empty() != folder_.empty(), "a snapshot is of a job or of a state");
    RS_ASSIGN_OR_RETURN(given, SnapshotPlace::open(command_.words.back(), backend_.directory));
    const int64_t wall_ns = backend_.wall_ns();
    result_ = {{"time", time_text(wall_ns)},
               {"place", given->text() + (keep_ > 0 ? "/" + series_member_name(wall_ns, series_) : "")}};
    RS_ASSIGN_OR_RETURN(place, SnapshotPlace::open(text_in(result_, "place"), backend_.directory));
    RS_ASSIGN_OR_RETURN(present, place->list());
    if (!present.empty())
      return make_error(
          ErrorId::kOutputExists, place->text() + " is not empty",
          {{"next", "name a new directory, or add --keep N to put a series of snapshots below this one"}});
    SnapshotWriter writer(place.get());
    RS_ASSIGN_OR_RETURN(probe, writer.add("probe", ""));  // A job is not stopped for a snapshot that cannot be written.
    RS_RETURN_IF_ERROR(writer.remove(probe));
    Snapshot snapshot;
    const SnapshotOrder order{command_,
                              console_,
                              client_,
                              &writer,
                              storage_calls(client_),
                              [this](const std::string& text) { note(text); },
                              time_text(wall_ns)};
    RS_RETURN_IF_ERROR(job_.empty() ? copy_local_state(order, folder_, &snapshot)
                                    : copy_cluster_job(order, job_, &snapshot));
    RS_RETURN_IF_ERROR(writer.complete());
    result_.update({{"epoch", snapshot.job.epoch.value}, {"bytes", writer.bytes()}, {"exact", snapshot.is_exact}});
    report(snapshot);
    return keep_ > 0 ? prune_series(given.get(), series_, keep_) : Ok();
  }

  void note(const std::string& text) const {
    if (!command_.quiet) console_.err(note_line(text, command_.json));
  }

  void report(const Snapshot& snapshot) const {
    if (command_.json) console_.out(dumped(result_) + "\n");
    if (command_.json || command_.quiet) return;
    const std::string place = text_in(result_, "place");
    console_.out(absl::StrCat(command_.stop ? "stopped " : "copied ", snapshot.label, " at epoch ",
                              snapshot.job.epoch.value, "; its snapshot is ", place, " (",
                              bytes_text(static_cast<double>(number_in(result_, "bytes"))), ")\n"));
    const StatusOr<JobSpec> job = job_of_record(snapshot.text, snapshot.job.definition.get());
    if (!command_.stop || !job.ok()) return;
    const bool needs_this_machine = job->source.scheme == "tail" ||
                                    std::ranges::count(job->joined, "tail", &SourceSpec::scheme) > 0 ||
                                    (snapshot.state && job->any_sink(&SinkSpec::is_local_file));
    const bool listens = needs_this_machine && job->any_sink(&SinkSpec::is_view);
    console_.err(absl::StrCat("continue it with: rainstorm ", needs_this_machine ? "run --state NAME" : "submit",
                              " --from-snapshot ", quote_word(place), listens ? " --listen PORT\n" : "\n"));
  }

  Status record(const Status& outcome) {
    if (!outcome.ok()) result_["error"] = report_of(outcome).message;
    const storage::Target list{storage::Target::Kind::kFile, snapshot_list_name(job_),
                               derived_uuid(snapshot_list_name(job_))};
    const StorageCall call = storage_calls(client_);
    RS_RETURN_IF_ERROR(call(storage::Create{.target = list, .may_exist = true}).status());
    LocalInput line = LocalInput::of(dumped(result_) + "\n");
    return upload({.kind = "append", .name = list.name}, &line, client_, backend_).status();
  }

  Status list() {
    const StatusOr<std::string> lines = read_stored_file(snapshot_list_name(job_), storage_calls(client_));
    if (!lines.ok() && !absl::IsNotFound(lines.status())) return lines.status();
    const std::string text = lines.value_or("");
    Table rows = {{"TIME", "EPOCH", "SIZE", "PLACE", "ERROR"}};
    for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
      const Json taken = read_json(std::string(line));
      const bool exists = has(taken, "epoch");
      rows.push_back({text_in(taken, "time"), exists ? std::to_string(number_in(taken, "epoch")) : "",
                      exists ? bytes_text(static_cast<double>(number_in(taken, "bytes"))) : "", text_in(taken, "place"),
                      text_in(taken, "error")});
    }
    console_.out(command_.json ? text : aligned(rows));
    return Ok();
  }

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  std::string job_, folder_;  // One of them is empty.
  std::string series_;
  uint64_t keep_ = 0;
  Json result_ = Json::object();
};
}  // namespace

StatusOr<int> run_snapshot(const ClientCommand& command, const Console& console, ApiClient* client) {
  RS_RETURN_IF_ERROR(SnapshotCommand(command, console, client).run());
  return 0;
}

Status describe_inputs(const JobEnds& ends, const SnapshotOrder& order, Snapshot* snapshot) {
  const Graph& graph = snapshot->job.graph;
  RS_CHECK(graph.inputs() == ends.job.inputs(), "the plan is that of the job");
  if (has_replication_slot(graph) && !order.command.stop)
    return snapshot_refused("a replication slot keeps no past changes, so only a job that stops can be continued",
                            "add --stop");
  if (has_replication_slot(graph))
    order.note(
        "the job's replication slot now belongs to the snapshot, and fills the server's disk until a job continues it");
  RS_ASSIGN_OR_RETURN(input_ids, find_input_ids(ends, graph));
  snapshot->input_ids = std::move(input_ids);
  RS_ASSIGN_OR_RETURN(heads, checksum_heads(ends, graph));
  snapshot->heads = std::move(heads);
  return Ok();
}

Status seal_snapshot(const SnapshotOrder& order, Snapshot* snapshot) {
  const ClientBackend& backend = order.client->backend();
  snapshot->id = absl::StrCat(absl::Hex(backend.random(), absl::kZeroPad16));
  snapshot->taken = order.taken;
  snapshot->was_stopped = order.command.stop;
  const StatusOr<Snapshot> written = order.writer->seal(*snapshot, backend.directory);
  const Status verified = written.ok() ? verify_contents(*written) : written.status();
  const bool is_damaged = error_id(verified) == ErrorId::kBadSnapshot || error_id(verified) == ErrorId::kStateDamaged;
  return is_damaged ? unrestorable(verified, "take it again, at another place") : verified;
}

Status with_stopped_job(const Status& failure, const std::string& how) {
  if (!error_id(failure)) return failure;
  ErrorReport report = report_of(failure);
  report.details.emplace(std::ranges::find(report.details, "next", &ErrorDetails::value_type::first), "next",
                         "the job has stopped, and has all its state; continue it with " + how);
  return make_error(report.row->id, report.message, report.details);
}

Status stopped_before(const std::string& command) {
  return snapshot_refused(
      "this job was already stopped for a snapshot",
      "use or copy that one; if there is none, continue the job with rainstorm " + command + ", and repeat this");
}

std::map<std::string, std::string> options_of_graph(const Graph& graph, bool emits_changes) {
  std::map<std::string, std::string> options;
  const auto add = [&options](const char* name, uint64_t number, const char* unit) {
    if (number > 0) options[name] = absl::StrCat(number, unit);
  };
  if (emits_changes) options["--emit"] = "changes";
  if (graph.policy.rate > 0) options["--rate"] = absl::StrCat(graph.policy.rate, "/s");
  if (std::ranges::any_of(graph.tasks, is_quarantine) && !graph.quarantines_only_late_rows)
    options["--on-error"] = "quarantine";
  add("--max-line", graph.max_line_bytes == kDefaultLineLimitBytes ? 0 : graph.max_line_bytes, "B");
  add("--memory", graph.memory_bytes, "B");
  add("--latency", graph.latency_ms, "ms");
  add("--backlog", graph.backlog_bytes, "B");
  add("--batch-timeout", graph.program_limits.timeout_ms, "ms");
  add("--program-memory", graph.program_limits.memory_bytes, "B");
  add("--program-processes", graph.program_limits.processes, "");
  return options;
}
}  // namespace rs
