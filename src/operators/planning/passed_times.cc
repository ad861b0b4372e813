#include "operators/planning/passed_times.h"

#include <utility>

#include "base/check.h"
#include "base/rules.h"
#include "operators/planning/event_time.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
bool is_time_cast(const rows::Node& node) { return node.kind == rows::Node::Kind::kCall && node.text == "cast_time"; }

const rows::Node& without_time_casts(const rows::Expression& in, const rows::Node& node) {
  return is_time_cast(node) ? without_time_casts(in, in.nodes[node.arguments.at(0)]) : node;
}

// Returns the slot of which this one is only a cast, or else the slot itself.
rows::Slot origin_of_time(rows::Slot slot, const RowBuilder& rows) {
  const rows::Expression* const value = rows.expression_in(slot);
  if (value == nullptr) return slot;
  const rows::Node& inner = without_time_casts(*value, value->nodes.back());
  return inner.kind == rows::Node::Kind::kColumn ? origin_of_time(inner.slot, rows) : slot;
}

// Returns what the node adds to its first argument, if that is a constant duration.
std::optional<int64_t> constant_move(const rows::Expression& in, const rows::Node& node) {
  if (node.kind != rows::Node::Kind::kCall || (node.text != "+" && node.text != "-") || node.arguments.size() != 2)
    return std::nullopt;
  const rows::Node& second = in.nodes[node.arguments[1]];
  if (second.kind != rows::Node::Kind::kConstant) return std::nullopt;
  rows::Arena arena;
  const rows::Value span = rows::read_typed(second.text, &arena).value_or(rows::Value());
  if (span.type != rows::Type::kDuration || span.integer < -kMaxSpanMicros || span.integer > kMaxSpanMicros)
    return std::nullopt;
  return node.text == "+" ? span.integer : -span.integer;
}
}  // namespace

uint32_t copy_subtree(const rows::Expression& from, uint32_t root, rows::Expression* to) {
  RS_CHECK(root < from.nodes.size() && to != &from, "a node is copied to another expression");
  rows::Node node = from.nodes[root];
  for (uint32_t& argument : node.arguments) argument = copy_subtree(from, argument, to);
  to->nodes.push_back(std::move(node));
  return static_cast<uint32_t>(to->nodes.size() - 1);
}

std::optional<int64_t> lag_of_time(rows::Slot time, const RowBuilder& rows) {
  const std::optional<int64_t> own = rows.lag_of(time);
  return own || !rows.rules->holds_watermarks ? own : rows.lag_of(origin_of_time(time, rows));
}

MovedTime without_constant_move(const RowColumn& time, RowBuilder* rows) {
  const rows::Expression* const value = rows->expression_in(time.slot);
  const std::optional<int64_t> micros = value != nullptr ? constant_move(*value, value->nodes.back()) : std::nullopt;
  if (!micros) return {time};
  rows::Expression first;
  copy_subtree(*value, value->nodes.back().arguments[0], &first);
  const rows::Node& inner = without_time_casts(first, first.nodes.back());
  RowColumn base{.name = inner.kind == rows::Node::Kind::kColumn ? inner.text : time.name};
  if (is_time_cast(first.nodes.back())) base.type = rows::Type::kTime;
  base.slot = rows->compute(std::move(first));
  return {std::move(base), *micros};
}

std::vector<PassedTime> passed_times(rows::Slot time, const RowBuilder& rows) {
  RS_CHECK(time < rows.slots(), "the time is a value of the current program");
  std::vector<PassedTime> times;
  if (!rows.rules->holds_watermarks) return times;
  const rows::Slot origin = origin_of_time(time, rows);
  const std::optional<int64_t> followed = lag_of_time(time, rows);
  for (const RowColumn& column : rows.columns()) {
    const bool is_followed = origin_of_time(column.slot, rows) == origin;
    const std::optional<int64_t> lag = lag_of_time(column.slot, rows);
    // A pause advances only as far as the followed time needs (T5), which is too little for the end of its window.
    if (is_followed || (followed && lag && (*followed >= 0 || *lag < 0))) times.push_back({column.name, is_followed});
  }
  return times;
}

void mark_passed_times(const std::vector<PassedTime>& times, int64_t lag, const std::string& prefix, RowBuilder* rows) {
  RS_CHECK(lag >= kAmongTimes, "a lag is a span of time, or one of the two constants");
  for (const PassedTime& time : times)
    if (const StatusOr<RowColumn> column = rows->find(prefix + time.name); column.ok())
      rows->set_lag(column->slot, time.is_followed ? lag : kAmongTimes);
}
}  // namespace rs
