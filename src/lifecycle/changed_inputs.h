// What an update that rebuilds states does with the inputs of the job (rebuild.h). Pure.
#pragma once
#include "lifecycle/lost_history.h"
#include "lifecycle/rebuild.h"

namespace rs {
using InputOrigins = std::vector<std::optional<uint32_t>>;  // JobChange::inputs

// An input whose old slot is among the `replayed` takes a new one, as an added input does.
// Errors: kUpdateRefused.
Status assign_slots(const Graph& before, const InputOrigins& inputs, const std::set<uint32_t>& replayed, Graph* after);
std::string name_of_slot(const ComparedJob& job, uint32_t slot);
bool has_finite_input(const Graph& graph, const std::set<uint32_t>& slots);

// W5: the rows that clients have written are nowhere else. Errors: kUpdateRefused, kWrittenRowsLost.
Status check_written_tables_stay(const Graph& before, const std::set<uint32_t>& replayed);
Status check_no_written_table_leaves(const Graph& before, const InputOrigins& inputs);

// Errors: kUpdateRefused.
Status check_reading(const ComparedJob& before, const InputOrigins& inputs, const InputChanges& changes,
                     const Graph& after);

// Also notes the replayed inputs in *change, and warns of the rows that they have lost.
StatusOr<InputChanges> examine_inputs(const ComparedJob& before, const ChangeOptions& options, const Graph& after,
                                      JobChange* change);
void list_inputs(const ComparedJob& before, const JobIdentity& identity, const Graph& after, JobChange* change);
}  // namespace rs
