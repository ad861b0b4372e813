// What a table remembers of its recent commits, so that it recognizes a repeat and a conflict (design.md W2, W3). Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace rs::table {
class RecentCommits {
 public:
  struct Limits {
    size_t ids = 4096, keys = 65536;  // It remembers at least so many of each, and keys only until its task ends.
  };
  // The part that each epoch's position stores.
  struct Stored {
    uint64_t last_epoch = 0;                              // The last one that has written the table.
    uint64_t forgotten_epoch = 0;                         // It remembers the ids of all later epochs.
    std::vector<std::pair<uint64_t, uint64_t>> ids = {};  // Each has its epoch.
  };

  explicit RecentCommits(const Limits& limits) : limits_(limits) {}
  void restore(const Stored& stored, bool is_complete);  // Takes those of the logged epochs, oldest first.
  Stored close_epoch(bool is_complete);                  // Unless it is complete, it has only the ids of that epoch.
  size_t remembered_ids() const { return ids_.size(); }

  std::optional<uint64_t> epoch_of(uint64_t id) const;
  uint64_t forgotten_epoch() const { return forgotten_epoch_; }
  uint64_t last_write(std::span<const uint64_t> keys) const;  // None of them was written after this epoch.
  void add(uint64_t id, std::span<const uint64_t> keys, uint64_t epoch);

 private:
  struct Keys {
    absl::flat_hash_map<uint64_t, uint64_t> epochs;
    uint64_t after_epoch = 0;  // The writes that precede those in the map were made no later than this.
  };
  void add_id(uint64_t id, uint64_t epoch);

  const Limits limits_;
  std::deque<std::pair<uint64_t, uint64_t>> ids_;
  absl::flat_hash_map<uint64_t, uint64_t> epochs_of_ids_;
  std::vector<std::pair<uint64_t, uint64_t>> unrecorded_ids_;
  uint64_t last_epoch_ = 0, forgotten_epoch_ = 0;
  Keys older_keys_, newer_keys_;
};

template <class Fields>
void fields_of(RecentCommits::Stored& stored, Fields& f) {
  f(stored.last_epoch, stored.forgotten_epoch, stored.ids);
}
}  // namespace rs::table
