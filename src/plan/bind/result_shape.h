// What a terminal needs to know in order to show a job's output as a table.
#pragma once
#include <cstddef>
#include <string>
#include <vector>

namespace rs {
struct ResultShape {
  std::vector<std::string> columns;  // Empty unless the output lines are rows with tabs between their cells.
  size_t keys = 0;                   // If the last stage is an aggregate: how many leading columns are its key.
  bool quoted = true;                // Cells are quoted as in kResultDialect. Otherwise a quote is ordinary text.
  bool has_weights = false;          // The last column is the weight of a change (changes=weights).
};
}  // namespace rs
