// Estimates the statistics of a table of CSV or JSON from its first rows.
#pragma once
#include "format/column_statistics.h"
#include "plan/sample/recognize.h"

namespace rs {
TableStatistics statistics_of_sample(const SourceTable& table, const TableSample& sample);
}  // namespace rs
