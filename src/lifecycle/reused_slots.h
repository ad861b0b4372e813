// Gives new inputs the slots of dropped ones, when a job has no unused slot left (engine/source/input_slots.h). Pure.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "engine/source/input_slots.h"

namespace rs {
// `slots` has one for each input of `after`. Those from kMaxInputs on are replaced by slots that `before` already lists
// as dropped, so that no slot stands for two inputs in one update. Returns the uses of all slots. Errors:
// kUpdateRefused.
StatusOr<std::vector<SlotUse>> reuse_slots(const Graph& before, const Graph& after, std::vector<uint32_t>* slots);

// Returns the names of the replication slots that `before` tries to drop at each start, and that `after` does not know.
std::set<std::string> forgotten_replication_slots(const Graph& before, const Graph& after);
}  // namespace rs
