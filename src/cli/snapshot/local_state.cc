// Takes the snapshot of the state of a `rainstorm run`, which holds its journal locked for as long as it runs.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "cli/local_programs.h"
#include "cli/snapshot/ends.h"
#include "cli/snapshot/take.h"
#include "cli/snapshot/verify.h"
#include "embedded/state_update.h"
#include "lifecycle/log_copy.h"
#include "plan/bind/lookup_tables.h"
#include "plan/programs/bundle.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
class JournalLogs final : public LogReader {
 public:
  JournalLogs(LogStore* logs, Incarnation reader) : logs_(*logs), reader_(reader.value) {}

  Status read(uint32_t task, uint64_t from, const Take& take) override {
    if (from > 0) return Ok();  // The first reading went to the end, and nobody appends.
    LogContents contents{.may_stay_on_disk = true};
    const auto log = logs_.open(TaskId(task), Incarnation(++reader_), &contents, [] {});
    RS_RETURN_IF_ERROR(log.status());
    for (const LogRecord& record : contents.records) {
      RS_ASSIGN_OR_RETURN(bytes,
                          record.stored ? record.stored->read() : std::make_shared<const std::string>(record.bytes));
      RS_RETURN_IF_ERROR(take(record.position, *bytes).status());
    }
    return Ok();
  }
  Status wait() override { return make_error(ErrorId::kStateDamaged, "the logs of the state end at different epochs"); }

 private:
  LogStore& logs_;
  uint64_t reader_;
};

Status check_can_move(const StateJob& record, const Graph& graph) {
  const char* const next = "copy the state's directory instead, while the job is stopped";
  if (!rules_of(revision_of(record, graph.revision)).has_snapshots)
    return snapshot_refused("this state was begun by a release without snapshots", next);
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (graph.source_of(input).connector == "stdin")
      return snapshot_refused("a job that reads standard input has no snapshots", next);
  for (const TaskSpec& task : graph.tasks) {
    const bool stages_rows = task.sink && !task.sink->parquet.empty() && task.sink->partitioning.empty() &&
                             (task.sink->mode == SinkMode::kAppend || task.sink->mode == SinkMode::kAppendLean);
    if (stages_rows)
      return snapshot_refused("the rows so far wait beside " + task.sink->path + ", which is written when the job ends",
                              "let the job finish; a job that writes a directory of such files has snapshots");
  }
  return Ok();
}

Status describe_state(StateJob record, const std::string& folder, io::Directory* directory, Snapshot* snapshot) {
  if (record.plan.empty())
    return snapshot_refused("this state was begun by a release without snapshots",
                            "start the job again with this release");
  RS_ASSIGN_OR_RETURN(plan, decode_plan(record.plan));
  RS_ASSIGN_OR_RETURN(identity, parse_identity(record.identity));
  RS_RETURN_IF_ERROR(check_can_move(record, plan.graph));
  RS_CHECK(plan.graph.joined.size() == record.joined.size(), "a state has the inputs of its plan");
  plan.graph.files = record.files;
  for (size_t i = 0; i < record.joined.size(); ++i) plan.graph.joined[i].files = record.joined[i].files;
  snapshot->text = record.line;
  snapshot->options = options_of_graph(plan.graph, record.emit_changes);
  if (!record.quarantine.empty()) snapshot->options["--on-error"] = "quarantine";
  for (const StageIdentity& stage : identity.stages) {
    if (stage.type() != VerbType::kLookup) continue;
    RS_ASSIGN_OR_RETURN(table,
                        io::read_whole(folder + "/table" + stage.argv.back(), kMostEncodedLookupBytes, directory));
    snapshot->tables[stage.argv.back()] = std::move(table);
  }
  snapshot->job = {.identity = std::move(identity),
                   .graph = std::move(plan.graph),
                   .former_ends = record.former_ends,
                   .definition = std::move(plan.definition)};
  snapshot->state = std::move(record);
  return Ok();
}

// A state does not know where its programs are, so they are looked for as `submit` would do it here.
Status copy_local_programs(JobSpec job, const SnapshotOrder& order, Snapshot* snapshot) {
  io::Directory* const directory = order.client->backend().directory;
  resolve_local_programs(&job, order.console, directory);
  Bundle bundle(order.console.working_directory, order.console.environment("PATH").value_or(""), directory);
  for (StageSpec& stage : job.stages) RS_RETURN_IF_ERROR(bundle.add_stage(&stage));
  for (const std::string& path : order.command.shipped_files) RS_RETURN_IF_ERROR(bundle.add_option(path));
  for (const auto& [path, file] : bundle.files()) {
    RS_ASSIGN_OR_RETURN(bytes, io::read_whole(file.local, kMostBundleBytes, directory));
    RS_ASSIGN_OR_RETURN(name, order.writer->add("file", bytes));
    snapshot->files.push_back({path, std::move(name), file.executable});
  }
  return Ok();
}

Status await_stop(const SnapshotOrder& order, const std::string& folder) {
  const ClientBackend& backend = order.client->backend();
  RS_ASSIGN_OR_RETURN(pid, rs::holder_of(folder, backend.directory));
  if (pid == 0) return Ok();
  if (!order.command.stop)
    return snapshot_refused("the job of this state is running, and `run` has snapshots only while it is stopped",
                            "add --stop, or stop the job with Ctrl-C first");
  RS_RETURN_IF_ERROR(stop_run(folder));
  while (rs::holder_of(folder, backend.directory).value_or(0) == pid) {
    if (order.client->cancelled()()) return absl::CancelledError("interrupted");
    backend.nap(20);
  }
  return Ok();
}

Status copy_journal(const std::string& folder, const SnapshotOrder& order, Snapshot* snapshot) {
  RestoredJob& job = snapshot->job;
  return with_state_logs(folder, snapshot->state.value().layout, job.graph, [&](LogStore* store, Incarnation reader) {
    JournalLogs logs(store, reader);
    const StatusOr<Epoch> epoch = copy_task_logs(job.graph, Epoch(), &logs, order.writer, &job.logs);
    job.epoch = epoch.value_or(Epoch());
    return epoch.status();
  });
}
}  // namespace

// The checks that a running job allows come first, so that a refusal does not leave it stopped.
Status copy_local_state(const SnapshotOrder& order, const std::string& folder, Snapshot* snapshot) {
  io::Directory* const directory = order.client->backend().directory;
  RS_ASSIGN_OR_RETURN(record, read_job_record(folder, directory));
  if (!record)
    return make_error(ErrorId::kNoInput, "there is no state " + order.command.state, {{"next", "rainstorm state ls"}});
  snapshot->label = "the state " + order.command.state;
  RS_RETURN_IF_ERROR(describe_state(*record, folder, directory, snapshot));
  RS_ASSIGN_OR_RETURN(job, definition_in(*record));
  RS_RETURN_IF_ERROR(copy_local_programs(job, order, snapshot));
  RS_RETURN_IF_ERROR(describe_inputs({job, directory, order.cluster}, order, snapshot));
  if (read_mark(folder, StateMark::kHandedOver, directory)) return stopped_before("run --force");
  RS_RETURN_IF_ERROR(verify_plan(*snapshot, job));
  RS_RETURN_IF_ERROR(await_stop(order, folder));
  RS_ASSIGN_OR_RETURN(state, StateFolder::lock(folder, order.client->backend().random(), directory));
  RS_ASSIGN_OR_RETURN(finished, state->finished());
  if (finished)
    return snapshot_refused("the job of this state has finished, so there is nothing to continue",
                            "rainstorm state show " + order.command.state);
  RS_ASSIGN_OR_RETURN(now, state->job());
  if (!now || encode(*now) != encode(*record) || !read_mark(folder, StateMark::kSettled, directory))
    return snapshot_refused("the job of this state did not stop between two epochs",
                            "run it again, and then take the snapshot with --stop, before it has read all its input");
  const std::vector<StateSink> sinks = record->sinks();
  for (size_t i = 0; i < sinks.size(); ++i) {  // The typed paths may be relative to another directory.
    const uint32_t branch = job.sinks().at(i);
    if (!sinks[i].path.empty()) job.sink_of(branch).path = sinks[i].path;
  }
  RS_ASSIGN_OR_RETURN(outputs, measure_outputs({job, directory, order.cluster}));
  snapshot->outputs = std::move(outputs);
  // Without the mark of --stop, another job may have continued an earlier snapshot of this state, and grown the output.
  snapshot->is_exact = order.command.stop;
  Status copied = copy_journal(folder, order, snapshot);
  if (copied.ok()) copied = seal_snapshot(order, snapshot);
  if (!order.command.stop) return copied;
  return copied.ok() ? state->set_mark(StateMark::kHandedOver) : with_stopped_job(copied, "its usual command");
}
}  // namespace rs
