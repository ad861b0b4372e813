// Translates between the schema of a Parquet file and the lists, maps and structs that it stands for.
#pragma once
#include <vector>

#include "codecs/parquet/column_file.h"
#include "format/data_type.h"

namespace rs::codecs {
using Kind = DataType::Kind;

// A value of a row, and where the columns keep it.
struct Field {
  DataType type = {};                // With the name, but without children.
  const SchemaNode* leaf = nullptr;  // Null if the type is nested.
  size_t first_column = 0, end_column = 0;
  int16_t defined = 0;   // The lowest definition level at which it is not null. One more means "not empty".
  int16_t repeated = 0;  // Of a list or a map: the repetition level of each element but the first.
  std::vector<Field> children = {};
};

// Returns the struct of a row, which points into `schema`. Lists and maps of older writers are recognized by the rules
// of the specification. Errors: kDataLoss.
StatusOr<Field> fields_of(const SchemaNode& schema);
DataType type_of(const Field& field);

// Every field is optional, except for the keys of maps.
SchemaNode schema_of(const DataType& columns);
}  // namespace rs::codecs
