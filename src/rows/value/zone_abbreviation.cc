#include "rows/value/zone_abbreviation.h"

#include <string>

#include "rows/value/times.h"

namespace rs::rows {
std::optional<Reason> unknown_zone_in(std::string_view text, const std::function<bool(std::string_view)>& reads) {
  constexpr std::string_view kCapitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  constexpr size_t kLongestTime = 100;
  if (text.size() > kLongestTime || reads(text)) return std::nullopt;
  for (size_t at = text.find_first_of(kCapitals); at != text.npos;) {
    const std::string word(text.substr(at, text.find_first_not_of(kCapitals, at) - at));
    const bool may_be_zone = word.size() >= 2 && word.size() <= 5 && word != "AM" && word != "PM";
    if (may_be_zone && reads(std::string(text).replace(at, word.size(), "UTC")))
      return Reason{"has the unknown time zone abbreviation " + word,
                    "abbreviations other than UTC and GMT are ambiguous; put the offset in its place, as in "
                    "replace(COLUMN, '" +
                        word + "', '+HH:MM')"};
    at = text.find_first_of(kCapitals, at + word.size());
  }
  return std::nullopt;
}

std::optional<Reason> unknown_zone_in(std::string_view text) {
  return unknown_zone_in(text, [](std::string_view changed) { return parse_time(changed).has_value(); });
}
}  // namespace rs::rows
