// What a fill decides about the views of the next layout, apart from their rows. Pure.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "operators/ends/views/views.h"

namespace rs {
bool gains_input(const Graph& before, const Graph& after);  // It has a new input, or a new backfill.
ViewSwap view_swap(const Graph& before, const Graph& after);

// In both, the owners of the errors are the places of the views. The first returns an error of a created view.
Status check_created_views(const Graph& before, const Graph& after, const RowErrors& errors);
// Returns the entries that give the views these errors, and that clear those of the repaired ones after the epoch.
std::vector<std::string> view_error_entries(const Graph& after, const RowErrors& errors,
                                            std::span<const size_t> repaired, Epoch epoch);
}  // namespace rs
