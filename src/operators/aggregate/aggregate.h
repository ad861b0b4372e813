// count, distinct, sum, avg, min, max and top.
#pragma once
#include <cstdint>
#include <memory>

#include "engine/aggregate.h"
#include "operators/option_fields.h"
#include "operators/verb.h"

namespace rs {
struct AggregateSpec {
  static constexpr StoredForm kForm = {.name = "aggregate", .tag = 8};
  static constexpr StoredForm kFormByValue = {.name = "aggregate",
                                              .version = 2};  // The same fields, and !former_values.
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops};
  enum class Fold { kCount, kDistinct, kSum, kAverage, kMin, kMax, kTop };
  Fold fold = Fold::kCount;
  FieldSpec key;       // ignored where the batch is keyed, and by kTop (which has no key)
  FieldSpec field;     // kSum, kAverage, kMin, kMax: the number
  uint64_t limit = 0;  // kTop: N
  // The released rules, which a replay of older epochs must follow: NA and NULL are refused instead of skipped, and so
  // is a line of JSON with NaN in it.
  bool former_values = true;

  StoredForm form() const {  // The oldest that has this meaning.
    const bool reads_number = fold != Fold::kCount && fold != Fold::kDistinct && fold != Fold::kTop;
    return !former_values && (reads_number || key.kind == FieldSpec::Kind::kJson) ? kFormByValue : kForm;
  }
  // All rows of a table have one key, so there is one task, and the result is the number alone.
  bool is_total() const { return key.kind == FieldSpec::Kind::kColumns && key.columns.empty(); }
  VerbFacts facts() const { return {.holds_rows = false, .folds_lines = true}; }
};
template <class Fields>
void fields_of(AggregateSpec& spec, Fields& f) {
  f(choice(spec.fold, AggregateSpec::Fold::kTop), spec.key, spec.field, spec.limit);
}

std::unique_ptr<Combiner> make_combiner(const AggregateSpec& spec);
// take_changed() of kDistinct yields only new keys. kTop never tracks changes.
std::unique_ptr<AggregateState> make_aggregate_state(const AggregateSpec& spec);
std::unique_ptr<StatefulOperator> make_aggregate_operator(const AggregateSpec& spec, const StatefulContext& context);
VerbPtr aggregate_verb(AggregateSpec spec);
}  // namespace rs
