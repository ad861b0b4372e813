#include "rows/time/zone.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "rows/expr/caret.h"
#include "rows/time/postgres_zone.h"
#include "rows/value/characters.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
constexpr int64_t kEndOfChangesSeconds = 4'102'444'800;  // 2100-01-01.
constexpr int32_t kDaySeconds = 86'400;

// Also tries the city in every region. Returns the empty text if none of these is a zone.
std::string similar_zone(std::string_view typed) {
  std::string name(typed);
  std::ranges::replace(name, ' ', '_');
  std::string found = zone_in_any_case(name);
  const std::string city = name.substr(name.rfind('/') + 1);
  for (const char* region : {"Europe", "America", "Asia", "Africa", "Australia", "Pacific", "Atlantic", "Indian"})
    if (found.empty()) found = zone_in_any_case(absl::StrCat(region, "/", city));
  return found;
}

int64_t offset_before(const Zone& zone, size_t change) {
  RS_CHECK(change <= zone.changes.size(), "the last offset follows the last change");
  return (change == 0 ? zone.first_offset_seconds : zone.changes[change - 1].offset_seconds) * kSecondMicros;
}

int64_t time_of_change(const ZoneChange& change) { return change.at_seconds * kSecondMicros; }

size_t changes_until(const Zone& zone, int64_t time) {
  return static_cast<size_t>(std::ranges::upper_bound(zone.changes, time, {}, time_of_change) - zone.changes.begin());
}
}  // namespace

// Abseil would also read any file, and the machine's own zone.
bool load_named_zone(const std::string& name, absl::TimeZone* zone) {
  const auto fits = [](char c) {
    return is_ascii_letter(c) || is_ascii_digit(c) || c == '/' || c == '_' || c == '-' || c == '+';
  };
  return !name.empty() && name.size() <= 64 && name[0] >= 'A' && name[0] <= 'Z' && std::ranges::all_of(name, fits) &&
         absl::LoadTimeZone(name, zone);
}

// The words of most names begin with capitals. Others are all capitals, such as CET, or have a part that is.
std::string zone_in_any_case(std::string name) {
  absl::TimeZone zone;
  if (load_named_zone(name, &zone)) return name;
  for (size_t i = 0; i < name.size(); ++i) {
    const bool starts_word = i == 0 || !is_ascii_letter(name[i - 1]);
    name[i] = starts_word ? absl::ascii_toupper(name[i]) : absl::ascii_tolower(name[i]);
  }
  const std::string capitals = absl::AsciiStrToUpper(name);
  const size_t slash = std::min(name.find('/'), name.size());
  for (const std::string& other :
       {name, capitals, capitals.substr(0, slash) + name.substr(slash), name.substr(0, slash) + capitals.substr(slash)})
    if (load_named_zone(other, &zone)) return other;
  return "";
}

int64_t Zone::wall_time(int64_t time) const {
  if (changes.empty()) return time + first_offset_seconds * kSecondMicros;
  const size_t passed = changes_until(*this, time);
  const int64_t wall = time + offset_before(*this, passed);
  if (passed == 0) return wall;
  return std::max(wall, time_of_change(changes[passed - 1]) - 1 + offset_before(*this, passed - 1));
}

int64_t Zone::first_time(int64_t wall) const {
  if (changes.empty()) return wall - first_offset_seconds * kSecondMicros;
  size_t next = changes_until(*this, wall - kDayMicros);
  while (next < changes.size() && time_of_change(changes[next]) + offset_before(*this, next) <= wall) ++next;
  const int64_t time = wall - offset_before(*this, next);
  return next == 0 ? time : std::max(time, time_of_change(changes[next - 1]));
}

// With two days between changes, a repeated stretch of wall time is over before the next change.
bool Zone::is_valid() const {
  const auto is_offset = [](int32_t seconds) { return seconds > -kDaySeconds && seconds < kDaySeconds; };
  int64_t earliest = 0;
  for (const auto& [at, offset] : changes) {
    if (at < earliest || at >= kEndOfChangesSeconds || !is_offset(offset)) return false;
    earliest = at + int64_t{2} * kDaySeconds;
  }
  return is_offset(first_offset_seconds);
}

StatusOr<Zone> load_zone(std::string_view name) {
  Cursor offset(name);
  if (int seconds = 0; take_zone(&offset, &seconds) && offset.done() && std::abs(seconds) < kDaySeconds)
    return Zone{seconds};
  absl::TimeZone named;
  if (!load_named_zone(std::string(name), &named)) {
    const std::string similar = similar_zone(name);
    return expression_error(0, "there is no time zone `" + std::string(name) + "`",
                            similar.empty() ? "use a name such as Europe/Oslo (from the package tzdata) or an offset "
                                              "such as +01:00"
                                            : "write zone=" + similar);
  }
  Zone zone{named.At(absl::UnixEpoch()).offset};
  absl::Time at = absl::UnixEpoch();
  for (absl::TimeZone::CivilTransition transition; named.NextTransition(at, &transition);) {
    at = std::max(named.At(transition.to).trans, at + absl::Seconds(1));
    if (absl::ToUnixSeconds(at) >= kEndOfChangesSeconds) break;
    const int32_t seconds = named.At(at).offset;
    if (seconds * kSecondMicros != offset_before(zone, zone.changes.size()))
      zone.changes.push_back({absl::ToUnixSeconds(at), seconds});
  }
  if (zone.is_valid()) return zone;
  return expression_error(0, "this time zone changes its offset twice within two days", "use an offset such as +01:00");
}
}  // namespace rs::rows
