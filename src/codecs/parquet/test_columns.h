// A Parquet file in memory, for tests and fuzzers.
#pragma once
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "codecs/infer_types.h"
#include "codecs/parquet/read_rows.h"
#include "codecs/parquet/write_rows.h"
#include "format/text/scan.h"

namespace rs::codecs {
// It has one row group. The reader gets the batches as they were written.
struct MemoryColumns final : ColumnReader, ColumnWriter {
  SchemaNode root;
  int64_t rows = 0;
  std::vector<std::vector<ColumnBatch>> batches;  // Of each write, for each column.
  std::vector<size_t> next;

  const SchemaNode& schema() const override { return root; }
  size_t row_groups() const override { return 1; }
  StatusOr<int64_t> open_row_group(size_t) override {
    next.clear();
    return rows;
  }
  Status read(size_t column, ColumnBatch* batch) override {
    next.resize(std::max(next.size(), column + 1));
    if (next[column] < batches.size()) *batch = batches[next[column]++][column];
    return Ok();
  }
  Status write(const std::vector<ColumnBatch>& columns) override {
    batches.push_back(columns);
    rows += std::ranges::count(columns[0].repetitions, 0);
    return Ok();
  }
  Status end_row_group() override { return Ok(); }
  Status close() override { return Ok(); }

  StatusOr<std::string> text() {
    std::string all;
    RS_RETURN_IF_ERROR(read_rows(this, [&](std::string_view lines) {
      all += lines;
      return Ok();
    }));
    return all;
  }
};

inline StatusOr<DataType> inferred_columns(std::string_view lines, TypeHints hints = {}) {
  TypeInference inference(std::move(hints));
  Status status;
  for_each_line(lines, [&](std::string_view line) { status.Update(inference.add_row(line)); });
  RS_RETURN_IF_ERROR(status);
  return inference.columns();
}

// Writes the lines with these columns, and reads them again.
inline StatusOr<std::string> round_trip(std::string_view lines, const DataType& columns) {
  MemoryColumns file;
  file.root = schema_of(columns);
  RowWriter writer(file.root, &file);
  Status status;
  for_each_line(lines, [&](std::string_view line) {
    if (status.ok()) status = writer.add_row(line);
  });
  RS_RETURN_IF_ERROR(status);
  RS_RETURN_IF_ERROR(writer.close());
  return file.text();
}
}  // namespace rs::codecs
