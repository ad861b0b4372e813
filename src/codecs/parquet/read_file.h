// Reads a Parquet file.
#pragma once
#include <memory>

#include "codecs/columnar_file.h"

namespace rs::codecs {
std::unique_ptr<ColumnarFile> open_parquet_columns(io::File* file);
}  // namespace rs::codecs
