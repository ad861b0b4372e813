// The parts of long appends, which wait in the owner's memory for their last part.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "streams/journal.h"

namespace rs::streams {
class StagedParts {
 public:
  static constexpr int64_t kIdleNs = 60 * kSecond;  // An append that gets no further part for so long is dropped.
  struct Key {
    Uuid stream, writer;
    uint64_t epoch = 0, sequence = 0;
    Uuid upload;
    auto operator<=>(const Key&) const = default;
  };
  explicit StagedParts(uint64_t max_bytes) : max_bytes_(max_bytes) {}

  // Returns kStaged, also for a repeat, or kRestart. Fails with kStreamBusy or kStreamAppendSize.
  StatusOr<storage::Appended::Outcome> stage(const Key& key, uint32_t part, std::string text, int64_t now_ns);
  std::optional<Pieces> before(const Key& key, uint32_t last_part) const;  // Empty unless exactly those are staged.
  void drop(const Key& key);
  void drop_idle(int64_t now_ns);
  uint64_t bytes() const { return bytes_; }

 private:
  struct Staged {
    Pieces pieces;
    uint64_t text_bytes = 0;
    int64_t active_ns = 0;
    uint64_t number = 0;  // Appends are numbered in the order in which they began.
  };
  bool drop_newer_than(uint64_t number);

  const uint64_t max_bytes_;
  uint64_t bytes_ = 0, begun_ = 0;
  std::map<Key, Staged> appends_;
};

Status append_too_large();  // kStreamAppendSize
}  // namespace rs::streams
