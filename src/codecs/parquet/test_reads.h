// Reads any bytes as a Parquet file in all ways, for tests and fuzzers.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codecs/memory_file.h"
#include "codecs/parquet/read_file.h"
#include "codecs/parquet/write_file.h"

namespace rs::codecs {
// The number of each row is its `id`.
inline std::string example_parquet(int rows) {
  std::string file;
  const DataType columns =
      parse_schema("id:bigint,price:decimal(30,2),real:double,word:text,tags:list(boolean)").value();
  const auto encoder = open_parquet_encoder(columns, "none", [&file](std::string_view bytes) {
                         file += bytes;
                         return Ok();
                       }).value();
  constexpr const char* kTags[] = {"null", "[]", "[true]", "[null,false,true]"};
  for (int id = 0; id < rows; ++id) {
    const std::string row =
        absl::StrCat(R"({"id":)", id, R"(,"price":)", id % 7 == 0 ? "null" : absl::StrCat(id - 9, ".50"), R"(,"real":)",
                     id / 70.0, R"(,"word":"\n)", id % 5, R"(","tags":)", kTags[id % 4], "}");
    RS_CHECK(encoder->add_row(row).ok(), "the row fits");
  }
  RS_CHECK(encoder->close().ok(), "the output cannot fail");
  return file;
}

// Reads lines, statistics and typed columns from the start and the middle of each group. Returns the first error.
inline Status read_in_all_ways(std::string content) {
  constexpr uint64_t kMostRows = 600;  // A few bytes can stand for billions of rows.
  MemoryFile bytes(std::move(content));
  const auto whole = open_parquet_columns(&bytes), typed = open_parquet_columns(&bytes);
  RS_RETURN_IF_ERROR(whole->open().status());
  RS_RETURN_IF_ERROR(typed->open().status());
  std::vector<JsonPath> paths;
  for (const DataType& column : typed->schema().children) paths.push_back({{column.name}});
  typed->select(paths);
  std::vector<rows::Vector> columns(paths.size());
  Status status;
  for (size_t group = 0; group < whole->groups().size(); ++group) {
    const uint64_t rows = std::min(whole->groups()[group].rows, kMostRows);
    rows::Arena arena;
    for (const JsonPath& path : paths) typed->range_of(group, path, &arena);
    for (const uint64_t first : {rows / 2, uint64_t{0}}) {
      status.Update(typed->read_values({group, first, rows - first}, columns, &arena).status());
      std::string lines;
      const StatusOr<size_t> count = whole->read_lines({group, first, rows - first}, &lines);
      status.Update(count.status());
      RS_CHECK(!count.ok() || static_cast<size_t>(std::ranges::count(lines, '\n')) == *count, "each row is one line");
    }
  }
  return status;
}
}  // namespace rs::codecs
