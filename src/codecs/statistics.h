// Estimates the values of the columns of a file from its metadata.
#pragma once
#include "codecs/columnar_file.h"
#include "format/column_statistics.h"

namespace rs {
TableStatistics statistics_of(ColumnarFile& file);  // REQUIRES: the file is open.
}  // namespace rs
