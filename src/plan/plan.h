// From a job as a person wrote it to the tasks that run it: which stages share a task, where tuples are shuffled, what
// keeps a log, how the output is written. Pure: the same job, files and options give the same plan everywhere.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "plan/bind/result_shape.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"
#include "plan/lowering/planned_stage.h"

namespace rs {
// What a further input of a job with joins was resolved to when the job first started.
struct ResolvedInput {
  std::vector<InputFile> files = {};
  std::string config = {};  // Of a connector in a cluster.
  bool packed = false;      // Some of the files are compressed.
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

struct PlanOptions {
  uint32_t cores = 2;  // default parallelism
  bool state = false;  // exactly once across restarts; else all or nothing
  bool emit_changes = false;
  bool no_chain = false;
  uint32_t sources = 0;  // tasks that read; 0: as many as the job makes of it
  double rate = 0;
  uint64_t memory_bytes = 4ull << 30;  // what buffers and sorting may hold; half of it is left for states
  std::string temp_folder;             // where sorting spills; empty: where sort itself would
  uint64_t max_line_bytes = 1u << 20;
  std::string quarantine;  // a file for what stages refuse; empty: it ends the job
  bool packed = false;     // some files are compressed: one task reads them all, in turn
  uint64_t job_id = 0;
  bool overwrite = false;  // SinkSpecPhysical

  ProgramLimits program_limits = {};
  std::string source_config = {};               // What a connector in a cluster has resolved.
  std::map<uint32_t, ResolvedSink> sinks = {};  // By JobSpec::sinks(). Any of them may be missing.
  std::vector<ResolvedInput> joined = {};       // For each of JobSpec::joined. Missing ones have no files.
  // Where late rows go if the job has a clock and no quarantine. If it is empty, the plan has no sink for them.
  std::string late_rows = {};
  bool keeps_late_rows = false;  // That sink stays even without a clock, because an earlier version of the job had it.
  bool early_windows = false;    // See BindOptions.
  bool plans_partitions =
      true;  // False if the plan only checks a job for another engine, which has its own watermarks.
  Gates gates = Gates::kForErrors;
};

// A part of the job between programs that run as one process for the whole stream: such a program ends the epochs of
// its input and is the source of new ones for its output (design.md section 4).
struct JobPlan {
  std::vector<Graph> segments;  // one more than programs
  std::vector<ProgramSpec> programs;
  std::vector<PlannedStage> stages;
  uint32_t source_tasks = 1;
  bool keys_of_words = false;      // It has `words | count 1` or the like, which earlier versions got wrong.
  std::vector<std::string> notes;  // Warnings that the result may not be what the user means. -q keeps them.
  ResultShape result;
  std::string late_rows = {};             // The file that gets late rows. Empty if no row can be late.
  std::vector<StageOutput> outputs = {};  // With JobSpec::describes_outputs: of the source, and then of each stage.
  std::vector<Edge> source_outputs = {};  // One for each input.
  std::vector<std::string> quarantines() const;  // the files that refused lines go to
};

// Plans the job for one process.
StatusOr<JobPlan> plan_job(const JobSpec& job, const std::vector<InputFile>& files, const PlanOptions& options);
// True if a stage emits the results of open windows. A job that is planned again must keep doing so, or not.
bool has_early_windows(const Graph& graph);
// Refuses what only `rainstorm submit` can do: a range of tasks, and a folder as the output.
Status check_runs_here(const JobSpec& job);

struct ClusterOptions {
  uint32_t tasks = 1;  // of a stage that does not say
  // The fixed choices of the classic command: every stage has tasks of its own, tuples are spread by key between all of
  // them, an aggregate tells running values, and each task of the last stage appends to the output itself. Else the
  // output keeps the order of the input where no key is counted.
  bool classic = false;
  bool emit_changes = false;
  double rate = 0;
  // The name of the job's sink, or of a HyDFS file if it has none. If it ends in '/', each task of the last stage
  // writes a file below it.
  std::string output;
  std::string quarantine = {};  // A name of HyDFS; empty: a bad line ends the job.
  uint64_t max_line_bytes = kDefaultLineLimitBytes;
  ProgramLimits program_limits = {};
  std::string source_config = {};
  uint64_t input_bytes = 0;                // Of a finite input. Zero: those of its files.
  uint32_t sources = 0;                    // Tasks that read. 0: the planner chooses.
  std::vector<ResolvedInput> joined = {};  // See PlanOptions.
  std::string late_rows = {};              // The same, as a name of HyDFS.
  bool keeps_late_rows = false;
  uint64_t memory_bytes = 0;   // See Graph.
  bool early_windows = false;  // See BindOptions.
  Gates gates = Gates::kForErrors;
  uint32_t nodes = 1;  // The tasks of a job with views share about so many processes.
};

struct ClusterPlan {
  Graph graph;
  std::vector<std::vector<TaskId>>
      processes;  // tasks that live and die together: the last one of a pipeline with its sink
  std::vector<PlannedStage> stages;
  std::vector<std::string> notes = {};  // See JobPlan.
  ResultShape result = {};
  std::vector<StageOutput> outputs = {};
  std::vector<Edge> source_outputs = {};
};

// The same job for a cluster: `files` are names of HyDFS, with their sizes; batch programs run once for each epoch.
StatusOr<ClusterPlan> plan_cluster_job(const JobSpec& job, const std::vector<InputFile>& files,
                                       const ClusterOptions& options);

// The first source of `job`, and then each stage. REQUIRES: it was planned with JobSpec::describes_outputs.
std::vector<TappableStage> tappable_stages(const JobSpec& job, const ClusterPlan& plan);
}  // namespace rs
