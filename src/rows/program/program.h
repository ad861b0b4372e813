// Consecutive stages that work on rows, compiled into one list of steps (docs/internals/design/rows.md#row-programs). A
// program takes lines and computes columns. It is a value, so that a plan can store it.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "base/status.h"
#include "rows/expr/expression.h"
#include "rows/formats/format.h"
#include "rows/time/ambiguous_times.h"
#include "rows/time/missing_year.h"
#include "rows/time/windows.h"

namespace rs::rows {
constexpr Slot kLineSlot = 0;  // Holds the input line as kText. Every other slot is written by exactly one step.
constexpr uint32_t kMaxSlots = 100'000;
constexpr size_t kMaxUnnests = 64;           // Unnest steps in one program.
constexpr size_t kMaxRowsPerLine = 100'000;  // A line from which an Unnest step would make more rows is refused.

struct Filter {
  Expression condition;
};
struct Compute {
  Expression value;
  Slot slot = 0;
};
// Replaces each row with one row for each element of an array.
struct Unnest {
  Slot array = 0;
  std::string name;  // Of the column, for messages.
  Slot slot = 0;
};
// Adds the columns of the table's row whose keys are equal, or nulls if there is none.
struct Lookup {
  std::vector<Slot> keys;
  std::string table;  // Lines of InputFormat::Kind::kTyped: the keys, and then one value for each of `slots`.
  std::vector<Slot> slots;
};
// Reads the event time of each row, and refuses a row that has none. If the receiver has a clock, the step advances it
// (T2) and removes late rows (T3). A program has at most one.
struct EventTime {
  Slot from = 0;
  std::string name;  // Of the column, for messages.
  Slot slot = 0;     // Receives the time as kTime, for which is_valid_time() holds.
  // With windows, a row is late if the watermark has reached the end of its earliest one. Without them it is late if
  // the watermark has passed its time.
  std::optional<FixedWindows> windows = {};
  // These receive kInteger values that order the rows of a source by partition and position. Without a clock both are
  // 0.
  std::optional<Slot> partition = {}, sequence = {};
  // If takes_late_rows(), a late row is removed only if it has missed all its windows. This slot then receives the
  // number of those that each row has missed, as kInteger.
  Slot missed = 0;

  bool takes_late_rows() const { return windows && windows->takes_late_rows; }
};
// Prepares a value for EventTime, with Rules::checks_times. It infers a missing year, and refuses a time that is
// probably not meant as it reads. A value that is no time at all passes unchanged.
struct ReadTime {
  Slot from = 0;
  std::string name;  // Of the column, for messages.
  Slot slot = 0;
  YearHint year = {};
  bool lacks_year = false;  // No value has a year, whatever its spelling is.
  NameHint numbers = NameHint::kNothing;
  std::optional<Slot> next = {};  // The field after it, which may hold the clock of a date.
  std::string next_name = {};
  bool next_may_be_compact = false;  // Six digits in that field count as a clock too.
  bool needs_clock = true;           // False if the result depends only on the day.
};
using Step = std::variant<Parse, Write, Filter, Compute, Unnest, Lookup, EventTime, ReadTime>;

struct Program {
  uint32_t slots = 1;
  std::vector<Step> steps = {};
};

// The slots that a step reads, and those that it writes.
std::vector<Slot> slots_read(const Step& step);
std::vector<Slot> slots_written(const Step& step);
const Expression* expression_of(const Step& step);  // Null unless it is a Filter or a Compute.

// The slot in which the program reads the weights of a source with changes=weights, if it does.
std::optional<Slot> source_weight(const Program& program);
// EventTime::missed, if the program writes that slot.
std::optional<Slot> missed_windows_slot(const Program& program);

// Removes the columns and steps that neither select rows nor lead to one of `results`. A Parse step always stays,
// because it refuses malformed records. Slots keep their numbers.
void prune(Program* program, std::span<const Slot> results);

// Must pass before a program that was read from a plan is run. Errors: kStateDamaged, or kJournalFormat for a function
// of a newer version.
Status check_program(const Program& program, std::span<const Slot> results);

template <class Fields>
void fields_of(Filter& filter, Fields& f) {
  f(filter.condition);
}
template <class Fields>
void fields_of(Compute& compute, Fields& f) {
  f(compute.value, compute.slot);
}
template <class Fields>
void fields_of(Unnest& unnest, Fields& f) {
  f(unnest.array, unnest.name, unnest.slot);
}
template <class Fields>
void fields_of(Lookup& lookup, Fields& f) {
  f(lookup.keys, lookup.table, lookup.slots);
}
template <class Fields>
void fields_of(EventTime& time, Fields& f) {
  f(time.from, time.name, time.slot, time.windows, time.partition, time.sequence);
  if (time.takes_late_rows()) f(time.missed);
}
template <class Fields>
void fields_of(ReadTime& time, Fields& f) {
  f(time.from, time.name, time.slot, time.year, time.lacks_year, choice(time.numbers, NameHint::kSeconds), time.next,
    time.next_name, time.next_may_be_compact, time.needs_clock);
}
template <class Fields>
void fields_of(Program& program, Fields& f) {
  f(program.slots, program.steps);
}
}  // namespace rs::rows
