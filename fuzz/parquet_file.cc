// The bytes as a Parquet file, which is read as lines and as typed columns, from the start and the middle of each
// group.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/check.h"
#include "codecs/memory_file.h"
#include "codecs/parquet/read_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace rs;
  constexpr uint64_t kMostRows = 600;  // A few bytes can stand for billions of rows.
  MemoryFile bytes(std::string(reinterpret_cast<const char*>(data), size));
  const auto whole = codecs::open_parquet_columns(&bytes), typed = codecs::open_parquet_columns(&bytes);
  if (!whole->open().ok() || !typed->open().ok()) return 0;
  std::vector<JsonPath> paths;
  for (const DataType& column : typed->schema().children) paths.push_back({{column.name}});
  typed->select(paths);
  std::vector<rows::Column> columns(paths.size());
  for (size_t group = 0; group < whole->groups().size(); ++group) {
    const uint64_t rows = std::min(whole->groups()[group].rows, kMostRows);
    rows::Arena arena;
    for (const JsonPath& path : paths) typed->range_of(group, path, &arena);
    for (const uint64_t first : {rows / 2, uint64_t{0}}) {
      typed->read_values({group, first, rows - first}, columns, &arena).IgnoreError();
      std::string lines;
      const size_t count = whole->read_lines({group, first, rows - first}, &lines).value_or(0);
      RS_CHECK(count == 0 || static_cast<size_t>(std::ranges::count(lines, '\n')) == count, "each row is one line");
    }
  }
  return 0;
}
