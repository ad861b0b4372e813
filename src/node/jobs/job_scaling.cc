#include "node/jobs/job_scaling.h"

#include "base/error.h"

namespace rs {
void JobScaling::step(const Leader& leader, std::vector<LeaderOrders::Event>* log) {
  std::erase_if(changes_, [log](const auto& entry) {
    const std::optional<Status>& outcome = entry.second.outcome;
    if (outcome && !outcome->ok())  // it is looked at again
      log->push_back({"could not rescale", {{"job", entry.first}, {"reason", report_of(*outcome).message}}});
    return outcome.has_value();
  });
  for (const ScaleOrder& order : autoscaler_.step(host_.jobs(), leader, host_.deps().clock.now_ns())) {
    if (changes_.contains(order.job)) continue;
    LayoutChange::Sizes sizes;
    for (const ScaleOrder::Stage& stage : order.stages) {
      sizes.emplace_back(stage.stage, stage.tasks);
      monitors_.note_decision(
          order.job, {host_.deps().clock.wall_ns(), stage.stage, stage.before, stage.tasks, stage.why, order.dry_run});
      log->push_back({order.dry_run ? "stage would get other tasks" : "stage gets other tasks",
                      {{"job", order.job},
                       {"stage", stage.stage},
                       {"tasks", stage.tasks},
                       {"before", stage.before},
                       {"reason", stage.why}}});
    }
    if (order.dry_run) continue;
    Change& change = changes_[order.job];
    change.request = std::make_unique<LayoutChange>(
        &host_, order.job, std::move(sizes),
        [&change](const StatusOr<JobAnswer>& answer) { change.outcome = answer.status(); }, leader.term());
  }
}
}  // namespace rs
