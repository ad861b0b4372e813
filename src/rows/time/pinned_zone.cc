#include "rows/time/pinned_zone.h"

#include <algorithm>
#include <string>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "rows/value/typed.h"

namespace rs::rows {
namespace {
// A day is left out at each end of the years 1970 to 2099, so that the range holds for wall times too.
constexpr int64_t kFirstPinnedSecond = 86'400, kLastPinnedSecond = 4'102'358'400;

bool takes_zone(const Node& node) {
  return node.kind == Node::Kind::kCall && (node.text == "timezone" || node.text == "to_utc" ||
                                            node.text == "postgres_text" || node.text == "postgres_json");
}

template <class Start>
std::optional<int32_t> offset_since(const Zone& zone, int64_t seconds, const Start& start_of) {
  if (seconds < kFirstPinnedSecond || seconds > kLastPinnedSecond) return std::nullopt;
  const auto next = std::ranges::upper_bound(zone.changes, seconds, {}, start_of);
  return next == zone.changes.begin() ? zone.first_offset_seconds : std::prev(next)->offset_seconds;
}
}  // namespace

void pin_zones(Expression* expression) {
  for (const Node& call : expression->nodes) {
    if (!takes_zone(call)) continue;
    RS_CHECK(call.arguments.size() >= 2, "the call has been bound");
    Node& name = expression->nodes[call.arguments[0]];
    Arena arena;
    const std::optional<Value> value =
        name.kind == Node::Kind::kConstant ? read_typed(name.text, &arena) : std::nullopt;
    if (!value || value->type != Type::kText) continue;
    const StatusOr<Zone> zone = load_zone(value->text());
    if (!zone.ok()) continue;  // It is pinned already.
    const std::string pinned =
        std::string(value->text()) + kPinnedZoneSign + absl::BytesToHexString(write_fields(*zone));
    name.text = constant_expression(Value::of_text(pinned)).nodes.front().text;
  }
}

void add_pinned_zones(const Expression& expression, std::set<std::string>* zones) {
  for (const Node& call : expression.nodes) {
    if (call.kind == Node::Kind::kCall && call.text == "window_bound")
      zones->insert(expression.nodes.at(call.arguments.at(1)).text);
    if (!takes_zone(call)) continue;
    const std::string& zone = expression.nodes.at(call.arguments.at(0)).text;
    if (zone.find(kPinnedZoneSign) != std::string::npos) zones->insert(zone);
  }
}

std::optional<Zone> read_pinned_zone(std::string_view text) {
  Zone zone;
  const bool is_hex = text.size() % 2 == 0 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
  if (is_hex && read_fields(absl::HexStringToBytes(std::string(text)), &zone) && zone.is_valid()) return zone;
  return std::nullopt;
}

std::optional<int32_t> offset_at_time(const Zone& zone, int64_t seconds) {
  return offset_since(zone, seconds, &ZoneChange::at_seconds);
}

std::optional<int32_t> offset_at_wall_time(const Zone& zone, int64_t wall_seconds) {
  return offset_since(zone, wall_seconds, [](const ZoneChange& each) { return each.at_seconds + each.offset_seconds; });
}
}  // namespace rs::rows
