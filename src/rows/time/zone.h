// A time zone as a table of offsets. A plan stores the table, so every node divides time in the same way, whichever
// version of the time zone database it has.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs::rows {
struct ZoneChange {
  int64_t at_seconds = 0;      // Since 1970, in UTC.
  int32_t offset_seconds = 0;  // East of Greenwich, from then on.
  bool operator==(const ZoneChange&) const = default;
};

// The default is UTC.
struct Zone {
  int32_t first_offset_seconds = 0;
  std::vector<ZoneChange> changes = {};  // Ascending. They cover the years 1970 to 2099.
  bool operator==(const Zone&) const = default;

  // The highest reading that the wall clock has had up to `time`. It stands still during a repeated hour.
  int64_t wall_time(int64_t time) const;
  // The first time at which wall_time() is at least `wall`.
  int64_t first_time(int64_t wall) const;
  bool is_valid() const;
};

// Accepts a name such as Europe/Oslo, or an offset such as +01:00. Errors: an expression_error() at offset 0.
StatusOr<Zone> load_zone(std::string_view name);

template <class Fields>
void fields_of(ZoneChange& change, Fields& f) {
  f(change.at_seconds, change.offset_seconds);
}
template <class Fields>
void fields_of(Zone& zone, Fields& f) {
  f(zone.first_offset_seconds, zone.changes);
}
}  // namespace rs::rows
