// Turns the reports of a job's tasks into its metrics: totals that survive restarts and rescales, current rates, and a
// bounded history (docs/internals/design/cluster.md#metrics). It is pure, and keeps everything in memory.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/job_metrics.h"
#include "control/process_report.h"

namespace rs {
constexpr size_t kHistorySeconds = 600, kMaxRescaleEvents = 100;

class JobMonitor {
 public:
  // Call it at least once a second. `reports` has the last report of each process in `record`, or null if there is
  // none.
  void observe(const JobRecord& record, const std::vector<const ProcessReport*>& reports, int64_t now_ns,
               int64_t wall_ns);
  // Takes a decision of the autoscaler. A dry run is listed at once, and any other decision when it has taken effect.
  void note_decision(RescaleEvent decision);

  const JobMetrics& current() const { return current_; }  // As of the last observe(), without the history.
  JobMetrics metrics(int64_t after_second) const;         // The same with the history after that Unix time.

 private:
  struct Process {
    Incarnation incarnation = {};
    std::optional<uint32_t> stage = {};     // Unset until a process at this place of the layout has reported.
    std::optional<ProcessMetrics> counted;  // The highest counts that were added to the totals.
    ProcessMetrics base = {};               // The report from which the next rates are computed.
    ProcessMetrics before = {};             // The previous `base`. The current rates lie between the two.
    bool has_rates = false;
    int64_t heard_ns = 0;  // When `counted` last changed, by the clock of the observer.
  };
  struct Stage {
    StageMetrics totals = {};    // Only the members that describe the plan or accumulate are set.
    uint32_t planned_tasks = 0;  // Zero until a report with metrics has stated it.
    std::string reason = {};     // Why the autoscaler has asked for `wanted_tasks`.
    uint32_t wanted_tasks = 0;
    uint32_t layout = 0;  // The last one in which a task of this stage has reported.
  };
  using EdgeKey = std::pair<uint32_t, size_t>;  // The sending stage, and the index of its output.

  void follow_layout(const JobRecord& record);
  void describe(const ProcessReport& report, int64_t wall_ns);
  void accumulate(const ProcessReport& report, int64_t now_ns, Process* process);
  void forget_former_stages();
  void summarize(const JobRecord& record, const std::vector<const ProcessReport*>& reports, int64_t now_ns);
  void add_rates(const Process& process, StageMetrics* stage);
  void record_load(const JobRecord& record, const std::vector<const ProcessReport*>& reports, int64_t wall_ns);
  void add_event(RescaleEvent event);

  uint32_t layout_ = 0;
  std::optional<NextLayout> next_;  // The last change of the layout that was requested.
  std::string change_reason_;       // Its reason, for the stages for which the autoscaler gave none.
  std::vector<Process> processes_;  // By ProcessId.
  std::map<uint32_t, Stage> stages_;
  std::map<EdgeKey, EdgeMetrics> edges_;
  std::deque<HistoryPoint> history_;
  JobMetrics current_;
};
}  // namespace rs
