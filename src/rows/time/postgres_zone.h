// Time zones as PostgreSQL names them.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "rows/time/zone.h"

namespace rs::rows {
// These two are defined in zone.cc. The second returns the name as the database spells it, or the empty text.
bool load_named_zone(const std::string& name, absl::TimeZone* zone);
std::string zone_in_any_case(std::string name);

// Returns the name or the offset that load_zone() takes for the zone, or nothing if there is none. A name may have any
// case. As in POSIX, an offset such as +02:00 or UTC+2 counts to the west.
std::optional<std::string> postgres_zone_name(std::string_view text);

// The offsets of a zone in all years. The default is UTC.
class ZoneOffsets {
 public:
  // `name` is an argument of timezone(), and may be pinned (pinned_zone.h). The empty one stands for UTC.
  static std::optional<ZoneOffsets> of(std::string_view name);
  int32_t seconds_at(int64_t micros) const;  // East of Greenwich.

 private:
  absl::TimeZone named_;
  std::optional<Zone> pinned_;
};
}  // namespace rs::rows
