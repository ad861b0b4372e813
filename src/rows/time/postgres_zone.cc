#include "rows/time/postgres_zone.h"

#include "absl/strings/str_format.h"
#include "re2/re2.h"
#include "rows/time/pinned_zone.h"
#include "rows/value/cursor.h"
#include "rows/value/times.h"

namespace rs::rows {
std::optional<std::string> postgres_zone_name(std::string_view text) {
  static const RE2 kPosixOffset(R"((?:[A-Za-z]{3,}|<[-+:\w]+>)?([-+]?)(\d\d?)(?::([0-5]\d))?)"),
      kUtc("(?i)(?:etc/)?(?:utc|gmt|uct|z|zulu|universal)");
  constexpr int kMostHours = 23;
  const std::string name(text);
  if (RE2::FullMatch(name, kUtc)) return "UTC";
  std::string sign, minutes;
  if (int hours = 0; RE2::FullMatch(name, kPosixOffset, &sign, &hours, &minutes) && hours <= kMostHours)
    return absl::StrFormat("%s%02d:%s", sign == "-" ? "+" : "-", hours, minutes.empty() ? "00" : minutes);
  const std::string spelled = zone_in_any_case(name);
  return spelled.empty() ? std::nullopt : std::optional(spelled);
}

std::optional<ZoneOffsets> ZoneOffsets::of(std::string_view name) {
  ZoneOffsets offsets;
  if (const size_t sign = name.find(kPinnedZoneSign); sign != std::string_view::npos) {
    offsets.pinned_ = read_pinned_zone(name.substr(sign + 1));
    name = name.substr(0, sign);
  }
  Cursor offset(name);
  if (int seconds = 0; name.empty() || (take_zone(&offset, &seconds) && offset.done())) {
    offsets.named_ = absl::FixedTimeZone(seconds);
    return offsets;
  }
  return load_named_zone(std::string(name), &offsets.named_) ? std::optional(std::move(offsets)) : std::nullopt;
}

int32_t ZoneOffsets::seconds_at(int64_t micros) const {
  const std::optional<int32_t> pinned =
      pinned_ ? offset_at_time(*pinned_, floor_divide(micros, kSecondMicros)) : std::nullopt;
  return pinned ? *pinned : named_.At(absl::FromUnixMicros(micros)).offset;
}
}  // namespace rs::rows
