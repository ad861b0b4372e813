#include "lifecycle/start.h"

#include <utility>

#include "base/check.h"
#include "engine/circuit/members.h"
#include "engine/errors/added_quarantine.h"
#include "lifecycle/rebuild.h"
#include "plan/lowering/isolation.h"
#include "plan/lowering/table_layouts.h"
#include "plan/stored/stored_plan.h"

namespace rs {
StatusOr<JobPlan> plan_start(const JobSpec& job, const std::vector<ResolvedInput>& inputs, const EarlierPlans& earlier,
                             PlanOptions options) {
  RS_CHECK(inputs.size() == job.inputs(), "each input has been resolved");
  if (earlier.of_snapshot != nullptr) {
    options.sources = static_cast<uint32_t>(earlier.of_snapshot->sources.size());
    options.gates = gates_to_keep(*earlier.of_snapshot);
    if (has_circuit(*earlier.of_snapshot)) options.has_circuit = true;
    options.isolates_failures = earlier.of_snapshot->isolates_failures;
    options.keeps_late_rows |= earlier.of_snapshot->quarantines_only_late_rows;
  }
  if (earlier.replaces_tasks)
    options.isolates_failures = decode_plan(earlier.of_state).value_or(StoredPlan()).graph.isolates_failures;
  RS_ASSIGN_OR_RETURN(plan, plan_job(job, inputs, options));
  Graph& graph = plan.segments[0];
  graph.latency_ms = options.latency_ms;
  graph.backlog_bytes = options.backlog_bytes;
  for (size_t input = 0; input < inputs.size(); ++input) {
    SourceBinding& source = input == 0 ? graph.source : graph.joined[input - 1].source;
    const bool quarantines = source.quarantines;  // An update may change it, although the input stays.
    source = inputs[input].binding.value_or(source);
    source.quarantines = quarantines;
    source.skip_missing |= options.skip_missing;
    (input == 0 ? graph.find_logs : graph.joined[input - 1].find_logs) = inputs[input].find_logs;
  }
  if (!earlier.of_state.empty()) {
    RS_ASSIGN_OR_RETURN(stored, decode_plan(earlier.of_state));
    std::vector<std::optional<uint32_t>> same_inputs;
    for (uint32_t input = 0; input < inputs.size(); ++input) same_inputs.emplace_back(input);
    if (earlier.replaces_tasks) {
      keep_table_layouts(stored.graph, same_inputs, &graph);
      // The job has the same stages, and so the same tasks. Their logs lack the rows that the stored plan leaves out.
      for (size_t id = 0; id < std::min(graph.tasks.size(), stored.graph.tasks.size()); ++id) {
        graph.tasks[id].unstored_sides = stored.graph.tasks[id].unstored_sides;
        graph.tasks[id].backfills = stored.graph.tasks[id].backfills;
        for (size_t out = 0; out < std::min(graph.tasks[id].outputs.size(), stored.graph.tasks[id].outputs.size());
             ++out) {
          graph.tasks[id].outputs[out].backfill = stored.graph.tasks[id].outputs[out].backfill;
          graph.tasks[id].outputs[out].takes_any_order = stored.graph.tasks[id].outputs[out].takes_any_order;
        }
        if (graph.tasks[id].sink) graph.tasks[id].sink->keeps_backlog = false;
        if (keeps_backlog(stored.graph.tasks[id])) add_backlog(TaskId(static_cast<uint32_t>(id)), &graph);
      }
    } else {
      use_stored_tasks(std::move(stored.graph), &graph);
    }
  }
  return with_quarantines(std::move(plan), options);
}

JobPlan with_quarantines(JobPlan plan, const PlanOptions& options) {
  if (!options.added_quarantine.empty() && !has_added_quarantine(plan.segments.front()))
    add_quarantine({.mode = SinkMode::kAppend, .path = options.added_quarantine}, &plan.segments.front());
  if (options.quarantines_rejected_rows) quarantine_rejected_rows(&plan.segments.back());
  return plan;
}
}  // namespace rs
