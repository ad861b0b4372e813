#include "api/job_metrics_json.h"

#include <cmath>
#include <map>

#include "base/check.h"

namespace rs {
namespace {
// Six decimals keep microseconds, and make the history half as long.
double rounded(double value) { return std::round(value * 1e6) / 1e6; }
Json rounded(const std::optional<double>& value) { return value ? Json(rounded(*value)) : Json(); }

Json stage_json(const JobInfo& job, const StageMetrics& stage) {
  const char* const role = stage.stage == 0 ? "source" : stage.is_quarantine ? "quarantine" : "stage";
  Json json = {{"stage", stage.stage}, {"operator", stage.operation}, {"role", role}};
  const bool is_branch = stage.stage > 0 && !stage.input.empty();
  if (!stage.input.empty() && !is_branch) json["source"] = stage.input;
  if (stage.writes_output) json["output"] = is_branch ? stage.input : job.sink + ":" + job.output;
  json["tasks"] = stage.tasks;
  json["task_states"] = {{"running", stage.running},
                         {"starting", stage.starting},
                         {"waiting", job.ended_wall_ns == 0 ? stage.waiting() : 0},
                         {"finished", stage.finished}};
  json["rescalable"] = stage.rescalable;
  if (stage.max_tasks > 0) json.update({{"min_tasks", stage.min_tasks}, {"max_tasks", stage.max_tasks}});
  json.update({{"tuples_in", stage.tuples_in},
               {"tuples_out", stage.tuples_out},
               {"bytes_in", stage.bytes_in},
               {"bytes_out", stage.bytes_out},
               {"rate", rounded(stage.rate)},
               {"rate_out", rounded(stage.rate_out)},
               {"byte_rate", rounded(stage.byte_rate)},
               {"byte_rate_out", rounded(stage.byte_rate_out)},
               {"busy", rounded(stage.busy)},
               {"blocked", rounded(stage.blocked)},
               {"max_busy", rounded(stage.max_busy)},
               {"max_blocked", rounded(stage.max_blocked)},
               {"commit_seconds", rounded(stage.commit_seconds)},
               {"lag_seconds", rounded(stage.lag_seconds)},
               {"restarts", stage.restarts},
               {"retries", stage.retries},
               {"state_keys", stage.state_keys},
               {"state_bytes", stage.state_bytes},
               {"spilled_bytes", stage.spilled_bytes},
               {"commits", stage.commits},
               {"late_rows", stage.late_rows},
               {"quarantined_rows", stage.quarantined_rows}});
  return json;
}

Json edge_json(const EdgeMetrics& edge) {
  return {{"from", edge.from},          {"to", edge.to},
          {"routing", edge.routing},    {"quarantine", edge.quarantine},
          {"tuples", edge.tuples},      {"bytes", edge.bytes},
          {"rate", rounded(edge.rate)}, {"byte_rate", rounded(edge.byte_rate)}};
}

Json rescale_json(const RescaleEvent& event) {
  return {{"time", time_text(event.wall_ns)}, {"stage", event.stage},    {"from", event.from}, {"to", event.to},
          {"reason", event.reason},           {"dry_run", event.dry_run}};
}

Json scaling_json(const ScalingPolicy& scaling) {
  if (!scaling.by_marks) return {{"policy", "busy"}, {"dry_run", scaling.dry_run}};
  return {{"policy", "marks"}, {"low", scaling.low}, {"high", scaling.high}, {"dry_run", scaling.dry_run}};
}

// A stage has null for the points at which it did not exist.
Json stage_history_json(const std::vector<HistoryPoint>& history) {
  struct Columns {
    Json::array_t tasks, rate, busy;
  };
  std::map<uint32_t, Columns> stages;
  for (size_t i = 0; i < history.size(); ++i) {
    for (const HistoryPoint::Stage& stage : history[i].stages) {
      Columns& columns = stages[stage.stage];
      for (Json::array_t* column : {&columns.tasks, &columns.rate, &columns.busy}) column->resize(history.size());
      columns.tasks[i] = stage.tasks;
      columns.rate[i] = rounded(stage.rate);
      columns.busy[i] = rounded(stage.busy);
    }
  }
  Json json = Json::array();
  for (const auto& [stage, columns] : stages)
    json.push_back({{"stage", stage}, {"tasks", columns.tasks}, {"rate", columns.rate}, {"busy", columns.busy}});
  return json;
}

Json history_json(const std::vector<HistoryPoint>& history) {
  Json::array_t time, rate, rate_out, lag_bytes, watermark, latency_seconds, state_bytes;
  for (const HistoryPoint& point : history) {
    const JobLoad& load = point.load;
    time.emplace_back(point.second);
    rate.emplace_back(rounded(load.rate));
    rate_out.emplace_back(rounded(load.rate_out));
    lag_bytes.emplace_back(load.lag_bytes);
    watermark.push_back(load.watermark_micros ? Json(static_cast<double>(*load.watermark_micros) / 1e6) : Json());
    latency_seconds.push_back(rounded(load.latency_seconds));
    state_bytes.emplace_back(load.state_bytes);
  }
  return {{"time", time},
          {"rate", rate},
          {"rate_out", rate_out},
          {"lag_bytes", lag_bytes},
          {"watermark", watermark},
          {"latency_seconds", latency_seconds},
          {"state_bytes", state_bytes},
          {"stages", stage_history_json(history)}};
}
}  // namespace

Json metrics_json(const JobInfo& job, const JobMetrics& metrics) {
  RS_CHECK(!job.id.empty(), "metrics belong to a job");
  Json json = {{"rate_out", rounded(metrics.load.rate_out)},
               {"latency_seconds", rounded(metrics.load.latency_seconds)},
               {"lag_bytes", metrics.load.lag_bytes},
               {"state_bytes", metrics.load.state_bytes},
               {"spilled_bytes", metrics.sum(&StageMetrics::spilled_bytes)},
               {"late_rows", job.event_time ? job.event_time->late_rows : metrics.sum(&StageMetrics::late_rows)},
               {"quarantined_rows", metrics.sum(&StageMetrics::quarantined_rows)}};
  if (metrics.rate_limit > 0) json["rate_limit"] = metrics.rate_limit;
  if (metrics.scaling) json["scaling"] = scaling_json(*metrics.scaling);
  for (const char* list : {"stages", "edges", "rescales"}) json[list] = Json::array();
  for (const StageMetrics& stage : metrics.stages) json["stages"].push_back(stage_json(job, stage));
  for (const EdgeMetrics& edge : metrics.edges) json["edges"].push_back(edge_json(edge));
  for (const RescaleEvent& event : metrics.rescales) json["rescales"].push_back(rescale_json(event));
  json["history"] = history_json(metrics.history);
  return json;
}
}  // namespace rs
