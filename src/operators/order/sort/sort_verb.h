// The built-in operator of `sort COLUMNS`. The sending tasks compute the keys, and one DURABLE task orders the rows.
#pragma once
#include <vector>

#include "operators/aggregate/stats/specs.h"
#include "operators/descriptor.h"

namespace rs {
struct SortSpec {
  static constexpr StoredForm kForm = {.name = "sort"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .needs_end = true, .one_task = "sort"};
  rows::Program program = {};
  std::vector<RankColumn> keys = {};
  rows::Slot row = 0;  // The line to emit, as kText. Its bytes order the rows with equal keys.
  VerbFacts facts() const { return {.holds_rows = true}; }
};
template <class Fields>
void fields_of(SortSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.row);
}

VerbPtr sort_verb(SortSpec spec);
VerbDecoder sort_decoder();
}  // namespace rs
