// Sorts out the lines of an epoch by their table and their sign (TableShape). They are written in passes: first the
// deletions, from the last table to the first, and then all other rows, from the first table to the last. A unique
// index then never sees a new row beside a deleted one, and a later table may have a foreign key to an earlier one.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/postgres/database.h"

namespace rs::postgres {
// The bytes with which the lines of a table begin. All places have the same number of digits, and a single table has
// none.
std::string place_prefix(size_t place, size_t tables);

// It is immutable, so the task and its calls share one.
class TableLines {
 public:
  explicit TableLines(std::vector<TableShape> shapes);  // In the order of their places.

  size_t passes() const { return passes_.size(); }
  // Writes those of the lines that belong to the pass. A rejection carries their RowFraming.
  Status write(size_t pass, std::string_view lines, WriteMode mode, Database* database) const;

 private:
  struct Pass {
    size_t table = 0;
    bool deletes = false;
    bool has_marks = false;  // The marks of described rows come between the deletions and the other rows.
    bool operator==(const Pass&) const = default;
  };
  Pass pass_of(std::string_view line) const;

  const std::vector<TableShape> shapes_;
  const size_t place_bytes_;
  std::vector<Pass> passes_;
};
}  // namespace rs::postgres
