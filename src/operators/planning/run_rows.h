// Nobody types these two verbs: the planner puts them where rows become lines again, and where they get their keys
// back.
#pragma once
#include <optional>
#include <vector>

#include "operators/descriptor.h"
#include "rows/program/program.h"

namespace rs {
// Runs a program and emits one line for each of its rows.
struct RunRows {
  static constexpr StoredForm kForm = {.name = "run-rows"};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops};
  rows::Program program = {};
  rows::Slot line = rows::kLineSlot;
  // Without a key, a program that only selects input lines leaves them the keys that they came with.
  std::optional<rows::Slot> key = {};
  void list_slots(SlotList& f) const { f(program, line, key); }
  VerbFacts facts() const { return {.line = line, .key = key}; }
};
template <class Fields>
void fields_of(RunRows& run, Fields& f) {
  f(run.program, run.line, run.key);
}
VerbPtr run_rows_verb(RunRows run);

// Turns each keyed line into its key, which is a list of typed values, followed by the line as one more typed value.
VerbPtr keys_into_lines_verb();

std::vector<VerbDecoder> run_rows_decoders();
}  // namespace rs
