// A queue of byte strings that can be read at any index. What exceeds its memory goes to a temporary file, from which a
// few cursors can read at sequential speed.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "operators/over/pieces.h"

namespace rs {
class Scratch;
}

namespace rs::over {
class RowBuffer {
 public:
  // With a null pointer everything stays in memory. `cursors` is the number of places at which it is read in turn.
  RowBuffer(Scratch* scratch, size_t cursors);
  ~RowBuffer();
  RowBuffer(const RowBuffer&) = delete;
  RowBuffer& operator=(const RowBuffer&) = delete;

  uint64_t first() const { return first_; }
  uint64_t end() const { return tail_first_ + starts_.size(); }
  uint64_t size() const { return end() - first_; }
  void push(std::string_view row);
  void pop_back();
  void drop_before(uint64_t index);
  // The result is valid until the next call of any method. It is empty after an error.
  std::string_view at(uint64_t index);
  Status status() const;
  size_t bytes() const;
  uint64_t disk_bytes() const;
  uint64_t row_bytes() const { return size() + tail_.size() + disk_bytes(); }  // It includes some dropped rows.
  void spill();                                                                // Frees its memory, if it has a Scratch.

  void write(PieceWriter* out);
  bool read(PieceReader& in);  // Into an empty buffer. Returns false if the bytes are malformed.

 private:
  class Pages;
  void move_tail_to_disk();

  Scratch* const scratch_;
  const size_t cursors_;
  uint64_t first_ = 0;
  // The newest rows. Those before first_ are removed when they are the greater part.
  uint64_t tail_first_ = 0;
  std::string tail_;
  std::vector<size_t> starts_;
  std::unique_ptr<Pages> pages_;  // The rows before the tail, if there are any.
};
}  // namespace rs::over
