// An aggregate, `top` or `dedup` whose groups are divided or ended by time.
#pragma once
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "operators/aggregate/stats/specs.h"
#include "operators/planning/time_use.h"
#include "rows/time/windows.h"

namespace rs {
// It decides what the state means, so an update must not change it.
struct Timing {
  // The numbers are stored in plans.
  enum class Kind : uint8_t {
    kFixed,
    kSessions,
    kInherited,  // The rows are results of fixed windows, and each of those is processed by itself.
    kExpiry,
    kRows,  // Each window has the same number of rows of its key.
  };
  static constexpr int64_t kMostRows = 1'000'000;
  Kind kind = Kind::kFixed;
  rows::FixedWindows windows = {};  // Of kFixed.
  int64_t span_micros = 0;          // The gap of kSessions, or how long kExpiry keeps a key without rows.
  WindowFill fill = {};             // Of kFixed with aggregates. It is stored after the flags of TimedSpec.
  int64_t row_count = 0;            // Of kRows.
  bool operator==(const Timing&) const = default;

  bool adds_bounds() const { return kind == Kind::kFixed || kind == Kind::kSessions || kind == Kind::kRows; }
};

// If Timing::adds_bounds(), each line of the inner verb gets the start and the end of its window as typed values. They
// precede the columns of `stats`, and follow the row of `top` and `dedup`.
struct TimedSpec {
  static constexpr StoredForm kForm = {.name = "timed"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  std::variant<StatsSpec, TopSpec, DedupSpec> inner;
  Timing timing = {};
  // The event time, or for kInherited a bound of the window. Without it, a row has the time of its epoch (E16).
  std::optional<rows::Slot> time = {};
  std::vector<rows::Slot> order = {};  // Of `dedup` and kRows in event time: see stats::place_of().
  bool row_is_record = false;          // The row is not a typed line, so it becomes the first value of one.
  bool emits_early = false;  // Each epoch also emits the open windows that it has changed. See why_not_early().

  const rows::Program& program() const;
  const std::vector<rows::Slot>& keys() const;
  void list_slots(SlotList& f) const;
  VerbFacts facts() const;
};

// Returns the reason why the verb can emit only closed windows, or null if `emits_early` may be set.
const char* why_not_early(const TimedSpec& spec);
VerbPtr timed_verb(TimedSpec spec);
VerbDecoder timed_decoder();

template <class Fields>
void fields_of(Timing& timing, Fields& f) {
  f(choice(timing.kind, Timing::Kind::kRows), timing.windows, timing.span_micros);
  if (timing.kind == Timing::Kind::kRows) f(timing.row_count);
}
// Version 1 has only the first of the flags.
template <class Fields>
void fields_of(TimedSpec& spec, Fields& f) {
  enum Flags : uint8_t { kRecord = 1, kEarly = 2, kFilled = 4, kAll = 7 };
  WindowFill& fill = spec.timing.fill;
  auto flags = static_cast<Flags>((spec.row_is_record ? kRecord : 0) | (spec.emits_early ? kEarly : 0) |
                                  (fill.is_on() ? kFilled : 0));
  f(spec.inner, spec.timing, spec.time, spec.order, choice(flags, kAll));
  spec.row_is_record = (flags & kRecord) != 0;
  spec.emits_early = (flags & kEarly) != 0;
  if ((flags & kFilled) != 0) f(choice(fill.kind, WindowFill::Kind::kPrevious), fill.windows);
}
}  // namespace rs
