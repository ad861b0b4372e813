// Writes entries (engine/log/entries.h), and reads the numbers in them.
#pragma once
#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "base/check.h"
#include "engine/log/entries.h"
#include "format/decimal.h"
#include "operators/aggregate/key.h"

namespace rs::aggregate {
// Both answer the place behind the last byte that they wrote.
inline char* put_varint(uint64_t value, char* to) {  // at most kMaxVarint bytes
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *to++ = static_cast<char>(value);
  return to;
}
char* put_decimal(const Decimal& number, char* to);  // at most 20 bytes
// A number with another one behind it: no byte of it is below 0x80. At most kMaxVarint + 1 bytes.
char* put_inner(uint64_t value, char* to);
// Appends the number of significant bytes, and then these from the highest on, so that bytes compare as numbers do.
inline void put_ordered(uint64_t number, std::string* out) {
  const auto bytes = static_cast<int>((std::bit_width(number) + 7) / 8);
  out->push_back(static_cast<char>(bytes));
  for (int i = bytes; i-- > 0;) out->push_back(static_cast<char>(number >> (8 * i)));
}

// Behind the last byte, or nullptr: cut short, longer than needed, or out of range.
const char* get_decimal(const char* at, const char* end, Decimal* number);
const char* get_inner(const char* at, const char* end, uint64_t* value);

// Writes entries to the end of a string by way of a small buffer: a string is slow to grow by a few bytes.
class EntryWriter {
 public:
  EntryWriter() = default;
  explicit EntryWriter(std::string* out) : out_(out) {}
  ~EntryWriter() { flush(); }
  EntryWriter(const EntryWriter&) = delete;
  EntryWriter& operator=(const EntryWriter&) = delete;

  void set_out(std::string* out) { out_ = out; }  // before the first entry

  // put(char* to) writes the number, at most kMaxNumber bytes, and answers where it ends.
  template <class Put>
  void add(const Key& key, Put put) {
    if (__builtin_expect(key.is_long(), 0)) return add(key.bytes(), put);
    if (used_ + 1 + sizeof key + kMaxNumber > sizeof buffer_) flush();
    char* at = buffer_ + used_;
    const size_t length = key.bytes().size();
    *at = static_cast<char>(length);
    std::memcpy(at + 1, &key, sizeof key);  // the number overwrites what is not the key's
    used_ = static_cast<size_t>(put(at + 1 + length) - buffer_);
  }
  template <class Put>
  void add(std::string_view key, Put put) {
    flush();
    out_->append(buffer_, static_cast<size_t>(put_varint(key.size(), buffer_) - buffer_)).append(key);
    used_ = static_cast<size_t>(put(buffer_) - buffer_);
  }
  void flush() {
    if (used_ > 0) out_->append(buffer_, used_);
    used_ = 0;
  }

 private:
  std::string* out_ = nullptr;
  size_t used_ = 0;
  char buffer_[4096];
};
}  // namespace rs::aggregate
