// The keys that one input of a join holds, in a form that the senders of the other input can test quickly. A source
// stores it in its log (docs/internals/formats/task-log.md).
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"

namespace rs {
class ByteReader;

// The keys of one task of a join.
struct HeldKeys {
  std::vector<uint64_t> hashes;
  std::vector<std::vector<int64_t>>
      integers;  // For each column of the key: those of its values that are known integers.
  bool are_single_integers = true;
};

// A column of the key has a bitmap if all its values are integers that lie close together. A Bloom filter has the
// hashes of the whole keys, unless one bitmap says all.
class KeySet {
 public:
  struct Bitmap {
    uint64_t least = 0;           // The value of the first bit.
    std::vector<uint64_t> words;  // It is empty if the column has no bitmap.
    bool has(int64_t value) const {
      const uint64_t bit = static_cast<uint64_t>(value) - least;
      return bit / 64 < words.size() && (words[bit / 64] >> bit % 64 & 1) != 0;
    }
  };
  explicit KeySet(std::span<const HeldKeys> tasks);

  const Bitmap* bitmap(size_t column) const {
    return column < bitmaps_.size() && !bitmaps_[column].words.empty() ? &bitmaps_[column] : nullptr;
  }
  bool has_hashes() const { return !hashes_.empty(); }  // Otherwise each key is one integer, and has a bitmap.
  // REQUIRES: has_hashes(). Fewer than one in a hundred other keys pass.
  bool may_have_hash(uint64_t hash) const {
    return (hashes_[hash & (hashes_.size() - 1)] & bits_of(hash)) == bits_of(hash);
  }

  void write(std::string* out) const;
  static std::shared_ptr<const KeySet> read(ByteReader* in);  // Returns null if the bytes are malformed.

 private:
  KeySet() = default;
  // The lowest bits of a hash choose the word, and the highest ten are its key group.
  static uint64_t bits_of(uint64_t hash) {
    const auto bit = [hash](int shift) { return uint64_t{1} << (hash >> shift & 63); };
    return bit(30) | bit(36) | bit(42) | bit(48);
  }

  std::vector<Bitmap> bitmaps_;
  std::vector<uint64_t> hashes_;
};

// The keys by which a task filters the rows of one output.
struct OutputFilter {
  uint32_t output = 0;                 // An index into TaskSpec::outputs.
  std::shared_ptr<const KeySet> keys;  // After a recovery, it is null if the record that had them is trimmed.
  Epoch logged_in = {};                // In a source's record: the epoch whose record has the keys.
};
}  // namespace rs
