#include "lifecycle/update.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "engine/circuit/members.h"
#include "lifecycle/continued_clocks.h"
#include "lifecycle/start.h"
#include "plan/bind/stream_key.h"
#include "plan/query.h"

namespace rs {
namespace {
// A stage that names no number of tasks keeps that of the stage that it continues.
void keep_sizes_in_process(const OldJob& old, PlannedUpdate* update) {
  for (size_t i = 0; i < update->job.stages.size(); ++i) {
    const std::optional<size_t> origin = update->change.stages.at(i);
    if (origin && update->job.stages[i].by_default)
      update->job.stages[i].parallel = update->identity.stages[i].parallel = old.identity.stages[*origin].parallel;
  }
}

// A stage keeps the size that a rescale gave it, unless the update names another one or a range that excludes it.
// A filter without a number follows the stage before it. SET parallelism and a circuit decide all sizes themselves.
void keep_sizes_on_cluster(const OldJob& old, bool is_classic, PlannedUpdate* update) {
  if (script_parallelism(update->job) > 0 || has_circuit(update->plan.segments[0])) return;
  const std::vector<uint32_t> sizes = stage_sizes(old.graph);
  RS_CHECK(sizes.size() == old.stages.size(), "the old graph was planned from the old stages");
  for (size_t i = 0; i < update->job.stages.size(); ++i) {
    const std::optional<size_t> origin = update->change.stages.at(i);
    if (!origin) continue;
    StageSpec& stage = update->job.stages[i];
    const bool same_number = stage.parallel == 0 || stage.parallel == old.stages[*origin].parallel;
    if (stage.parallel_most > 0 && !is_classic) {
      stage.parallel = std::clamp(sizes[*origin], stage.parallel, stage.parallel_most);
    } else if (same_number && (stage.parallel > 0 || update->plan.stages[i].durable)) {
      stage.parallel = sizes[*origin];
    }
  }
}
}  // namespace

StatusOr<PlannedUpdate> plan_update(const OldJob& old, NewJob next, const ChangeOptions& change, PlanOptions options) {
  options.sources = static_cast<uint32_t>(old.graph.sources.size());
  if (has_circuit(old.graph) && !options.has_circuit) options.has_circuit = true;
  options.isolates_failures |= old.graph.isolates_failures;
  const ComparedJob before{old.identity, old.graph};
  PlannedUpdate update{std::move(next.job), std::move(next.identity)};
  const auto plan_and_compare = [&]() -> Status {
    RS_ASSIGN_OR_RETURN(plan, plan_start(update.job, next.inputs, {}, options));
    RS_CHECK(plan.segments.size() == 1, "a job that can be updated has one segment");
    if (old.identity.sources == update.identity.sources)
      RS_RETURN_IF_ERROR(check_same_stream_keys(old.graph, update.job));
    RS_ASSIGN_OR_RETURN(found, continue_job(before, update.identity, change, plan.segments.data()));
    update.plan = std::move(plan);
    update.change = std::move(found);
    return Ok();
  };
  RS_RETURN_IF_ERROR(plan_and_compare());
  if (!update.change.rebuilds) {  // Which stage continues which is known only from a plan, so it is planned twice.
    options.cluster ? keep_sizes_on_cluster(old, options.cluster->classic, &update)
                    : keep_sizes_in_process(old, &update);
    if (options.cluster) options.gates = gates_to_keep(old.graph);  // Older nodes could not run further gates.
    RS_RETURN_IF_ERROR(plan_and_compare());
  }
  const ComparedJob after{update.identity, update.plan.segments[0]};
  if (!update.change.rebuilds) update.fallback = with_replaced_program(before, after);
  update.without_removed = without_removed_programs(before, after);
  continue_clocks(old.graph, update.change.groups, change.layout, update.plan.segments.data());
  if (old.graph.isolates_failures && old.graph.result_inputs.empty()) update.plan.segments[0].result_inputs.clear();
  update.plan_another = [inputs = std::move(next.inputs), options](const JobSpec& job) -> StatusOr<PlannedGraph> {
    RS_ASSIGN_OR_RETURN(plan, plan_start(job, inputs, {}, options));
    return PlannedGraph{std::move(plan.segments[0]), std::move(plan.stages)};
  };
  return update;
}
}  // namespace rs
