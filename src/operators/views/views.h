// The operator that keeps all views of a job (design.md V1 to V3). Nobody types it: the planner puts it before the
// view: sinks. Its lines are those of views::Update, and it emits none.
#pragma once
#include <vector>

#include "engine/graph.h"
#include "operators/descriptor.h"
#include "views/definition.h"

namespace rs {
VerbPtr views_verb(std::vector<views::Definition> views);
std::vector<views::Definition> views_of(const Graph& graph);  // It is empty for a job without views.
}  // namespace rs
