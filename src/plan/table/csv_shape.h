// The separator, the header and the spelling of numbers of one CSV file. The sample is read with each separator, and
// the best reading counts: first by the job's column names in its header, then by how many rows are equally wide.
#pragma once
#include <string>
#include <vector>

#include "plan/table/recognize.h"

namespace rs {
struct MarksSeen {  // The column has a number that can be read only with this decimal mark.
  bool point = false, comma = false;
};

struct CsvShape {
  RecordLayout layout;
  uint64_t header_line = 0;  // From 1; 0: there is none.
  bool has_title = false;
  std::vector<std::string> names;  // Not empty.
  std::vector<MarksSeen> marks;    // One for each name.
  bool header_is_sure = false;     // The job uses one of its names, or one stands above a column of numbers.
};
StatusOr<CsvShape> find_csv_shape(const TableSample& sample, const TableOptions& options,
                                  const std::vector<std::string>& wanted);
}  // namespace rs
