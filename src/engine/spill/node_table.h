// The part of a StateStore that is in memory: a hash table with linear probing, whose slots point to nodes. A node is
// one allocation for a key and its value, with room to append.
#pragma once
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>
#include <vector>

#include "engine/spill/block_pool.h"
#include "engine/spill/sorted_run.h"

namespace rs::spill {
struct Node {
  int64_t due = Record::kNeverDue;
  int64_t queued = Record::kNeverDue;  // The time of its earliest timer in memory.
  size_t value_bytes = 0, capacity = 0;
  uint32_t key_bytes = 0;
  Record::Kind kind = Record::Kind::kPut;  // With kAppend, the runs may hold the beginning of the value.
  bool is_dirty = true;                    // Otherwise it is a copy of what the runs hold.
  bool is_pooled = false;

  char* data() { return reinterpret_cast<char*>(this + 1); }
  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_bytes}; }
  std::string_view value() const { return {key().data() + key_bytes, value_bytes}; }
};

// Most keys have a few bytes, for which a call of memcmp would cost more than the comparison.
inline bool is_same_key(std::string_view a, std::string_view b) {
  if (a.size() != b.size() || a.size() < 8 || a.size() > 16) return a == b;
  const size_t last = a.size() - 8;
  return std::memcmp(a.data(), b.data(), 8) == 0 && std::memcmp(a.data() + last, b.data() + last, 8) == 0;
}

class NodeTable {
 public:
  struct Slot {
    uint64_t hash = 0;
    Node* node = nullptr;
  };

  NodeTable();
  ~NodeTable();
  NodeTable(const NodeTable&) = delete;
  NodeTable& operator=(const NodeTable&) = delete;

  // Returns the first slot with this hash whose node matches, or null. A slot is valid until insert() or remove().
  template <class Matches>
  Slot* find_if(uint64_t hash, Matches matches) {
    for (size_t at = hash & mask_; slots_[at].node != nullptr; at = (at + 1) & mask_)
      if (slots_[at].hash == hash && matches(*slots_[at].node)) return &slots_[at];
    return nullptr;
  }
  Slot* find(uint64_t hash, std::string_view key) {
    return find_if(hash, [key](const Node& node) { return is_same_key(node.key(), key); });
  }
  void prefetch_slot(uint64_t hash) const { __builtin_prefetch(&slots_[hash & mask_]); }
  void prefetch_node(uint64_t hash) const;

  Slot* insert(uint64_t hash, std::string_view key, std::string_view value);  // The key must be absent.
  void append(Slot* slot, std::string_view bytes);                            // The node may move.
  void assign(Slot* slot, std::string_view value);  // Likewise. The value may lie in the node.
  void resize_value(Slot* slot, size_t bytes);      // Likewise. It keeps the beginning of the value.
  void remove(Slot* slot);
  void clear();

  std::span<const Slot> slots() const { return {slots_, mask_ + 1}; }  // An empty one has no node.
  std::vector<Slot> sorted() const;                                    // In the order of (hash, key).
  size_t size() const { return size_; }
  size_t bytes() const { return (mask_ + 1) * sizeof(Slot) + node_bytes_ + pool_.bytes(); }
  // About what growing the table or writing it out takes in addition.
  size_t reserve_bytes() const { return 2 * size_ * sizeof(Slot); }

 private:
  Node* make_node(std::string_view key, std::string_view value, size_t capacity, bool is_pooled);
  void free_node(Node* node);
  void move_node(Slot* slot, std::string_view value, size_t capacity);
  void resize(size_t slots);

  Slot* slots_ = nullptr;
  size_t mask_ = 0, size_ = 0;
  size_t node_bytes_ = 0;  // Of the nodes on the heap.
  BlockPool pool_;
  size_t pooled_nodes_ = 0;
};
}  // namespace rs::spill
