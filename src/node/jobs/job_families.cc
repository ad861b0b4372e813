#include "node/jobs/job_families.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/variable_values.h"

namespace rs {
namespace {
constexpr std::array<const char*, 6> kJobStates = {"RUNNING", "WAITING", "DRAINING", "FINISHED", "FAILED", "CANCELED"};
constexpr size_t kMaxOperatorLabelBytes = 100;

// Adds the samples of one job or stage.
class Series {
 public:
  Series(MetricSheet* sheet, MetricLabels labels) : sheet_(*sheet), labels_(std::move(labels)) {}
  Series with(std::string name, std::string value) const {
    Series more = *this;
    more.labels_.emplace_back(std::move(name), std::move(value));
    return more;
  }
  template <class Number>
  void counter(std::string_view name, std::string_view help, Number value) const {
    sheet_.counter(name, help, static_cast<double>(value), labels_);
  }
  template <class Number>
  void gauge(std::string_view name, std::string_view help, Number value) const {
    sheet_.gauge(name, help, static_cast<double>(value), labels_);
  }

 private:
  MetricSheet& sheet_;
  MetricLabels labels_;
};

void measure_flow(const StageMetrics& stage, const Series& series) {
  const Series in = series.with("direction", "in"), out = series.with("direction", "out");
  constexpr std::string_view kRecords = "Records that the stage has taken in and passed on, including replays.";
  constexpr std::string_view kBytes = "Bytes that the stage has taken in and passed on, including replays.";
  in.counter("stage_records", kRecords, stage.tuples_in);
  out.counter("stage_records", kRecords, stage.tuples_out);
  in.counter("stage_bytes", kBytes, stage.bytes_in);
  out.counter("stage_bytes", kBytes, stage.bytes_out);
  series.counter("stage_late_rows", "Rows that arrived after the watermark had passed them.", stage.late_rows);
  series.counter("stage_quarantined_rows", "Rows that the stage refused, not counting late rows.",
                 stage.quarantined_rows);
}

void measure_stage(const StageMetrics& stage, const Series& series) {
  series.with("operator", without_variable_values(stage.operation).substr(0, kMaxOperatorLabelBytes))
      .gauge("stage_operator", "Always 1. The label shows what the stage does.", 1);
  const std::pair<const char*, uint32_t> states[] = {{"running", stage.running},
                                                     {"starting", stage.starting},
                                                     {"waiting", stage.waiting()},
                                                     {"finished", stage.finished}};
  for (const auto& [state, tasks] : states)
    series.with("state", state).gauge("stage_tasks", "Tasks of the stage in each state.", tasks);
  measure_flow(stage, series);
  series.counter("stage_busy_seconds", "Time that the tasks of the stage have worked.", stage.busy_seconds);
  series.counter("stage_blocked_seconds", "Time that the tasks of the stage have waited for a later stage.",
                 stage.blocked_seconds);
  series.counter("stage_commits", "Epochs that the tasks of the stage have committed.", stage.commits);
  series.counter("stage_commit_seconds", "Time from the end of an epoch's input to its commit, summed over commits.",
                 stage.total_commit_seconds);
  series.gauge("stage_lag_seconds", "How far the slowest task of the stage is behind the sources.",
               stage.lag_seconds.value_or(0));
  series.counter("stage_restarts", "Tasks of the stage that were replaced.", stage.restarts);
  series.counter("stage_retries", "Failed attempts of the stage's program.", stage.retries);
  series.gauge("stage_state_keys", "Keys in the state of the stage.", stage.state_keys);
  series.gauge("stage_state_bytes", "Memory that the state of the stage takes.", stage.state_bytes);
  series.counter("stage_spilled_bytes", "Bytes of state written to temporary files.", stage.spilled_bytes);
}

// The counters come from the stages, because the counts in JobInfo dip while a task is being replaced.
void measure_totals(const JobMetrics& metrics, const Series& series) {
  StageMetrics sources, output;
  for (const StageMetrics& stage : metrics.stages) {
    if (stage.stage == 0) sources = stage;
    if (stage.writes_output) output = stage;
  }
  const Series in = series.with("direction", "in"), out = series.with("direction", "out");
  constexpr std::string_view kRecords = "Records that the job has read and written, including replays.";
  constexpr std::string_view kBytes = "Bytes that the job has read and written, including replays.";
  in.counter("job_records", kRecords, sources.tuples_in);
  out.counter("job_records", kRecords, output.tuples_out);
  in.counter("job_bytes", kBytes, sources.bytes_in);
  out.counter("job_bytes", kBytes, output.bytes_out);
  series.counter("job_late_rows", "Rows that arrived after the watermark had passed them.",
                 metrics.sum(&StageMetrics::late_rows));
  series.counter("job_quarantined_rows", "Rows that a stage refused, not counting late rows.",
                 metrics.sum(&StageMetrics::quarantined_rows));
}

void measure_part(const PartStatus& part, const Series& job) {
  const Series series = job.with("kind", std::string(part_kind_name(part.kind))).with("name", part.name);
  for (const PartState state : states_of_part(part.kind))
    series.with("status", std::string(part_state_name(state)))
        .gauge("part_status", "1 for the status that the view, source or sink has, and 0 for the others.",
               part.status == state);
  if (part.lag_ms)
    series.gauge("part_lag_seconds", "How far the view, source or sink is behind its input.",
                 static_cast<double>(*part.lag_ms) / 1000);
}

void measure_running(const JobInfo& job, const JobMetrics& metrics, const Series& series) {
  RS_CHECK(job.ended_wall_ns == 0, "a job that has ended has no load");
  const JobLoad& load = metrics.load;
  if (job.endless) {
    series.gauge("job_lag_bytes", "Input of an endless job that exists and is not processed yet.", load.lag_bytes);
    series.gauge("job_expiring_bytes", "The part of the lag that retention will delete soon.", job.expiring_bytes);
  } else {
    series.gauge("job_remaining_bytes", "Input that a finite job has not read yet.", load.lag_bytes);
  }
  series.gauge("job_latency_seconds", "Time from the sources' closing of an epoch to its last commit.",
               load.latency_seconds.value_or(0));
  if (load.watermark_micros)
    series.gauge("job_watermark_seconds", "The lowest watermark of the job, as Unix time.",
                 static_cast<double>(*load.watermark_micros) / 1e6);
  for (const StageMetrics& stage : metrics.stages)
    measure_stage(stage, series.with("stage", std::to_string(stage.stage)));
}
}  // namespace

void measure_jobs(const std::vector<JobInfo>& jobs, const MetricsOfJob& metrics_of, MetricSheet* sheet) {
  for (const char* state : kJobStates)
    sheet->gauge("jobs", "Jobs that the cluster lists, in each state.",
                 static_cast<double>(std::ranges::count(jobs, state, &JobInfo::state)),
                 {{"state", absl::AsciiStrToLower(state)}});
  size_t failures = 0;
  for (size_t i = jobs.size(); i-- > 0;) {
    const JobInfo& job = jobs[i];
    RS_CHECK(std::ranges::count(kJobStates, job.state) == 1, "each state of a job has a series");
    const JobMetrics* const metrics = metrics_of(job.id);
    const bool ended = job.ended_wall_ns != 0;
    const bool is_recent_failure = job.state == "FAILED" && ++failures <= kMaxExportedFailures;
    if (ended && metrics == nullptr && !is_recent_failure && !job.wal_bytes) continue;
    // Prometheus sets the label `job` itself.
    const Series series(sheet, {{"job_id", job.id}, {"job_name", job.name}});
    for (const char* state : kJobStates)
      series.with("state", absl::AsciiStrToLower(state))
          .gauge("job_state", "1 for the state that the job is in, and 0 for the others.", job.state == state);
    series.counter("job_restarts", "Tasks of the job that were replaced.", job.restarts);
    if (job.wal_bytes)
      series.gauge("job_wal_bytes", "WAL that PostgreSQL keeps for the job, also while it is stopped.", *job.wal_bytes);
    for (const PartStatus& part : job.parts) measure_part(part, series);
    if (metrics == nullptr || metrics->stages.empty()) continue;
    measure_totals(*metrics, series);
    if (!ended) measure_running(job, *metrics, series);
  }
}
}  // namespace rs
