// The options of read_csv() that say how nulls and times are spelled. The query converts such cells itself, and tells
// its source about them only so that the sample gives the right types.
#pragma once
#include <string>
#include <vector>

#include "format/data_type.h"
#include "plan/sample/table.h"

namespace rs {
// The names of the source's options. The first is a row of CSV, and the others are formats of strptime().
constexpr char kSampledNulls[] = "sampled_nulls", kSampledDates[] = "sampled_dates", kSampledTimes[] = "sampled_times";

class SpelledValues {
 public:
  explicit SpelledValues(const TableWords& options);
  bool add_cell(size_t column, const std::string& cell);  // Returns false if the cell stands for null.
  // Returns a date or a timestamp that is not inferred if the column has that format, and otherwise `sampled`.
  DataType type_of(size_t column, DataType sampled) const;

 private:
  struct Format {
    std::string text;
    DataType::Kind kind;
  };
  struct Column {
    std::vector<Format> formats;  // Those that fit all its values so far.
    size_t values = 0;
  };
  std::vector<std::string> nulls_;
  std::vector<Format> formats_;
  std::vector<Column> columns_;
};
}  // namespace rs
