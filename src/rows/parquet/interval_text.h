// Reads intervals and times of day as sources and expressions spell them.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace rs::codecs {
// Each part has its own sign.
struct IntervalParts {
  int64_t months = 0, days = 0, micros = 0;
  int nanos = 0;  // From 0 to 999, to be added.
  bool operator==(const IntervalParts&) const = default;
};
// Accepts P1Y2M-3DT4.5S, `1 year 2 mons -3 days +04:05:06`, and any duration, such as 1h30m.
std::optional<IntervalParts> parse_interval(std::string_view text);

struct ClockParts {
  int64_t nanos = 0;       // Since midnight, up to 24 hours.
  int offset_seconds = 0;  // East of Greenwich.
};
std::optional<ClockParts> parse_clock(std::string_view text);  // Accepts 10:30, 10:30:00.5Z and 10:30:00+01:00.
}  // namespace rs::codecs
