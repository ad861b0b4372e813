// What the rows of a view or a sink were computed from, as far as that decides whether they can be computed again.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "plan/group_graph.h"

namespace rs {

struct ResultHistory {
  std::set<uint32_t> groups;       // Without the sources.
  std::set<uint32_t> slots;        // Of the inputs.
  std::set<uint32_t> changing;     // Of the inputs that are tables, whose current rows are all that counts.
  std::set<uint32_t> missed;       // Of the inputs without whose earlier rows one of the groups has begun.
  std::multiset<uint64_t> tables;  // A hash of the table of each lookup.
  bool needs_versions = false;     // A temporal join has used earlier versions of rows.
  int64_t ttl_micros = INT64_MAX;  // The shortest time to live.
  std::string unrepeatable;        // Why the same input would give other rows. It is empty if it would not.
};

std::vector<std::string> random_seeds(const OperatorSpecPtr& verb);  // Of its calls of random() and uuid().

// Follows the edges back to the sources, or to the groups that are `kept`, which are not part of the result.
ResultHistory trace_result(const GroupGraph& graph, const GroupEdges& edges, const std::set<uint32_t>& kept = {});

}  // namespace rs
