#include "engine/spill/node_table.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>
#include <numeric>

#include "base/check.h"
#include "io/pages.h"

namespace rs::spill {
namespace {
constexpr size_t kFewestSlots = 256;
constexpr size_t kMallocOverhead = 8, kMallocStep = 16;
// The heap takes longer to free millions of small nodes than a join takes to match them, so those of a large table come
// from a pool. A node that grows moves to the heap, because the pool reuses a block only for the same size.
constexpr size_t kFewestNodesForPool = size_t{32} << 10, kMostPooledBytes = 96;

size_t allocation_bytes(const Node& node) { return sizeof(Node) + node.key_bytes + node.capacity; }
bool suits_value(const Node& node, size_t bytes) { return bytes <= node.capacity && node.capacity <= 4 * bytes + 64; }
}  // namespace

NodeTable::NodeTable() { resize(kFewestSlots); }

NodeTable::~NodeTable() {
  clear();
  io::release_pages(slots_, (mask_ + 1) * sizeof(Slot));
}

void NodeTable::prefetch_node(uint64_t hash) const {
  for (size_t at = hash & mask_; slots_[at].node != nullptr; at = (at + 1) & mask_) {
    if (slots_[at].hash != hash) continue;
    __builtin_prefetch(slots_[at].node);
    __builtin_prefetch(slots_[at].node->data() + 16);
    return;
  }
}

Node* NodeTable::make_node(std::string_view key, std::string_view value, size_t capacity, bool is_pooled) {
  RS_CHECK(key.size() <= UINT32_MAX && value.size() <= capacity, "the node can hold the key and the value");
  const size_t overhead = is_pooled ? 0 : kMallocOverhead;
  capacity += (kMallocStep - (sizeof(Node) + key.size() + capacity + overhead) % kMallocStep) % kMallocStep;
  const size_t bytes = sizeof(Node) + key.size() + capacity;
  Node* const node = new (is_pooled ? pool_.allocate(bytes) : ::operator new(bytes))
      Node{.value_bytes = value.size(),
           .capacity = capacity,
           .key_bytes = static_cast<uint32_t>(key.size()),
           .is_pooled = is_pooled};
  key.copy(node->data(), key.size());
  value.copy(node->data() + key.size(), value.size());
  if (is_pooled)
    ++pooled_nodes_;
  else
    node_bytes_ += bytes + overhead;
  return node;
}

void NodeTable::free_node(Node* node) {
  if (node->is_pooled) {
    RS_CHECK(pooled_nodes_ > 0, "the node belongs to this table");
    pool_.release(node, allocation_bytes(*node));
    if (--pooled_nodes_ == 0) pool_.release_all();
    return;
  }
  node_bytes_ -= allocation_bytes(*node) + kMallocOverhead;
  ::operator delete(node);
}

void NodeTable::move_node(Slot* slot, std::string_view value, size_t capacity) {
  Node* const old = slot->node;
  Node* const node = make_node(old->key(), value, capacity, false);
  node->due = old->due;
  node->queued = old->queued;
  node->kind = old->kind;
  node->is_dirty = old->is_dirty;
  slot->node = node;
  free_node(old);
}

NodeTable::Slot* NodeTable::insert(uint64_t hash, std::string_view key, std::string_view value) {
  if (size_ >= (mask_ + 1) / 8 * 5) resize(2 * (mask_ + 1));
  size_t at = hash & mask_;
  while (slots_[at].node != nullptr) at = (at + 1) & mask_;
  const bool is_pooled = size_ >= kFewestNodesForPool && key.size() + value.size() <= kMostPooledBytes;
  slots_[at] = {hash, make_node(key, value, value.size(), is_pooled)};
  ++size_;
  return &slots_[at];
}

void NodeTable::append(Slot* slot, std::string_view bytes) {
  const size_t needed = slot->node->value_bytes + bytes.size();
  if (needed > slot->node->capacity) move_node(slot, slot->node->value(), needed + slot->node->value_bytes / 4 * 3);
  Node& node = *slot->node;
  node.value_bytes += bytes.copy(node.data() + node.key_bytes + node.value_bytes, bytes.size());
}

void NodeTable::assign(Slot* slot, std::string_view value) {
  Node& node = *slot->node;
  if (!suits_value(node, value.size())) return move_node(slot, value, value.size() + value.size() / 8);
  if (!value.empty()) std::memmove(node.data() + node.key_bytes, value.data(), value.size());
  node.value_bytes = value.size();
}

void NodeTable::resize_value(Slot* slot, size_t bytes) {
  if (!suits_value(*slot->node, bytes)) move_node(slot, slot->node->value().substr(0, bytes), bytes + bytes / 8);
  slot->node->value_bytes = bytes;
}

// Later slots of the cluster move back, so the table needs no tombstones.
void NodeTable::remove(Slot* slot) {
  RS_CHECK(size_ > 0 && slot->node != nullptr, "the slot is in use");
  free_node(slot->node);
  auto hole = static_cast<size_t>(slot - slots_);
  for (size_t at = (hole + 1) & mask_; slots_[at].node != nullptr; at = (at + 1) & mask_) {
    if (((at - slots_[at].hash) & mask_) < ((at - hole) & mask_)) continue;
    slots_[hole] = slots_[at];
    hole = at;
  }
  slots_[hole] = {};
  if (--size_ < mask_ / 16 && mask_ >= 16 * kFewestSlots) resize((mask_ + 1) / 4);
}

void NodeTable::clear() {
  constexpr size_t kAhead = 16;
  for (size_t at = 0; at <= mask_ && size_ > 0; ++at) {
    __builtin_prefetch(slots_[(at + kAhead) & mask_].node);
    if (slots_[at].node == nullptr) continue;
    free_node(slots_[at].node);
    slots_[at] = {};
    --size_;
  }
  RS_CHECK(size_ == 0 && node_bytes_ == 0 && pooled_nodes_ == 0, "every node has a slot");
  if (mask_ >= kFewestSlots) resize(kFewestSlots);
}

void NodeTable::resize(size_t slots) {
  RS_CHECK(std::has_single_bit(slots) && size_ < slots, "the table has a power of two of slots, and a free one");
  Slot* const old = slots_;
  const size_t old_slots = mask_ + 1;
  slots_ = static_cast<Slot*>(io::allocate_pages(slots * sizeof(Slot)));
  mask_ = slots - 1;
  if (old == nullptr) return;
  for (size_t i = 0; i < old_slots && size_ > 0; ++i) {
    if (old[i].node == nullptr) continue;
    size_t at = old[i].hash & mask_;
    while (slots_[at].node != nullptr) at = (at + 1) & mask_;
    slots_[at] = old[i];
  }
  io::release_pages(old, old_slots * sizeof(Slot));
}

// A counting sort by the top bits of the hash leaves only a few slots to compare.
std::vector<NodeTable::Slot> NodeTable::sorted() const {
  const int bits = std::clamp(static_cast<int>(std::bit_width(size_ / 4)), 1, 16);
  const auto bucket_of = [bits](const Slot& slot) { return slot.hash >> (64 - bits); };
  std::vector<size_t> next((size_t{1} << bits) + 1);
  const std::span<const Slot> all(slots_, mask_ + 1);
  for (const Slot& slot : all) next[bucket_of(slot) + 1] += slot.node != nullptr;
  std::partial_sum(next.begin(), next.end(), next.begin());
  RS_CHECK(next.back() == size_, "every node has a slot");
  std::vector<Slot> result(size_);
  for (const Slot& slot : all)
    if (slot.node != nullptr) result[next[bucket_of(slot)]++] = slot;
  size_t begin = 0;
  for (const size_t end : next) {
    std::sort(result.data() + begin, result.data() + end, [](const Slot& a, const Slot& b) {
      return a.hash != b.hash ? a.hash < b.hash : a.node->key() < b.node->key();
    });
    begin = end;
  }
  return result;
}
}  // namespace rs::spill
