// What a task counts. Only the task's thread writes the counters, and any thread may read them.
#pragma once
#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/watermark.h"
#include "engine/symptom_metrics.h"

namespace rs {
class Counter {
 public:
  void add(uint64_t n) { value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed); }
  void set(uint64_t n) { value_.store(n, std::memory_order_relaxed); }
  uint64_t get() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> value_{0};
};

// Why a partition has the lowest watermark. The values are part of the reports of tasks.
enum class HoldReason : uint8_t {
  kReading,       // It has input that is not read yet.
  kWaiting,       // It is read to its end, but has not been quiet for long enough to be idle.
  kIdle,          // It is idle, so its watermark advances with the wall clock (T5).
  kDisconnected,  // Its shipper has stopped reporting.
};

// The state of event time in a task that has clocks, or in a whole job.
struct TimeReport {
  int64_t watermark = kNoWatermark;  // The lowest of all partitions, in microseconds.
  std::string partition = {};        // The name of the one that has it. Empty if there is none.
  HoldReason reason = HoldReason::kReading;
  uint64_t late_rows = 0, ahead_rows = 0;  // In all starts. Rows dated ahead do not advance the watermark (T2).
  uint64_t kept_late_rows = 0;             // Those of the late rows that went to the quarantine.
  bool has_clocks = false;                 // If false, the other members mean nothing.
  bool operator==(const TimeReport&) const = default;

  // Includes the report of another task of the same job.
  void add(const TimeReport& other) {
    if (!other.has_clocks) return;
    if (!has_clocks || other.watermark < watermark) {
      watermark = other.watermark;
      partition = other.partition;
      reason = other.reason;
    }
    late_rows += other.late_rows;
    kept_late_rows += other.kept_late_rows;
    ahead_rows += other.ahead_rows;
    has_clocks = true;
  }
};

class TimeGauge {
 public:
  void set(TimeReport report) {
    const std::lock_guard lock(mutex_);
    report_ = std::move(report);
  }
  TimeReport get() const {
    const std::lock_guard lock(mutex_);
    return report_;
  }

 private:
  mutable std::mutex mutex_;
  TimeReport report_;
};

struct OutputCounters {
  Counter tuples, bytes;
};

struct CommitCounters {  // Written by a CommitTimer.
  Counter commits;
  Counter commit_ns;        // The sum of the times from the end of an epoch's input to its commit.
  Counter age_ns;           // The sum of the times from the pacer's closing of an epoch to its commit.
  Counter pending_wall_ns;  // When the pacer closed the oldest epoch that is not committed yet. Zero: there is none.
};

struct TaskCounters {
  Counter is_complete;  // It is 1 once StatefulOperator::is_complete() is true. Only `run` reads it.
  Counter tuples_in, tuples_out, bytes_in;
  Counter busy_ns;                      // in steps, and while its program has an epoch
  Counter blocked_ns;                   // between steps, while a receiver had all that it had room for
  Counter tuples_before, bytes_before;  // of those, what earlier starts of a state's source did
  Counter written_before;               // the same of tuples_out, of its sink
  Counter settled;                      // the last epoch of which its log holds nothing that others may ask for
  Counter state_keys, state_bytes;      // of an aggregate, as of its last epoch; bytes also of what a source adds up
  Counter missing_numbers;              // lines that an aggregate left out, in all starts
  Counter duplicates_rejected;          // replayed epochs that were compared and dropped (E7)
  Counter lag_bytes;                    // input that exists and is not yet acknowledged, if the source can tell
  Counter expiring_bytes;               // the part of it that retention will delete soon
  Counter skipped_bytes;                // input that retention had deleted, and that this incarnation skipped
  Counter discards;                     // E8
  Counter retries, unread;   // programs: failed tries of an epoch; epochs whose input was left unread in part
  Counter spilled_bytes;     // Written to temporary files by this incarnation, because state exceeded the memory limit.
  TimeGauge time;            // A task that has clocks sets it after recovery and at the end of each epoch.
  Counter quarantined_rows;  // Sent to the quarantine by this incarnation, not counting late rows.
  CommitCounters commits;
  std::vector<OutputCounters> outputs;  // One for each OutputSpec, and in a source each input. Its size is fixed.
  SymptomGauge symptoms;
};
}  // namespace rs
