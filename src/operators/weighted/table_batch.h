// Collects rows of a table for some readers. They get vectors if all can take them, and otherwise lines.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/operator_spec.h"
#include "rows/formats/binary_block.h"

namespace rs::weighted {
class TableBatch {
 public:
  TableBatch(const rows::RowLayout& layout, std::span<const RowInput> readers);  // The layout must outlive the batch.

  void add(std::string_view line, int64_t weight);  // `line` is as the table keeps it. REQUIRES: !is_full().
  size_t size() const { return line_numbers_.size() + block_numbers_.size(); }
  bool is_full() const;
  // Passes the rows on in up to two batches, and forgets them.
  Status flush(const std::function<Status(const Batch&)>& receive);
  // During flush(): returns how many rows were added before the one whose line begins here.
  size_t number_of(const char* line) const;

 private:
  const rows::RowLayout& layout_;
  const std::unique_ptr<rows::BinaryBlock> block_;
  bool passes_block_ = false;
  std::string lines_, converted_;
  std::vector<size_t> line_starts_, line_numbers_, block_numbers_;
};
}  // namespace rs::weighted
