// A stable external sort of byte strings, such as lines, by keys of their own.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/spill/run_set.h"

namespace rs::spill {
class Sorter {
 public:
  Sorter(Scratch* scratch, size_t memory_bytes) : runs_(scratch, RunSet::Use::kScans), memory_bytes_(memory_bytes) {}

  // Values are ordered by rank, and then by the bytes of the key. Errors are returned by emit_step().
  void add(uint64_t rank, std::string_view key, std::string_view value);
  // Passes on about `bytes` of values, joined into pieces. Returns true after the last one. None may be added any more.
  StatusOr<bool> emit_step(size_t bytes, const std::function<void(std::string_view values)>& sink);

 private:
  struct Item {
    uint64_t rank = 0;
    size_t offset = 0;  // Of the key in text_. The value follows it.
    uint32_t key_bytes = 0, value_bytes = 0;
  };
  void write_run();

  RunSet runs_;
  const size_t memory_bytes_;
  std::vector<Item> items_;
  std::string text_;
  std::optional<Merger> merger_;
  Status status_;
};
}  // namespace rs::spill
