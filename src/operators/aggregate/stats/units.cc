#include "operators/aggregate/stats/units.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"

namespace rs::stats {
namespace {
constexpr uint8_t kDurationUnit = 1;
// Their codes follow that of durations, so new ones go to the end.
constexpr std::string_view kKnownUnits[] = {
    "$",   "\u20ac", "\u00a3", "\u00a5", "\u20b9", "\u20a9", "\u20bd", "CHF", "%",       "B",
    "mg",  "g",      "kg",     "t",      "lb",     "oz",     "mm",     "cm",  "km",      "in",
    "ft",  "mi",     "ml",     "cl",     "dl",     "l",      "W",      "kW",  "MW",      "Wh",
    "kWh", "MWh",    "Hz",     "kHz",    "MHz",    "GHz",    "km/h",   "mph", "\u00b0C", "\u00b0F"};
constexpr std::pair<std::string_view, std::string_view> kSynonyms[] = {
    {"USD", "$"}, {"EUR", "\u20ac"}, {"GBP", "\u00a3"}, {"lbs", "lb"}, {"L", "l"}};

// Most numbers, times and addresses need not be read.
bool surely_lacks_unit(std::string_view text) {
  return text.empty() || (absl::ascii_isdigit(text.front()) &&
                          (absl::ascii_isdigit(text.back()) || (text.size() > 10 && text[4] == '-')));
}
}  // namespace

uint8_t unit_code(const rows::Value& value) {
  using enum rows::Reading::Kind;
  const bool is_text = value.type == rows::Type::kText || value.type == rows::Type::kCell;
  if (is_text ? surely_lacks_unit(value.text()) : value.type != rows::Type::kDuration) return kNoUnit;
  const rows::Reading reading = rows::read_value(value);
  if (reading.kind == kWord) return kAmongWords;
  if (reading.kind == kDuration) return reading.value.integer != 0 ? kDurationUnit : kNoUnit;
  if (reading.kind != kNumber || rows::to_double(reading.value) == 0) return kNoUnit;
  // A seat such as 12B is no number of bytes.
  if (is_text && value.text().ends_with('B') && absl::ascii_isdigit(value.text()[value.text().size() - 2]))
    return kNoUnit;
  const auto* const synonym = std::ranges::find(kSynonyms, reading.unit, [](const auto& pair) { return pair.first; });
  const auto* const unit =
      std::ranges::find(kKnownUnits, synonym != std::end(kSynonyms) ? synonym->second : reading.unit);
  return unit == std::end(kKnownUnits) ? kNoUnit : static_cast<uint8_t>(kDurationUnit + 1 + (unit - kKnownUnits));
}

uint8_t united_units(uint8_t first, uint8_t second) {
  const bool differ = first != kNoUnit && second != kNoUnit && first != second;
  return std::max({first, second, differ ? kSeveralUnits : kNoUnit});
}

bool needs_one_unit(const StatsSpec& spec, const Aggregation& aggregation) {
  using enum Aggregation::Kind;
  const bool has_order = aggregation.kind == kArgMin || aggregation.kind == kArgMax;
  if (!has_order && aggregation.kind != kMin && aggregation.kind != kMax) return false;
  return std::ranges::any_of(spec.program.steps, [&](const rows::Step& step) {
    const auto* const compute = std::get_if<rows::Compute>(&step);
    if (compute == nullptr || compute->slot != (has_order ? aggregation.order : aggregation.argument)) return false;
    const rows::Node& root = compute->value.nodes.back();
    return root.kind == rows::Node::Kind::kCall && (root.text == kSortableInOneUnit || root.text == kOrderedInOneUnit);
  });
}
}  // namespace rs::stats
