// The verb `recurse`, to which WITH RECURSIVE is compiled
// (docs/internals/design/sql.md#the-clock-random-values-and-recursion). One task collects all rows as `sort` does, and
// computes the rounds when its input has ended.
#pragma once
#include <cstdint>
#include <vector>

#include "operators/descriptor.h"
#include "operators/order/sort/sort_verb.h"

namespace rs {
// The slots of the expressions count from 1: first the columns of a round, and then those of the table.
struct RecurseSpec {
  static constexpr StoredForm kForm = {.name = "recurse"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .needs_end = true, .one_task = "recurse"};

  SortSpec input = {};  // Its rows are typed lines: true for a start row, and then the value of each slot.
  uint32_t slots = 0;
  std::vector<rows::Expression> values = {};  // One for each column of the next round.
  std::vector<rows::Expression> conditions = {};
  std::vector<rows::Expression> round_keys = {},
                                table_keys = {};  // Only rows whose keys have the same text are paired.
  bool has_table = false, is_distinct = false;
  uint64_t most_rounds = 10'000;  // After that of the start rows.
  // The first condition then belongs to the join. A row that meets it in no pair is paired with nulls instead.
  bool is_left_join = false;
};
template <class Fields>
void fields_of(RecurseSpec& spec, Fields& f) {
  f(spec.input, spec.slots, spec.values, spec.conditions, spec.round_keys, spec.table_keys, spec.has_table,
    spec.is_distinct, spec.most_rounds);
  f.tail(spec, &RecurseSpec::is_left_join);
}

VerbPtr recurse_verb(RecurseSpec spec);
VerbDecoder recurse_decoder();
}  // namespace rs
