// `rainstorm run`: one job in this process, from its options to its report. The contract between the command
// line, which knows people, and the node, which knows the engine.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/update_history.h"
#include "engine/metrics.h"
#include "engine/program/program_limits.h"
#include "io/child.h"
#include "plan/bind/result_shape.h"
#include "plan/job.h"
#include "plan/lowering/planned_stage.h"
#include "storage/protocol.h"

namespace rs {
// Carries out one storage request and waits for its reply, or until `cancelled` returns true. One thread uses it.
using ClusterCall =
    std::function<StatusOr<storage::Reply>(const storage::Request&, const std::function<bool()>& cancelled)>;
using ConnectCluster = std::function<StatusOr<ClusterCall>()>;

class HeldState;
struct RunView;
struct RunSnapshot;

struct RunOptions {
  JobSpec job;
  std::string line;                  // the job as typed, or what would be typed for a job file
  std::string name;                  // of a job file; may be empty
  std::optional<std::string> state;  // its folder; none: all or nothing
  std::string state_name;            // as typed, for messages
  std::string working_directory;     // absolute; what relative paths mean in the job's identity
  bool fresh = false;                // discard the state and the output it wrote
  bool overwrite = false;            // an existing output may be replaced at the first start
  bool emit_changes = false;         // a keyed result line for each change, not the final values alone
  bool no_chain = false;             // every stage is a task of its own
  bool at_least_once = false;        // E17
  bool stdin_resend = false;         // standard input brings the same bytes again at each start
  std::string quarantine;            // a file for lines that stages refuse; empty: the first one ends the job
  uint64_t max_line_bytes = 1 << 20;
  double rate = 0;                 // tuples/s for the whole job, 0: as fast as it goes
  int64_t grace_ms = 10'000;       // from the first INT or TERM until the job is left as it is
  uint64_t latency_ms = 0;         // See Graph.
  uint64_t backlog_bytes = 0;      // The same.
  uint64_t memory_bytes = 0;       // For the whole process. Zero: states may take a quarter of the machine's memory.
  bool is_memory_default = false;  // run() sets it when it replaces that zero.
  std::string temp_folder;         // Where states and sorting spill. Empty: /tmp.
  std::string picture;             // a file that the caller writes when all is done: it must be nobody's else
  ProgramLimits program_limits = {};
  ConnectCluster connect = nullptr;             // Needed if the source or the sink lies in a cluster.
  bool update = false;                          // The job replaces the one that the state was started with.
  bool skip_missing = false;                    // Continue after input that retention has removed.
  std::optional<uint64_t> retry_for_ms = {};    // How long a failing program is retried. UINT64_MAX: without limit.
  bool only_connects = false;                   // describe_plan() also tries the connections of external ends.
  std::vector<std::string> shipped_files = {};  // The values of --file, which are sent to Spark's executors.
  std::string query = {};                       // The SQL from which the job was compiled, if any.
  std::shared_ptr<const RunSnapshot> snapshot = nullptr;  // A new state begins from it. Commands copy the options.
  std::string view_directory = {};  // The job's views are shown there, and it runs until a signal stops it.
  bool force = false;               // Continue a state although it was stopped for a snapshot.
  History history = History::kAsk;  // Of an update.
  bool accepts_loss = false;        // It may lose the history of views and sinks that it does not name.
  FormerNames former_names = {};
  bool is_edit = false;              // See ChangeOptions.
  io::Children* children = nullptr;  // If it is set, it starts the programs, because the process has other threads.
  HeldState* held_state = nullptr;   // If it is set, it outlasts this run, and `children` must be set too.
};

// What an update does.
struct UpdateReport {
  std::vector<std::string> changes = {}, warnings = {};
  bool changes_views = false, reads_history = false;  // See JobChange.
  std::vector<std::string> notices = {}, backfilled_views = {};
};

struct Progress {
  uint64_t bytes_done = 0;
  uint64_t bytes_total = 0;  // 0: unknown
  uint64_t tuples_in = 0, tuples_out = 0;
  double seconds = 0;          // since the start of this process's part
  std::string waits_for = {};  // A server that is away, or once all input is read, the stage that still works.
  TimeReport time = {};
};

// Called from one thread, never after run_job returned. Any of the functions may be empty.
struct RunWatch {
  std::function<void(const Progress&)> progress = nullptr;      // About every 200 ms.
  std::function<void(const std::string& text)> note = nullptr;  // One sentence about what the job does.
  std::function<void(const std::string& text)> warn = nullptr;  // The result may be wrong or incomplete.
  // If both are set and the result has columns, it goes to `result` instead of standard output. That is called about
  // every 50 ms, and without bytes whenever the output so far is whole epochs. An error from either fails the job.
  std::function<Status(const ResultShape& shape)> open_result = nullptr;
  std::function<Status(std::string_view bytes)> result = nullptr;
  // Asked about any other result, with the job and its tables. If it returns true, the result goes to `result` too.
  std::function<bool(const JobSpec& job)> open_other_result = nullptr;
  // Called about every 50 ms once the programs have been started, and when the job ends (embedded/run_view.h).
  std::function<void(const RunView& view)> inspect = nullptr;
  std::function<void(const RunView& view)> observe = nullptr;  // Like `inspect`, but it needs no RunView::output.
  // Called before the job starts its tasks, once it has its state. It serves the views, or removes discarded ones.
  std::function<Status()> serve = nullptr;
  std::function<void(const UpdateReport& update)> planned = nullptr;  // Called before an update begins.
  std::function<bool()> stops = nullptr;  // Asked about every 50 ms. True has the effect of a signal.
};

enum class RunEnd {
  kFinished,
  kAlreadyFinished,  // an earlier start of this state finished the job
  kStopped,          // by a signal; with a state the same command goes on
  kReaderGone,       // who read our standard output left: the usual end of a filter, no error
};

// What a group of tasks did in this start: all tasks of a stage, and of the stages that are chained with it.
struct TaskProfile {
  std::string name;
  std::vector<std::string> stages;  // as written
  uint32_t tasks = 1;
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0;  // behind a combiner a key is one tuple
  // Of all its tasks; blocked: no room behind it. Of a program busy is its CPU time, and the rest is idle.
  double busy_s = 0, blocked_s = 0, idle_s = 0;
};

struct RunReport {
  RunEnd end = RunEnd::kFinished;
  int signal = 0;                                        // kStopped: which
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0;  // of the whole job, earlier starts included
  uint64_t tuples_before = 0, bytes_before = 0;          // of these, what earlier starts took in
  double seconds = 0;                                    // of this start
  uint64_t retries = 0, duplicates_rejected = 0, quarantined = 0;
  uint64_t missing_numbers = 0;  // lines that aggregates left out
  uint64_t spilled_bytes = 0;    // Written to temporary files by tasks and by sorting.
  TimeReport time = {};
  std::string late_rows_file = {};  // The quarantine that holds the late rows. Empty if they were only counted.
  std::vector<std::string> quarantine_files = {};  // Those that have lines or late rows.
  std::vector<TaskProfile> profile;                // in the order of the job
  std::map<uint64_t, uint64_t> sink_tuples = {};   // The parts of tuples_out, by SinkSpecPhysical::branch_id.
};

StatusOr<RunReport> run_job(const RunOptions& options, const RunWatch& watch);

// What `--plan` draws. Nothing is read, made or locked.
struct Plan {
  std::string source, sink;  // what was found: "3 files (120 bytes)", "/data/a.txt (7 bytes)"; "file:/data/out"
  uint32_t source_tasks = 1;
  std::vector<PlannedStage> stages;
  std::string delivery;    // "exactly once, state in ...", "all or nothing", or what a stream can promise
  std::string table = {};  // What was recognized of a table; empty if the source is none.
  struct Joined {
    std::string source, table;
  };
  std::vector<Joined> joined = {};          // The same for the second input of each join and union.
  std::string late_rows = {};               // The file that would get them. Empty if no row can be late.
  std::vector<Edge> source_outputs = {};    // One for each input.
  std::vector<Branch> branches = {};        // The name of one that ends in a sink describes that sink.
  bool may_have_fewer_sources = false;      // A node chooses `source_tasks` when it has found the input.
  std::optional<UpdateReport> update = {};  // With --update, if the state has a job.
};
StatusOr<Plan> describe_plan(const RunOptions& options);
// Counting the rows that the update will read takes as long as recovering them.
StatusOr<UpdateReport> describe_update(const RunOptions& options, bool counts_rows);
// The job runs in this process with the same HeldState. This describes its update, and begins the fill beside it.
StatusOr<UpdateReport> begin_update(const RunOptions& options);
StatusOr<bool> is_ready_for_update(const RunOptions& options);  // The job should then stop. An error is the fill's.
bool has_caught_signal();  // True if a signal has asked a run of this process to stop.
}  // namespace rs
