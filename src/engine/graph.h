// The physical job: tasks, and the channels between them. The planner makes it of a one-liner; the simulator makes
// any directed acyclic graph. The engine runs whatever it is given.
#pragma once
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/input_dates.h"
#include "base/released/revision.h"
#include "engine/operator_spec.h"
#include "engine/program/program_limits.h"
#include "engine/source/split.h"
#include "engine/task/chunk.h"

namespace rs {
// What a task is to the protocol (E3).
enum class TaskKind {
  kSource,       // logs its splits; its outputs can be made again from them
  kTransparent,  // logs nothing
  kDurable,      // logs state changes and outputs
  kSink,         // writes outside the job
};

enum class Routing {
  kOne,     // all channels of the output get everything (one, as a rule)
  kHash,    // key -> key group -> channel
  kRotate,  // epoch e goes whole to channel e mod n: keeps order
  kSpread,  // each chunk to one channel, by its place in the input: for lines that no key holds together
};

// How the times of rows become a watermark (T2, T5).
struct ClockSpec {
  int64_t delay_micros = 0;
  int64_t idle_micros = 0;  // Zero: a partition is never idle.
  bool is_revised = false;  // It follows Rules::has_partition_clocks for jumps and pauses.
  // Its watermark meets that of another clock, whose windows it cannot know, so a pause advances it without limit.
  bool meets_other_clock = false;
  bool operator==(const ClockSpec&) const = default;
};

// What becomes of an appended row on which an expression fails (I1).
enum class AppendedErrors : uint8_t {
  kFail,     // It stops its table, or fails its task. Outputs of changing rows also have this value.
  kCounted,  // The receiver gets an error that nothing takes back.
  kKept,     // The receiver also gets the line of the source, and keeps it for a repair.
};

// What a task does about errors, if all its results can report them (I1, I2).
enum class ErrorHandling : uint8_t {
  kNone,        // An error within its operator fails the task.
  kByOperator,  // Its operator takes weights, and so keeps the errors of its input. An error within it stops only it.
  kByTask,      // The same for another operator, for which the task keeps the errors and the failed lines.
  kLinesOnly,   // It runs the operator of the views, and keeps only the failed lines for it.
};

struct OutputSpec {
  Routing routing = Routing::kOne;
  std::vector<ChannelId> channels;
  OperatorSpecPtr combine;  // kHash: pre-combined entries go, not lines
  bool refused = false;     // It carries refused lines and late rows, of every input, and nothing else.
  // If it is set, a program in the chain or in `combine` has a rows::EventTime step, and END carries the lowest
  // watermark of the task's clocks: one for each partition, in a source or a clock task (T7). Plans of revision 0 have
  // a single one in any DURABLE task instead of clock tasks.
  std::optional<ClockSpec> clock = {};
  int64_t hold_back_micros = 0;  // Without a clock, END carries the task's lowest input watermark less this.
  // In a DURABLE task: the watermark of its input says nothing about these rows, not even when it is kEndOfTime.
  // Until the final epoch, END carries that of the clock, or kNoWatermark if there is none.
  bool ends_with_job = false;
  uint32_t input = 0;  // In a source: the input whose chain feeds it. 0 is the first, and i is joined[i - 1].
  uint32_t fork = 0;   // The fork whose chain feeds it (TaskSpec::forks), or 0 for the chain of the input itself.
  // Outputs share their clocks, and wait for each other's idle inputs, only within one set (T8). The number identifies
  // the set in the task's log, also after an update.
  uint64_t clock_set = 0;
  // END carries a watermark that is right for all times in the task's results, such as the start of a session (T7).
  bool awaits_open_windows = false;
  bool carries_partitions = false;  // Each chunk has the rows of one partition, and END lists the partitions (T7).
  // In a source that carries partitions: it reads and lists them as it would for this clock of a later task. If it is
  // not set, the input holds time back until it ends.
  std::optional<ClockSpec> later_clock = {};
  // Unless it is zero, the receiver takes the errors of changing rows (R9). It is their owner in RowErrors, plus one.
  uint32_t error_owner = 0;
  AppendedErrors appended_errors = AppendedErrors::kFail;
  // The quarantine takes those errors instead. One that is added to a plan does not, because a replay would differ.
  bool prefers_quarantine = false;
  uint32_t backfill = 0;         // In a source: the Backfill::id of the one that it takes, or zero.
  bool takes_any_order = false;  // It has a backfill, and may get live rows before that has ended (V8).
};

struct ProgramSpec {
  std::vector<std::string> argv;
  std::vector<std::string> env;
  std::vector<int> ok_exits = {0};
  std::string stage;    // as the person wrote it, for errors
  std::string meant;    // what was perhaps meant, if there is no such program
  bool spills = false;  // what it writes to disks is what its memory does not hold
  bool framed = false;  // An operator: one long-lived process that speaks the framed protocol and may have state.
  // Its task keeps all input as its state, and runs the program once at the end (engine/program/whole_input_work.h).
  bool whole_input = false;
};

enum class SinkMode {
  kTemporary,   // all or nothing: temporary file, renamed at the end (no state)
  kAppend,      // E12a with the bytes in the record
  kAppendLean,  // E12a without the bytes: the senders repeat them exactly, from the input or from their logs
  kFinal,       // final values: temporary file, its name and inode in the state, rename (E12a)
  kStream,      // stdout, a pipe, a device: written as epochs commit, never again
  kToken,       // E12: an output that keeps a token beside the bytes (sink.h)
};

struct SinkSpecPhysical {
  SinkMode mode = SinkMode::kStream;
  std::string path;                 // kToken: as its store names it; empty: the stream that the environment hands over
  bool overwrite = false;           // kFinal: a file that somebody else put there meanwhile may be replaced
  bool refused = false;             // of refused tuples: no part of the result
  std::string header = {};          // Written once, before the result. On a cluster the submitter does that.
  std::string connector = "hydfs";  // kToken only.
  std::string config = {};          // What that connector found when the job first started.
  std::string partitioning = {};    // Empty unless the output is partitioned (connectors/partitioned/partitioning.h).
  std::string table_shape = {};     // The columns and the key of JSON lines (connectors/table_shape.h), or empty.
  std::string parquet = {};         // Empty unless the rows become Parquet files (format/parquet/options.h).
  bool rejects_rows = false;        // Its server may refuse single rows (E21). It follows from `connector`.
  // Zero for the job's last sink and for its quarantine. For the sink of a branch it is drawn when the branch is added.
  uint64_t branch_id = 0;
  bool keeps_backlog =
      false;  // Its task logs the rows, and so does not wait for the output (I5). It is alone in its group.
};

// A chain that gets a copy of all that leaves another chain of the same task. Forks are numbered from 1.
struct Fork {
  uint32_t input = 0;  // As in OutputSpec.
  uint32_t from = 0;   // An earlier fork, or 0 for the chain of the input. That chain feeds no output.
  std::vector<OperatorSpecPtr> chain = {};
};

// The stateless work of a task as an update would do it. It takes the lines on which the task's own work fails (E24).
struct Repair {
  std::vector<std::vector<OperatorSpecPtr>> chains;  // In the order of chain_numbers().
  std::vector<OperatorSpecPtr> combiners;            // One for each output that combines.
};

// An update has added outputs that need the earlier rows of an input. The source reads those for them alone (V8).
struct Backfill {
  uint32_t slot = 0;
  uint32_t id = 0;          // Of the latest one. Those of a slot are numbered from 1.
  std::string config = {};  // Unless it is empty, it replaces SourceBinding::config, and begins at the oldest row.
};

struct TaskSpec {
  std::string name;                 // For people and for the log, such as "grep.1". Nothing is derived from it.
  std::vector<std::string> stages;  // that it does, as they were written
  TaskKind kind = TaskKind::kTransparent;
  std::vector<OperatorSpecPtr> chain;    // TRANSPARENT operators, applied to what the head yields
  OperatorSpecPtr fold;                  // kDurable: a stateful operator
  bool emit_changes = false;             //   one line for each changed key and epoch
  std::optional<ProgramSpec> program;    // kDurable: a program, one process for each epoch
  std::optional<SinkSpecPhysical> sink;  // kSink
  std::vector<ChannelId> in;
  std::vector<OutputSpec> outputs;
  // In a source: one chain for each of Graph::joined. `chain` is that of the first input.
  std::vector<std::vector<OperatorSpecPtr>> joined_chains = {};
  // In the task of a join: the channels from in[right_from] on are its right input. Zero in every other task.
  uint32_t right_from = 0;
  std::vector<Fork> forks = {};
  uint32_t number = 0;        // Its place in its group, from 0.
  bool stores_right = false;  // It is a join whose right input is to be read before its left one.
  // It is an aggregate of a finite job, and emits its final values once its own inputs have ended (T4). The join after
  // it then takes that input to be complete.
  bool ends_early = false;
  // A failing job has these two while it drains for an update (engine/task/repair.h). Repairs are only ever appended.
  std::vector<Repair> repairs = {};
  // The stages that the update puts before this program or sink. A sink applies them only to the rows that it rejects.
  std::vector<OperatorSpecPtr> input_repair = {};
  // The slots (input_slots.h) whose earlier rows its state lacks, because an update has started it without them.
  // In a source: those whose earlier rows cannot be read again, because a restore has restarted the input.
  std::vector<uint32_t> missed_slots = {};
  // If it is set, this is a member of a circuit (engine/circuit/circuit.h). The id is that of the circuit's last
  // operator, whose task runs all members and has their only log.
  std::optional<TaskId> circuit = {};
  // A join in a circuit has bit 0 if it does not store its left input, and bit 1 for the right one. It finds those rows
  // in earlier members instead (R11).
  uint32_t unstored_sides = 0;
  ErrorHandling error_handling = ErrorHandling::kNone;
  std::vector<uint32_t> in_views = {};  // With kLinesOnly: for each in-channel, the place of its view.
  std::vector<Backfill> backfills =
      {};  // In a source. An entry stays for good, because it decides the form of positions.
};

constexpr size_t kMaxInputs = 64;
// The chains of a task are numbered: first those of the inputs, and from kMaxInputs on those of the forks.
constexpr uint32_t chain_number(uint32_t input, uint32_t fork) { return fork == 0 ? input : kMaxInputs + fork - 1; }
template <class Spec>
auto& chain_of(Spec& task, size_t number) {
  if (number >= kMaxInputs) return task.forks.at(number - kMaxInputs).chain;
  return number == 0 ? task.chain : task.joined_chains.at(number - 1);
}
inline std::vector<uint32_t> chain_numbers(const TaskSpec& task) {
  std::vector<uint32_t> numbers;
  for (uint32_t input = 0; input <= task.joined_chains.size(); ++input) numbers.push_back(input);
  for (uint32_t fork = 1; fork <= task.forks.size(); ++fork) numbers.push_back(chain_number(0, fork));
  return numbers;
}
// Returns the operators that the rows of an input pass in this task, up to the end of a fork.
inline std::vector<OperatorSpecPtr> operators_of(const TaskSpec& task, uint32_t input, uint32_t fork) {
  if (fork == 0) return chain_of(task, input);
  const Fork& last = task.forks[fork - 1];
  std::vector<OperatorSpecPtr> operators = operators_of(task, input, last.from);
  operators.insert(operators.end(), last.chain.begin(), last.chain.end());
  return operators;
}
// A clock task passes its rows on unchanged, and keeps the clocks of their partitions for the next stage (T7).
inline bool is_clock_task(const TaskSpec& task) {
  return task.kind == TaskKind::kDurable && !task.fold && !task.program;
}
inline bool rejects_rows(const TaskSpec& task) { return task.sink && task.sink->rejects_rows; }
inline bool writes_to_cluster(const TaskSpec& task) {
  return task.sink && (task.sink->connector == "stream" || task.sink->connector == "hydfs");
}
inline bool keeps_backlog(const TaskSpec& task) { return task.sink && task.sink->keeps_backlog; }
inline bool is_quarantine(const TaskSpec& task) { return task.sink && task.sink->refused; }
// The sources, each stage and each sink are a group of tasks that do the same, and whose ids follow each other.
inline bool begins_group(const TaskSpec& task) { return task.number == 0; }

struct ChannelSpec {
  TaskId from, to;
};

struct SourcePolicy {                      // E1
  double rate = 0;                         // tuples/s; 0: none
  uint64_t epoch_bytes = 64u << 20;        // for each source task, while the job is behind
  uint64_t epoch_made_bytes = UINT64_MAX;  // or once the pacer's own source has made so much of it
  uint64_t first_epoch_bytes = 1u << 20;
  int64_t epoch_ns = 250'000'000;
  uint64_t live_epoch_bytes = 1u << 20;  // while it waits for input or for the rate
  int64_t live_min_ns = 1'000'000, live_max_ns = 20'000'000;
  uint64_t split_bytes = kSplitBytes;
  uint32_t combine_splits = 32;  // pre-combining flushes after so many splits of a task (E3); see formats/state.md
  int64_t tick_ns = 0;           // An idle job closes empty epochs at most this often (E22). 0: never.
};

// Lists the paths that the names and patterns of a `tail:` source stand for at this moment.
using LogFinder = std::function<std::vector<std::string>(io::Directory&)>;

// The connector that a job reads from, and what it found when the job first started.
struct SourceBinding {
  std::string connector = "file";
  std::vector<std::string> names = {};  // What it follows in the cluster, as typed. Files are in Graph::files.
  std::string config = {};              // Only the connector reads it.
  bool packed = false;                  // Some of the files are compressed, so the pacer reads all of them in order.
  bool endless = false;
  bool skip_missing = false;   // Input that retention has removed is skipped and reported instead of failing the job.
  std::string multiline = {};  // The rule that joins lines into records (connectors/multiline.h), or empty.
  bool resent = false;         // A pipe must give the same records at each start, so a pause never ends one.
  InputDates dates = {};
  // The name of the codec if the files are read by rows and columns (connectors/columnar/). `packed` is then true,
  // because offsets are not those of bytes, but several tasks may read.
  std::string columnar = {};
  bool keeps_appends_whole = false;  // An append to this stream is an epoch of changes, so it must not be divided (R7).
  bool quarantines = false;          // The lines that fail in the source task are set aside with the late rows.
  bool is_dropped = false;           // Only in_slot_order() sets it.
};

// A further input of a job with joins or unions. The members mean what those of Graph mean for the first input.
struct JoinedInput {
  SourceBinding source;
  std::vector<InputFile> files = {};
  LogFinder find_logs = {};
};

// It tells the inputs apart that have had one slot (engine/source/input_slots.h).
struct SlotUse {
  uint32_t generation = 0;  // It grows whenever a new input gets the slot.
  // The input's place among those that share a replication slot. Without a SlotUse, they are in the order of their
  // slots.
  uint32_t place = 0;
};

struct Graph {
  uint64_t job_id = 0;  // It names temporary files, and identifies the history of views. A state keeps it.
  std::vector<TaskSpec> tasks;
  std::vector<ChannelSpec> channels;
  std::vector<TaskId> sources;  // the first one is the pacer (E1)
  SourceBinding source;
  std::vector<InputFile> files;
  LogFinder find_logs;                    // Null: no log joins those in `files`. Jobs on a cluster have none.
  std::string stream = "standard input";  // what comes instead of files, for people
  SourcePolicy policy;
  uint64_t credit_bytes = 4u << 20;  // for each channel
  size_t max_line_bytes = kDefaultLineLimitBytes;
  size_t read_line_bytes = kDefaultLineLimitBytes;  // a longer one ends the job; one between the two is refused
  uint32_t window_epochs = 8;
  ProgramLimits program_limits;
  uint32_t stages_before = 0;      // The job's stages that earlier segments have (plan/plan.h).
  bool former_text_rules = false;  // See JobRevision.
  bool sink_keeps_logs = false;    // In revision 0: chunks carry their place, from which a stream takes their log.
  std::vector<JoinedInput> joined = {};  // The same source tasks read them, in the order in which the job names them.
  // With joins: the place of each of the sources' stages among those of the job, from 0. The stages of the other tasks
  // take the remaining places, in order.
  std::vector<uint32_t> source_stages = {};
  bool has_watermarks = false;  // END and the records of tasks carry watermarks. No earlier release sets it.
  bool quarantines_only_late_rows = false;  // The `refused` outputs take late rows, and a refused line fails the job.
  uint64_t memory_bytes = 0;  // On a cluster: the limit for each task process (`submit --memory`). Zero: the default.
  // With branches or unions, in place of `source_stages`: for each stage of the segment, the group that lists it.
  std::vector<uint32_t> stage_groups = {};
  uint64_t latency_ms = 0;  // How long results may wait for more input (`--latency`). Zero: the default.
  uint32_t revision = 0;    // JobRevision::number of the job that it was planned from.
  // The slot of each input (input_slots.h). It is empty until an update changes the inputs.
  std::vector<uint32_t> input_slots = {};
  std::vector<JoinedInput> dropped_inputs = {};  // Those of the remaining slots, in order. They have no files.
  bool isolates_failures = false;  // The failure of one view or table does not stop the others (I1 to I4).
  // In such a job: for each view and sink, a bit for each input that it reads. The job fails when each of them reads a
  // table that has stopped. It is empty in a job that began without results, which never fails for that reason.
  std::vector<uint64_t> result_inputs = {};
  uint64_t backlog_bytes = 0;           // The limit of each backlog (`--backlog`). Zero: the default.
  bool discards_backlogs = false;       // The update that leads to this plan may remove sinks whose rows are waiting.
  std::vector<SlotUse> slot_uses = {};  // One for each of the kMaxInputs slots, or none until one has been reused.

  // A graph lacks the other two flags of JobRevision, whose rules only the planner reads.
  const Rules& rules() const { return rules_of({.number = revision, .former_text_rules = former_text_rules}); }
  size_t inputs() const { return 1 + joined.size(); }
  const SourceBinding& source_of(size_t input) const { return input == 0 ? source : joined[input - 1].source; }
  const std::vector<InputFile>& files_of(size_t input) const { return input == 0 ? files : joined[input - 1].files; }
};

// Returns the task that does the work of this one, which is another only for a member of a circuit.
inline TaskId running_task(const Graph& graph, TaskId task) { return graph.tasks[task.value].circuit.value_or(task); }
inline bool has_own_log(const Graph& graph, TaskId task) {
  return graph.tasks[task.value].kind != TaskKind::kTransparent && running_task(graph, task) == task;
}

// True if a snapshot of the job has the log of this task (E23).
inline bool has_copied_log(const Graph& graph, TaskId task) {
  return has_own_log(graph, task) && (!graph.tasks[task.value].sink || keeps_backlog(graph.tasks[task.value]));
}

constexpr uint64_t kDefaultBacklogBytes = 256U << 20;
inline uint64_t backlog_limit(const Graph& graph) {
  return graph.backlog_bytes > 0 ? graph.backlog_bytes : kDefaultBacklogBytes;
}

// The sinks of this connector get no lines. The task before them keeps the rows, and clients query those.
constexpr std::string_view kViewScheme = "view";
inline bool is_view_sink(const TaskSpec& task) { return task.sink && task.sink->connector == kViewScheme; }
inline bool serves_views(const Graph& graph) { return std::ranges::any_of(graph.tasks, is_view_sink); }
inline std::optional<TaskId> views_task(const Graph& graph) {
  const auto sink = std::ranges::find_if(graph.tasks, is_view_sink);
  return sink == graph.tasks.end() ? std::nullopt : std::optional(graph.channels[sink->in.at(0).value].from);
}

// True if a task has to know when the sources have read the input that they found at their start (V3).
inline bool awaits_input(const Graph& graph) {
  return std::ranges::any_of(graph.tasks,
                             [](const auto& task) { return task.fold && task.fold->traits().awaits_input; });
}

inline bool awaits_table(const TaskSpec& task) { return task.fold && task.fold->traits().awaits_table; }

inline bool has_endless_input(const Graph& graph) {
  for (size_t input = 0; input < graph.inputs(); ++input)
    if (graph.source_of(input).endless) return true;
  return false;
}

// True if END says when the inputs were last read to their end (T9). In a finite job, a join awaits the end itself.
inline bool reports_caught_up(const Graph& graph) {
  return has_endless_input(graph) && std::ranges::any_of(graph.tasks, awaits_table);
}

// Returns the first task of each group.
inline std::vector<TaskId> group_starts(const Graph& graph) {
  std::vector<TaskId> starts;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id)
    if (begins_group(graph.tasks[id])) starts.emplace_back(id);
  return starts;
}
}  // namespace rs
