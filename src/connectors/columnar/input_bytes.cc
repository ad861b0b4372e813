#include "connectors/columnar/input_bytes.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs::columnar {
namespace {
constexpr uint64_t kUsualFooterBytes = 64u << 10;
constexpr uint64_t kBridgedBytes =
    16u << 10;  // Reading such a gap between two columns is cheaper than another request.
constexpr RangeCache::Key kFooterKey{UINT64_MAX, 0};
}  // namespace

InputBytes::InputBytes(const InputFile& input, std::unique_ptr<io::File> local)
    : FileView(std::move(local)), size_(input.at_start.size) {}

InputBytes::InputBytes(const InputFile& input, StorageClient* client, std::function<void()> woken)
    : FileView(nullptr), size_(input.at_start.size) {
  cache_.emplace(client, storage::Target{storage::Target::Kind::kFile, input.path, input.id}, std::move(woken));
}

bool InputBytes::fetch_range(RangeCache::Key key, uint64_t begin, uint64_t end) {
  RS_CHECK(cache_ && end <= size_, "a range lies within a remote file");
  if (!failure_.ok()) return true;
  cache_->hold(key, begin, end);
  const bool is_ready = cache_->fetch(begin, end);
  failure_ = cache_->status();
  return is_ready;
}

StatusOr<io::ReadResult> InputBytes::read(uint64_t offset, std::span<char> to) {
  if (!cache_) return file_->read(offset, to);
  RS_CHECK(offset < size_, "the reader knows the size");
  const uint64_t footer = std::min(offset, size_ - std::min(size_, kUsualFooterBytes));
  if (cache_->bytes_at(offset).empty() && !fetch_range(kFooterKey, footer, size_))
    return io::ReadResult{io::ReadResult::Kind::kWait};
  RS_RETURN_IF_ERROR(failure_);
  return io::ReadResult{io::ReadResult::Kind::kData, cache_->bytes_at(offset).copy(to.data(), to.size())};
}

bool InputBytes::fetch(size_t group, std::vector<ColumnarFile::Extent> extents) {
  failure_.Update(check_held_size(extents));
  std::ranges::sort(extents, {}, &ColumnarFile::Extent::begin);
  bool is_ready = true;
  size_t& ranges = held_[group] = 0;
  for (auto next = extents.begin(); next != extents.end();) {
    ColumnarFile::Extent range = *next;
    for (; next != extents.end() && next->begin <= range.end + kBridgedBytes; ++next)
      range.end = std::max(range.end, next->end);
    is_ready &= fetch_range({group, ranges++}, range.begin, range.end);
  }
  return is_ready || !failure_.ok();
}

void InputBytes::release_groups(const std::function<bool(size_t group)>& is_unused) {
  std::erase_if(held_, [&](const auto& held) {
    if (!is_unused(held.first)) return false;
    for (size_t range = 0; range < held.second; ++range) cache_->release({held.first, range});
    return true;
  });
}
}  // namespace rs::columnar
