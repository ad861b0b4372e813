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
#include "engine/metrics.h"

namespace rs {
struct TaskFacts {  // since its incarnation started
  TaskId task;
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0;
  uint64_t duplicates_rejected = 0;  // epochs that came again, were compared and dropped
  uint64_t state_keys = 0, state_bytes = 0;
  int64_t busy_ns = 0, blocked_ns = 0;
  bool operator==(const TaskFacts&) const = default;
};

enum class FailureKind : uint8_t {
  kTransient,  // A retry may succeed, as after an outage.
  kEveryLine,  // The program fails on all lines. Epochs that only quarantine them do not count as progress.
  kPermanent,  // The same input and plan will fail again, so the job ends after a few immediate attempts.
};
FailureKind failure_kind_of(const Status& error);  // Returns kTransient or kPermanent.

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
  bool operator==(const ProcessReport&) const = default;
};

void drop_recent_fields(ProcessReport* report);  // Makes the report readable by a leader of an older release.

void encode_report(const ProcessReport& report, std::string* out);  // docs/formats/job.md
bool decode_report(class ByteReader* in, ProcessReport* report);    // false: malformed
}  // namespace rs
