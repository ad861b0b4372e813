// An allocator for arrays that may become large and are accessed at random. Large ones get huge pages (io/pages.h).
#pragma once
#include <cstddef>
#include <memory>

#include "io/pages.h"

namespace rs::stats {
template <class T>
struct PageAllocator {
  using value_type = T;
  PageAllocator() = default;
  template <class Other>
  explicit PageAllocator(const PageAllocator<Other>&) {}
  bool operator==(const PageAllocator&) const = default;

  static bool is_large(size_t count) { return count * sizeof(T) >= size_t{2} << 20; }
  T* allocate(size_t count) {
    return is_large(count) ? static_cast<T*>(io::allocate_pages(count * sizeof(T)))
                           : std::allocator<T>().allocate(count);
  }
  void deallocate(T* array, size_t count) {
    if (is_large(count)) return io::release_pages(array, count * sizeof(T));
    std::allocator<T>().deallocate(array, count);
  }
};
}  // namespace rs::stats
