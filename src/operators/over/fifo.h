// A queue in one vector. Unlike std::deque it allocates nothing while it is empty, which matters with millions of keys.
#pragma once
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"

namespace rs::over {
template <class Item>
class Fifo {
 public:
  std::span<const Item> items() const { return std::span(items_).subspan(head_); }
  size_t size() const { return items_.size() - head_; }
  bool empty() const { return size() == 0; }
  const Item& front() const { return items_.at(head_); }
  const Item& back() const { return items_.at(items_.size() - 1); }
  size_t bytes() const { return items_.capacity() * sizeof(Item); }

  void push_back(Item item) { items_.push_back(std::move(item)); }
  void pop_back() {
    RS_CHECK(!empty(), "there is an item to remove");
    items_.pop_back();
  }
  void pop_front() {
    RS_CHECK(!empty(), "there is an item to remove");
    if (++head_ <= items_.size() / 2) return;
    items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(std::exchange(head_, 0)));
  }

 private:
  std::vector<Item> items_;
  size_t head_ = 0;
};
}  // namespace rs::over
