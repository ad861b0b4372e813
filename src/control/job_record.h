// What should run of a job, and where: one value of the meta store, below jobs/ (docs/internals/formats/job.md). Every
// decision is one compare-and-swap of it, so there are no half-done steps to resume, and a decision based on old news
// fails. Workers make reality match it.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/definition_facts.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/uuid.h"
#include "control/scaling.h"

namespace rs {
using ProcessId = Id<struct JobProcessTag, uint32_t>;  // index into SubmittedJob::processes

enum class JobState : uint8_t { kRunning, kDraining, kFinished, kFailed, kCanceled };
inline bool has_ended(JobState state) { return state >= JobState::kFinished; }

struct Assignment {  // of one process
  Uuid node;
  Incarnation incarnation;
  // Failures of its own (an error, or a signal other than SIGKILL) since `epoch`, the newest that it had committed at
  // the last one. Lost nodes, kill_task and starts of a node do not count.
  uint32_t failures = 0;
  Epoch epoch;
  int64_t failing_since_wall_ns = 0;  // The first of those failures. Set only if the job's retries have a time limit.
  bool operator==(const Assignment&) const = default;
};

struct JobTotals {  // of all lives of its tasks
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0, duplicates_rejected = 0, missing_numbers = 0;
  uint64_t late_rows = 0, ahead_rows = 0;
  bool operator==(const JobTotals&) const = default;
};

// The process of the views does the fill of an update beside its tasks, and takes their states along (V9, V11).
struct InPlaceFill {
  Incarnation filler;                 // Of that process. If it is replaced, the update goes on without all this.
  bool has_caught_up = false;         // The job does not pause before.
  std::optional<Epoch> drained = {};  // The last epoch of the layout, once all processes have committed it.
  bool operator==(const InPlaceFill&) const = default;
};

struct PlanChange {  // What an update changes in the record when it takes effect.
  std::string text;
  std::optional<Scaling> scaling;
  std::string sql = {};
  uint32_t fill_logs = 0;          // Unless it is zero, a fill writes so many logs after the drain (V5).
  uint32_t staying_processes = 0;  // So many of the first processes stay on their nodes, so that the views do.
  std::optional<DefinitionFacts> facts = {};
  std::optional<InPlaceFill> in_place = {};
  bool operator==(const PlanChange&) const = default;
};

// A layout is how many tasks each stage has: a SubmittedJob of its own, with the inputs, sources and outputs of the
// job.
struct NextLayout {
  Uuid spec;
  uint32_t processes = 0;  // that it has; at least 1
  std::optional<PlanChange> update = {};
  uint32_t remaining_sources = 0;  // If it removes source tasks, so many of the first ones remain. Otherwise it is 0.
  bool operator==(const NextLayout&) const = default;
};

// Present while a failed or stopped job can be resumed. Nothing of the job is deleted before it is gone (L9).
struct KeptState {
  int64_t until_wall_ns = 0;
  bool draining = false;           // The job was draining when it ended, so its input may have been cut short.
  uint64_t former_tuples_out = 0;  // Written by earlier layouts, whose sinks no longer report.
  bool operator==(const KeptState&) const = default;
};

struct JobRecord {
  std::string id;    // "j12"
  Uuid spec;         // the HyDFS file that holds the SubmittedJob of the present layout
  std::string text;  // as it was typed, at most kMostRecordText bytes, only to be shown
  JobState state = JobState::kRunning;
  // kFailed: the error. kFinished: why the result is partial, if it is. Before the end: the failure being retried.
  std::string reason;
  bool exactly_once = true;
  uint32_t layout = 1;                               // rises with each change
  uint64_t minted = 0;                               // the last incarnation that was given to a process of this job
  int64_t submitted_wall_ns = 0, ended_wall_ns = 0;  // A resumed job keeps the time of its previous end.
  std::vector<Assignment> processes;
  std::string output;  // the HyDFS file; what the job writes stands behind output_begin. Or a folder: "out/"
  uint64_t output_begin = 0;
  uint64_t input_bytes = 0;
  JobTotals totals;  // Complete once the job has ended. Before that, it has only what tasks no longer report.
  // The last epoch of the layout before this one: an empty log behind the sources stands for it. 0: there was none.
  Epoch begins_behind;
  Uuid loads_from;                 // spec of the layout before, until its logs are read and deleted; then Uuid()
  std::optional<NextLayout> next;  // asked for, and not reached yet; or never, if the job ends before
  uint64_t former_processes = 0;   // how many all former layouts began with
  std::optional<Scaling> scaling;  // how the leader chooses layouts; nullopt: people do
  std::string sink = "hydfs";      // The connector that `output` is a name of.
  bool endless = false;            // Its source has no end.
  std::optional<uint64_t> retry_for_ms = {};  // As submitted; see retry_limit_ms().
  uint64_t keep_state_ms = 0;                 // 0: the default.
  std::optional<KeptState> kept = {};
  bool first_spec_amended = false;  // A resume replaced the plan of layout 1, so its file is named by its id.
  bool recent_plan = false;         // A plan of the job has a format that older nodes cannot read.
  Uuid secret = {};               // The key of the job's variables (shipment.h), or zero. It is never shown or logged.
  std::string submitted_by = {};  // The name of the token that submitted it, if one did. It needs release level 10.
  std::string sql = {};           // The beginning of the query from which `text` was compiled, if its plan stores that.
  // While it is set, the job has drained up to this epoch, and its first process does the fill instead of its tasks.
  std::optional<Epoch> fills_behind = {};
  uint32_t fill_logs = 0;                              // The most that a fill has begun to write in this layout.
  std::string failed_update = {};                      // Why the last update was given up. The next one removes it.
  uint64_t former_tuples_in = 0, former_bytes_in = 0;  // Read by source tasks that a rescale has removed.
  // They are stored from kLevel060 on. control/released/recorded_text.h stands in for them before that.
  std::optional<DefinitionFacts> facts = {};
  // Unless it is zero, the log of the circuit continues that of the layout before, and this incarnation of its process
  // may begin with the states that the filler has in memory (V11).
  Incarnation heir = {};
  bool operator==(const JobRecord&) const = default;
};
constexpr size_t kMostRecordText = 4096;
constexpr std::string_view kJobKeys = "jobs/";  // the prefix that workers and the leader watch
inline std::string job_key(const std::string& id) { return std::string(kJobKeys) + id; }

void end_job(JobRecord* record, JobState state, std::string_view reason, int64_t wall_ns);
// What a request to stop makes of a record: it ends at once, or, with `drain`, takes nothing more in and ends when the
// rest is written. False: it stays as it is, for the job has ended or drains already.
bool stop_job(JobRecord* record, bool drain, int64_t wall_ns);
// Asks for another layout, instead of one that was asked for and not reached. False: the job has ended, or is about to.
bool change_layout(JobRecord* record, const NextLayout& next);
// Gives up an update that has not taken effect. All processes get new incarnations, if they may have paused for
// it. Returns false if there is no such update.
bool abandon_update(JobRecord* record, std::string_view why);

bool has_written_tables(const JobRecord& record);           // Its state is then the only place of their rows (W5).
const InPlaceFill* in_place_fill(const JobRecord& record);  // It is null unless the job runs, and so does that filler.
bool fills_beside(const JobRecord& record);                 // There is such a fill, and it has not caught up.

// Does the job take nothing more in until it has its next layout? A change waits for the one before it. Only
// abandon_update() takes one back, because a report that the input has stopped does not say for which change.
bool pauses(const JobRecord& record);
// Is a change asked for or not over yet? Then its next step waits for reports of what each process has committed.
bool is_changing(const JobRecord& record);

// A job is asked to stop between two epochs by naming its present plan as its next layout. It pauses as for a change,
// and is then canceled with this reason.
inline bool stops_for_snapshot(const JobRecord& record) { return record.next && record.next->spec == record.spec; }
constexpr std::string_view kStoppedForSnapshot = "it was stopped for a snapshot";
inline bool has_stopped_for_snapshot(const JobRecord& record) {
  return record.state == JobState::kCanceled && record.reason == kStoppedForSnapshot;
}

// True if nodes of older releases cannot read the record, and therefore cannot run, list or clean up the job.
bool needs_current_release(const JobRecord& record);

std::string encode_record(const JobRecord& record);
StatusOr<JobRecord> decode_record(std::string_view bytes);  // kStateDamaged
}  // namespace rs
