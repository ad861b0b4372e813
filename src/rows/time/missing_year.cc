#include "rows/time/missing_year.h"

#include <algorithm>
#include <tuple>

#include "base/check.h"
#include "rows/value/times.h"

namespace rs::rows {
void YearHint::add_date(int64_t date) {
  if (date <= 0) return;
  oldest = oldest == 0 ? date : std::min(oldest, date);
  newest = std::max(newest, date);
}

void YearHint::merge(const YearHint& other) {
  RS_CHECK(other.oldest <= other.newest, "the dates of a hint are in order");
  add_date(other.oldest);
  add_date(other.newest);
  follows_arrival |= other.follows_arrival;
  distrusts_1900 |= other.distrusts_1900;
}

std::optional<int64_t> written_by(const YearHint& hint, const PartitionClock* clock) {
  constexpr int64_t kWidestSpreadMicros = 180 * kDayMicros;
  const auto is_known = [](int64_t date) { return date > 0 && is_valid_time(date); };
  if (clock != nullptr && is_known(clock->file_date)) return clock->file_date;
  if (!is_known(hint.newest) || hint.oldest < hint.newest - kWidestSpreadMicros) return std::nullopt;
  if (!hint.follows_arrival) return hint.newest;
  if (clock != nullptr && is_known(clock->latest)) return clock->latest;
  // The arrivals on a pipe are not recorded, and it may stay open for long.
  const int64_t reached = clock != nullptr && is_known(clock->watermark()) ? clock->watermark() : 0;
  const int64_t assumed = std::max(hint.newest, reached) + kWeekMicros - kDayMicros;
  return is_known(assumed) ? std::optional(assumed) : std::nullopt;
}

std::optional<int64_t> in_inferred_year(int64_t time, int64_t written) {
  RS_CHECK(is_valid_time(time) && is_valid_time(written), "both lie within the calendar");
  const absl::CivilDay day = day_of(time), last = day_of(written + kDayMicros);
  const bool is_later = std::tuple(day.month(), day.day(), time - start_of(day)) >
                        std::tuple(last.month(), last.day(), written - floor_to(written, kDayMicros));
  const absl::CivilDay moved(last.year() - (is_later ? 1 : 0), day.month(), day.day());
  if (moved.day() != day.day() || !is_valid_time(start_of(moved))) return std::nullopt;
  return time + (moved - day) * kDayMicros;
}
}  // namespace rs::rows
