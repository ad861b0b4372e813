// Reads a text from left to right.
#pragma once
#include <cstdint>
#include <string_view>

#include "base/check.h"

namespace rs::rows {
inline bool is_ascii_digit(char c) { return c >= '0' && c <= '9'; }
inline bool is_ascii_letter(char c) { return (c | 32) >= 'a' && (c | 32) <= 'z'; }

class Cursor {
 public:
  explicit Cursor(std::string_view text) : rest_(text) {}
  std::string_view rest() const { return rest_; }
  bool done() const { return rest_.empty(); }
  char peek(size_t ahead = 0) const { return ahead < rest_.size() ? rest_[ahead] : '\0'; }

  std::string_view take_bytes(size_t bytes) {
    RS_CHECK(bytes <= rest_.size(), "a cursor stays within its text");
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
  }
  bool take(char c) {
    const bool found = rest_.starts_with(c);
    rest_.remove_prefix(found ? 1 : 0);
    return found;
  }
  bool take(std::string_view text) {
    const bool found = rest_.starts_with(text);
    rest_.remove_prefix(found ? text.size() : 0);
    return found;
  }
  void skip_spaces() {
    while (take(' ')) continue;
  }
  std::string_view take_letters() {
    size_t size = 0;
    while (is_ascii_letter(peek(size))) ++size;
    return take_bytes(size);
  }
  // Takes up to `most` digits, or nothing if there are fewer than `least`.
  bool take_digits(size_t least, size_t most, int* number) {
    RS_CHECK(most <= 9, "the number fits an int");
    size_t size = 0;
    int value = 0;
    for (; size < most && is_ascii_digit(peek(size)); ++size) value = value * 10 + (rest_[size] - '0');
    if (size < least) return false;
    rest_.remove_prefix(size);
    *number = value;
    return true;
  }
  // Takes the digits after a decimal point, and returns them as billionths. Further digits are dropped.
  int take_fraction() {
    int billionths = 0;
    for (int unit = 100'000'000; is_ascii_digit(peek()); unit /= 10) billionths += (take_bytes(1)[0] - '0') * unit;
    return billionths;
  }

 private:
  std::string_view rest_;
};
}  // namespace rs::rows
