// Memory for the many small blocks of a state. It is faster than the heap, because blocks of one size share a free
// list, and because all blocks are freed at once.
#pragma once
#include <array>
#include <bit>
#include <cstddef>
#include <cstring>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace rs::spill {
class BlockPool {
 public:
  BlockPool() = default;
  ~BlockPool();
  BlockPool(const BlockPool&) = delete;
  BlockPool& operator=(const BlockPool&) = delete;

  // The block is aligned to 16 bytes, and not initialized. `bytes` must be positive.
  void* allocate(size_t bytes) {
    if (bytes > kLargestPooled) return allocate_large(bytes);
    const SizeClass size = class_of(bytes);
    if (void* const block = free_[size.index]) {
      std::memcpy(&free_[size.index], block, sizeof block);
      return block;
    }
    if (size.bytes > static_cast<size_t>(end_ - next_)) add_slab(size.bytes);
    next_ += size.bytes;
    return next_ - size.bytes;
  }
  void release(void* block, size_t bytes) {  // With the size that was asked for.
    if (bytes > kLargestPooled) return release_large(block, bytes);
    void*& list = free_[class_of(bytes).index];
    std::memcpy(block, &list, sizeof list);
    list = block;
  }
  // Releases all blocks. Huge pages are kept for the blocks until the next call, so a second call frees everything.
  void clear();
  void release_all();                      // Like clear(), but it keeps no pages.
  size_t bytes() const { return bytes_; }  // Without the pages that are only kept.

 private:
  static constexpr size_t kLargestPooled = size_t{32} << 10;
  struct SizeClass {
    size_t index = 0, bytes = 0;
  };
  // Sizes are multiples of 16 up to 512, and then there are four for each power of two.
  static SizeClass class_of(size_t bytes) {
    const size_t shift = bytes <= 512 ? 4 : static_cast<size_t>(std::bit_width(bytes - 1)) - 3;
    const size_t steps = (bytes - 1) >> shift;
    return {bytes <= 512 ? steps : 4 * shift + steps, (steps + 1) << shift};
  }
  void add_slab(size_t least_bytes);
  void* allocate_large(size_t bytes);
  void release_large(void* block, size_t bytes);

  std::array<void*, 56> free_ = {};  // Each free block begins with the address of the next one.
  char* next_ = nullptr;
  char* end_ = nullptr;
  std::vector<std::unique_ptr<char[]>> small_slabs_;
  std::vector<void*> huge_slabs_;
  size_t used_huge_slabs_ = 0;
  absl::flat_hash_map<void*, std::unique_ptr<char[]>> large_;
  size_t bytes_ = 0;
};
}  // namespace rs::spill
