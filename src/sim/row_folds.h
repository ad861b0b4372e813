// The stateful verbs on rows as stages of a workload. Each takes the first word of a line as its key.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "engine/graph.h"

namespace rs::sim {
const std::vector<std::string>& row_folds();  // first, last, best and stats.
bool is_row_fold(const std::string& what);
std::string row_fold_text(const std::string& what, uint64_t tasks);  // The stages as a user types them.
void plan_row_fold(const std::string& what, TaskSpec* task);         // Sets the task's fold and its chain.
}  // namespace rs::sim
