#include "connectors/postgres/wider_type.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

namespace rs::postgres {
namespace {
constexpr std::string_view kNumericStart = "numeric(";

template <class Number>
std::optional<Number> number_in(std::string_view text) {
  Number number = 0;
  const std::from_chars_result read = std::from_chars(text.begin(), text.end(), number);
  return read.ec == std::errc() && read.ptr == text.end() ? std::optional(number) : std::nullopt;
}

// The server writes a real with the fewest digits that identify it.
bool is_real(std::string_view number) {
  const std::optional<float> narrow = number_in<float>(number);
  char text[32];
  return narrow &&
         number_in<double>({text, std::to_chars(text, std::end(text), *narrow).ptr}) == number_in<double>(number);
}

bool fits_numeric(std::string_view type, std::string_view number) {
  const size_t comma = type.find(','), point = std::min(number.find('.'), number.size());
  const size_t precision =
      number_in<size_t>(type.substr(kNumericStart.size(), comma - kNumericStart.size())).value_or(0);
  const size_t scale = number_in<size_t>(type.substr(comma + 1, type.size() - comma - 2)).value_or(0);
  const size_t whole_digits = point - std::min(point, number.find_first_not_of("-0"));
  return whole_digits + scale <= precision && number.size() <= point + 1 + scale;
}
}  // namespace

bool can_widen(std::string_view type) {
  return type == "smallint" || type == "integer" || type == "bigint" || type == "real" ||
         (type.starts_with(kNumericStart) && type.ends_with(')'));
}

std::string_view wider_type(std::string_view type, std::string_view number) {
  if (type == "real") return is_real(number) ? "" : "double precision";
  if (type.starts_with(kNumericStart)) return fits_numeric(type, number) ? "" : "numeric";
  const std::optional<int64_t> value = number_in<int64_t>(number);
  if (!value) return "numeric";
  const int64_t most = type == "smallint" ? INT16_MAX : type == "integer" ? INT32_MAX : INT64_MAX;
  if (*value <= most && *value >= -most - 1) return "";
  return *value <= INT32_MAX && *value >= INT32_MIN ? "integer" : "bigint";
}
}  // namespace rs::postgres
