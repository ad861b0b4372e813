#include "cli/result/changing_result.h"

#include <algorithm>
#include <optional>

#include "base/check.h"
#include "cli/result/final_stages.h"
#include "plan/bind/bind.h"

namespace rs {
namespace {
// The index of the last `sort` or `top`, if a display can apply it and all stages after it.
std::optional<size_t> last_ordering_stage(const JobSpec& job) {
  bool has_limit = false;
  for (size_t i = job.stages.size(); i-- > 0;) {
    const StageSpec& stage = job.stages[i];
    if (job.pipeline_of(stage) != 0) break;
    if (sorts_by_columns(stage)) return i;
    if (stage.type() == VerbType::kTop && !has_limit) return i;
    has_limit |= stage.type() == VerbType::kLimit;
    if (stage.type() != VerbType::kLimit && !can_be_final_stage(stage)) break;
  }
  return std::nullopt;
}
}  // namespace

bool needs_weights_on_terminal(const JobSpec& job) {
  if (!job.unbounded()) return false;
  JobSpec shown = job;
  if (const std::optional<size_t> last = last_ordering_stage(job); last && sorts_by_columns(job.stages[*last])) {
    shown.stages.resize(*last);
    shown.sink.settings["changes"] = "weights";
  }
  const StatusOr<LogicalPlan> plan = bind_job(shown);
  return plan.ok() && plan->input_of(plan->sink()).has_weights;
}

std::vector<StageSpec> take_ordering_stages(JobSpec* job) {
  RS_CHECK(job->sink.settings.contains("changes"), "the job is planned with weights");
  std::vector<StageSpec>& stages = job->stages;
  const std::optional<size_t> last = last_ordering_stage(*job);
  if (!last) return {};
  size_t first = *last, kept = *last;
  if (stages[first].type() == VerbType::kTop) {
    // The display knows neither windows nor an earlier key, so it would drop rows that the job has kept.
    const StatusOr<LogicalPlan> plan = bind_job(*job);
    if (!plan.ok()) return {};
    const Edge& input = plan->input_of(plan->stage(first));
    const bool follows_key = first > 0 && stages[first - 1].type() == VerbType::kKey;
    if (input.windowed || (!input.group_key.empty() && !follows_key)) return {};
    first -= follows_key ? 1 : 0;
    ++kept;
  }
  RS_CHECK(first <= kept && kept <= stages.size(), "each stage is in the job or in the display");
  std::vector<StageSpec> taken(stages.begin() + static_cast<ptrdiff_t>(first), stages.end());
  stages.resize(kept);
  return taken;
}
}  // namespace rs
