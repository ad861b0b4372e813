// The options of stats, top and dedup. Each verb has a program that its combiner runs, and names slots of that program.
#pragma once
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "operators/descriptor.h"
#include "operators/verb.h"
#include "rows/program/program.h"

namespace rs {
struct Aggregation {
  // Each has a row in aggregate_table.cc. The numbers are stored in plans, so new kinds go to the end.
  enum class Kind : uint8_t {
    kCountRows,  // It has no argument.
    kCount,
    kCountIf,
    kSum,
    kAverage,
    kDecimalAverage,  // Of the verb `avg`: a decimal with up to six more digits than its input.
    kMin,
    kMax,
    kStddev,
    kPopulationStddev,
    kVariance,
    kPopulationVariance,
    kCountDistinct,
    kApproxDistinct,
    kQuantile,
    kContinuousQuantile,  // Interpolates between two values, as a median does.
    kArgMin,
    kArgMax,
    kFirst,
    kLast,
    kList,
    kJoinedText,  // Of string_agg().
    // These keep all values. They give the one just below or above a fraction of them, or the first that reaches it.
    kValueBelow,
    kValueAbove,
    kValueReaching,
    // The central moments of a population. The covariance takes an array of two numbers.
    kCovariance,
    kThirdMoment,
    kFourthMoment,
  };
  static constexpr Kind kNewestKind = Kind::kFourthMoment;
  static constexpr uint32_t kWhole = 1'000'000'000;
  static constexpr uint32_t kDefaultValues = 1000, kMostValues = 10'000;

  Kind kind = Kind::kCountRows;
  // Null is skipped. So is a value of the wrong type, which the program must have converted or refused.
  rows::Slot argument = 0;
  rows::Slot order = 0;   // Of kArgMin and kArgMax, and with `is_distinct`.
  uint32_t fraction = 0;  // Of a quantile, in parts of kWhole.
  // Of the rows with the same text in `order`, only one counts. Only the aggregate of weighted rows has this.
  bool is_distinct = false;

  // Only the kinds that follow the order have the remaining fields.
  std::vector<rows::Slot> place = {};  // In event time: the row's time, partition and sequence number.
  uint32_t limit = 1;                  // It keeps at most so many values.
  std::string separator = {};          // Of kJoinedText.

  bool is_exact_quantile() const { return kind >= Kind::kValueBelow && kind <= Kind::kValueReaching; }
  bool follows_order() const;
  bool is_valid() const;
  void list_slots(SlotList& f) const;
};

// Emits one line of InputFormat::Kind::kTyped for each key: the key's columns, and then one for each aggregation.
struct StatsSpec {
  static constexpr StoredForm kForm = {.name = "stats"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  std::vector<Aggregation> aggregations = {};  // Without any, it emits each key once, on live input too.
  // The rules of count, sum, avg, min, max and distinct: a null key equals the empty text, and a row whose argument is
  // null is left out and counted as a missing number. Empty input has a result only if the aggregation is kCountRows.
  bool simple_verb = false;
  // Its combiner is flushed when it has many groups, which it lists in the order of their first rows. Its results are
  // packed (rows/vector/packed.h). Only an aggregate without windows that emits final values has this.
  bool is_bounded = false;

  bool has_exact_quantile() const { return std::ranges::any_of(aggregations, &Aggregation::is_exact_quantile); }
  bool follows_order() const { return std::ranges::any_of(aggregations, &Aggregation::follows_order); }
  void list_slots(SlotList& f) const { f(program, keys, aggregations); }
  VerbFacts facts() const { return {.aggregates = this}; }
};

struct RankColumn {
  rows::Slot slot = 0;
  bool ascending = false;
  void list_slots(SlotList& f) const { f(slot); }
};

// Emits the `limit` first rows of each key in the order of `ranks`, with nulls last.
struct TopSpec {
  static constexpr StoredForm kForm = {.name = "top"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops, .needs_end = true};
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  std::vector<RankColumn> ranks = {};
  // Rows of equal rank are ordered by the bytes of this text, and then by those of `row`.
  rows::Slot tie_breaker = 0;
  rows::Slot row = 0;  // The line to emit, as kText.
  uint64_t limit = 0;
  bool with_ties = false;  // It also emits the rows that rank as the last one does.
  void list_slots(SlotList& f) const { f(program, keys, ranks, tie_breaker, row); }
  VerbFacts facts() const { return {.holds_rows = true, .ranking = this}; }
};

// Emits the first or last row of each key, in the order of the input.
struct DedupSpec {
  static constexpr StoredForm kForm = {.name = "dedup"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  rows::Slot row = 0;  // The line to emit, as kText.
  bool keep_last = false;
  void list_slots(SlotList& f) const { f(program, keys, row); }
  VerbFacts facts() const { return {.holds_rows = keep_last}; }
};

// A verb must outlive the combiners, states and operators that it makes.
VerbPtr stats_verb(StatsSpec spec);
VerbPtr top_verb(TopSpec spec);
VerbPtr dedup_verb(DedupSpec spec);

VerbDecoder stats_decoder();
VerbDecoder top_decoder();
VerbDecoder dedup_decoder();

template <class Fields>
void fields_of(Aggregation& aggregation, Fields& f) {
  constexpr uint32_t kDistinctBit = uint32_t{1} << 31;  // No fraction has it.
  uint32_t fraction = aggregation.fraction | (aggregation.is_distinct ? kDistinctBit : 0);
  f(choice(aggregation.kind, Aggregation::kNewestKind), aggregation.argument, aggregation.order, fraction);
  aggregation.fraction = fraction & ~kDistinctBit;
  aggregation.is_distinct = (fraction & kDistinctBit) != 0;
  if (aggregation.follows_order()) f(aggregation.place, aggregation.limit, aggregation.separator);
}
template <class Fields>
void fields_of(StatsSpec& spec, Fields& f) {
  enum Flags : uint8_t { kSimple = 1, kBounded = 2, kBoth = 3 };
  auto flags = static_cast<Flags>((spec.simple_verb ? kSimple : 0) | (spec.is_bounded ? kBounded : 0));
  f(spec.program, spec.keys, spec.aggregations, choice(flags, kBoth));
  spec.simple_verb = (flags & kSimple) != 0;
  spec.is_bounded = (flags & kBounded) != 0;
}
template <class Fields>
void fields_of(RankColumn& column, Fields& f) {
  f(column.slot, column.ascending);
}
template <class Fields>
void fields_of(TopSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.ranks, spec.tie_breaker, spec.row, spec.limit, spec.with_ties);
}
template <class Fields>
void fields_of(DedupSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.row, spec.keep_last);
}
}  // namespace rs
