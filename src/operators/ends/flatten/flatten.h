// Writes JSON records as CSV with a column for every path that any of them has. The header is known only when the input
// has ended, so one DURABLE task holds all records until then (docs/internals/formats/payload.md). It is not a stage of
// the job.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "operators/descriptor.h"

namespace rs {
constexpr size_t kMaxFlatColumns = 10'000;

// Takes lines that each hold one object, and emits the header and then the rows, in the order of the input.
struct FlattenSpec {
  static constexpr StoredForm kForm = {.name = "flatten"};
  static constexpr OperatorTraits kTraits = {.stateful = true, .keys = KeyEffect::kDrops, .one_task = "csv:"};
  std::vector<std::string> first_paths = {};  // These come first, even if no record has them.
  char separator = ',';
  bool guards_formulas = true;
  VerbFacts facts() const { return {.writes_header = true}; }
};
template <class Fields>
void fields_of(FlattenSpec& spec, Fields& f) {
  f(spec.first_paths, spec.separator, spec.guards_formulas);
}

VerbPtr flatten_verb(FlattenSpec spec);
VerbPtr end_rows_verb();  // Must follow it. It passes the rows on, and lets their cells have line feeds again.
}  // namespace rs
