// The verb `limit`. One DURABLE task counts the rows in the order of the input (docs/internals/formats/payload.md).
#pragma once
#include <cstdint>

#include "operators/descriptor.h"
#include "rows/program/program.h"

namespace rs {
// Emits the rows whose numbers, counted from 0, are at least `begin` and less than `end`.
struct LimitSpec {
  static constexpr StoredForm kForm = {.name = "limit"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .one_task = "limit", .passes_rows = true};
  static constexpr uint64_t kNoEnd = UINT64_MAX;
  rows::Program program = {};
  rows::Slot row = 0;  // The line to emit, as kText.
  uint64_t begin = 0, end = 0;
  VerbFacts facts() const { return {.can_complete = end != kNoEnd}; }
};
template <class Fields>
void fields_of(LimitSpec& spec, Fields& f) {
  f(spec.program, spec.row, spec.begin, spec.end);
}

VerbPtr limit_verb(LimitSpec spec);
VerbDecoder limit_decoder();
}  // namespace rs
