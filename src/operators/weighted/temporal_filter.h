// A `where` that compares a value with now(). In a live job, rows enter and leave its result as time passes.
#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "operators/descriptor.h"
#include "operators/planning/row_builder.h"
#include "operators/weighted/specs.h"

namespace rs::weighted {
// The first time at which a row passes, or the first at which it no longer does.
struct TimeLimit {
  rows::Slot slot = 0;  // A duration since 1970.
  bool is_end = false;
  bool is_after = false;  // The limit is one microsecond after that value.
  void list_slots(SlotList& f) const { f(slot); }
};

struct TemporalFilter {
  static constexpr StoredForm kForm = {.name = "temporal-filter"};
  static constexpr OperatorTraits kTraits = kWeightedTraits;
  KeyedRows input;
  std::vector<TimeLimit> limits = {};
  // The rest of the condition, such as an `or`, can change its value only at these times. Each is a duration since
  // 1970, or null.
  std::vector<rows::Slot> turns = {};
  // That rest is true where these are: before the earliest turn, and then at each of `turns`. It fails where they are
  // false, and otherwise they are null.
  std::vector<rows::Slot> truths = {};
  // While it fails, the row passes with a time of that interval as this value of its line, which is otherwise null. The
  // next program evaluates the condition for that time, and so has an error for as long as the interval lasts (R9).
  std::optional<uint32_t> failure_place = {};
  void list_slots(SlotList& f) const { f(input, limits, turns, truths); }
};

template <class Fields>
void fields_of(TimeLimit& limit, Fields& f) {
  f(limit.slot, limit.is_end, limit.is_after);
}
template <class Fields>
void fields_of(TemporalFilter& spec, Fields& f) {
  f(spec.input, spec.limits);
  f.tail(spec, &TemporalFilter::turns, &TemporalFilter::truths, &TemporalFilter::failure_place);
}

// Returns false for a text that is not a valid expression.
bool calls_now(const VerbCall& where);

// Both require calls_now(where). In the first, now() is the time of each epoch (E16); in the second, it is fixed.
StatusOr<VerbPtr> plan_temporal_filter(const VerbCall& where, RowBuilder* rows);
Status plan_filter_at(int64_t now_seconds, const VerbCall& where, RowBuilder* rows);
}  // namespace rs::weighted
