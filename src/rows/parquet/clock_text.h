// Reads times of day as sources and expressions spell them.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>

namespace rs::codecs {
struct ClockParts {
  int64_t nanos = 0;       // Since midnight, up to 24 hours.
  int offset_seconds = 0;  // East of Greenwich.
};
std::optional<ClockParts> parse_clock(std::string_view text);  // Accepts 10:30, 10:30:00.5Z and 10:30:00+01:00.
}  // namespace rs::codecs
