// Sets of Unicode characters or of bytes, as RE2 understands its classes.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "format/text/regex.h"

namespace rs {
class CharacterSet {
 public:
  using Range = std::pair<uint32_t, uint32_t>;  // Both ends are included.

  CharacterSet() = default;
  CharacterSet(uint32_t first, uint32_t last);
  // All characters. Surrogates are not characters.
  static CharacterSet all(Regex::Unit unit);
  // What `expression` matches, which is always one character. Returns nullopt if it is not in RE2's syntax.
  static std::optional<CharacterSet> matched_by(std::string_view expression, Regex::Unit unit);

  const std::vector<Range>& ranges() const { return ranges_; }
  size_t size() const;
  bool empty() const { return ranges_.empty(); }
  bool has(uint32_t character) const { return includes({character, character}); }
  bool includes(const CharacterSet& other) const { return (other - *this).empty(); }
  bool overlaps(const CharacterSet& other) const { return *this - other != *this; }

  CharacterSet operator+(const CharacterSet& other) const;
  CharacterSet operator-(const CharacterSet& other) const;
  bool operator==(const CharacterSet&) const = default;

 private:
  void append(Range range);

  std::vector<Range> ranges_;  // They ascend and do not touch.
};
}  // namespace rs
