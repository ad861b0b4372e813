#include "operators/weighted/table_batch.h"

#include <algorithm>

#include "operators/weighted/table_rows.h"

namespace rs::weighted {
TableBatch::TableBatch(const rows::RowLayout& layout, std::span<const RowInput> readers)
    : layout_(layout), block_(block_for(layout, readers)) {}

void TableBatch::add(std::string_view line, int64_t weight) {
  const size_t number = size();
  if (block_ != nullptr && rows::is_binary_row(line)) {
    block_->add(line.substr(0, line.size() - 1), weight);
    block_numbers_.push_back(number);
    return;
  }
  line_starts_.push_back(lines_.size());
  line_numbers_.push_back(number);
  put_weighted_line(json_line(layout_, line, &converted_), weight, &lines_);
}

bool TableBatch::is_full() const {
  constexpr size_t kFullBytes = size_t{64} << 10;
  return lines_.size() >= kFullBytes || (block_ != nullptr && block_->is_full());
}

Status TableBatch::flush(const std::function<Status(const Batch&)>& receive) {
  const auto pass = [&](std::string_view text, const TypedRows* typed) {
    const Run all{0, static_cast<uint32_t>(text.size())};
    passes_block_ = typed != nullptr;
    return receive({.text = text, .runs = {&all, 1}, .typed = typed});
  };
  Status status = lines_.empty() ? Ok() : pass(lines_, nullptr);
  if (!block_numbers_.empty()) {
    status.Update(pass(block_->finish(), block_.get()));
    block_->clear();
  }
  lines_.clear();
  for (std::vector<size_t>* const list : {&line_starts_, &line_numbers_, &block_numbers_}) list->clear();
  return status;
}

size_t TableBatch::number_of(const char* line) const {
  if (passes_block_) return block_numbers_.at(static_cast<size_t>(line - block_->first_line()));
  const auto start = std::ranges::lower_bound(line_starts_, static_cast<size_t>(line - lines_.data()));
  return line_numbers_.at(static_cast<size_t>(start - line_starts_.begin()));
}
}  // namespace rs::weighted
