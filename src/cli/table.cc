#include "cli/table.h"

#include <algorithm>

#include "base/check.h"

namespace rs {
namespace {
size_t columns_of(const std::string& cell) {  // characters of UTF-8
  return std::count_if(cell.begin(), cell.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; });
}
}  // namespace

std::string aligned(const Table& rows) {
  RS_CHECK(!rows.empty(), "a table has a head");
  RS_CHECK(!rows[0].empty(), "a table has at least one column");
  std::vector<size_t> widest(rows[0].size());
  for (const auto& row : rows) {
    RS_CHECK(row.size() == widest.size(), "rows have the same cells");
    for (size_t i = 0; i < row.size(); ++i) widest[i] = std::max(widest[i], columns_of(row[i]));
  }
  std::string text;
  for (const auto& row : rows) {
    for (size_t i = 0; i + 1 < row.size(); ++i) text += row[i] + std::string(widest[i] - columns_of(row[i]) + 2, ' ');
    text += row.back() + "\n";
  }
  return text;
}
}  // namespace rs
