#include "operators/weighted/epoch_input.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/log/entries.h"
#include "engine/spill/scratch.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/big_number.h"

namespace rs::weighted {
namespace {
// The entry is known to be well formed.
[[gnu::always_inline]] inline Change change_at(const char* entry, uint64_t hash) {
  uint64_t key_bytes = 0, body_bytes = 0, weight = 0;
  const char* const key = aggregate::get_varint(entry, entry + aggregate::kMaxVarint, &key_bytes);
  const char* const body = aggregate::get_varint(key + key_bytes, key + key_bytes + aggregate::kMaxVarint, &body_bytes);
  const char* const row = aggregate::get_varint(body, body + body_bytes, &weight);
  return {{{key, key_bytes}, hash}, {row, body + body_bytes}, stats::unzigzag(weight)};
}

uint64_t leading_bytes(std::string_view row) {
  uint64_t word = 0;
  row.copy(reinterpret_cast<char*>(&word), sizeof word);
  return __builtin_bswap64(word);
}

// Hashes are spread evenly, so their first bits bring the items near their places without a comparison.
template <class Item, class Order>
void sort_by_hash(std::span<Item> items, Order order) {
  constexpr size_t kFewItems = 64;
  constexpr int kMostBits = 16;
  if (items.size() <= kFewItems) return void(std::ranges::sort(items, {}, order));
  const int bits = std::min<int>(std::bit_width(items.size()), kMostBits);
  std::vector<size_t> places(size_t{1} << bits);
  for (const Item& item : items) ++places[item.hash >> (64 - bits)];
  std::exclusive_scan(places.begin(), places.end(), places.begin(), size_t{0});
  const std::vector<Item> unsorted(items.begin(), items.end());
  for (const Item& item : unsorted) items[places[item.hash >> (64 - bits)]++] = item;
  size_t first = 0;
  for (const size_t end : places) {
    const std::span<Item> bucket = items.subspan(first, end - first);
    if (!std::ranges::is_sorted(bucket, {}, order)) std::ranges::sort(bucket, {}, order);
    first = end;
  }
}
}  // namespace

void EpochInput::clear() {
  controls_ = 0;
  cleared_parts_.clear();
  clear_time_.clear();
  arrivals_ = next_item_ = next_sorted_ = announced_items_ = read_chunks_ = sorted_items_ = 0;
  needs_step_ = has_collision_ = false;
  range_ends_.clear();
  front_ = next_ = {};
  chunks_.clear();
  if (items_.size() < items_.capacity() / 16) items_ = std::vector<Item>();
  items_.clear();
  sorter_.reset();
  sorted_.clear();
  is_sorter_empty_ = false;
}

Status EpochInput::add(std::vector<Chunk> chunks, bool is_last_part) {
  RS_CHECK(empty(), "the changes of the previous epoch have been taken");
  if (!is_last_part && !sorter_) {
    RS_CHECK(scratch_ != nullptr, "only a task with a budget divides an epoch");
    sorter_.emplace(scratch_, scratch_->buffer_bytes());
  }
  if (order_ >= Order::kArrival) sort_by_split(&chunks);
  if (sorter_) {
    for (const Chunk& chunk : chunks) RS_RETURN_IF_ERROR(add_entries(*chunk.payload));
  } else {
    chunks_ = std::move(chunks);
  }
  needs_step_ = is_last_part;
  return needs_step_ ? step() : Ok();
}

Status EpochInput::step() {
  RS_CHECK(needs_step_, "the last part has been added, and is not yet in order");
  for (const size_t before = items_.size(); read_chunks_ < chunks_.size(); ++read_chunks_) {
    if (items_.size() - before >= step_items_) return Ok();
    RS_RETURN_IF_ERROR(add_entries(*chunks_[read_chunks_].payload));
  }
  if (!sorter_ && !sort_step()) return Ok();
  needs_step_ = false;
  read_next();
  pop();
  return status_;
}

Status EpochInput::add_entries(std::string_view payload) {
  while (!payload.empty()) {
    const std::string_view entry = payload.substr(0, aggregate::sized_entry_bytes(payload));
    ByteReader in(entry);
    const std::string_view key = in.string();
    ByteReader body(in.string());
    const bool is_control = body.varint() == 0;
    if (!in.ok() || !body.ok()) return aggregate::malformed_payload();
    payload.remove_prefix(entry.size());
    const std::string_view row = body.raw(body.remaining());
    if (is_control) {
      controls_ |= row.empty() ? 0 : static_cast<uint8_t>(row[0]);
      if (row.starts_with(static_cast<char>(kClearPart))) cleared_parts_.emplace(row.substr(1));
      if (row.starts_with(static_cast<char>(kClear)) && clear_time_.empty()) clear_time_ = row.substr(1);
    } else if (!sorter_) {
      const uint64_t rank = order_ == Order::kAny    ? hash64(row)
                            : order_ == Order::kRows ? leading_bytes(row)
                                                     : next_arrival(row);
      items_.push_back({hash64(key), rank, entry.data()});
    } else {
      key_.clear();
      const std::string_view group = order_ == Order::kRightFirst ? "" : key;
      put_string(&key_, group);
      order_ >= Order::kArrival ? put_fixed(&key_, __builtin_bswap64(next_arrival(row))) : void(key_.append(row));
      sorter_->add(hash64(group), key_, entry);
    }
  }
  return Ok();
}

uint64_t EpochInput::next_arrival(std::string_view row) {
  const bool is_postponed = order_ == Order::kRightFirst && !row.starts_with(kRightRow);
  return ++arrivals_ | uint64_t{is_postponed} << 63;
}

bool EpochInput::is_cleared(std::string_view key) const {
  const auto after = cleared_parts_.upper_bound(key);
  return after != cleared_parts_.begin() && key.starts_with(*std::prev(after));
}

// Returns true once all items are in order. A large range is first divided at its median.
bool EpochInput::sort_step() {
  RS_CHECK(next_item_ == 0 && !sorter_, "the items are sorted before any is read");
  if (order_ == Order::kRightFirst) {
    std::ranges::stable_partition(items_, [](const Item& item) { return item.rank >> 63 == 0; });
    return true;
  }
  const size_t end = range_ends_.empty() ? items_.size() : range_ends_.back();
  const std::span<Item> range = std::span(items_).subspan(sorted_items_, end - sorted_items_);
  if (range.size() > step_items_) {
    const auto precedes = [](const Item& a, const Item& b) {
      if (a.hash != b.hash || a.rank != b.rank) return std::pair(a.hash, a.rank) < std::pair(b.hash, b.rank);
      return change_at(a.entry, 0).row < change_at(b.entry, 0).row;
    };
    const auto half = static_cast<ptrdiff_t>(range.size() / 2);
    if (!std::ranges::is_sorted(range, precedes)) std::ranges::nth_element(range, range.begin() + half, precedes);
    range_ends_.push_back(sorted_items_ + range.size() / 2);
    return false;
  }
  sort_range(range);
  // Two keys with one hash are rare, so the first sort leaves their rows mixed.
  const auto key_of = [](const Item& item) { return change_at(item.entry, 0).group.bytes; };
  const auto collide = [&](const Item& a, const Item& b) { return a.hash == b.hash && key_of(a) != key_of(b); };
  const std::span<Item> with_previous = std::span(items_).first(end).subspan(std::max<size_t>(sorted_items_, 1) - 1);
  has_collision_ |= std::ranges::adjacent_find(with_previous, collide) != with_previous.end();
  sorted_items_ = end;
  if (!range_ends_.empty()) {
    range_ends_.pop_back();
    return false;
  }
  if (has_collision_)
    std::ranges::stable_sort(items_, {}, [&](const Item& item) { return std::pair(item.hash, key_of(item)); });
  return true;
}

void EpochInput::sort_range(std::span<Item> items) {
  const auto place_of = [](const Item& item) { return std::pair(item.hash, item.rank); };
  sort_by_hash(items, place_of);
  // The rows themselves are read only where the ranks are equal.
  for (auto first = items.begin(), end = first; first != items.end(); first = end) {
    while (end != items.end() && place_of(*end) == place_of(*first)) ++end;
    if (end - first > 1)
      std::ranges::sort(first, end, {}, [](const Item& item) { return change_at(item.entry, 0).row; });
  }
}

std::span<const StateStore::Key> EpochInput::take_upcoming_groups() {
  constexpr size_t kItemsAnnounced = 32;
  upcoming_.clear();
  if (announced_items_ > next_item_) return upcoming_;
  announced_items_ = std::min(items_.size(), next_item_ + kItemsAnnounced);
  for (size_t i = next_item_; i < announced_items_; ++i) upcoming_.emplace_back("", items_[i].hash);
  return upcoming_;
}

void EpochInput::read_next() {
  constexpr size_t kItemsAhead = 8, kSortedStepBytes = size_t{1} << 20;
  next_ = {};
  if (!sorter_) {
    if (next_item_ + kItemsAhead < items_.size())
      for (const size_t offset : {0, 64, 128}) __builtin_prefetch(items_[next_item_ + kItemsAhead].entry + offset);
    if (next_item_ == items_.size()) return;
    const Item& item = items_[next_item_++];
    next_ = change_at(item.entry, item.hash);
    return;
  }
  while (next_sorted_ == sorted_.size() && !is_sorter_empty_) {
    sorted_.clear();
    next_sorted_ = 0;
    const StatusOr<bool> step =
        sorter_->emit_step(kSortedStepBytes, [this](std::string_view more) { sorted_ += more; });
    status_.Update(step.status());
    is_sorter_empty_ = step.value_or(true);
  }
  if (next_sorted_ == sorted_.size()) return;
  next_ = change_at(sorted_.data() + next_sorted_, 0);
  next_.group.hash = hash64(next_.group.bytes);
  next_sorted_ = static_cast<size_t>(next_.row.end() - sorted_.data());
}

void EpochInput::pop() {
  do {
    front_ = next_;
    if (empty()) return;
    if (sorter_) {
      front_.group.bytes = key_.assign(next_.group.bytes);
      front_.row = row_.assign(next_.row);
    }
    const auto repeats_front = [this] {
      return order_ < Order::kArrival && next_.weight != 0 && next_.group.hash == front_.group.hash &&
             next_.row == front_.row && next_.group.bytes == front_.group.bytes;
    };
    for (read_next(); repeats_front(); read_next())
      front_.weight = static_cast<int64_t>(static_cast<uint64_t>(front_.weight) + static_cast<uint64_t>(next_.weight));
  } while (empty());
}
}  // namespace rs::weighted
