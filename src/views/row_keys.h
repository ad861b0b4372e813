// Makes the keys under which the file of the views has the rows of one view, and the entries of its indexes.
#pragma once
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rows/formats/format.h"
#include "views/definition.h"

namespace rs::views {
class RowKeys {
 public:
  explicit RowKeys(const Definition& view);  // REQUIRES: columns_of() accepts it.

  const std::vector<DataType>& columns() const { return columns_; }
  // Appends the parts for these columns of the row, of which only the first kKeyColumns count.
  void put_parts(std::span<const uint32_t> order, std::string_view row, std::string* key);

 private:
  const std::vector<DataType> columns_;
  std::deque<rows::JsonReader> readers_;  // One for each column.
  rows::Arena arena_;
};
}  // namespace rs::views
