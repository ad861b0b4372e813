#include "operators/over/pieces.h"

#include <algorithm>

#include "engine/spill/scratch.h"

namespace rs::over {
namespace {
constexpr size_t kLargestItemBytes = size_t{16} << 10;
}  // namespace

std::string* PieceWriter::next() {
  if (file_ != nullptr && buffer_.size() >= 4 * kLargestItemBytes) finish().IgnoreError();
  return &buffer_;
}

Status PieceWriter::finish() {
  if (status_.ok()) status_ = file_->append(buffer_);
  buffer_.clear();
  return status_;
}

void PieceReader::fill(uint64_t bytes) {
  if (file_ == nullptr || !ok() || in_.remaining() >= bytes || offset_ == file_->size()) return;
  const size_t held = in_.remaining();
  const size_t more = std::min(std::max<uint64_t>(bytes, 4 * kLargestItemBytes), file_->size() - offset_);
  buffer_.erase(0, buffer_.size() - held).resize(held + more);
  status_ = file_->read(offset_, std::span(buffer_).subspan(held));
  offset_ += more;
  in_ = ByteReader(status_.ok() ? std::string_view(buffer_) : "");
}

ByteReader& PieceReader::next() {
  fill(kLargestItemBytes);
  return in_;
}

std::string_view PieceReader::string() {
  const uint64_t size = next().varint();
  fill(size);
  return in_.raw(size);
}
}  // namespace rs::over
