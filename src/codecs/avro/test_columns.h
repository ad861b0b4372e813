// Reads any bytes as an Avro file by ranges of rows, for tests and fuzzers.
#pragma once
#include <string>
#include <vector>

#include "base/check.h"
#include "codecs/codec.h"
#include "codecs/columnar_file.h"
#include "codecs/memory_file.h"
#include "codecs/parquet/typed_value.h"
#include "rows/value/convert.h"

namespace rs::codecs {
// Checks that the vectors of one row stand for what parsing its line gives.
inline void check_vectors_of_line(ColumnarFile& typed, const ColumnarFile::Rows& row, std::span<const JsonPath> paths,
                                  std::string_view line) {
  rows::Arena arena;
  std::vector<rows::Vector> columns(paths.size());
  const StatusOr<size_t> count = typed.read_values(row, columns, &arena);
  RS_CHECK(count.ok() || std::string(count.status().message()).ends_with("64 bytes"),
           "a row that has a line has vectors");
  for (size_t i = 0; i < paths.size() && count.ok(); ++i) {
    std::string of_vector, of_line;
    rows::put_json(rows::value_at(columns[i], 0, &arena), &of_vector);
    rows::put_json(ValueMaker(paths[i]).of_json(line, &arena), &of_line);
    RS_CHECK(of_vector == of_line, "a vector has the values of the lines");
  }
}

// Returns the lines of the first rows, followed by the error's message if there is one. It reads the vectors of two in
// three rows too.
inline std::string avro_text_by_ranges(std::string content, uint64_t most_rows = UINT64_MAX) {
  MemoryFile bytes(std::move(content));
  const auto whole = kAvroCodec.files->open_columns(&bytes), typed = kAvroCodec.files->open_columns(&bytes);
  if (const Status opened = whole->open().status(); !opened.ok()) return std::string(opened.message());
  RS_CHECK(typed->open().ok(), "both read the same file");
  std::vector<JsonPath> paths;
  const DataType schema = typed->schema();
  for (const DataType& column : schema.children) paths.push_back({{column.name}});
  typed->select(paths);
  std::string lines;
  for (size_t group = 0; group < whole->groups().size(); ++group) {
    for (uint64_t row = 0; row < whole->groups()[group].rows && most_rows > 0; ++row, --most_rows) {
      std::string line;
      const Status status = whole->read_lines({group, row, 1}, &line).status();
      RS_CHECK(status.ok() || absl::IsDataLoss(status), "damage has one code");
      if (!status.ok()) return lines + std::string(status.message());
      if (row % 3 != 1) check_vectors_of_line(*typed, {group, row, 1}, paths, line);
      lines += line;
    }
  }
  return lines;
}
}  // namespace rs::codecs
