#include "operators/aggregate/stats/group_cache.h"

#include <algorithm>

namespace rs::stats {
namespace {
constexpr size_t kMostCachedKeys = 8;
constexpr int kCacheEntryBits = 13;
constexpr size_t kCacheEntries = size_t{1} << kCacheEntryBits;

size_t cache_entry_of(uint64_t hash) { return hash >> (64 - kCacheEntryBits); }
}  // namespace

// Words are preferred, because they keep their meaning when the dictionary changes.
bool GroupCache::read_codes(const rows::Vector& vector, rows::Selected selected, Key* key) {
  const rows::Dictionary::Id dictionary_id = vector.has_words() ? nullptr : vector.dictionary->id;
  if (key->form != vector.form || key->dictionary_id != dictionary_id) {
    key->form = vector.form;
    key->dictionary_id = dictionary_id;
    key->of_entries.resize(kCacheEntries);
    groups_.assign(kCacheEntries, kUnknown);
  }
  int64_t* to = rows::room_in(&key->of_rows, selected.size());
  if (!vector.has_words()) {
    for (const uint32_t row : selected) *to++ = vector.codes[row];
    return true;
  }
  constexpr int64_t kNullCode = INT64_MIN + 1;
  for (const uint32_t row : selected) {
    if (vector.words[row] == kNullCode) return false;
    *to++ = vector.has_null_word(row) ? kNullCode : vector.words[row];
  }
  return true;
}

bool GroupCache::find(const rows::Columns& columns, std::span<const rows::Slot> keys, rows::Selected selected,
                      std::span<GroupId> groups) {
  const auto has_only_values = [&columns](rows::Slot slot) { return columns.vector(slot).values != nullptr; };
  if (keys.size() > kMostCachedKeys || std::ranges::any_of(keys, has_only_values)) return false;
  keys_.resize(keys.size());
  const size_t count = selected.size();
  hashes_.assign(count, 0);
  uint64_t* const hashes = hashes_.data();
  for (size_t number = 0; number < keys.size(); ++number) {
    if (!read_codes(columns.vector(keys[number]), selected, &keys_[number])) return false;
    const int64_t* const codes = keys_[number].of_rows.data();
    for (size_t i = 0; i < count; ++i) hashes[i] = (hashes[i] + static_cast<uint64_t>(codes[i])) * 0x9e3779b97f4a7c15;
  }
  for (size_t i = 0; i < count; ++i) groups[i] = groups_[cache_entry_of(hashes[i])];
  for (const Key& key : keys_)
    for (size_t i = 0; i < count; ++i)
      if (key.of_entries[cache_entry_of(hashes[i])] != key.of_rows[i]) groups[i] = kUnknown;
  return true;
}

void GroupCache::remember(size_t index, GroupId group) {
  const size_t entry = cache_entry_of(hashes_[index]);
  groups_[entry] = group;
  for (Key& key : keys_) key.of_entries[entry] = key.of_rows[index];
}
}  // namespace rs::stats
