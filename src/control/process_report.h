// What a node says of one process of a job that it was told to run. Reports repeat until the record answers; only one
// that names the current incarnation counts.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "control/job_record.h"
#include "engine/graph.h"
#include "engine/metrics.h"

namespace rs {
// ProcessReport::failure begins with this while a process that is healthy waits for the server of a source or sink.
constexpr std::string_view kServerWaitMark = "a server: ";

struct RowCount {
  uint64_t tuples = 0, bytes = 0;
  bool operator==(const RowCount&) const = default;
};

struct TaskFacts {  // since its incarnation started
  TaskId task;
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0;
  uint64_t duplicates_rejected = 0;  // epochs that came again, were compared and dropped
  uint64_t state_keys = 0, state_bytes = 0;
  int64_t busy_ns = 0, blocked_ns = 0;
  TaskSymptoms symptoms = {};  // Sent only together with ProcessReport::metrics.
  std::string outage = {};     // Why it waits for a server. Sent only by a job that isolates failures.
  // What it has sent to each output. A source adds the lines that it has read from each input. Sent like `outage`.
  std::vector<RowCount> counts = {};
  bool operator==(const TaskFacts&) const = default;
};

// The sources, views and sinks that people see of a job, and where the reports tell about each.
struct JobParts {
  struct Count {
    TaskId task;
    uint32_t place = 0;  // In its TaskFacts::counts.
    bool operator==(const Count&) const = default;
  };
  struct Source {
    std::string name = {};
    uint32_t slot = 0;               // Its place in the pacer's TaskSymptoms::inputs.
    std::vector<Count> counts = {};  // Their sum is the number of its rows.
    bool operator==(const Source&) const = default;
  };
  struct Result {  // A view or a sink.
    std::string name = {};
    uint64_t inputs = 0;                  // A bit for the slot of each source that it reads.
    std::vector<TaskId> tasks = {};       // Those that compute its rows, perhaps for other results too.
    std::vector<TaskId> writers = {};     // The tasks of a sink.
    std::optional<TaskId> reporter = {};  // The task that has it in TaskSymptoms::results, at `place`.
    uint32_t place = 0;
    std::vector<Count> counts = {};  // Their sum is the number of rows that were sent to it.
    bool is_alert = false;
    bool is_view() const { return writers.empty(); }
    bool operator==(const Result&) const = default;
  };
  TaskId pacer;
  std::vector<Source> sources = {};
  std::vector<Result> results = {};
  bool operator==(const JobParts&) const = default;
};

struct WorkCounts {  // What one incarnation of a process has done, including replays.
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0, bytes_out = 0;  // Quarantined rows are not part of the output.
  uint64_t busy_ns = 0, blocked_ns = 0;
  uint64_t commits = 0, commit_ns = 0, age_ns = 0;  // As in CommitCounters.
  uint64_t retries = 0, spilled_bytes = 0, quarantined_rows = 0;
  bool operator==(const WorkCounts&) const = default;
};

struct OutputFacts {   // One OutputSpec of the first task of a process, or one that leaves it from a later task.
  uint32_t stage = 0;  // The stage that receives it. That is the process's own if the output leads to its sink.
  Routing routing = Routing::kOne;
  bool refused = false;
  uint64_t tuples = 0, bytes = 0;
  bool operator==(const OutputFacts&) const = default;
};

struct ProcessMetrics {      // For monitoring only: no decision about the job depends on it.
  int64_t at_ns = 0;         // When it was counted, by the clock of the process.
  uint32_t stage_tasks = 0;  // The number of tasks in its stage.
  bool is_quarantine = false, rescalable = false;
  std::string input = {};  // For people: what a source reads, or what the sink of a branch writes.
  WorkCounts work = {};
  int64_t pending_ns = 0;  // The age of the oldest epoch that it has received but not committed. Zero: there is none.
  std::vector<OutputFacts> outputs = {};
  bool operator==(const ProcessMetrics&) const = default;
};

enum class FailureKind : uint8_t {
  kTransient,  // A retry may succeed, as after an outage.
  kEveryLine,  // The program fails on all lines. Epochs that only quarantine them do not count as progress.
  kPermanent,  // The same input and plan will fail again, so the job ends after a few immediate attempts.
};
FailureKind failure_kind_of(const Status& error);  // Returns kTransient or kPermanent.

struct FillReport {  // See InPlaceFill.
  enum class State : uint8_t {
    kCaughtUp,
    kWritten,   // Its logs are durable, and hold the states after the last epoch.
    kDeclined,  // This fill needs a drained job.
    kFailed,
  };
  Uuid spec;  // Of the next layout.
  State state = State::kCaughtUp;
  std::string failure = {};
  bool operator==(const FillReport&) const = default;
};

struct ProcessReport {
  enum class State : uint8_t {
    kStarting,
    kRunning,
    kFinished,  // the final epoch of each of its tasks is durable and acknowledged (E18); it stays up
    kExited,    // it has ended, and will not be started again
  };
  std::string job;
  ProcessId process;
  Incarnation incarnation;
  State state = State::kStarting;
  int64_t pid = 0;
  std::string endpoint;  // where its peers dial it; empty: not known yet
  std::string log;       // path below the log root of its node
  // What people see of its task: the stage (the sources are stage 0), its number in there from 1, and what it does as
  // it was typed, "grep -i science".
  uint32_t stage = 0, number = 0;
  std::string operation;
  bool writes_output = false;  // its last task is a sink
  Epoch epoch;                 // the newest that it has committed
  // Of the pacer of a job that pauses (job_record.h): it takes nothing in behind this epoch, which is not the final
  // one.
  std::optional<Epoch> stopped_behind;
  int64_t at_ns = 0;  // when the tasks counted, by the clock of the process; 0: the job does not scale by itself
  // kExited: why, as people read it: "killed", "its node restarted", or the error with the last words of the task
  // and its program. kStarting: what its node is preparing, if that takes long. kRunning: a failure that the task
  // itself is waiting out.
  std::string failure;
  bool own_failure = false;  // it is to blame itself: counts towards the four after which a job fails
  // Incarnations of its peers that it knows and could not reach for 10 s since then. They are numbers of the whole job,
  // so a complaint never hits who came instead.
  std::vector<Incarnation> unreachable;
  bool waits_for_files = false;  // HyDFS has not answered it for some seconds: to store something, or to read an input
  std::vector<TaskFacts> tasks;
  uint64_t missing_numbers = 0;  // Lines that its aggregate has left out since the job began.
  // Of the pacer: input that is not yet acknowledged, and the part of it that retention will delete soon.
  uint64_t lag_bytes = 0, expiring_bytes = 0;
  FailureKind failure_kind = FailureKind::kTransient;  // Of an own failure.
  TimeReport time = {};                                // Of the clocks of its tasks.
  std::optional<ProcessMetrics> metrics = {};          // Unset if its node or the leader runs an earlier release.
  bool isolates_failures = false;                      // See Graph.
  std::optional<JobParts> parts = {};   // In such a job, the processes of the pacer and of the views have it.
  std::optional<FillReport> fill = {};  // Only in such a job.
  uint64_t fill_rows = 0;               // In such a job: what the fill of a pending update has read from its states.
  bool operator==(const ProcessReport&) const = default;
};

void drop_recent_fields(ProcessReport* report);  // Makes the report readable by a leader of an older release.
void drop_metrics(ProcessReport* report);  // Makes it readable by a node whose release level is below kMetricsLevel.

void encode_report(const ProcessReport& report, std::string* out);  // docs/internals/formats/job.md
bool decode_report(class ByteReader* in, ProcessReport* report);    // false: malformed
}  // namespace rs
