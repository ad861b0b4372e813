#include "operators/window/filled_keys.h"

#include <algorithm>

#include "base/check.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/aggregate_table.h"
#include "rows/value/convert.h"

namespace rs::window {
namespace {
constexpr std::string_view kFillMark = "\xff\xff\xff\xff\x0f";  // A varint that is the number of no accumulator.

size_t columns_in(std::string_view parts) { return static_cast<size_t>(std::ranges::count(parts, '\t')); }

// The others pick or collect values that need not be numbers.
bool has_zero(const Aggregation& aggregation) {
  const AggregateFunction& function = aggregate_of(aggregation.kind);
  return !function.method.follows_order && !function.takes(AggregateArguments::Second::kOrder);
}

// Returns the zero that later stages can use in place of the typed value `last`. Times and texts have none.
rows::Value zero_like(std::string_view last) {
  rows::Arena arena;
  const rows::Value value = rows::read_typed(last, &arena).value_or(rows::Value());
  if (value.type == rows::Type::kDuration) return rows::Value::of_duration(0);
  return value.is_number() || value.type == rows::Type::kNull ? rows::Value::of_integer(0) : rows::Value();
}
}  // namespace

FilledKeys::FilledKeys(const TimedSpec& spec, Scratch* scratch)
    : stats_(std::get<StatsSpec>(spec.inner)), fill_(spec.timing.fill), queue_(spec, scratch) {
  RS_CHECK(fill_.is_on() && fill_.windows > 0, "there are windows to fill");
}

void FilledKeys::begin(std::string_view key, int64_t window, std::string_view row) {
  text_.assign(row).push_back('\t');
  if (fill_.kind != WindowFill::Kind::kPrevious) {
    size_t end = 0;
    for (size_t i = 0; i < stats_.keys.size(); ++i) end = text_.find('\t', end) + 1;
    text_.resize(end);
    for (size_t i = 0; fill_.kind == WindowFill::Kind::kZero && i < stats_.aggregations.size(); ++i) {
      const std::string_view last = row.substr(end, row.find('\t', end) - end);
      end += last.size() + 1;
      rows::put_typed(has_zero(stats_.aggregations[i]) ? zero_like(last) : rows::Value(), &text_);
      text_ += '\t';
    }
  }
  queue_.push({key, {window + 1, window + fill_.windows}, text_});
}

// Except with fill=null, only the aggregates that an update has added are missing from the entry.
std::string_view FilledKeys::take_row(const TimedEntry& front) {
  text_.assign(front.parts);
  for (size_t i = columns_in(front.parts) - stats_.keys.size(); i < stats_.aggregations.size(); ++i) {
    const bool is_zero = fill_.kind == WindowFill::Kind::kZero && has_zero(stats_.aggregations[i]);
    rows::put_typed(is_zero ? rows::Value::of_integer(0) : rows::Value(), &text_);
    text_ += '\t';
  }
  RS_CHECK(!text_.empty(), "a result has an aggregate");
  text_.pop_back();
  const auto [window, last] = front.interval;
  if (window < last) queue_.push({front.key, {window + 1, last}, front.parts});
  queue_.pop();
  return text_;
}

bool FilledKeys::is_marked(const TimedEntry& entry) { return entry.parts.starts_with(kFillMark); }

Status FilledKeys::restore(const TimedEntry& marked) {
  RS_CHECK(is_marked(marked), "it is not the entry of an open window");
  const std::string_view parts = marked.parts.substr(kFillMark.size());
  const size_t columns = columns_in(parts);
  if (columns < stats_.keys.size() || columns > stats_.keys.size() + stats_.aggregations.size())
    return aggregate::malformed_payload();
  queue_.push({marked.key, marked.interval, parts});
  return is_full() ? make_room() : Ok();
}

StatusOr<bool> FilledKeys::scan_step(const std::function<void(const TimedEntry&)>& visit) {
  return queue_.scan_step(&scan_, [&](const TimedEntry& entry) {
    visit({entry.key, entry.interval, text_.assign(kFillMark).append(entry.parts)});
  });
}
}  // namespace rs::window
