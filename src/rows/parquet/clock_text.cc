#include "rows/parquet/clock_text.h"

#include <algorithm>

#include "rows/value/times.h"

namespace rs::codecs {
std::optional<ClockParts> parse_clock(std::string_view text) {
  const size_t zone = std::min(text.find_first_of("Z+-"), text.size());
  const std::optional<rows::Ticks> clock = rows::parse_duration(text.substr(0, zone));
  if (!clock || clock->form == rows::Ticks::Form::kComplete || clock->micros > rows::kDayMicros) return std::nullopt;
  ClockParts parts{.nanos = clock->micros * 1000 + clock->nanos};
  rows::Cursor in(text.substr(zone));
  if (!in.done() && (!rows::take_zone(&in, &parts.offset_seconds) || !in.done())) return std::nullopt;
  return parts;
}
}  // namespace rs::codecs
