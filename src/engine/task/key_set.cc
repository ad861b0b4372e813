#include "engine/task/key_set.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"

namespace rs {
namespace {
KeySet::Bitmap bitmap_of_column(std::span<const HeldKeys> tasks, size_t column, size_t keys) {
  constexpr uint64_t kBitsOfSmallBitmap = uint64_t{1} << 23, kMostBitsOfKey = 32;
  const auto values_of = [column](const HeldKeys& held) {
    return column < held.integers.size() ? std::span(held.integers[column]) : std::span<const int64_t>();
  };
  size_t integers = 0;
  int64_t least = INT64_MAX, greatest = INT64_MIN;
  for (const HeldKeys& held : tasks) {
    for (const int64_t value : values_of(held)) {
      least = std::min(least, value);
      greatest = std::max(greatest, value);
      ++integers;
    }
  }
  KeySet::Bitmap bitmap{static_cast<uint64_t>(least), {}};
  const uint64_t last_bit = static_cast<uint64_t>(greatest) - bitmap.least;
  if (integers < keys || last_bit >= std::max(kBitsOfSmallBitmap, kMostBitsOfKey * keys)) return bitmap;
  bitmap.words.resize(last_bit / 64 + 1);
  for (const HeldKeys& held : tasks)
    for (const uint64_t value : values_of(held))
      bitmap.words[(value - bitmap.least) / 64] |= uint64_t{1} << (value - bitmap.least) % 64;
  return bitmap;
}

void put_filter_words(const std::vector<uint64_t>& words, std::string* out) {
  put_string(out, {reinterpret_cast<const char*>(words.data()), words.size() * sizeof(uint64_t)});
}

bool get_filter_words(ByteReader* in, std::vector<uint64_t>* words) {
  const std::string_view bytes = in->string();
  words->resize(bytes.size() / sizeof(uint64_t));
  if (!words->empty()) std::memcpy(words->data(), bytes.data(), words->size() * sizeof(uint64_t));
  return in->ok() && bytes.size() % sizeof(uint64_t) == 0;
}
}  // namespace

KeySet::KeySet(std::span<const HeldKeys> tasks) {
  size_t keys = 0, columns = 1;
  for (const HeldKeys& held : tasks) {
    keys += held.hashes.size();
    columns = std::max(columns, held.integers.size());
  }
  for (size_t column = 0; column < columns; ++column) bitmaps_.push_back(bitmap_of_column(tasks, column, keys));
  if (bitmap(0) != nullptr && std::ranges::all_of(tasks, &HeldKeys::are_single_integers)) return;
  hashes_.resize(std::bit_ceil(keys / 4 + 1));
  RS_CHECK(hashes_.size() <= size_t{1} << 30, "other bits of a hash choose the word than its bits");
  for (const HeldKeys& held : tasks)
    for (const uint64_t hash : held.hashes) hashes_[hash & (hashes_.size() - 1)] |= bits_of(hash);
}

void KeySet::write(std::string* out) const {
  put_varint(out, bitmaps_.size());
  for (const Bitmap& bitmap : bitmaps_) {
    put_fixed(out, bitmap.least);
    put_filter_words(bitmap.words, out);
  }
  put_filter_words(hashes_, out);
}

std::shared_ptr<const KeySet> KeySet::read(ByteReader* in) {
  KeySet keys;
  for (uint64_t columns = in->varint(); columns > 0; --columns) {
    Bitmap& bitmap = keys.bitmaps_.emplace_back();
    bitmap.least = in->fixed<uint64_t>();
    if (!get_filter_words(in, &bitmap.words)) return nullptr;
  }
  if (!get_filter_words(in, &keys.hashes_)) return nullptr;
  const bool is_valid = keys.has_hashes() ? std::has_single_bit(keys.hashes_.size()) : keys.bitmap(0) != nullptr;
  return is_valid ? std::make_shared<const KeySet>(std::move(keys)) : nullptr;
}
}  // namespace rs
