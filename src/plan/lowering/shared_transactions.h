// Lets the tables of one database commit together (R8). Each sink keeps its task, but the last of them gets the rows of
// all, and the others get only empty epochs (TableShape::transaction).
#pragma once
#include <vector>

#include "plan/lowering/finish_segment.h"

namespace rs {
// Sets PlannedSink::transaction, and changes the ends of the sinks that have one.
void share_transactions(std::vector<PlannedSink>* sinks, Graph* graph);
}  // namespace rs
