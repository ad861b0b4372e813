// Divides packed rows (rows/parquet/packed_row.h) among the columns of a Parquet or Avro file, a vector at a time.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "rows/parquet/column_batch.h"
#include "rows/program/runner.h"

namespace rs::codecs {
class PackedWriter final : private rows::RowReceiver {
 public:
  // `to` has one batch for each of the columns, and outlives the writer.
  PackedWriter(const DataType& columns, std::vector<ColumnBatch>* to);

  // A row reaches the batches in flush() at the latest. Errors: kInvalidArgument.
  Status add(std::string_view row);
  Status flush();

 private:
  Status take(const rows::RowBatch& batch) override;
  Status refuse(std::string_view line, const Status& why) override;

  const DataType columns_;
  std::vector<ColumnBatch>& batches_;
  const rows::Program program_;
  rows::Runner runner_;
  std::string rows_;
};
}  // namespace rs::codecs
