// Finds the least and the greatest value of a column chunk, in the order of its type.
#pragma once
#include <optional>
#include <string>

#include "codecs/parquet/column_file.h"
#include "codecs/parquet/write_thrift.h"
#include "rows/parquet/column_batch.h"

namespace rs::codecs {
class ChunkStatistics {
 public:
  explicit ChunkStatistics(const SchemaNode* leaf) : leaf_(leaf) {}
  void add(const ColumnBatch& values);  // Floats are in `integers`, as their bits.
  ThriftStruct encoded(int64_t nulls) const;

 private:
  template <class Number>
  void add_numbers(const ColumnBatch& values);
  void add_bytes(const ColumnBatch& values);

  const SchemaNode* leaf_;
  std::string least_, greatest_;  // They are in the plain encoding, without a length.
  bool has_values_ = false, has_nan_ = false;
};
}  // namespace rs::codecs
