// Lets the tables of one database commit together (R8). Each sink keeps its task, but the last of them gets the rows of
// all, and the others get only empty epochs (TableShape::transaction).
#pragma once
#include <string>
#include <vector>

#include "plan/lowering/finish_segment.h"

namespace rs {
// Returns the sinks in sets that commit together, and sets PlannedSink::transaction in those of several. Unless the job
// `shares` transactions, each sink is alone.
std::vector<std::vector<PlannedSink*>> number_transactions(bool shares, std::vector<PlannedSink>* sinks);
// Warns of tables that commit separately although their URLs may well name one database.
void warn_of_separate_transactions(const std::vector<PlannedSink>& sinks, std::vector<std::string>* notes);
// Sends the lines of such a set to its last sink. `gate` is the task that already has them all, if there is one.
void share_transaction(const std::vector<PlannedSink*>& sinks, const std::optional<PipelineEnd>& gate, Graph* graph);
}  // namespace rs
