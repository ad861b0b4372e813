// Spells the values of Parquet columns as JSON. States hold offsets into this text, so it never changes under the same
// kParquetProtocol; test/connectors/parquet compares it with a fixed copy.
#pragma once
#include <string>

#include "codecs/parquet/column_file.h"

namespace rs::codecs {
// Appends one of the values of a batch.
void print_value(const SchemaNode& leaf, const ColumnBatch& batch, size_t value, std::string* out);
}  // namespace rs::codecs
