#include "cli/values.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <span>

#include "base/check.h"
#include "base/error.h"
#include "io/local_path.h"
#include "io/path.h"
#include "plan/stored/identity.h"

namespace rs {
namespace {
struct Unit {
  std::string_view name;
  double factor;
};
constexpr Unit kRateUnits[] = {{"/s", 1}, {"k/s", 1e3}, {"M/s", 1e6}, {"G/s", 1e9}};
constexpr Unit kTimeUnits[] = {{"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"h", 3600e3}};
constexpr Unit kPeriodUnits[] = {{"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"h", 3600e3}, {"d", 86400e3}};
constexpr Unit kSizeUnits[] = {{"B", 1},           {"kB", 1e3},           {"MB", 1e6},
                               {"GB", 1e9},        {"TB", 1e12},          {"KiB", 1024.0},
                               {"MiB", 1048576.0}, {"GiB", 1073741824.0}, {"TiB", 1099511627776.0}};

struct Quantity {
  const char* option;
  const char* kind;
  const char* examples;
  std::span<const Unit> units;
  double least, most;  // in the units' base
};
constexpr Quantity kRate = {"--rate", "a rate", "10/s, 100k/s, 1M/s", kRateUnits, 1e-3, 1e12};
constexpr Quantity kTime = {"--grace", "a time", "250ms, 10s, 2m", kTimeUnits, 0, 1e9};
constexpr Quantity kPeriod = {"", "a time", "30s, 10m, 12h, 7d", kPeriodUnits, 0, 3650 * 86400e3};
constexpr Quantity kSize = {"", "a size", "64MiB, 4GiB, 500MB", kSizeUnits, 1, 1e18};

Status unreadable(const Quantity& quantity, std::string_view text, std::string_view why) {
  const std::string message = std::string(quantity.option) + " " + std::string(text) + ": " + std::string(why);
  return make_error(ErrorId::kBadValue, message,
                    {{"next", "write " + std::string(quantity.kind) + " like " + quantity.examples}});
}

StatusOr<double> parse_quantity(const Quantity& quantity, std::string_view text) {
  double number = 0;
  const bool starts = !text.empty() && text[0] >= '0' && text[0] <= '9';
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (!starts || read.ec != std::errc()) return unreadable(quantity, text, "expected a number");
  const std::string_view unit = text.substr(static_cast<size_t>(read.ptr - text.data()));
  if (unit.empty()) return unreadable(quantity, text, "the unit is missing");
  const auto row =
      std::find_if(quantity.units.begin(), quantity.units.end(), [&](const Unit& u) { return u.name == unit; });
  if (row == quantity.units.end()) return unreadable(quantity, text, "unknown unit " + std::string(unit));
  const double value = number * row->factor;
  if (!(value >= quantity.least && value <= quantity.most)) return unreadable(quantity, text, "out of range");
  RS_CHECK(std::isfinite(value), "bounds are finite");
  return value;
}
}  // namespace

StatusOr<double> parse_rate(std::string_view text) { return parse_quantity(kRate, text); }

StatusOr<int64_t> parse_duration_ms(std::string_view text) {
  RS_ASSIGN_OR_RETURN(value, parse_quantity(kTime, text));
  return std::llround(value);
}

StatusOr<uint64_t> parse_period_ms(std::string_view text, const char* option) {
  Quantity period = kPeriod;
  period.option = option;
  RS_ASSIGN_OR_RETURN(value, parse_quantity(period, text));
  RS_CHECK(value >= 0, "a period is not negative");
  return static_cast<uint64_t>(std::llround(value));
}

StatusOr<uint64_t> parse_size(std::string_view text, const char* option) {
  Quantity size = kSize;
  size.option = option;
  RS_ASSIGN_OR_RETURN(value, parse_quantity(size, text));
  return static_cast<uint64_t>(value);
}

StatusOr<std::string> state_root(const Console& console) {
  const std::string base = console.environment("XDG_STATE_HOME").value_or("");
  RS_RETURN_IF_ERROR(io::check_local_path("XDG_STATE_HOME", base));
  if (base.starts_with('/'))
    return io::absolute_path(base + "/rainstorm", "/");  // the XDG rule: a relative one is ignored
  const std::string home = console.environment("HOME").value_or("");
  if (home.starts_with('/')) return io::absolute_path(home + "/.local/state/rainstorm", "/");
  return make_error(ErrorId::kUsage, "cannot locate named states: neither XDG_STATE_HOME nor HOME is an absolute path",
                    {{"next", "set HOME, or specify a directory: --state ./NAME"}});
}

StatusOr<std::string> state_folder(const Console& console, std::string_view name) {
  if (name.empty() || name == "." || name == "..")
    return make_error(ErrorId::kBadValue, "--state requires a name or a directory",
                      {{"next", "use --state NAME or --state ./DIR"}});
  if (name.find('/') != std::string_view::npos) return io::absolute_path(name, console.working_directory);
  RS_ASSIGN_OR_RETURN(root, state_root(console));
  return root + "/" + std::string(name);
}
}  // namespace rs
