#include "codecs/statistics.h"

#include <algorithm>
#include <cmath>

#include "rows/value/reading.h"
#include "rows/value/times.h"

namespace rs {
namespace {
std::optional<ColumnStatistics::Range> numeric_range(const rows::ValueRange& range) {
  if (range.is_text) return std::nullopt;
  const std::optional<double> least = rows::magnitude_of_value(range.least),
                              greatest = rows::magnitude_of_value(range.greatest);
  if (!least || !greatest || *least > *greatest) return std::nullopt;
  return ColumnStatistics::Range{*least, *greatest};
}

// Returns the number of equally frequent values of which so many draws are expected to show `seen`.
double values_behind(double seen, double draws) {
  double least = seen, most = 100 * draws;
  for (int step = 0; step < 30; ++step) {
    const double middle = std::sqrt(least * most);
    (middle * -std::expm1(-draws / middle) < seen ? least : most) = middle;
  }
  return least;
}

ColumnStatistics column_statistics(ColumnarFile& file, const DataType& column, rows::Arena* arena) {
  const JsonPath path = {{.name = column.name}};
  ColumnStatistics statistics;
  std::optional<ColumnStatistics::Range> of_first;
  double rows = 0, nulls = 0;
  bool has_all_ranges = true, has_all_nulls = true;
  for (size_t group = 0; group < file.groups().size(); ++group) {
    const rows::ValueRange values = file.range_of(group, path, arena);
    rows += static_cast<double>(file.groups()[group].rows);
    nulls += static_cast<double>(values.nulls.value_or(0));
    has_all_nulls &= values.nulls.has_value();
    const std::optional<ColumnStatistics::Range> range = numeric_range(values);
    has_all_ranges &= range || !values.may_have_values;
    if (!range) continue;
    if (group == 0) of_first = range;
    const ColumnStatistics::Range known = statistics.range.value_or(*range);
    statistics.range = {std::min(known.least, range->least), std::max(known.greatest, range->greatest)};
  }
  if (!has_all_ranges) statistics.range.reset();
  if (has_all_nulls) statistics.null_share = std::min(nulls / rows, 1.0);

  const double width = statistics.range ? statistics.range->greatest - statistics.range->least : 0;
  const bool is_date = column.kind == DataType::Kind::kDate,
             is_whole = statistics.range && (column.is_integer() || is_date);
  double distinct = is_whole ? width / (is_date ? rows::kDayMicros : 1) + 1 : HUGE_VAL;
  if (const uint64_t entries = file.distinct_values(0, path); entries > 0) {
    // If the first group covers only a part of the range, the column is sorted, and the others have other values.
    const double parts = of_first && of_first->greatest > of_first->least && width > 0
                             ? width / (of_first->greatest - of_first->least)
                             : 1;
    const auto draws = static_cast<double>(file.groups()[0].rows), seen = static_cast<double>(entries);
    distinct = std::min(distinct, file.groups().size() == 1 ? seen : values_behind(seen, draws) * parts);
  }
  if (distinct != HUGE_VAL) statistics.distinct_values = std::max(1.0, std::min(distinct, rows - nulls));
  return statistics;
}
}  // namespace

TableStatistics statistics_of(ColumnarFile& file) {
  constexpr size_t kMostColumns = 500, kMostChunks = 100'000;
  TableStatistics table;
  rows::Arena arena;
  if (file.groups().empty()) return table;
  const DataType schema = file.schema();
  for (const DataType& column : schema.children) {
    if (table.size() >= std::min(kMostColumns, kMostChunks / file.groups().size())) break;
    if (!column.is_nested()) table[column.name] = column_statistics(file, column, &arena);
  }
  return table;
}
}  // namespace rs
