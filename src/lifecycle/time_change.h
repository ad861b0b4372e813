// What an update may change about time while windows and joins stay exact (docs/internals/design/updates.md#updates).
#pragma once
#include <string>
#include <vector>

#include "base/status.h"
#include "engine/graph.h"

namespace rs {
// The words of a stage with single spaces, without delay= and idle=, which no state depends on.
std::vector<std::string> without_time_options(std::vector<std::string> argv);

struct ComparedTask {
  const Graph& graph;
  const TaskSpec& task;  // The first task of a stage with state.
};
// Fails with kUpdateRefused unless `after` can continue the state of `before`. `text` names the stage.
Status check_same_time(const ComparedTask& before, const ComparedTask& after, const std::string& text);

// Sources record their position in files in another way if they have clocks.
Status check_source_clocks(const Graph& before, const Graph& after);
}  // namespace rs
