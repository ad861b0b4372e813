// Passes the lines on which an aggregate or a view has failed through its new query, as part of a fill (design.md I1).
#pragma once

#include <string>

#include "engine/errors/kept_errors.h"
#include "lifecycle/fill_route.h"

namespace rs {

struct RepairedEdges {
  const Graph& before;
  GroupEdges old_edges, edges;  // They correspond to each other, and the new ones only add guards.
  std::string subject;          // For messages, such as "the view totals".
};

// Adds what the new edges make of the lines to *input. Errors: those of the lines that fail again, and kUpdateRefused
// if the result would have a gap or a repeated row.
Status repair_failed_lines(const RepairedEdges& repair, const KeptErrors::FailedLines& failed, FillInput* input,
                           Spool* spool);
Status repair_refused(const std::string& subject, const std::string& why);

}  // namespace rs
