// What the extension in the name of an output asks for (docs/internals/design/files.md#compressed-output).
#pragma once
#include "engine/graph.h"
#include "format/packing.h"
#include "plan/job.h"

namespace rs {
// The compression of the files that this sink writes in a job with these rules. For a sink with several files, the name
// of its directory asks for it.
Packing output_packing(const SinkSpec& sink, const Rules& rules = current_rules());
bool has_packed_output(const JobSpec& job);  // Some name asks for compression, whatever the job's rules.

// Refuses (kBadSink) a name that announces a binary format which the sink would not write. `earlier` is the plan that
// the job continues, or null. It decides the rules, and the outputs that it has written keep their names.
Status check_output_name(const SinkSpec& sink, const Graph* earlier);
Status check_output_names(const JobSpec& job, const Graph* earlier);
}  // namespace rs
