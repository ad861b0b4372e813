// A sorted run is an immutable sequence of records in scratch space, in the order of (rank, key). It consists of small
// blocks with checksums. A run that serves lookups also has a Bloom filter and a sparse index in memory.
#pragma once
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "engine/spill/scratch.h"

namespace rs::spill {
struct Record {
  // How the record relates to those of the same key in older runs.
  enum class Kind : uint8_t { kAppend, kPut, kErase };
  static constexpr int64_t kNeverDue = std::numeric_limits<int64_t>::max();

  uint64_t rank = 0;  // For lookups it must be a good hash of the key.
  std::string_view key = {}, value = {};
  Kind kind = Kind::kAppend;
  int64_t due = kNeverDue;
};

class SortedRun {
 public:
  // With `expected_keys` > 0 the run serves lookups. Its filter is sized for that many keys, up to `most_filter_keys`.
  SortedRun(Scratch* scratch, uint64_t expected_keys, uint64_t most_filter_keys = UINT64_MAX);

  void add(const Record& record);  // In order. Errors are returned by finish().
  Status finish();

  // False proves that no record has this rank.
  bool may_contain(uint64_t rank) const { return (*filter_word(rank) & filter_bits(rank)) == filter_bits(rank); }
  void prefetch(uint64_t rank) const { __builtin_prefetch(filter_word(rank)); }
  // Halves the filter or the index, also before finish(). Lookups then read more.
  void halve_index();
  // The memory that halve_index() saves in the finished run, relative to what it adds to a lookup. It is 0 if nothing
  // can shrink.
  double halving_gain() const;

  void skip_to(uint64_t block_offset);  // Readers start at this block from now on.
  uint64_t records() const { return records_; }
  uint64_t disk_bytes() const { return file_.size() - start_; }
  uint64_t index_bytes() const { return filter_.size() * sizeof(uint64_t) + index_.capacity() * sizeof(Block); }

 private:
  friend class RunReader;
  struct Block {
    uint64_t first_rank = 0, offset = 0;
  };

  // High bits of a rank choose the word, so the filter is built in sweeps and can be halved. The top ten are skipped:
  // they may be the key group, of which a task has only some.
  const uint64_t* filter_word(uint64_t rank) const { return &filter_[((rank << 10 >> 32) * filter_.size()) >> 32]; }
  static uint64_t filter_bits(uint64_t rank) {
    const auto bit = [rank](int shift) { return uint64_t{1} << ((rank >> shift) & 63); };
    return bit(0) | bit(6) | bit(12) | bit(18) | bit(24);
  }
  // These return the bytes that each part will have in the finished run, or 0 if it cannot be halved.
  double halvable_filter_bytes() const;
  double halvable_index_bytes() const;
  void end_block();
  void write_blocks();

  ScratchFile file_;
  uint64_t start_ = 0, records_ = 0, last_rank_ = 0;
  uint64_t expected_keys_;                      // finish() makes it exact.
  uint64_t blocks_ = 0, blocks_per_entry_ = 1;  // The second is a power of two.
  std::vector<uint64_t> filter_;
  std::vector<Block> index_;

  // These are used until finish().
  std::string buffer_;
  size_t block_begin_ = 0, used_ = 0;  // They are equal between two blocks.
  Status status_;
};

class RunReader {
 public:
  void open(const SortedRun& run);                    // For all records.
  void open_at(const SortedRun& run, uint64_t rank);  // For the few blocks that can hold this rank.

  // Advances to the next record, which invalidates the previous one. Returns false at the end and after an error.
  bool next();
  const Record& record() const { return record_; }
  const Status& status() const { return status_; }
  const Scratch& scratch() const { return run_->file_.scratch(); }
  uint64_t block_offset() const { return block_offset_; }  // Of the present record, or the end of the run.

 private:
  bool next_block();
  bool fill(size_t bytes);

  const SortedRun* run_ = nullptr;
  uint64_t offset_ = 0, end_ = 0;  // The part of the file that has not been read into the buffer.
  uint64_t block_offset_ = 0;
  std::string buffer_;
  size_t at_ = 0, block_end_ = 0, filled_ = 0;
  Record record_;
  Status status_;
};
}  // namespace rs::spill
