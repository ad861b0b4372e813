// `lookup ... reload=`: one DURABLE task adds the columns of the table's current version to each row
// (docs/internals/design/joins.md#lookups-that-reload).
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/runner.h"
#include "operators/descriptor.h"
#include "operators/join/lookup/lookup.h"
#include "rows/program/program.h"

namespace rs {
constexpr uint32_t kUnusedLookupColumn = UINT32_MAX;  // The position of a column that a later one has replaced.

struct ReloadingLookupSpec {
  static constexpr StoredForm kForm = {.name = "reloading-lookup"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .one_task = "lookup with reload=", .passes_rows = true};
  rows::Program program = {};
  std::vector<rows::Slot> keys = {};
  rows::Slot row = 0;                    // A typed line, with nulls in place of the table's columns.
  std::vector<uint32_t> positions = {};  // For each column of the table: the index of its value in that line.
  std::vector<std::string> words = {};   // Those of the stage, without a pin.
  LookupTable first = {};                // The version of the first start. It fixes the columns.
  void list_slots(SlotList& f) const { f(program, keys, row); }
  VerbFacts facts() const { return {.unrepeatable = kLooksUpPresentRows}; }
};
template <class Fields>
void fields_of(ReloadingLookupSpec& spec, Fields& f) {
  f(spec.program, spec.keys, spec.row, spec.positions, spec.words, spec.first, spec.first.schema);
}

// Finds the versions of one table. It belongs to the thread of a task, and never waits for another process.
class TableWatch {
 public:
  virtual ~TableWatch() = default;
  // Returns the rows of a complete and valid version that differs from `current`, in the form of LookupTable::rows.
  // Sets *wake to the time of the next call.
  virtual std::optional<std::string> poll(const std::string& current, io::Wake* wake) = 0;
  virtual bool has_looked() const = 0;  // The first check is over, whatever it has found.
};

// Without `watch`, as in a preview, the task keeps the version that it has.
VerbPtr reloading_lookup_verb(ReloadingLookupSpec spec, std::function<std::unique_ptr<TableWatch>()> watch = nullptr);
VerbDecoder reloading_lookup_decoder();
}  // namespace rs
