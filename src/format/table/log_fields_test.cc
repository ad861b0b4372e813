#include "format/table/log_fields.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_join.h"

namespace rs {
namespace {
TEST(LogFields, RandomCellsAndNamesAreReadBack) {
  std::mt19937_64 random(47);
  for (int i = 0; i < 20'000; ++i) {
    const bool quotes_cells = i % 2 == 0;
    std::vector<std::string> cells(1 + random() % 6);
    std::string row, with_tabs;
    for (std::string& cell : cells) {
      for (size_t left = random() % 4; left > 0; --left) cell += (quotes_cells ? "a ,-" : "a\",-")[random() % 4];
      if (!quotes_cells) cell += 'z';
      row.append(1 + random() % 3, ' ').append(quotes_cells ? '"' + cell + '"' : cell);
    }
    separate_by_tabs(row, cells.size(), &with_tabs);
    ASSERT_EQ(with_tabs, absl::StrJoin(cells, "\t")) << row;
    if (quotes_cells) continue;
    ASSERT_EQ(declared_fields("#Fields:" + row), cells);
    ASSERT_EQ(declared_fields("#fields\t" + with_tabs), cells);
  }
}
}  // namespace
}  // namespace rs
