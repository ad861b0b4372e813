#include "format/partition_clock.h"

#include "base/variants.h"

namespace rs {
void PartitionClock::add_record(int64_t time) {
  const int64_t both = broken(Variant::kOneRowMovesClock) ? time : std::min(time, previous);
  previous = time;
  highest = std::max(highest, time);
  if (time > highest_trusted && !is_jump(time)) highest_trusted = time;
  if (both <= reached || !is_jump(both)) return step_to(both);
  jump_low = jump_pairs == 0 ? both : std::min(jump_low, both);
  jump_high = both;
  if (++jump_pairs < kMostFastRecords) return;
  // The last of these records may belong to a further jump, so only the first step is confirmed.
  step_to(jump_low);
  if (!is_jump(both)) return step_to(both);
  jump_pairs = 1;
  jump_low = both;
}

void PartitionClock::accept_jump(int64_t now) {
  if (reached == kNoWatermark) now = kEndOfTime;
  if (jump_pairs > 0 && jump_low <= now) step_to(std::min(jump_high, now));
}

// A jump is a step that is unusually long, or one from the past into the future.
bool PartitionClock::is_jump(int64_t time) const {
  constexpr int64_t kUsualSteps = 10, kSecondMicros = 1'000'000;
  if (!checks_jumps || broken(Variant::kJumpTrusted)) return false;
  const int64_t harmless = std::max(delay_micros, kSecondMicros), arrival = held_back(latest, kMostAheadMicros);
  if (reached <= arrival && time - harmless > arrival) return true;
  return reached != kNoWatermark && time - reached > std::max(harmless, kUsualSteps * usual_step);
}

void PartitionClock::step_to(int64_t time) {
  time = std::max(time, reached);
  if (reached != kNoWatermark) usual_step += (time - reached - usual_step) / 4;
  reached = time;
  jump_pairs = 0;
}
}  // namespace rs
