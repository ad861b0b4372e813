// Rewrites an edge of a plan so that it reads the rows of a view instead of those of its sender. Pure.
//
// Each value is known by its *term*, a hash of how it is computed from the sender's line. An edge can be rewritten if
// it selects rows by all that the view selects them by, and computes the rest from the terms of the view's columns.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "plan/group_graph.h"

namespace rs {

struct ViewTerms {
  struct Column {
    uint32_t place = 0;
    uint64_t term = 0;
    bool is_json_member = false;  // It is a value as the parser of JSON has read it.
  };
  std::set<uint64_t> selection;  // The conditions, and the other steps that decide which rows exist.
  std::vector<Column> columns;   // It is empty unless the view's binary rows are written from columns.
};
ViewTerms terms_of_view(const GroupEdge& edge);

// Its input is one typed line for each row of the view. That has a value for each of `columns`, and then any other
// value than null, so that no line is blank.
struct RewrittenEdge {
  std::vector<ViewTerms::Column> columns;
  GroupEdge edge;
  OperatorSpecPtr combiner;
};
// The result gives the edge's receiver the same input as the edge, apart from the order of the rows.
// REQUIRES: the edge and that of the view get the same lines from their senders.
std::optional<RewrittenEdge> rewritten_edge(const GroupEdge& edge, const ViewTerms& view);

}  // namespace rs
