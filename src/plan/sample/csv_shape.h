// The separator, the header and the spelling of numbers of one CSV file. The sample is read with each separator, and
// the best reading counts: first by the job's column names in its header, then by how many rows are equally wide.
#pragma once
#include <string>
#include <vector>

#include "plan/sample/recognize.h"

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
  uint64_t misfit_bytes = 0;       // Of the sampled rows with broken quotes or an unusual width.
  size_t row_width = 0;            // The commonest number of cells in the rows of data, or 0 if there are none.
  bool is_even = false;            // All of them have that number.
  std::vector<std::string> numeric_dates = {};      // See SourceTable.
  std::vector<std::vector<std::string>> rows = {};  // The cells of the sampled rows of data that have the usual width.
  bool spaces = false, has_fields = false;          // See RowSyntax.

  // What was found of the lines that start with #, if no option says what they are. Lines count from 1; 0 is none.
  bool comments_above = false;
  uint64_t comment_line = 0;       // The first one among the rows that does not have their width.
  uint64_t doubtful_line = 0;      // The first one that has it, unless most rows start with #.
  bool doubtful_is_prose = false;  // One of those starts as a comment usually does, with a space after the #.
};
// With comment=none and escape=none, it finds exactly what the releases before rows found.
StatusOr<CsvShape> find_csv_shape(const TableSample& sample, const TableOptions& options,
                                  const std::vector<std::string>& wanted);
// The same with skip= and header=yes, which only the `words` of the options have.
StatusOr<CsvShape> find_declared_csv_shape(TableSample sample, const TableWords& words, TableOptions options,
                                           const std::vector<std::string>& wanted);
}  // namespace rs
