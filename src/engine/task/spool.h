// Bounds the memory of the chunks that a task holds (docs/internals/design/memory.md#buffers-and-recovery). Up to a
// limit they stay in memory; later ones go to temporary files, which disappear with the last chunk that refers to them.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/task/chunk.h"

namespace rs {
class Scratch;
class ScratchFile;

class Spool {
 public:
  explicit Spool(Scratch* scratch);  // Without a Scratch everything stays in memory.
  // Returns the chunk as it is, or with its payload on disk. After a failed write all chunks stay in memory.
  Chunk keep(Chunk chunk);
  StoredPtr keep(std::shared_ptr<const std::string> bytes);
  // A failed write is an error only if the user has set the limit. Other jobs may run without temporary space.
  Status status() const;
  uint64_t limit_bytes() const { return limit_bytes_; }  // UINT64_MAX: there is none.

 private:
  class Extent;
  struct Held {
    std::weak_ptr<const std::string> bytes;
    size_t size = 0;
  };
  StoredPtr spill(const std::shared_ptr<const std::string>& bytes);
  bool admit(const std::shared_ptr<const std::string>& bytes);

  Scratch* const scratch_;
  const uint64_t limit_bytes_;
  std::vector<Held> held_;  // What it has left in memory. Some of that may have been freed since.
  uint64_t held_bytes_ = 0;
  size_t next_sweep_ = 0;  // The size of held_ at which freed entries are removed.
  std::weak_ptr<ScratchFile> file_;
  Status status_;
};
}  // namespace rs
