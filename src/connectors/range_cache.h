// The bytes of one stream or file of the cluster that a source has asked for, kept in memory until it releases them.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "connectors/multiline.h"
#include "connectors/storage_client.h"

namespace rs {
class RangeCache {
 public:
  using Key = std::pair<uint64_t, uint64_t>;     // Names a holder, usually by the range of its split.
  static constexpr Key kSequentialReader{0, 0};  // The holder of lines_from(). No split has this range.
  RangeCache(StorageClient* client, storage::Target target, std::function<void()> woken)
      : client_(*client), target_(std::move(target)), woken_(std::move(woken)) {}

  // Keeps [from, upto) in memory for this holder. What it held after `from` stays held.
  void hold(Key key, uint64_t from, uint64_t upto);
  void release(Key key);  // Also clears status().

  // True if all of [from, upto), which must exist, is in memory, or if status() tells why it never will be. Otherwise
  // the missing parts are requested.
  bool fetch(uint64_t from, uint64_t upto);
  // The same for the byte at `offset` alone. Up to `ahead` bytes are requested, and those after the first need not
  // exist.
  bool fetch_some(uint64_t offset, uint64_t ahead);
  bool reads_directly() const { return client_.reads_directly(target_); }
  const Status& status() const { return status_; }
  void clear_error();  // The failed requests are repeated if their bytes are fetched again.

  std::string_view bytes_at(uint64_t offset) const;                // To the end of its piece; empty if it is not here.
  uint64_t find_newline(uint64_t from, uint64_t upto) const;       // Of fetched bytes. Returns `upto` if there is none.
  void copy(uint64_t from, uint64_t upto, std::string* to) const;  // Of fetched bytes. Replaces the content of `to`.
  uint64_t held_bytes() const;

  // For a sequential reader: the whole lines from `offset` on, about kReadBytes of them, in data that ends at `end`.
  // Later bytes are prefetched, and earlier ones dropped.
  struct Lines {
    bool fetched = false;        // If false, the task is woken when the bytes have arrived.
    std::string_view text = {};  // In `buffer`. Empty if no line ends before `end`.
  };
  // With `records`, the lines are those of complete records, not yet joined. `quiet` says that nothing has followed
  // `end` for a while.
  StatusOr<Lines> lines_from(uint64_t offset, uint64_t end, size_t max_line_bytes, std::string* buffer,
                             const Multiline* records = nullptr, bool quiet = false);

 private:
  struct Piece {
    uint64_t end = 0;
    std::unique_ptr<PendingReply> pending;  // Null once the bytes are here.
    std::string bytes;
  };
  void collect();
  const Piece* find_or_request(uint64_t offset, uint64_t upto);
  void evict();

  StorageClient& client_;
  const storage::Target target_;
  const std::function<void()> woken_;
  std::map<Key, std::pair<uint64_t, uint64_t>> held_;
  std::map<uint64_t, Piece> pieces_;  // By their first offset; they don't overlap.
  size_t requests_ = 0;               // Pieces that are pending.
  Status status_;
};
}  // namespace rs
