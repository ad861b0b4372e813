// What the option multiline= of a source adds to a plan (docs/internals/design/rows.md#a-record-is-a-line).
#pragma once
#include "base/status.h"
#include "engine/graph.h"
#include "operators/verb.h"
#include "plan/job.h"

namespace rs {
// Sets the source's rule for records, if the job has one. Fails with kOptionClash if the source is a table.
Status bind_multiline(const SourceSpec& input, bool has_state, SourceBinding* source);

// The last step before the sink, which gives records their line feeds back. Null if the job needs none.
VerbPtr record_writer(const SourceSpec& source, const SinkSpec& sink);
}  // namespace rs
