// What the public API asks of jobs on the cluster. The node implements it; tests have a fake (test_jobs.h). Everything
// is called on the node's loop and returns at once; what takes time is an operation that is pulled.
//
// No operation waits for ever: after 15 s without any progress it fails, and says what it was waiting for.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/job_diagnosis.h"
#include "api/job_metrics.h"
#include "api/part_status.h"
#include "base/definition_facts.h"
#include "base/snapshot_schedule.h"
#include "base/status.h"
#include "base/update_history.h"

namespace rs {
struct JobProgram {   // an executable that the submitter has stored in HyDFS
  std::string argv0;  // as it stands in the job
  std::string file;
  uint64_t hash = 0;  // XXH3 of its content
};

struct UploadedFile {  // A file that the submitter has stored in HyDFS for the job's programs.
  std::string path;    // Relative to the directory in which the programs run.
  std::string file;
  uint64_t hash = 0;  // XXH3 of its content
  bool executable = false;
};

constexpr uint64_t kRetryWithoutLimit = UINT64_MAX;

// When a job is resumed or updated, an option that is left at its default keeps the job's current value.
struct JobRequest {
  std::string text;      // SOURCE | STAGE | ... > SINK, over hydfs:
  std::string typed;     // what people are shown instead: the local files that were uploaded. Empty: `text`
  bool classic = false;  // the fixed choices of the classic command: no chaining, a shuffle by key between all stages,
                         // running values, all last tasks append to the one output
  bool exactly_once = true;  // false: at least once
  bool emit_changes = false;
  double rate = 0;  // tuples/s of the whole job; 0: as fast as possible. In an update, -1 removes the limit.
  // Between how many tuples/s the job keeps each task of the stages that it may change, by their number of tasks: those
  // with a range, and all of the classic command. nullopt: it looks how busy they are, where there is a range.
  std::optional<std::pair<uint64_t, uint64_t>> marks;
  bool dry_run = false;  // the stages stay as they are, and the job's events say what would change
  std::vector<JobProgram> programs;
  bool quarantine = false;  // Bad lines are kept aside, and the job goes on.
  uint64_t max_line_bytes = 0, batch_timeout_ms = 0, program_memory_bytes = 0, program_processes = 0;  // 0: the default
  uint64_t latency_ms = 0;     // See Graph. 0: the default
  uint64_t backlog_bytes = 0;  // The same.
  uint64_t memory_bytes = 0;   // The limit for each task process. 0: the default
  std::vector<UploadedFile> files;
  std::string requirements;                              // The content of a pip requirements file.
  std::vector<std::pair<std::string, std::string>> env;  // The values are secrets: they are never shown or logged.
  std::string name;                                      // Empty: the job has only an id.
  std::string request_id;  // Chosen by the client. Submissions with the same one start at most one job.
  bool fresh = false;      // Replace the job that has this name.
  bool overwrite = false;  // With `fresh`: also replace an output that is not empty.
  // How long a failing task is retried. Unset: without limit in an endless job, and four times in a finite one.
  std::optional<uint64_t> retry_for_ms;
  uint64_t keep_state_ms = 0;  // How long the job can be resumed after it has failed or was stopped. 0: the default
  bool skip_missing = false;   // Continue after input that retention has removed.
  bool only_connects = false;  // Try the external ends, and start nothing. The changes are the new text and definition.
  std::string sink_content;    // With `only_connects`: empty, or the result of encode_sink_content().
  std::string from_snapshot;   // The HyDFS file with the job that this one continues (lifecycle/restored_job.h).
  SnapshotSchedule snapshots;
  bool force = false;        // Resume a job although it was stopped for a snapshot.
  std::string submitted_by;  // The name of the caller's token, or empty.
  std::string query;         // If `text` was compiled from SQL: the result of encode_query().
  // The results of encode_definition() for `text` and `typed`. A text that has one is only shown.
  std::string definition, typed_definition;
  // The remaining members are those of an update.
  History history = History::kAsk;
  bool accepts_loss = false;  // It may lose the history of views and sinks that it does not name.
  FormerNames former_names = {};
  bool only_plans = false;
  std::string replaces;  // Unless it is empty, the served script of the job must have this script_digest().
};

// The state of a job that works in event time.
struct JobTime {
  std::optional<int64_t> watermark_micros = {};  // The lowest of its partitions, if each of them has one.
  std::string partition = {};                    // The one that holds time back. Empty if there is none.
  std::string partition_state = {};              // "reading", "waiting", "idle" or "disconnected".
  uint64_t late_rows = 0, ahead_rows = 0;
};

struct JobInfo {
  std::string id;             // "j12"
  std::string text;           // as it was typed
  std::string state;          // "RUNNING", "WAITING", "DRAINING", "FINISHED", "FAILED", "CANCELED"
  std::string reason;         // What the job waits for, why it failed, or that a snapshot stopped it.
  std::string delivery;       // "exactly-once", "at-least-once"
  std::string output;         // the HyDFS file, or the stream
  uint64_t output_begin = 0;  // its size at submission
  int64_t submitted_wall_ns = 0, ended_wall_ns = 0;  // ended: 0 while it runs
  double seconds = 0;                                // from its submission to its end, or until now
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0, bytes_total = 0;
  uint64_t tasks = 0, restarts = 0, duplicates_rejected = 0;
  uint64_t missing_numbers = 0;  // Of a finished job: lines that its aggregates left out.
  double rate = 0;               // tuples/s that the sources read now
  std::string sink = "hydfs";    // The scheme that `output` is a name of.
  bool endless = false;
  // Of a stream or of followed files: input that is not yet processed, and the part that retention will delete soon.
  uint64_t lag_bytes = 0, expiring_bytes = 0;
  std::string name;
  bool partial = false;                    // A finite job that was drained before the end of its input.
  int64_t resumable_until_wall_ns = 0;     // Of a failed or stopped job. 0: it cannot be resumed.
  bool changing = false;                   // A rescale or an update was accepted and has not taken effect yet.
  std::optional<JobTime> event_time = {};  // Of a job that has ended, only if it has counted such rows.
  std::optional<JobDiagnosis> why = {};
  std::string submitted_by = {};
  std::string sql = {};            // The beginning of its query, if it has one.
  std::string failed_update = {};  // Why its last update was given up, if it was.
  std::string plan_file = {};      // The name in HyDFS of the plan that runs, if an update has replaced the first.
  std::optional<uint64_t> wal_bytes = {};  // What PostgreSQL keeps for its replication slots, also while it is stopped.
  std::optional<DefinitionFacts> facts = {};
  std::vector<PartStatus> parts = {};  // Of a running job that isolates failures.
};

struct JobTask {  // a process, as people see it
  std::string job;
  uint32_t stage = 0, task = 0;  // from 1; the sources are stage 0
  std::string node;
  int64_t pid = 0;
  std::string operation;  // as it was typed: "grep -i science"
  std::string log;        // path below the log root of its node
  std::string state;      // "starting", "running", "finished", "waiting"
  uint64_t incarnation = 0;
  double rate = 0;                           // tuples/s that it takes in now
  double rate_out = 0;                       // the same of what it passes on
  double busy = 0, blocked = 0;              // shares of the last second: it worked; a receiver had no room
  uint64_t state_keys = 0, state_bytes = 0;  // that it keeps, as of its last epoch
  std::string address = {};                  // Where its process listens for the job's other tasks.
};

struct JobOrder {
  enum class Kind {
    kSubmit,   // `request`; the answer is the job, which runs from then on
    kList,     // all jobs, oldest first; `job`: that one alone, or kNoJob
    kTasks,    // of all running jobs; `job`: of that one, or kNoJob
    kStop,     // `job`: at once, or with `drain` when all that was taken in is written; the answer is the job as it is
               // then. kNoJob, kJobEnded
    kRescale,  // `job`: its stages get `sizes`, at once; the answer is the job, which drains first. kNoJob, kJobEnded,
               // kBadParallel
    kKill,     // SIGKILL to the process `pid` on `node`, which must be a task: kNoTask. The answer is what ran in it
    kDrain,   // `node` gives its tasks away and gets no others; without `drain` that ends. The answer is the tasks that
              // it still has. kNoNode, kCannotDrain
    kResume,  // Continues the failed or stopped `job` with the files and options of `request`. kNoJob, kNotResumable
    kUpdate,  // Replaces the plan of `job` with `request` between two epochs. kNoJob, kJobEnded, kUpdateRefused
    kCancelUpdate,     // Gives up the update of `job` that has not taken effect. kNoJob, kUpdateRefused
    kRemove,           // Deletes the ended `job` and its state, but not its output. kNoJob, kJobRunning
    kMetrics,          // As kList for `job`, with its metrics and the history after `after_second`. kNoJob
    kTaskLogs,         // Where the logs of the tasks of `job` are, for a snapshot. kNoJob, kSnapshotRefused
    kStopForSnapshot,  // Asks `job` to stop once all its tasks have committed the same epoch. kNoJob, kJobEnded
  };
  Kind kind = Kind::kList;
  JobRequest request;
  std::string job;  // An id or a name.
  bool drain = false;
  std::vector<std::pair<uint32_t, uint32_t>> sizes;  // numbers of tasks, of stages
  std::string node;
  int64_t pid = 0;
  int64_t after_second = 0;  // Unix time.
};

// The files in which the tasks of a job keep their logs at this moment (docs/internals/formats/hydfs-log.md).
struct JobTaskLogs {
  struct File {
    std::string name, id;
    uint64_t first = 0;  // The position of its first record.
  };
  struct Log {
    uint32_t task = 0;
    uint64_t needed = 0;  // The records before this position are trimmed.
    std::vector<File> files;
  };
  std::string plan;            // The name of the file with the plan.
  uint64_t begins_behind = 0;  // The last epoch of the previous layout.
  bool is_loading = false;     // Its tasks still take over the previous layout, so `logs` is empty.
  std::vector<Log> logs;
};

struct JobAnswer {
  std::vector<JobInfo> jobs;
  std::vector<JobTask> tasks;
  // What a submission did: "started", "attached", "resumed" or "finished" (the named job had already finished).
  std::string outcome;
  std::vector<std::string> changes;                   // What an update changes, one line each.
  std::vector<std::string> warnings;                  // For example, that an identical job is already running.
  std::optional<JobMetrics> metrics = {};             // Of kMetrics, if the leader has any.
  std::optional<JobTaskLogs> logs = {};               // Of kTaskLogs.
  std::optional<uint64_t> committed = {};             // Of kTaskLogs: the last epoch that all tasks and outputs have.
  std::vector<uint64_t> state_keys = {};              // For each task, if the leader was asked for them.
  bool changes_views = false, reads_history = false;  // Of kUpdate, as in JobChange.
  std::vector<std::string> backfilled_views = {};     // The same.
  std::vector<std::string> notices = {};
};

class JobOperation {
 public:
  virtual ~JobOperation() = default;
  virtual std::optional<StatusOr<JobAnswer>> poll() = 0;  // nullopt: not yet; the loop is woken when there is more
};

class JobService {
 public:
  virtual ~JobService() = default;
  virtual std::unique_ptr<JobOperation> begin(const JobOrder& order) = 0;
  virtual bool has_live_jobs() const { return false; }  // True if a job that has not ended may be reading a stream.
  // The failed jobs that this node knows of, oldest first. It needs no leader.
  virtual std::vector<JobInfo> failed_jobs() const { return {}; }
  virtual bool has_older_nodes() const { return false; }  // True if some node is known to run an earlier release.
  virtual uint32_t job_revision() const { return 0; }     // The newest revision that the known nodes all run.
};
}  // namespace rs
