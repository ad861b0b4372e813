#include "operators/aggregate/stats/top_rows.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <new>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
uint64_t rank_prefix(std::string_view rank) {
  uint64_t prefix = 0;
  if (rank.size() >= sizeof prefix)
    std::memcpy(&prefix, rank.data(), sizeof prefix);
  else
    rank.copy(reinterpret_cast<char*>(&prefix), rank.size());
  return __builtin_bswap64(prefix);
}

// The size of a row is known only once it has arrived, so this is a guess at a typical one.
void prefetch_row(const void* row) {
  for (size_t offset = 0; offset < 384; offset += 64) __builtin_prefetch(static_cast<const char*>(row) + offset);
}
}  // namespace

RankedRow TopRows::Kept::row() const {
  const char* const rank = reinterpret_cast<const char*>(sizes + 1);
  const char* const tie_breaker = rank + sizes->rank;
  return {{rank, sizes->rank}, {tie_breaker, sizes->tie_breaker}, {tie_breaker + sizes->tie_breaker, sizes->line}};
}

TopRows::TopRows(const TopSpec& spec) : spec_(spec) { RS_CHECK(spec_.limit > 0, "top keeps a row"); }

void TopRows::grow(size_t groups) {
  RS_CHECK(groups >= leaders_.size(), "groups are not removed one by one");
  leaders_.resize(groups);
}

void TopRows::clear() {
  if (leaders_.size() < leaders_.capacity() / 16) leaders_ = std::vector<Leaders>();
  leaders_.clear();
  pool_.clear();
  longest_part_ = 0;
}

void TopRows::prefetch(std::span<const GroupId> groups) const {
  for (const GroupId group : groups) __builtin_prefetch(&leaders_[group]);
  for (const GroupId group : groups) __builtin_prefetch(leaders_[group].rows);
  for (const GroupId group : groups)
    if (leaders_[group].size > 0) prefetch_row(leaders_[group].rows[0].sizes);
}

// No order key is a prefix of another, so a row can lose by its first column alone.
bool TopRows::loses(const Leaders& leaders, std::string_view first_of_rank) const {
  if (leaders.size < spec_.limit) return false;
  const Kept& last = leaders.rows[0];
  if (first_of_rank.size() >= sizeof last.prefix && rank_prefix(first_of_rank) != last.prefix)
    return rank_prefix(first_of_rank) > last.prefix;
  return first_of_rank > last.row().rank.substr(0, first_of_rank.size());
}

void TopRows::add(const GroupedRows& in) {
  const RankColumn first = spec_.ranks.empty() ? RankColumn{.slot = rows::kLineSlot} : spec_.ranks[0];
  const rows::Vector vector = in.slots.vector(first.slot);
  const rows::Value* const values = vector.has_words() ? nullptr : in.slots[first.slot].data();
  // The code of the best word or integer that has lost in the group of the previous row. Rows that are no better need
  // no order key.
  int64_t loser = 0;
  bool has_loser = false;
  for (size_t i = 0; i < in.rows.size(); ++i) {
    const uint32_t row = in.rows[i];
    if (i > 0 && in.groups[i] != in.groups[i - 1]) has_loser = false;
    const bool has_code = values != nullptr ? values[row].type == rows::Type::kInteger : !vector.has_null_word(row);
    const int64_t code = values != nullptr ? values[row].integer : code_of_word(vector, vector.words[row]);
    if (has_code && has_loser && (first.ascending ? code >= loser : code <= loser)) continue;
    Leaders& leaders = leaders_[in.groups[i]];
    rank_.clear();
    bool has_lost = false;
    for (const RankColumn& column : spec_.ranks) {
      const bool is_first = rank_.empty();
      rows::put_order_key(in.slots.at(column.slot, row), !column.ascending, &rank_);
      has_lost = is_first && loses(leaders, rank_);
      if (has_lost) break;
    }
    if (has_lost && has_code) {
      loser = code;
      has_loser = true;
    }
    if (has_lost) continue;
    const std::string_view tie_breaker =
        spec_.tie_breaker == spec_.row ? "" : writes().text(spec_.tie_breaker, in, row);
    offer(leaders, {rank_, tie_breaker, writes().text(spec_.row, in, row)});
  }
}

void TopRows::write(GroupId group, PartWriter& out) const {
  for (const RankedRow& row : sorted(group)) {
    std::string* const part = out.part();
    for (const std::string_view text : {row.rank, row.tie_breaker, row.line}) put_string(part, text);
  }
}

bool TopRows::merge(GroupId group, ByteReader& in) {
  const RankedRow row{in.string(), in.string(), in.string()};
  if (in.ok()) offer(leaders_[group], row);
  return in.ok();
}

std::span<const RankedRow> TopRows::sorted(GroupId group) const {
  const Leaders& leaders = leaders_[group];
  sorting_.assign(leaders.rows, leaders.rows + leaders.size);
  if (leaders.size > 1) {
    for (const Kept& kept : sorting_) prefetch_row(kept.sizes);
    std::sort(sorting_.begin(), sorting_.end());
  }
  sorted_.clear();
  for (const Kept& kept : sorting_) sorted_.push_back(kept.row());
  return sorted_;
}

void TopRows::offer(Leaders& leaders, const RankedRow& row) {
  if (leaders.size < spec_.limit) {
    append(leaders, row);
    return std::push_heap(leaders.rows, leaders.rows + leaders.size);
  }
  const uint64_t prefix = rank_prefix(row.rank);
  if (prefix > leaders.rows[0].prefix) return;
  if (prefix == leaders.rows[0].prefix) {
    const RankedRow last = leaders.rows[0].row();
    if (spec_.with_ties && row.rank == last.rank) return append(leaders, row);
    if (row >= last) return;
  }
  append(leaders, row);
  Kept* const heap_end = leaders.rows + spec_.limit;
  std::pop_heap(leaders.rows, heap_end);
  std::swap(heap_end[-1], leaders.rows[leaders.size - 1]);
  std::push_heap(leaders.rows, heap_end);
  if (spec_.with_ties && heap_end->row().rank == leaders.rows[0].row().rank) return;
  for (; leaders.size > spec_.limit; --leaders.size) {
    const Kept& dropped = leaders.rows[leaders.size - 1];
    pool_.release(dropped.sizes, sizeof(Sizes) + dropped.row().bytes());
  }
}

void TopRows::append(Leaders& leaders, const RankedRow& row) {
  if (leaders.size == leaders.capacity) {
    RS_CHECK(leaders.size < std::numeric_limits<uint32_t>::max() / 4, "the rows of a key are counted in 32 bits");
    // One more than the limit is needed while a row is being replaced.
    const uint64_t wanted =
        leaders.size > spec_.limit ? 2 * leaders.size : std::min<uint64_t>(spec_.limit, UINT32_MAX) + 1;
    leaders.capacity = static_cast<uint32_t>(std::min<uint64_t>(wanted, 3 * leaders.size + 2));
    auto* const rows = static_cast<Kept*>(pool_.allocate(leaders.capacity * sizeof(Kept)));
    std::uninitialized_copy_n(leaders.rows, leaders.size, rows);
    if (leaders.size > 0) pool_.release(leaders.rows, leaders.size * sizeof(Kept));
    leaders.rows = rows;
  }
  const auto size_of = [](std::string_view text) { return static_cast<uint32_t>(text.size()); };
  auto* const sizes = new (pool_.allocate(sizeof(Sizes) + row.bytes()))
      Sizes{size_of(row.rank), size_of(row.tie_breaker), size_of(row.line)};
  char* to = reinterpret_cast<char*>(sizes + 1);
  for (const std::string_view text : {row.rank, row.tie_breaker, row.line}) to += text.copy(to, text.size());
  new (&leaders.rows[leaders.size++]) Kept{rank_prefix(row.rank), sizes};
  longest_part_ = std::max(longest_part_, row.bytes());
}
}  // namespace rs::stats
