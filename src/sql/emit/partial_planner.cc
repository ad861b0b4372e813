#include "sql/emit/partial_planner.h"

#include <memory>
#include <span>
#include <utility>

#include "plan/bind/bind.h"

namespace rs::sql {
// The first reader of a result becomes the stages that write it. They begin after any earlier result that the job
// already has, so that no stage is repeated. The other sinks of the script are left out.
PipelineTree PartialPlanner::self_contained(const PipelineTree& pipeline, std::set<std::string>* written) const {
  std::string name = pipeline.read_result;
  std::span<const PipelineTree::Step> steps = pipeline.steps;
  for (size_t i = 0; i < pipeline.steps.size(); ++i) {
    const std::shared_ptr<const PipelineTree>& branch = pipeline.steps[i].other;
    if (branch == nullptr || !written->contains(branch->written_result)) continue;
    name = branch->written_result;
    steps = std::span(pipeline.steps).subspan(i + 1);
  }
  PipelineTree whole = results_.contains(name) && !written->contains(name)
                           ? self_contained(results_.at(name), written)
                           : PipelineTree{.source = pipeline.source, .read_result = name};
  for (PipelineTree::Step step : steps) {
    if (step.stage.is_tee() && results_.contains(step.other->written_result))
      written->insert(step.other->written_result);
    if (step.stage.has_second_input())
      step.other = std::make_shared<const PipelineTree>(self_contained(*step.other, written));
    if (step.stage.type() != VerbType::kAlso || !step.stage.origin) whole.steps.push_back(std::move(step));
  }
  return whole;
}

Edge PartialPlanner::edge_after(const PipelineTree& pipeline, bool is_live) {
  std::set<std::string> written;
  StatusOr<JobSpec> job = job_of(self_contained(pipeline, &written));
  error_.Update(job.status());
  if (!error_.ok()) return {};
  job->revision.number = revision_;
  // A finite source with changes= is live if another part of the script is.
  const StatusOr<LogicalPlan> plan = bind_job(*job, {.emit_changes = emits_changes_ || (is_live && !job->unbounded())});
  error_.Update(plan.status());
  return plan.ok() ? plan->sink().output : Edge();
}
}  // namespace rs::sql
