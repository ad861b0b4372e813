// The operator of a `pivot` whose columns come from the data. Its state is that of a `stats`
// (docs/internals/formats/payload.md).
#pragma once
#include <string>
#include <vector>

#include "operators/aggregate/stats/specs.h"
#include "operators/descriptor.h"

namespace rs {
// Emits one JSON object for each key, in the order of the keys. All objects have the same members in the same order.
struct PivotSpec {
  static constexpr StoredForm kForm = {.name = "pivot"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .needs_end = true, .one_task = "pivot"};
  StatsSpec cells = {};                     // It has one aggregation. Its last key is the name of a member, as kText.
  std::vector<std::string> key_names = {};  // Of its other keys.
  std::string column = {};                  // The column that holds the names, for messages.
  bool counts = false;                      // A cell without rows is 0 instead of null.
};
template <class Fields>
void fields_of(PivotSpec& spec, Fields& f) {
  f(spec.cells, spec.key_names, spec.column, spec.counts);
}

VerbPtr pivot_verb(PivotSpec spec);
VerbDecoder pivot_decoder();
}  // namespace rs
