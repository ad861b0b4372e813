#include "engine/spill/block_pool.h"

#include <algorithm>

#include "base/check.h"
#include "io/pages.h"

namespace rs::spill {
namespace {
constexpr size_t kSmallestSlab = size_t{4} << 10, kLargestHeapSlab = size_t{512} << 10;
constexpr size_t kHugeSlab = size_t{2} << 20;  // One huge page.
}  // namespace

void BlockPool::add_slab(size_t least_bytes) {
  RS_CHECK(least_bytes <= kLargestPooled, "larger blocks come from the heap");
  const bool is_huge = bytes_ >= 2 * kHugeSlab;
  const size_t size = is_huge ? kHugeSlab : std::max(least_bytes, std::clamp(bytes_, kSmallestSlab, kLargestHeapSlab));
  if (is_huge && used_huge_slabs_ == huge_slabs_.size()) huge_slabs_.push_back(io::allocate_pages(size));
  if (is_huge)
    next_ = static_cast<char*>(huge_slabs_[used_huge_slabs_++]);
  else
    next_ = small_slabs_.emplace_back(std::make_unique_for_overwrite<char[]>(size)).get();
  end_ = next_ + size;
  bytes_ += size;
}

void* BlockPool::allocate_large(size_t bytes) {
  auto block = std::make_unique_for_overwrite<char[]>(bytes);
  void* const address = block.get();
  large_.emplace(address, std::move(block));
  bytes_ += bytes;
  return address;
}

void BlockPool::release_large(void* block, size_t bytes) {
  const size_t erased = large_.erase(block);
  RS_CHECK(erased == 1, "a block is released once, with its size");
  bytes_ -= bytes;
}

BlockPool::~BlockPool() {
  for (void* const slab : huge_slabs_) io::release_pages(slab, kHugeSlab);
}

void BlockPool::release_all() {
  used_huge_slabs_ = 0;
  clear();
}

void BlockPool::clear() {
  for (; huge_slabs_.size() > used_huge_slabs_; huge_slabs_.pop_back())
    io::release_pages(huge_slabs_.back(), kHugeSlab);
  used_huge_slabs_ = 0;
  small_slabs_.clear();
  large_.clear();
  free_ = {};
  next_ = end_ = nullptr;
  bytes_ = 0;
}
}  // namespace rs::spill
