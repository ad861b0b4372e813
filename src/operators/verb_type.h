// The relational operation that a verb performs. The planner and all other code outside operators/ decide by this, and
// never by the name of a verb, so a new verb of an existing type needs no change there.
#pragma once
#include <cstdint>

namespace rs {
enum class VerbType : uint8_t {
  kEdit,       // Rewrites the text of each line.
  kFilter,     // Passes some of its rows on, unchanged.
  kProject,    // Selects, renames or computes columns, or selects fields of a line.
  kParse,      // Turns lines, or one column, into columns.
  kUnnest,     // Emits a row for each element of an array.
  kSplit,      // Emits the parts of each line, each as its own key.
  kLookup,     // Adds the columns of a fixed table.
  kKey,        // Names the key of the next stateful stage.
  kWindow,     // Makes the next stateful stage work on windows.
  kExpiry,     // Makes the next stateful stage forget idle keys.
  kAggregate,  // Computes one row for each key.
  kDistinct,   // Emits each key once.
  kTop,        // Keeps the highest rows of each key.
  kDedup,      // Keeps one row for each key.
  kSort,       // Orders all rows.
  kJoin,       // Pairs its rows with those of a second input.
  kUnion,      // Adds the rows of a second input to its own.
  kTee,        // Passes its rows on, and gives a copy of them to a branch.
  kAlso,       // Stands for a pipeline with a source and a sink of its own. The parser adds that to the job.
  kOver,       // Adds columns that are computed from other rows of the same key.
  kLimit,      // Passes on a number of consecutive rows.
  kPivot,      // Turns the values of a column into columns.
  kQuery,      // Stands for the stages of a SQL query, until the client has compiled it.
};

// True if such a verb only prepares the next stateful stage with respect to time.
constexpr bool sets_time(VerbType type) { return type == VerbType::kWindow || type == VerbType::kExpiry; }

// True if such a verb reduces the rows of each key to one row that begins with the key.
constexpr bool groups_rows(VerbType type) { return type == VerbType::kAggregate || type == VerbType::kDistinct; }

// True if such a verb emits only rows of its input, in any order, and computes no column.
constexpr bool selects_rows(VerbType type) {
  using enum VerbType;
  return type == kFilter || type == kTop || type == kDedup || type == kSort || type == kLimit || sets_time(type);
}

// True if such a verb takes the options delay= and idle=.
constexpr bool has_time_options(VerbType type) {
  return type == VerbType::kWindow || type == VerbType::kJoin || type == VerbType::kDedup;
}
}  // namespace rs
