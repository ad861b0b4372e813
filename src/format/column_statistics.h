// What the optimizer knows about the values of one column of a source. All of it is an estimate.
#pragma once
#include <map>
#include <optional>
#include <string>

namespace rs {
struct ColumnStatistics {
  struct Range {
    double least = 0, greatest = 0;  // Times count in microseconds.
  };
  std::optional<Range> range = {};  // Of numbers or times.
  double distinct_values = 0;       // It is 0 if it is not known.
  std::optional<double> null_share = {};
};
using TableStatistics = std::map<std::string, ColumnStatistics>;  // By the name of the column.
}  // namespace rs
