// Spells a schema as the footer of a Parquet file has it.
#pragma once
#include <vector>

#include "codecs/parquet/column_file.h"
#include "codecs/parquet/write_thrift.h"

namespace rs::codecs {
std::vector<ThriftStruct> schema_elements(const SchemaNode& root);  // REQUIRES: `root` comes from schema_of().
int physical_type_number(const SchemaNode& leaf);
}  // namespace rs::codecs
