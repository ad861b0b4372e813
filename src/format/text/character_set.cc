#include "format/text/character_set.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "base/check.h"
#include "format/text/utf8_bytes.h"

namespace rs {
namespace {
constexpr uint32_t kCodePoints = 0x110000, kSurrogates = 0xd800, kSurrogatesEnd = 0xe000;

std::string all_characters() {
  std::string all(4 * kCodePoints, '\0');
  char* end = all.data();
  for (uint32_t code = 0; code < kCodePoints; ++code)
    if (code < kSurrogates || code >= kSurrogatesEnd) end = write_utf8(code, end);
  all.resize(end - all.data());
  return all;
}

std::string every_byte() {
  std::string all;
  for (int byte = 0; byte < 256; ++byte) all += static_cast<char>(byte);
  return all;
}

// Returns the character of all_characters() to which the byte at `offset` belongs.
uint32_t character_at(size_t offset) {
  constexpr uint32_t kBlocks[][3] = {
      {0, 0x80, 1}, {0x80, 0x800, 2}, {0x800, kSurrogates, 3}, {kSurrogatesEnd, 0x10000, 3}};
  for (const auto& [first, end, bytes] : kBlocks) {
    if (offset < (end - first) * bytes) return first + static_cast<uint32_t>(offset) / bytes;
    offset -= (end - first) * bytes;
  }
  RS_CHECK(0x10000 + offset / 4 < kCodePoints, "the offset lies in the text");
  return 0x10000 + static_cast<uint32_t>(offset) / 4;
}

const std::string& text_of_all(Regex::Unit unit) {
  static const std::string kBytes = every_byte();
  if (unit == Regex::Unit::kBytes) return kBytes;
  static const std::string kCharacters = all_characters();
  return kCharacters;
}
}  // namespace

CharacterSet::CharacterSet(uint32_t first, uint32_t last) { append({first, last}); }

CharacterSet CharacterSet::all(Regex::Unit unit) {
  if (unit == Regex::Unit::kBytes) return {0, 0xff};
  return CharacterSet(0, kSurrogates - 1) + CharacterSet(kSurrogatesEnd, kCodePoints - 1);
}

std::optional<CharacterSet> CharacterSet::matched_by(std::string_view expression, Regex::Unit unit) {
  const Regex runs("(?:" + std::string(expression) + ")+", Regex::Prefer::kFirst, unit);
  if (!runs.ok()) return std::nullopt;
  const auto at = [unit](size_t offset) {
    return unit == Regex::Unit::kBytes ? static_cast<uint32_t>(offset) : character_at(offset);
  };
  CharacterSet set;
  for (size_t begin = 0, end = 0; runs.find(text_of_all(unit), end, &begin, &end);) {
    RS_CHECK(end > begin, "a class matches a character");
    set.append({at(begin), at(end - 1)});
  }
  return set - CharacterSet(kSurrogates, kSurrogatesEnd - 1);
}

void CharacterSet::append(Range range) {
  RS_CHECK(range.first <= range.second && range.second < kCodePoints, "a range has a character");
  RS_CHECK(ranges_.empty() || ranges_.back().first <= range.first, "ranges are added in ascending order");
  if (ranges_.empty() || range.first > ranges_.back().second + 1)
    ranges_.push_back(range);
  else
    ranges_.back().second = std::max(ranges_.back().second, range.second);
}

size_t CharacterSet::size() const {
  size_t count = 0;
  for (const auto& [first, last] : ranges_) count += last - first + 1;
  return count;
}

CharacterSet CharacterSet::operator+(const CharacterSet& other) const {
  std::vector<Range> merged;
  std::ranges::merge(ranges_, other.ranges_, std::back_inserter(merged));
  CharacterSet both;
  for (const Range& range : merged) both.append(range);
  return both;
}

CharacterSet CharacterSet::operator-(const CharacterSet& other) const {
  CharacterSet rest;
  auto hole = other.ranges_.begin();
  for (auto [first, last] : ranges_) {
    while (hole != other.ranges_.end() && hole->second < first) ++hole;
    for (auto next = hole; next != other.ranges_.end() && next->first <= last; ++next) {
      if (next->first > first) rest.append({first, next->first - 1});
      first = next->second + 1;
    }
    if (first <= last) rest.append({first, last});
  }
  return rest;
}
}  // namespace rs
