// What was submitted: the plan as data, and all that a task has to know to start. It never changes, and is kept as one
// HyDFS file of the job (docs/internals/formats/job.md). Names below `.jobs/` belong to jobs: kJobFolder + id + "/".
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/snapshot_schedule.h"
#include "base/status.h"
#include "base/uuid.h"
#include "engine/graph.h"
#include "plan/bind/stage_output.h"

namespace rs {
struct JobSpec;

struct ShippedProgram {
  std::string argv0;  // as it stands in the job
  std::string file;   // the HyDFS file with its content
  uint64_t hash = 0;  // XXH3 of the content: tasks of one node share a copy
  Uuid id;            // of that file
};

struct ShippedFile {
  std::string path;   // Relative to the directory in which the job's programs run.
  std::string file;   // The HyDFS file with its content.
  uint64_t hash = 0;  // XXH3 of the content.
  Uuid id;            // The id of that HyDFS file.
  bool executable = false;
  bool operator==(const ShippedFile&) const = default;
};

// What the job's programs find on every node.
struct ProgramEnvironment {
  std::vector<ShippedFile> files;
  std::string requirements;                // The content of a pip requirements file, or empty.
  std::vector<std::string> variables;      // The names of those passed with --env.
  std::vector<std::string> sealed_values;  // For each of `variables`, its value encrypted with JobRecord::secret.
  bool operator==(const ProgramEnvironment&) const = default;
};

struct JobOutput {
  std::string name;    // of the HyDFS file
  Uuid file;           // made at submission; a file that somebody made anew under the name stays untouched
  uint64_t begin = 0;  // its size at submission: what the job writes stands behind it
};

// The sink of a branch that an update has removed. Its writers are closed with the logs of the previous layout.
struct RemovedSink {
  uint32_t group = 0;  // In that layout.
  std::string connector, path, config, partitioning;
  std::optional<JobOutput> output = {};
};

// The nodes that stored some of the job's files when it was submitted (H20). It is only a hint.
struct InputReplicas {
  std::vector<Uuid> nodes;
  std::vector<uint32_t> files;  // As in Split::file.
};

struct SubmittedJob {
  std::string id;    // "j12"
  std::string text;  // as it was typed
  std::string key;   // for logins between its tasks, and to the nodes that run them
  bool exactly_once = true;
  bool classic = false;
  Graph graph;               // graph.files[i].path is a HyDFS name, at_start.size the size to which it is read
  std::vector<Uuid> inputs;  // the files of graph.files
  // Tasks that live and die together in one process, with one incarnation: a task of the last stage with its sink. Each
  // task is in one process.
  std::vector<std::vector<TaskId>> processes;
  std::vector<ShippedProgram> programs;
  // Each sink writes the one that has its path. Part files stand in the order of their sinks, and outlive them.
  std::vector<JobOutput> outputs;
  // The sizes of its groups of tasks (layout.h) in the layout before this one. Empty: it is the first.
  std::vector<uint32_t> former;
  std::optional<JobOutput> quarantine = {};
  ProgramEnvironment environment = {};
  // For each of its groups, the index in `former` of the group that it continues, or kNewGroup. Empty: each group
  // continues the one with the same index, as after a rescale.
  std::vector<uint32_t> origins = {};
  std::string planned_text =
      {};  // Only with several pipelines: the job as the node has planned it, after the client's uploads.
  std::string header = {};   // Of the last sink, if that is csv:. The submitter has written it.
  bool former_ends = false;  // See JobRevision.
  // It is stored with numbered fields, which older nodes cannot read. Only that form has the members after this one.
  bool is_numbered = false;
  std::vector<JobOutput> branch_outputs = {};  // The files that the sinks of branches write.
  std::vector<RemovedSink> removed_sinks = {};
  // These three need kRestLevel on all nodes. The first says that the tasks and connections of an idle job rest (E22).
  bool rests = false;
  std::vector<InputReplicas> replicas = {};  // Empty if every node has a replica of every input.
  // For each source task of this layout or the one before, the layout that added it. Empty: all are from the first.
  std::vector<uint32_t> source_layouts = {};
  SnapshotSchedule snapshots = {};                 // It needs kRestLevel too.
  std::vector<TappableStage> stages = {};          // Empty if they would repeat large tables.
  std::shared_ptr<const JobSpec> definition = {};  // See StoredPlan.
  // The groups for which a fill has written logs (V5). Each log counts as a further group of the layout before, with
  // one task. The first of them is former[first_fill].
  std::vector<uint32_t> filled = {};
  uint32_t first_fill = 0;
  // For each group of the layout before: the id that the task of its circuit had, or zero. Empty: there was no circuit.
  std::vector<uint32_t> former_circuits = {};
};
constexpr uint32_t kNewGroup = UINT32_MAX;
constexpr TaskId kFirstFillLog{1U << 24};  // What the process that does a fill calls the first log that it writes.
constexpr std::string_view kJobFolder = ".jobs/";
constexpr std::string_view kUploadFolder = ".jobs/uploads/";    // inputs that were uploaded for one job each
constexpr std::string_view kProgramFolder = ".jobs/programs/";  // Its files are named HASH.DAY, or only HASH.
constexpr int64_t upload_day(int64_t wall_ns) { return wall_ns / (int64_t{86'400} * 1'000'000'000); }
inline std::string quarantine_name(const std::string& job) { return std::string(kJobFolder) + job + "/quarantine"; }
// A line of JSON for each snapshot that was taken of the job or has failed.
inline std::string snapshot_list_name(const std::string& job) { return std::string(kJobFolder) + job + "/snapshots"; }

// True for a sink that appends to a HyDFS file. Only these have a JobOutput; other connectors keep a config.
inline bool writes_file(const TaskSpec& task) {
  return task.sink && task.sink->connector == "hydfs" && task.sink->partitioning.empty();
}
const JobOutput* output_of(const SubmittedJob& job, const TaskSpec& task);
const JobOutput* output_of(const SubmittedJob& job, TaskId task);  // Null unless the task is such a sink.

// The id under which a sink of this layout writes, in all its incarnations.
Uuid sink_writer_id(const std::string& job, uint32_t layout, uint32_t task);

Status damaged_job();
Status job_of_newer_version();

std::string encode_job(const SubmittedJob& job);
StatusOr<SubmittedJob> decode_job(std::string_view bytes);  // kStateDamaged; kFailedPrecondition: of a newer version
}  // namespace rs
