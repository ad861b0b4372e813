// The measurements of one job: its stages, the edges between them, and the last minutes of its history. They are
// estimates for people and monitoring, and nothing in the job depends on them (docs/operating/monitoring.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace rs {
// Counts include the input that is processed again after a restart. Rates are per second, over about the last second.
struct StageMetrics {
  uint32_t stage = 0;  // Numbered as in JobTask.
  std::string operation = {};
  std::string input = {};  // What the sources read, such as "stream:web". Empty in the other stages.
  bool writes_output = false, is_quarantine = false, rescalable = false;
  uint32_t tasks = 0;
  uint32_t running = 0, starting = 0, finished = 0;  // Of those tasks. The others wait to be started or replaced.
  uint32_t min_tasks = 0, max_tasks = 0;             // Zero unless the stage autoscales.
  uint64_t tuples_in = 0, tuples_out = 0, bytes_in = 0, bytes_out = 0;
  double rate = 0, rate_out = 0, byte_rate = 0, byte_rate_out = 0;
  double busy = 0, blocked = 0;          // The mean shares of the time of its tasks, from 0 to 1.
  double max_busy = 0, max_blocked = 0;  // The highest shares of any one task.
  double busy_seconds = 0, blocked_seconds = 0;
  uint64_t commits = 0;
  double total_commit_seconds = 0;
  std::optional<double> commit_seconds = {};  // The recent mean of its slowest task. Unset without commits.
  std::optional<double> lag_seconds = {};     // How far its slowest task is behind the sources. Unset while it is idle.
  uint64_t restarts = 0, retries = 0;
  uint64_t state_keys = 0, state_bytes = 0, spilled_bytes = 0;
  uint64_t late_rows = 0, quarantined_rows = 0;

  uint32_t waiting() const { return tasks - running - starting - finished; }
};

struct EdgeMetrics {
  uint32_t from = 0, to = 0;  // Stages.
  std::string routing = {};   // "one", "hash", "rotate" or "spread"
  bool quarantine = false;    // It carries refused lines and late rows.
  uint64_t tuples = 0, bytes = 0;
  double rate = 0, byte_rate = 0;
};

struct ScalingPolicy {
  bool by_marks = false;       // If false, the leader scales by how busy the tasks are.
  uint64_t low = 0, high = 0;  // LW and HW, in tuples per second and task.
  bool dry_run = false;
};

struct RescaleEvent {
  int64_t wall_ns = 0;
  uint32_t stage = 0, from = 0, to = 0;  // `from` and `to` are numbers of tasks.
  std::string reason = {};
  bool dry_run = false;  // The stage has kept its tasks.
};

struct JobLoad {  // Of the whole job at one moment.
  double rate = 0, rate_out = 0;
  uint64_t lag_bytes = 0;  // Input that exists and has not been processed.
  std::optional<int64_t> watermark_micros = {};
  std::optional<double> latency_seconds = {};  // The highest StageMetrics::lag_seconds.
  uint64_t state_bytes = 0;
};

struct HistoryPoint {
  struct Stage {
    uint32_t stage = 0, tasks = 0;
    double rate = 0, busy = 0;
  };
  int64_t second = 0;  // Unix time.
  JobLoad load = {};
  std::vector<Stage> stages = {};
};

struct JobMetrics {
  JobLoad load = {};
  double rate_limit = 0;  // Zero: none is known.
  std::optional<ScalingPolicy> scaling = {};
  std::vector<StageMetrics> stages = {};  // By number.
  std::vector<EdgeMetrics> edges = {};
  std::vector<RescaleEvent> rescales = {};  // Oldest first.
  std::vector<HistoryPoint> history = {};   // Oldest first.

  uint64_t sum(uint64_t StageMetrics::*count) const {
    uint64_t total = 0;
    for (const StageMetrics& stage : stages) total += stage.*count;
    return total;
  }
};
}  // namespace rs
