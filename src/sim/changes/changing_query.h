// A random job on changing rows: its text, and what each of its sinks must hold for given tables.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

#include "io/sim/random.h"
#include "sim/changes/change_log.h"
#include "sim/changes/query_steps.h"

namespace rs::sim {
struct ChangingQuery {
  struct Sink {
    size_t steps = 0;        // So many steps precede it.
    bool has_signs = false;  // It keeps one row for each k (R8). Otherwise it gets the column `weight`.
    bool is_view = false;    // With `has_signs`, it has an index.
  };
  std::vector<const QueryStep*> steps;
  std::vector<Sink> sinks;  // The job's last sink comes last. The path of each ends in its index.

  bool reads_other() const;
  bool closes_windows() const { return steps.front()->has(QueryStep::kClosesWindows); }
  // Each call draws other numbers of tasks. `sources` has one for each input.
  std::string text(const std::vector<std::string>& sources, io::SimRandom* random) const;
  ModelRows result(size_t sink, const ModelTables& tables) const;
  bool has_error(size_t sink, const ModelTables& tables) const;  // In a row from which that result is computed (R9).
};

// The query suits the first of the spellings, and reads the second table only if there is one.
ChangingQuery draw_changing_query(const ChangeLogOptions& input, io::SimRandom* random);
// Draws one of its steps again. REQUIRES: it closes no windows.
ChangingQuery draw_updated_query(const ChangingQuery& old, const ChangeLogOptions& input, io::SimRandom* random);
}  // namespace rs::sim
