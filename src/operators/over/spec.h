// The stored options of a `set` with window functions (docs/internals/design/time.md#window-functions).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operators/aggregate/stats/aggregate_table.h"
#include "operators/descriptor.h"
#include "operators/verb.h"
#include "rows/program/program.h"

namespace rs::over {
constexpr int64_t kMostOffset = 1'000'000'000'000'000'000;  // It can be added to any time or row number.

// An index into OverSpec::inputs.
using Input = std::optional<uint32_t>;

// One end of a frame. The numbers of all enumerators in this file are stored in plans, so new ones go to the end.
struct Bound {
  enum class Unit : uint8_t {
    kUnbounded,
    kRows,
    kGroups,  // Of peers, which are the rows with equal order keys.
    kNumber,  // The offset is added to the value of the only order key.
    kTime,    // The same, in microseconds.
  };
  Unit unit = Unit::kUnbounded;
  int64_t offset = 0;  // It is negative before the current row.
  uint8_t scale = 0;   // Of kNumber: how many digits of the offset follow the point.
  // Of kTime in months or local days: the time at which each row's bound lies. Its distance from the row differs from
  // `offset` by at most `margin`, so the bound of a later row may be an earlier one.
  Input limit = {};
  int64_t margin = 0;

  bool operator==(const Bound&) const = default;
  bool is_bounded() const { return unit != Unit::kUnbounded; }
  bool is_range() const { return unit >= Unit::kNumber; }
};

struct WindowCall {
  enum class Kind : uint8_t {
    kRowNumber,
    kRank,
    kDenseRank,
    kPercentRank,
    kCumeDist,
    kNtile,
    kFromStart,  // The n-th value of the frame. This kind and the later ones aggregate a frame.
    kFromEnd,
    kGreatest = UINT8_MAX,  // The numbers up to here are those of AggregateFunction::frame_kind.
  };
  Kind kind = Kind::kRowNumber;
  Input value = {};
  Input rank = {};      // Of arg_min and arg_max, which run as min and max: what they compare.
  Input fallback = {};  // Of lag and lead: the result if there is no such row.
  Input filter = {};
  // The n of kNtile, kFromStart and kFromEnd, the most values of a list, or a fraction in parts of Aggregation::kWhole.
  int64_t number = 1;
  bool skips_nulls = false, is_distinct = false;
  std::string separator = {};  // Of string_agg.
  Bound start = {}, end = {};

  bool operator==(const WindowCall&) const = default;
  bool has_aggregate() const { return kind >= Kind::kFromStart; }
  // It is null unless has_aggregate().
  const AggregateFunction* aggregate() const { return aggregate_of_frame(static_cast<uint8_t>(kind)); }
  bool is_quantile() const { return aggregate() != nullptr && aggregate()->gives(AggregateMethod::Result::kQuantile); }
  bool follows_order() const { return aggregate() == nullptr || aggregate()->method.follows_order; }
  bool needs_row_count() const { return kind >= Kind::kPercentRank && kind <= Kind::kNtile; }
};

struct OrderColumn {
  rows::Slot slot = 0;
  bool descending = false, nulls_first = false;
  void list_slots(SlotList& f) const { f(slot); }
};

struct TimeSlots {
  rows::Slot time = 0, partition = 0, sequence = 0;
  // The value from which the time was read, unless the user has said that it is a time. It must not be a small number.
  std::optional<rows::Slot> unconfirmed = {};
  void list_slots(SlotList& f) const { f(time, partition, sequence, unconfirmed); }
};

struct OverSpec {
  static constexpr StoredForm kForm = {.name = "over"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  enum class Mode : uint8_t {
    kSorted,     // The rows are sorted when the input has ended.
    kEachEpoch,  // The key has a bound of a window, so all rows of a key come in one epoch, and are sorted then.
    kArrival,    // The rows are taken in the order of the input.
    kEventTime,  // The rows are taken in the order of time, when the watermark has passed them.
  };
  Mode mode = Mode::kSorted;
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  std::vector<OrderColumn> order = {};
  bool ties_follow_input = true;  // Otherwise peers are ordered by their content.
  std::optional<TimeSlots> time = {};
  std::vector<rows::Slot> inputs = {};
  Input range = {};  // The value to which the offsets of kNumber and kTime are added.
  std::vector<WindowCall> calls = {};
  // A typed line with an empty cell for each call. Those are its last cells but for `trailing_cells`.
  rows::Slot row = 0;
  uint32_t trailing_cells = 0;
  Input held_time = {};  // The event time, if rows wait for further rows and the watermark must wait for them (T7).

  bool sorts() const { return mode <= Mode::kEachEpoch; }
  void list_slots(SlotList& f) const { f(program, keys, inputs, order, row, time); }
  VerbFacts facts() const { return {.holds_rows = true}; }
};

bool is_valid(const OverSpec& spec);

// The most that the watermark must be ahead of a row's time for its results, or nothing if they wait for further rows.
std::optional<int64_t> wait_micros(const OverSpec& spec);
// For how long a row can affect the results of later rows, or nothing if time does not limit that.
std::optional<int64_t> reach_micros(const OverSpec& spec);
std::string describe_state(const OverSpec& spec);  // For --plan.

template <class Fields>
void fields_of(Bound& bound, Fields& f) {
  enum Layout : uint8_t { kWithLimit = 5 };  // The lower numbers are the units.
  auto layout = bound.limit ? kWithLimit : static_cast<Layout>(bound.unit);
  f(choice(layout, kWithLimit), bound.offset, bound.scale);
  bound.unit = layout == kWithLimit ? Bound::Unit::kTime : static_cast<Bound::Unit>(layout);
  if (layout == kWithLimit) f(bound.limit, bound.margin);
}
template <class Fields>
void fields_of(WindowCall& call, Fields& f) {
  f(choice(call.kind, WindowCall::Kind::kGreatest), call.value, call.rank, call.fallback, call.filter, call.number,
    call.skips_nulls, call.is_distinct, call.separator, call.start, call.end);
}
template <class Fields>
void fields_of(OrderColumn& column, Fields& f) {
  f(column.slot, column.descending, column.nulls_first);
}
template <class Fields>
void fields_of(TimeSlots& slots, Fields& f) {
  f(slots.time, slots.partition, slots.sequence, slots.unconfirmed);
}
template <class Fields>
void fields_of(OverSpec& spec, Fields& f) {
  enum Layout : uint8_t { kWithHeldTime = 4 };  // The lower numbers are the modes.
  auto layout = spec.held_time ? kWithHeldTime : static_cast<Layout>(spec.mode);
  f(choice(layout, kWithHeldTime), spec.program, spec.keys, spec.order, spec.ties_follow_input, spec.time, spec.inputs,
    spec.range, spec.calls, spec.row, spec.trailing_cells);
  spec.mode = layout == kWithHeldTime ? OverSpec::Mode::kEventTime : static_cast<OverSpec::Mode>(layout);
  if (layout == kWithHeldTime) f(spec.held_time);
}
}  // namespace rs::over
