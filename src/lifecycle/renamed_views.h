// Pairs the views of an update with the old ones, whose names and names of columns may differ. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/update_history.h"
#include "plan/group_graph.h"
#include "views/definition.h"

namespace rs {

using ViewOrigins = std::vector<std::optional<size_t>>;  // For each view, the old one that it continues or replaces.
ViewOrigins match_views(const Graph& before, const Graph& after, const FormerNames& former_names);
// Gives the old views the names that they have in `after`. A view that it lacks gets an empty name.
std::vector<views::Definition> with_next_names(std::vector<views::Definition> old_views, const Graph& after,
                                               const ViewOrigins& origins);

// True if the stored rows of `old` are also valid for `view`, provided that its edges compute the same values.
bool can_read_rows(const views::Definition& view, const GroupEdges& edges, const views::Definition& old);

// If the origin of the view is a pending copy, this returns the place of the old view with its name, if there is one.
std::optional<size_t> view_before_pending(const std::vector<views::Definition>& old_views, std::optional<size_t> origin,
                                          const views::Definition& view);

}  // namespace rs
