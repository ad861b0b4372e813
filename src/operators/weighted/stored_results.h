// Reads the current result of an operator back from its state, for a fill (design.md V5).
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "engine/aggregate.h"
#include "engine/graph.h"

namespace rs::weighted {

enum class StoredResult : uint8_t {
  kNone,
  kLines,  // The state has the lines that the operator has emitted and not deleted.
  kInput,  // It has as much of the input as the operator needs to compute those again.
};
StoredResult stored_result_of(const TaskSpec& task);

// Both pass on the next few MiB, and return true after the last ones. The state does not change.
//
// REQUIRES: the task stores kLines.
StatusOr<bool> read_lines_step(const TaskSpec& task, AggregateState* state, std::string* lines);
// Appends the stored rows as entries of the input, with their weights times `sign`. REQUIRES: the task stores kInput,
// or has a WeightsToUpserts.
StatusOr<bool> read_input_step(AggregateState* state, int sign, std::string* entries);

// Appends an entry as the sender of an operator makes it.
void put_input_entry(std::string_view group, std::string_view row, int64_t weight, std::string* entries);
// Adds such entries to the state of a join, without pairing them.
Status store_join_input(std::string_view entries, AggregateState* state);

}  // namespace rs::weighted
