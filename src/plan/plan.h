// From a job as a person wrote it to the tasks that run it: which stages share a task, where tuples are shuffled, what
// keeps a log, how the output is written. Pure: the same job, files and options give the same plan everywhere.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "plan/bind/result_shape.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"
#include "plan/lowering/planned_stage.h"

namespace rs {
// What an input of a job was resolved to when the job first started.
struct ResolvedInput {
  std::vector<InputFile> files = {};
  std::string config = {};  // Of a connector in a cluster.
  bool packed = false;      // Some of the files are compressed, so one task reads them all, in turn.

  // Only plan_start() reads the following members (lifecycle/start.h).
  LogFinder find_logs = {};                   // See Graph.
  std::optional<SourceBinding> binding = {};  // It replaces the planned one, because the input is already being read.
};

// What a run has found out about one of its sinks.
struct ResolvedSink {
  std::string config = {};  // Of a connector in a cluster or in another system.
  bool is_stream = false;   // It is standard output, or a path that is no regular file.
  uint64_t id = 0;          // For SinkSpecPhysical::branch_id. Zero: the number of the branch.
};

// Which sinks of changing rows get a gate (operators/ends/gate/gate.h).
enum class Gates : uint8_t {
  kNone,       // A node of an earlier release must be able to run the job.
  kForErrors,  // Those whose rows can fail (R9), or can be deleted and inserted unchanged (R8).
  kAll,        // An update may have a difference for them (V6).
};

// The options that only a job on a cluster has.
struct OnCluster {
  // The name of the job's sink, or of a HyDFS file if it has none. If it ends in '/', each task of the last stage
  // writes a file below it.
  std::string output = {};
  // The fixed choices of the classic command: every stage has tasks of its own, tuples are spread by key between all of
  // them, an aggregate tells running values, and each task of the last stage appends to the output itself. Else the
  // output keeps the order of the input where no key is counted.
  bool classic = false;
  uint32_t nodes = 1;                 // The tasks of a job with views share about so many processes.
  uint64_t input_bytes = 0;           // Of a finite input. Zero: those of its files.
  uint64_t process_memory_bytes = 0;  // See Graph::memory_bytes.
};

struct PlanOptions {
  uint32_t cores = 2;  // The number of tasks of a stage that names none.
  bool state = false;  // exactly once across restarts; else all or nothing
  bool emit_changes = false;
  bool no_chain = false;
  uint32_t sources = 0;  // tasks that read; 0: as many as the job makes of it
  double rate = 0;
  uint64_t memory_bytes = 4ull << 30;  // what buffers and sorting may hold; half of it is left for states
  std::string temp_folder = {};        // where sorting spills; empty: where sort itself would
  uint64_t max_line_bytes = kDefaultLineLimitBytes;
  std::string quarantine = {};  // a file for what stages refuse; empty: it ends the job
  uint64_t job_id = 0;
  bool overwrite = false;  // SinkSpecPhysical

  ProgramLimits program_limits = {};
  std::map<uint32_t, ResolvedSink> sinks = {};  // By JobSpec::sinks(). Any of them may be missing.
  // Where late rows go if the job has a clock and no quarantine. If it is empty, the plan has no sink for them.
  std::string late_rows = {};
  bool keeps_late_rows = false;  // That sink stays even without a clock, because an earlier version of the job had it.
  bool early_windows = false;    // See BindOptions.
  bool plans_partitions =
      true;  // False if the plan only checks a job for another engine, which has its own watermarks.
  Gates gates = Gates::kForErrors;
  std::optional<bool> has_circuit = {};  // If it is set, it replaces Rules::has_circuits.
  bool isolates_failures = false;        // It applies even if Rules::isolates_failures does not.
  uint64_t cut_seed = 0;                 // For tests. See form_circuits().
  // Without it, the job runs in one process. With it, all files are names of HyDFS, and `state`, `no_chain`,
  // `memory_bytes` and `temp_folder` are ignored.
  std::optional<OnCluster> cluster = {};

  // Only plan_start() reads the following members.
  uint64_t latency_ms = 0;                 // See Graph.
  uint64_t backlog_bytes = 0;              // The same.
  bool skip_missing = false;               // See SourceBinding.
  std::string added_quarantine = {};       // The file of a quarantine that the job gained after its first start.
  bool quarantines_rejected_rows = false;  // The quarantine also takes the rows that a sink rejects.
};

// A part of the job between programs that run as one process for the whole stream: such a program ends the epochs of
// its input and is the source of new ones for its output (design.md section 4).
struct JobPlan {
  std::vector<Graph> segments;  // There is one more than there are programs. On a cluster, there is only one.
  std::vector<ProgramSpec> programs;
  std::vector<PlannedStage> stages;
  uint32_t source_tasks = 1;
  bool keys_of_words = false;      // It has `words | count 1` or the like, which earlier versions got wrong.
  std::vector<std::string> notes;  // Warnings that the result may not be what the user means. -q keeps them.
  ResultShape result;
  std::string late_rows = {};             // The file that gets late rows. Empty if no row can be late.
  std::vector<StageOutput> outputs = {};  // With JobSpec::describes_outputs: of the source, and then of each stage.
  std::vector<Edge> source_outputs = {};  // One for each input.
  // On a cluster: the tasks that live and die together, such as the last one of a pipeline and its sink.
  std::vector<std::vector<TaskId>> processes = {};
  std::vector<std::string> quarantines() const;  // the files that refused lines go to
};

// `inputs` follows JobSpec::source_of(), and missing ones have no files. A job that keeps a state or runs on a cluster
// is planned through lifecycle/start.h.
StatusOr<JobPlan> plan_job(const JobSpec& job, const std::vector<ResolvedInput>& inputs, const PlanOptions& options);
// True if a stage emits the results of open windows. A job that is planned again must keep doing so, or not.
bool has_early_windows(const Graph& graph);
// Refuses what only `rainstorm submit` can do: a range of tasks, and a folder as the output.
Status check_runs_here(const JobSpec& job);

// The first source of `job`, and then each stage. REQUIRES: it was planned with JobSpec::describes_outputs.
std::vector<TappableStage> tappable_stages(const JobSpec& job, const JobPlan& plan);
}  // namespace rs
