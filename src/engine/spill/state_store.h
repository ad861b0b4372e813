// A map from keys to byte strings that may be larger than memory. Each key can have a due time. The store is a hash
// table, which is written to a sorted run whenever the task exceeds its budget
// (docs/internals/design/memory.md).
//
// Only make_room() of any store or state of the same Scratch frees memory, so call it after every few thousand
// operations. That includes get(), which keeps a copy of a spilled key. A returned value stays valid until that call or
// the next change of its key. The value of one key must fit into memory.
//
// After a failed read a key may appear to be absent. The next make_room() or scan_step() returns the error, so an
// operator calls one of them before it ends its epoch.
#pragma once
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "base/hash.h"
#include "base/status.h"

namespace rs {
class Scratch;

class StateStore {
 public:
  static constexpr int64_t kNeverDue = std::numeric_limits<int64_t>::max();  // Not even at kEndOfTime.

  // A key with its hash, so that a batch is hashed once. It does not own the bytes.
  struct Key {
    Key() = default;
    Key(std::string_view text) : bytes(text), hash(hash64(text)) {}
    Key(std::string_view text, uint64_t hash_of_text) : bytes(text), hash(hash_of_text) {}
    std::string_view bytes;
    uint64_t hash = 0;
  };
  struct Entry {
    Key key;
    std::string_view value;
    int64_t due = kNeverDue;
  };

  explicit StateStore(Scratch* scratch);  // With a null pointer everything stays in memory.
  ~StateStore();

  void prefetch(std::span<const Key> keys) const;  // For the next 16 to 64 operations.
  std::optional<Entry> get(const Key& key);        // A miss rarely reads the disk.
  // Adds bytes to the end of the value without reading it, in amortized constant time. The key's due time becomes the
  // earlier of the two. Neither argument may refer to the key's present entry.
  void append(const Key& key, std::string_view bytes, int64_t due = kNeverDue);
  // Replaces the value and the due time. Both arguments may refer to the key's present entry. A value may be empty.
  void put(const Key& key, std::string_view value, int64_t due = kNeverDue);
  // Returns the value of a key that get() has just found, for changing it in place. It is first cut to `bytes`, or
  // extended with unspecified bytes.
  std::span<char> edit(const Key& key, size_t bytes);
  void erase(const Key& key);
  void clear();

  // Returns the next key that is due at or before `time`, in the order of (due time, hash), whatever has spilled. The
  // key keeps its value but is no longer due, so the caller usually goes on to put() or erase() it.
  std::optional<Entry> take_due(int64_t time);
  int64_t next_due() const;  // No key is due before this time.

  // Visits the next few MiB of entries in the order of their hashes, and therefore of their key groups. Returns true
  // after the last entry; the call after that starts again. Until then the store must not be used in any other way,
  // except for clear(). It reads the disk sequentially, so it is the fast way to empty a store at the end of the input.
  StatusOr<bool> scan_step(const std::function<void(const Entry&)>& visit);

  void share_with(StateStore* empty);  // See AggregateState::share_with(). The other store may only be scanned.
  // The other store gets the present entries, while this one goes on changing. It may be scanned once, in no order, and
  // must have the same Scratch. Unless this store has spilled, an entry is copied only when it changes before that
  // scan.
  void copy_to(StateStore* empty);
  void swap(StateStore* other) { body_.swap(other->body_); }  // REQUIRES: both have the same Scratch.
  bool has_spilled() const;
  void visit_keys(const std::function<void(const Key&)>& visit) const;  // In no order. The store must not have spilled.

  Status make_room();
  size_t keys() const;   // Exact unless the store has spilled; then it is an upper bound.
  size_t bytes() const;  // In memory.

 private:
  class Body;
  std::unique_ptr<Body> body_;
};
}  // namespace rs
