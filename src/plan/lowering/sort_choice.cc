#include "plan/lowering/sort_choice.h"

#include <algorithm>

#include "base/check.h"
#include "base/rules.h"

namespace rs {
bool has_one_task(const StageSpec& stage) {
  return stage.parallel_most == 0 && (stage.parallel <= 1 || stage.by_default);
}

bool has_built_in_sort(const LogicalNode& node, const JobSpec& job, const PlanOptions& options) {
  return job.rules().has_built_in_sort && node.on_rows && node.stand_in && node.stage.type() == VerbType::kSort &&
         has_one_task(node.stage) && !options.emit_changes && (!job.unbounded() || node.ends_early);
}

std::vector<std::string> bounded_command(const StandIn& program, const LogicalPlan& plan, const PlanOptions& options) {
  std::vector<std::string> argv = program.argv;
  if (program.spill_options == nullptr) return argv;
  const auto sharers = std::ranges::count_if(
      plan.nodes, [](const LogicalNode& each) { return each.stand_in && each.stand_in->spill_options != nullptr; });
  RS_CHECK(sharers > 0, "one of the stages is this one");
  const uint64_t share = options.memory_bytes / 2 / static_cast<uint64_t>(sharers);
  const std::vector<std::string> limits = program.spill_options(share, options.temp_folder);
  argv.insert(argv.begin() + 1, limits.begin(), limits.end());
  return argv;
}
}  // namespace rs
