// Verbs in a stored plan (docs/internals/formats/job.md).
#pragma once
#include "base/fields.h"
#include "base/status.h"
#include "engine/graph.h"

namespace rs {
// A place for a stateful operator, which may be empty. It is stored differently from a step of a chain.
struct StatefulSlot {
  OperatorSpecPtr& spec;
};

// Only verbs can be written. What cannot be read becomes a placeholder, which check_operators() reports.
void fields_of(OperatorSpecPtr& step, StructWriter& out);
void fields_of(OperatorSpecPtr& step, StructReader& in);
void fields_of(StatefulSlot& slot, StructWriter& out);
void fields_of(StatefulSlot& slot, StructReader& in);

// Must pass before a graph that was read is used. Errors: kJournalFormat names a verb of a newer version;
// kStateDamaged.
Status check_operators(const Graph& graph);
}  // namespace rs
