// Verbs in a stored plan (docs/formats/job.md). These overloads complete engine/graph_fields.h.
#pragma once
#include "base/fields.h"
#include "base/status.h"
#include "engine/graph_fields.h"

namespace rs {
// Only verbs can be written. What cannot be read becomes a placeholder, which check_operators() reports.
void fields_of(OperatorSpecPtr& step, StructWriter& out);
void fields_of(OperatorSpecPtr& step, StructReader& in);
void fields_of(StatefulSlot& slot, StructWriter& out);
void fields_of(StatefulSlot& slot, StructReader& in);

// Must pass before a graph that was read is used. Errors: kJournalFormat names a verb of a newer version;
// kStateDamaged.
Status check_operators(const Graph& graph);
}  // namespace rs
