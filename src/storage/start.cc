#include "storage/start.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::storage {
namespace {
struct Unit {
  const char* name;
  int64_t factor;
};
constexpr int64_t kMinute = 60 * kSecond, kHour = 60 * kMinute, kDay = 24 * kHour;
// Both lists are in the order in which units are tried for printing.
constexpr Unit kDurationUnits[] = {{"d", kDay},    {"h", kHour},         {"m", kMinute},
                                   {"s", kSecond}, {"ms", kMillisecond}, {"w", 7 * kDay}};
constexpr Unit kSizeUnits[] = {{"TiB", int64_t{1} << 40},
                               {"TB", 1'000'000'000'000},
                               {"GiB", 1 << 30},
                               {"GB", 1'000'000'000},
                               {"MiB", 1 << 20},
                               {"MB", 1'000'000},
                               {"KiB", 1 << 10},
                               {"kB", 1'000},
                               {"B", 1}};
constexpr int64_t kLargestQuantity = 36'525 * kDay;

std::optional<int64_t> parse_quantity(std::string_view text, std::span<const Unit> units) {
  if (text.empty() || !absl::ascii_isdigit(static_cast<unsigned char>(text[0]))) return std::nullopt;
  double number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (read.ec != std::errc()) return std::nullopt;
  for (const Unit& unit : units) {
    const double value = number * static_cast<double>(unit.factor);
    if (text.substr(static_cast<size_t>(read.ptr - text.data())) == unit.name &&
        value <= static_cast<double>(kLargestQuantity))
      return std::llround(value);
  }
  return std::nullopt;
}

std::string quantity_text(uint64_t value, std::span<const Unit> units) {
  RS_CHECK(value > 0, "zero means no limit");
  for (const Unit& unit : units)
    if (const auto factor = static_cast<uint64_t>(unit.factor); value % factor == 0)
      return absl::StrCat(value / factor, unit.name);
  return absl::StrCat(static_cast<double>(value) / kMillisecond, "ms");
}

std::string printable(std::string_view text) { return absl::CHexEscape(std::string(text.substr(0, 120))); }

// Consumes a text from the front. After the first mismatch ok() stays false.
class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}
  bool skip(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(char c) { ok_ &= skip(c); }
  bool at_digit() const { return !rest_.empty() && absl::ascii_isdigit(static_cast<unsigned char>(rest_[0])); }
  int number(int digits, int most) {
    int value = 0;
    for (; digits > 0 && at_digit(); --digits, rest_.remove_prefix(1)) value = value * 10 + (rest_[0] - '0');
    ok_ &= digits == 0 && value <= most;
    return value;
  }
  bool ok() const { return ok_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

int64_t scan_time_of_day(TimeScanner* in) {
  int64_t ns = in->number(2, 23) * kHour;
  in->expect(':');
  ns += in->number(2, 59) * kMinute;
  if (in->skip(':')) {
    ns += in->number(2, 60) * kSecond;
    if (in->skip('.')) {
      int64_t place = kSecond;
      do {
        place /= 10;
        ns += in->number(1, 9) * place;
      } while (in->at_digit());
    }
  }
  const bool east = in->skip('+');
  if (!east && !in->skip('-')) {
    in->skip('Z');
    return ns;
  }
  int64_t zone_ns = in->number(2, 23) * kHour;
  if (in->skip(':') || in->at_digit()) zone_ns += in->number(2, 59) * kMinute;
  return east ? ns - zone_ns : ns + zone_ns;
}
}  // namespace

std::optional<int64_t> Start::time_ns(int64_t now_wall_ns) const {
  if (kind == Kind::kTime) return ns;
  if (kind == Kind::kAgo) return std::max<int64_t>(now_wall_ns - ns, 0);
  return std::nullopt;
}

std::optional<int64_t> Start::owner_time_ns() const {
  return kind == Kind::kAgo ? -std::max<int64_t>(ns, 1) : time_ns(0);
}

uint64_t Start::offset_in(const Info& info) const {
  if (kind == Kind::kOldest) return info.range.first;
  return kind == Kind::kLatest ? info.range.end : info.offset_at_time;
}

StatusOr<Start> parse_start(std::string_view text) {
  if (text == "oldest") return Start{Start::Kind::kOldest};
  if (text == "latest") return Start{Start::Kind::kLatest};
  if (const std::optional<int64_t> time = parse_time_ns(text)) return Start{Start::Kind::kTime, *time};
  if (const std::optional<int64_t> ago = parse_duration_ns(text)) return Start{Start::Kind::kAgo, *ago};
  return make_error(ErrorId::kBadValue, absl::StrCat("\"", printable(text), "\" is not a position in a stream"),
                    {{"next", "write oldest, latest, a time such as 2026-01-31T12:00:00Z, or an age such as 10m"}});
}

std::optional<int64_t> parse_time_ns(std::string_view text) {
  TimeScanner in(text);
  const int year = in.number(4, 2199);
  in.expect('-');
  const auto month = static_cast<unsigned>(in.number(2, 12));
  in.expect('-');
  const auto day = static_cast<unsigned>(in.number(2, 31));
  const int64_t time_of_day_ns = in.skip('T') || in.skip(' ') ? scan_time_of_day(&in) : 0;
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month), std::chrono::day(day)};
  if (!in.ok() || year < 1970 || !date.ok()) return std::nullopt;
  return std::max<int64_t>(std::chrono::sys_days(date).time_since_epoch().count() * kDay + time_of_day_ns, 0);
}

std::optional<int64_t> parse_duration_ns(std::string_view text) { return parse_quantity(text, kDurationUnits); }

StatusOr<Retention> parse_retention(const std::vector<std::string>& limits) {
  RS_CHECK(!limits.empty(), "the caller applies the default");
  const ErrorDetails next = {{"next", "specify an age such as 7d, a size such as 10GB, one of each, or forever"}};
  Retention retention;
  if (limits.size() == 1 && limits[0] == "forever") return retention;
  for (const std::string& limit : limits) {
    const int64_t age_ns = parse_duration_ns(limit).value_or(0), bytes = parse_quantity(limit, kSizeUnits).value_or(0);
    if (limit == "forever" || (age_ns > 0 && retention.age_ns > 0) || (bytes > 0 && retention.bytes > 0))
      return make_error(ErrorId::kBadValue, absl::StrCat("the retention ", limit, " conflicts with another one"), next);
    if (age_ns == 0 && bytes == 0)
      return make_error(ErrorId::kBadValue, absl::StrCat("\"", printable(limit), "\" is not a valid retention"), next);
    retention.age_ns += age_ns;
    retention.bytes += static_cast<uint64_t>(bytes);
  }
  return retention;
}

std::string retention_text(const Retention& retention) {
  std::string text;
  if (retention.age_ns > 0) text = quantity_text(static_cast<uint64_t>(retention.age_ns), kDurationUnits);
  if (retention.bytes > 0) absl::StrAppend(&text, text.empty() ? "" : ", ", quantity_text(retention.bytes, kSizeUnits));
  return text.empty() ? "forever" : text;
}

Status check_stream_name(std::string_view name) {
  constexpr size_t kMaxNameBytes = 100;
  const auto is_alphanumeric = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)); };
  const auto is_allowed = [&](char c) { return is_alphanumeric(c) || c == '.' || c == '-' || c == '_'; };
  if (!name.empty() && name.size() <= kMaxNameBytes && is_alphanumeric(name[0]) &&
      std::ranges::all_of(name, is_allowed))
    return Ok();
  return make_error(ErrorId::kStreamName, absl::StrCat("\"", printable(name), "\" is not a valid stream name"),
                    {{"next", name.starts_with("stream:")
                                  ? "omit the prefix stream:, which is used only in pipelines"
                                  : "use 1 to 100 letters, digits, dots, dashes and underscores, starting with a "
                                    "letter or a digit"}});
}
}  // namespace rs::storage
