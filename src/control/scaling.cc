#include "control/scaling.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kLongPatienceNs = 30 * kSecond;
constexpr double kGoodBusy = 0.6, kTooBusy = 0.8;  // shares of the time

uint32_t within(const Scaling::Range& range, double tasks) {
  return static_cast<uint32_t>(std::clamp<double>(std::ceil(tasks), range.least, range.most));
}

// In the middle between the marks a load has room to change a little. Fewer tasks are chosen only if each of them gets
// no more than that, so the next look does not undo it.
std::optional<StageSize> by_marks(const Scaling& scaling, const Scaling::Range& range, const StageLoad& load) {
  const double middle = static_cast<double>(scaling.low + scaling.high) / 2;
  const uint32_t tasks = within(range, load.tuples_per_second * load.tasks / middle);
  const bool above = load.tuples_per_second > static_cast<double>(scaling.high) && tasks > load.tasks;
  const bool below = load.tuples_per_second < static_cast<double>(scaling.low) && tasks < load.tasks;
  if (!above && !below) return std::nullopt;
  return StageSize{tasks,
                   absl::StrFormat("%.0f tuples/s per task are %s %d", load.tuples_per_second,
                                   above ? "above" : "below", above ? scaling.high : scaling.low),
                   kShortPatienceNs};
}

// The average task counts: where one has a hot key and the others wait for work, more tasks would not help.
std::optional<StageSize> by_busy(const Scaling::Range& range, const StageLoad& load) {
  const bool too_busy = load.busy > kTooBusy;
  const uint32_t tasks = within(range, load.tasks * load.busy * (too_busy ? load.wanted : 1) / kGoodBusy);
  const std::string busy = absl::StrFormat("its tasks are busy %.0f %% of the time", load.busy * 100);
  if (too_busy && tasks > load.tasks)
    return StageSize{
        tasks,
        load.wanted > 1.05 ? absl::StrFormat("%s, and input arrives %.1f times as fast", busy, load.wanted) : busy,
        kShortPatienceNs};
  if (tasks < load.tasks) return StageSize{tasks, busy, kLongPatienceNs};
  return std::nullopt;
}
}  // namespace

bool is_sound(const Scaling& scaling) {
  const bool marked = scaling.policy != Scaling::Policy::kMarks || (scaling.high > 0 && scaling.low <= scaling.high);
  return marked && std::isfinite(scaling.rate) && scaling.rate >= 0 &&
         std::all_of(scaling.ranges.begin(), scaling.ranges.end(),
                     [](const Scaling::Range& range) { return range.least > 0 && range.least <= range.most; });
}

std::optional<StageSize> choose_size(const Scaling& scaling, const Scaling::Range& range, const StageLoad& load) {
  RS_CHECK(load.tasks > 0 && range.least > 0 && range.least <= range.most, "a stage has a task");
  RS_CHECK(is_sound(scaling), "who wrote the record has checked it");
  if (load.tasks < range.least) return StageSize{range.least, absl::StrCat("its minimum is ", range.least)};
  if (load.tasks > range.most) return StageSize{range.most, absl::StrCat("its maximum is ", range.most)};
  if (scaling.policy == Scaling::Policy::kBusy) return by_busy(range, load);
  return by_marks(scaling, range, load);
}
}  // namespace rs
