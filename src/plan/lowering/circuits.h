// Decides which tasks of a job are members of a circuit (docs/internals/design/served-views.md#circuits).
#pragma once
#include <cstdint>

#include "plan/logical_plan.h"
#include "plan/plan.h"

namespace rs {
// True if the operators on the job's changing rows are to have one task each, and to form a circuit.
bool wants_circuit(const JobSpec& job, const LogicalPlan& logical, const PlanOptions& options);

// True for a stateful operator on changing rows that needs no watermark.
bool suits_circuit(const OperatorSpecPtr& fold);

// Sets TaskSpec::circuit and unstored_sides in a finished plan, and on a cluster its processes. With
// PlanOptions::cut_seed, the circuit is cut at random, which no result may show.
void form_circuits(const PlanOptions& options, JobPlan* plan);

// For tests: it replaces a PlanOptions::cut_seed of zero. It is set before the first thread starts.
extern uint64_t forced_cut_seed;
}  // namespace rs
