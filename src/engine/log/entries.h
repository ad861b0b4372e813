// The framing of entries (docs/internals/formats/payload.md). An entry begins with the length of its key and the key,
// so the engine can route it without knowing what is aggregated. A number or a body with its length follows.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"

namespace rs::aggregate {
// In the next layout, every task that reads a log takes its entries with this key. No key of a row begins so.
constexpr std::string_view kKeyOfAllTasks = "\n\xff\xfe\nall tasks";

constexpr size_t kMaxVarint = 10;
constexpr size_t kMaxNumber = 31;  // of an average: a length, 10 groups of 7 bits, a scale, 19 groups

// `bits`: the size of the number. Of the encodings of a value only the shortest counts, since digests are taken over
// the bytes.
template <class Int>
const char* get_groups(const char* at, const char* end, int bits, Int* value) {
  Int sum = 0;
  for (int shift = 0; shift < bits && at < end; shift += 7) {
    const auto byte = static_cast<unsigned char>(*at++);
    const unsigned group = byte & 0x7f;
    if (shift + 7 > bits && group >> (bits - shift) != 0) return nullptr;
    sum |= static_cast<Int>(group) << shift;
    if (byte & 0x80) continue;
    if (byte == 0 && shift > 0) return nullptr;
    *value = sum;
    return at;
  }
  return nullptr;
}

// These return the end of the varint, or nullptr if it is cut short, longer than needed, or out of range.
inline const char* get_long_varint(const char* at, const char* end, uint64_t* value) {
  return get_groups(at, end, 64, value);
}
inline const char* get_varint(const char* at, const char* end, uint64_t* value) {
  if (__builtin_expect(at < end && static_cast<signed char>(*at) >= 0, 1)) {
    *value = static_cast<unsigned char>(*at);
    return at + 1;
  }
  return get_long_varint(at, end, value);
}

// Bytes of the first entry of `payload`, its number unread; 0: malformed, or there is none. For digests and for
// cutting.
inline size_t entry_bytes(std::string_view payload) {
  const char* const end = payload.data() + payload.size();
  uint64_t length = 0;
  const char* at = get_varint(payload.data(), end, &length);
  if (at == nullptr || length > static_cast<size_t>(end - at)) return 0;
  at += length;
  for (size_t i = 0; i < kMaxNumber && at < end; ++i) {
    if (static_cast<signed char>(*at++) >= 0) return static_cast<size_t>(at - payload.data());
  }
  return 0;
}

// The same for entries that have a body instead of a number.
inline size_t sized_entry_bytes(std::string_view payload) {
  const char* const end = payload.data() + payload.size();
  const char* at = payload.data();
  for (int part = 0; part < 2; ++part) {
    uint64_t length = 0;
    at = get_varint(at, end, &length);
    if (at == nullptr || length > static_cast<size_t>(end - at)) return 0;
    at += length;
  }
  return static_cast<size_t>(at - payload.data());
}

// Of the first entry, which is a whole one.
inline std::string_view entry_key(std::string_view payload) {
  uint64_t length = 0;
  const char* const key = get_varint(payload.data(), payload.data() + payload.size(), &length);
  RS_CHECK(key != nullptr && length <= payload.size(), "entry_bytes() has found it");
  return {key, static_cast<size_t>(length)};
}

// The entries that stand first in `payload` and take at most `most` bytes together, or a longer one alone.
struct Entries {
  size_t bytes = 0;
  uint64_t count = 0;
};
template <class Measure>
Entries first_entries(std::string_view payload, size_t most, Measure measure) {
  Entries first;
  while (first.bytes < payload.size()) {
    const size_t next = measure(payload.substr(first.bytes));
    RS_CHECK(next > 0, "what is cut is whole entries");
    if (first.bytes > 0 && first.bytes + next > most) break;
    first.bytes += next;
    ++first.count;
  }
  return first;
}
inline Entries first_entries(std::string_view payload, size_t most) {
  return first_entries(payload, most, entry_bytes);
}
}  // namespace rs::aggregate
