// The stored form of a planned job (plan.proto, docs/internals/formats/plan.md). A running job keeps this plan,
// whatever a later planner would make of its text.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "engine/graph.h"
#include "plan/bind/stage_output.h"

namespace rs {
struct JobSpec;

struct StoredPlan {
  Graph graph;
  std::vector<TappableStage> stages = {};  // Empty if they were not stored.
  // The job from which the graph was planned: its ends as they were typed, its stages as they run, and its query. It is
  // null in the plans of earlier releases, whose text must be parsed again (plan/released/).
  std::shared_ptr<const JobSpec> definition = {};
};

std::string encode_plan(StoredPlan plan);
// The result is sound. Errors: kStateDamaged; kJournalFormat if a later release has written what this one lacks.
StatusOr<StoredPlan> decode_plan(std::string_view bytes);

// Gives *graph, which was planned for this start of a state, the tasks of the state's stored plan. It keeps only what
// may differ from start to start: the inputs as they were found, the limits, the sizes of epochs, and the places and
// options of files that are not written yet.
void use_stored_tasks(Graph stored, Graph* graph);
}  // namespace rs
