// What a node does for a process that fills an update in place, and then continues in the next layout (design.md V11).
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "node/jobs/job_host.h"

namespace rs {
void JobHost::note_end(const ProcessOrder& order, const ProcessEnd& end) {
  deps_.directory.remove(socket(absl::StrCat(order.job, ".", order.incarnation.value)).host).IgnoreError();
  worker_.exited(order, end);
}

bool JobHost::keep_for_heir(const ProcessOrder& order) {
  const KnownJob* const known = known_.find(order.job);
  if (known == nullptr) return false;
  const ProcessOrder heir{order.job, order.process, known->record.heir};
  if (!std::ranges::contains(starting_, heir) || !children_.keep_for(order, known->record.spec, heir)) return false;
  note_end(order, {"it continues in the next layout", false});
  return true;
}

bool JobHost::send_next_plans() {
  bool reads_plan = false;
  for (const auto& [id, job] : known_.all()) {
    const InPlaceFill* const fill = in_place_fill(job.record);
    if (fill == nullptr || !task_links_.lacks_plan(id, fill->filler, job.record.next.value().spec)) continue;
    const std::optional<std::string_view> plan = files_.find_next(job.record);
    reads_plan |= !plan;
    // A filler declines an empty plan, and the fill from the logs then reports why it is unreadable.
    if (plan) task_links_.send_plan(id, fill->filler, job.record.next.value().spec, *plan);
  }
  return reads_plan;
}
}  // namespace rs
