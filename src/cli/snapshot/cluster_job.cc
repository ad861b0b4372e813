// Takes the snapshot of a job on a cluster. It reads the job's files like any other client, so the job does not notice.
#include <algorithm>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/job_request.h"
#include "cli/client/jobs/jobs.h"
#include "cli/inspect/stored_lines.h"
#include "cli/inspect/stored_plan.h"
#include "cli/snapshot/ends.h"
#include "cli/snapshot/take.h"
#include "cli/snapshot/verify.h"
#include "connectors/storage_client.h"
#include "control/job_record.h"
#include "lifecycle/log_copy.h"
#include "node/jobs/updated_plan.h"
#include "operators/join/lookup/lookup.h"

namespace rs {
namespace {
constexpr int64_t kSnapshotPollMs = 100, kQuietWaitMs = 5000;

class ClusterLogs final : public LogReader {
 public:
  ClusterLogs(const SnapshotOrder& order, std::string job) : order_(order), job_(std::move(job)) {}

  // Fails with kAborted if the job has got another plan since the first listing.
  Status list() {
    for (int failures = 0;;) {
      StatusOr<Json> listed = ask_json({.target = job_target(job_) + "/task-logs"}, order_.client);
      if (error_id(listed.status()) == ErrorId::kApiPath)
        return older_node_error(listed.status(), order_.client->node());
      const bool is_final =
          absl::IsCancelled(listed.status()) || error_id(listed.status()) == ErrorId::kSnapshotRefused;
      if (!listed.ok() && (is_final || ++failures > 10)) return listed.status();  // A task may just have been replaced.
      if (listed.ok() && !flag_in(*listed, "loading")) {
        if (!plan().empty() && plan() != text_in(*listed, "plan")) return absl::AbortedError("the job has changed");
        listed_ = *std::move(listed);
        return Ok();
      }
      RS_RETURN_IF_ERROR(pause("its tasks to start"));
    }
  }
  std::string plan() const { return text_in(listed_, "plan"); }
  uint64_t number(const char* name) const { return number_in(listed_, name); }

  Status read(uint32_t task, uint64_t from, const Take& take) override {
    if (from == 0) RS_RETURN_IF_ERROR(list());
    const Json& logs = list_in(listed_, "logs");
    const auto log =
        std::find_if(logs.begin(), logs.end(), [task](const Json& each) { return number_in(each, "task") == task; });
    if (log == logs.end()) return make_error(ErrorId::kApiAnswer, "the node did not list the log of a task");
    const Json& files = list_in(*log, "files");
    if (from == 0) from = std::max(number_in(*log, "needed"), number_in(files.at(0), "first"));
    if (from < number_in(files.at(0), "first")) return absl::OutOfRangeError("the log was trimmed");
    for (size_t i = 0; i < files.size(); ++i) {
      const bool is_last = i + 1 == files.size();
      if (!is_last && number_in(files[i + 1], "first") <= from) continue;
      const StatusOr<bool> goes_on = read_file(files[i], from, take);
      if (absl::IsNotFound(goes_on.status())) return missing_file(files[i], is_last);
      if (!goes_on.value_or(false)) return goes_on.status();
    }
    return Ok();
  }

  Status wait() override {
    RS_RETURN_IF_ERROR(pause("all its tasks to reach the same epoch"));
    return list();
  }

  Status pause(const std::string& reason) {
    if (order_.client->cancelled()()) return absl::CancelledError("interrupted");
    order_.client->backend().nap(kSnapshotPollMs);
    int64_t& waited_ms = waited_ms_[reason];
    if ((waited_ms += kSnapshotPollMs) == kQuietWaitMs)
      order_.note("the snapshot of " + job_ + " is waiting for " + reason);
    return Ok();
  }

 private:
  // The last file is named before it is created. It is missing for that reason only if it is still listed.
  Status missing_file(const Json& file, bool is_last) {
    const std::string id = text_in(file, "id");
    RS_RETURN_IF_ERROR(list());
    const bool is_listed = dumped(listed_).find(id) != std::string::npos;
    return is_last && is_listed ? Ok() : absl::OutOfRangeError("the log was trimmed");
  }

  // Returns false if `take` wants no more. A file is read on from where an earlier call has stopped.
  StatusOr<bool> read_file(const Json& file, uint64_t from, const Take& take) {
    const storage::Target target{storage::Target::Kind::kFile, text_in(file, "name"),
                                 parse_uuid(text_in(file, "id")).value_or(Uuid())};
    auto& [position, offset] = cursors_[target.id];
    if (position == 0 || position > from) std::tie(position, offset) = std::pair(number_in(file, "first"), 0);
    RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(order_.cluster(storage::Stat{target})));
    RS_ASSIGN_OR_RETURN(bytes, read_stored(target, offset, info.range.end, order_.cluster));
    for (ByteReader in(bytes); !in.done();) {
      const std::string_view record = in.string();
      if (!in.ok()) return make_error(ErrorId::kDataLoss, target.name + " ends within a record");
      offset = info.range.end - in.remaining();
      if (position++ < from) continue;
      RS_ASSIGN_OR_RETURN(goes_on, take(position - 1, record));
      if (!goes_on) return false;
    }
    return true;
  }

  const SnapshotOrder& order_;
  const std::string job_;
  Json listed_ = Json::object();
  std::map<Uuid, std::pair<uint64_t, uint64_t>> cursors_;  // For each file: the position and the offset of a record.
  std::map<std::string, int64_t> waited_ms_;
};

Status stop_between_epochs(const SnapshotOrder& order, const std::string& job) {
  ClusterLogs pauses(order, job);
  const io::HttpCall stop{.method = "POST", .target = job_target(job) + "/stop", .body = R"({"for_snapshot": true})"};
  StatusOr<Json> now = ask_json(stop, order.client);
  for (; now.ok() && !has_ended(*now); now = ask_job(job, order.client))
    RS_RETURN_IF_ERROR(pauses.pause("its open epochs to be committed"));
  return error_id(now.status()) == ErrorId::kApiRequest ? older_node_error(now.status(), order.client->node())
                                                        : now.status();
}

Status describe_job(const SubmittedJob& plan, JobSpec job, const SnapshotOrder& order, Snapshot* snapshot) {
  if (plan.classic || !plan.is_numbered)
    return snapshot_refused("a job of the classic command or of an old release has no snapshots",
                            "submit it again with this release");
  snapshot->text = plan.text;
  snapshot->job = {.graph = plan.graph, .former_ends = plan.former_ends, .definition = plan.definition};
  const bool emits =
      std::ranges::none_of(plan.graph.tasks, [](const TaskSpec& task) { return task.fold && !task.emit_changes; }) &&
      std::ranges::any_of(plan.graph.tasks, &TaskSpec::emit_changes);
  snapshot->options =
      options_of_graph(plan.graph, has_early_windows(plan.graph) || (emits && !plan.graph.has_watermarks));
  snapshot->variables = plan.environment.variables;
  snapshot->requirements = plan.environment.requirements;
  fix_parallelism(nullptr, 1, &job);
  snapshot->job.identity = identity_of(job, "/");
  RS_RETURN_IF_ERROR(fetch_lookup_tables(&job, order.cluster));
  for (const StageSpec& stage : job.stages)
    if (stage.table) snapshot->tables[stage.argv.back()] = encode_lookup_table(*stage.table);
  if (plan.snapshots.every_ms > 0)
    snapshot->options["--snapshot-every"] = std::to_string(plan.snapshots.every_ms) + "ms";
  return describe_inputs({job, nullptr, order.cluster}, order, snapshot);
}

Status copy_programs(const SubmittedJob& plan, const SnapshotOrder& order, Snapshot* snapshot) {
  std::vector<ShippedFile> files = plan.environment.files;
  for (const ShippedProgram& program : plan.programs) files.push_back({program.argv0, program.file, 0, {}, true});
  for (const ShippedFile& file : files) {
    RS_ASSIGN_OR_RETURN(bytes, read_stored_file(file.file, order.cluster));
    RS_ASSIGN_OR_RETURN(name, order.writer->add("file", bytes));
    snapshot->files.push_back({file.path, std::move(name), file.executable});
  }
  return Ok();
}

// The outputs must have the epoch, or a job that continues the snapshot would skip rows. They have nothing later if the
// pacer has still recorded nothing later after they were measured.
Status measure_at_epoch(const JobSpec& job, const SnapshotOrder& order, ClusterLogs* logs, Snapshot* snapshot) {
  while (logs->number("committed") < snapshot->job.epoch.value) {
    RS_RETURN_IF_ERROR(logs->pause("its outputs to be written"));
    RS_RETURN_IF_ERROR(logs->list());
  }
  RS_ASSIGN_OR_RETURN(outputs, measure_outputs({job, nullptr, order.cluster, false}));
  snapshot->outputs = std::move(outputs);
  LogProgress pacer;
  const Status read = logs->read(0, 0, [&pacer](uint64_t, std::string_view record) -> StatusOr<bool> {
    RS_RETURN_IF_ERROR(pacer.add(record));
    return true;
  });
  // A job that still runs may write to an output that cannot be measured, and nothing would show that later.
  const bool is_measured = std::ranges::all_of(snapshot->outputs, &std::optional<uint64_t>::has_value) ||
                           logs->number("committed") == UINT64_MAX;
  snapshot->is_exact = read.ok() && pacer.last() == snapshot->job.epoch && is_measured;
  return absl::IsCancelled(read) ? read : Ok();
}

Status copy_epochs(const JobSpec& job, const SnapshotOrder& order, ClusterLogs* logs, Snapshot* snapshot) {
  RS_ASSIGN_OR_RETURN(epoch, copy_task_logs(snapshot->job.graph, Epoch(logs->number("begins_behind")), logs,
                                            order.writer, &snapshot->job.logs));
  snapshot->job.epoch = epoch;
  RS_RETURN_IF_ERROR(measure_at_epoch(job, order, logs, snapshot));
  return seal_snapshot(order, snapshot);
}

Status copy_layout(const SnapshotOrder& order, const std::string& job, Snapshot* snapshot) {
  ClusterLogs logs(order, job);
  RS_RETURN_IF_ERROR(logs.list());
  if (logs.number("committed") == UINT64_MAX) return stopped_before("resume --force " + job);
  RS_ASSIGN_OR_RETURN(bytes, read_stored_file(logs.plan(), order.cluster));
  RS_ASSIGN_OR_RETURN(plan, decode_job(bytes));
  RS_ASSIGN_OR_RETURN(defined, stored_job(plan));
  RS_RETURN_IF_ERROR(describe_job(plan, defined, order, snapshot));
  RS_RETURN_IF_ERROR(verify_plan(*snapshot, defined));
  RS_RETURN_IF_ERROR(copy_programs(plan, order, snapshot));
  if (!order.command.stop) return copy_epochs(defined, order, &logs, snapshot);
  // An output that cannot be measured must be reported before the job is stopped.
  RS_RETURN_IF_ERROR(measure_outputs({defined, nullptr, order.cluster, false}).status());
  RS_RETURN_IF_ERROR(stop_between_epochs(order, job));
  const Status copied = copy_epochs(defined, order, &logs, snapshot);
  const bool has_stopped = logs.number("committed") == UINT64_MAX;  // Otherwise it has finished or failed instead.
  return has_stopped ? with_stopped_job(copied, "rainstorm resume --force " + job) : copied;
}
}  // namespace

Status copy_cluster_job(const SnapshotOrder& order, const std::string& job, Snapshot* snapshot) {
  RS_CHECK(order.client->cancelled() != nullptr, "the user can end each wait");
  for (int changes = 0;; ++changes) {
    order.writer->clear();
    *snapshot = {};
    snapshot->label = job;
    Status copied = copy_layout(order, job, snapshot);
    if (!absl::IsAborted(copied) || error_id(copied)) return copied;
    if (changes == 5)
      return snapshot_refused(job + " was rescaled or updated during each attempt", "try again, or use --stop");
  }
}
}  // namespace rs
