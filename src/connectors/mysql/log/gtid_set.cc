#include "connectors/mysql/log/gtid_set.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/bytes.h"

namespace rs::mysql {
namespace {
constexpr size_t kUuidTextBytes = 36, kMostTagBytes = 32;

bool is_uuid_text(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i)
    if (i == 8 || i == 13 || i == 18 || i == 23 ? text[i] != '-' : !absl::ascii_isxdigit(text[i])) return false;
  return text.size() == kUuidTextBytes;
}
}  // namespace

std::string Gtid::text() const { return absl::StrCat(source, ":", number); }

std::string uuid_of(std::string_view bytes) {
  std::string text = absl::BytesToHexString({bytes.data(), bytes.size()});
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, "-");
  return text;
}

bool is_gtid_tag(std::string_view text) {
  const auto is_allowed = [](char c) { return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '_'; };
  return !text.empty() && text.size() <= kMostTagBytes && !absl::ascii_isdigit(text[0]) &&
         std::ranges::all_of(text, is_allowed);
}

std::optional<GtidSet> GtidSet::parse(std::string_view text) {
  GtidSet set;
  const std::string lower = absl::AsciiStrToLower(std::string(text));
  for (const absl::string_view part : absl::StrSplit(lower, absl::ByAnyChar(", \n"), absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(part, ':');
    if (!is_uuid_text(words[0])) return std::nullopt;
    std::string source = words[0];
    for (size_t i = 1; i < words.size(); ++i) {
      if (is_gtid_tag(words[i])) {
        source = words[0] + ":" + words[i];
        continue;
      }
      const size_t dash = words[i].find('-');
      uint64_t first = 0, last = 0;
      if (!absl::SimpleAtoi(words[i].substr(0, dash), &first) || !absl::SimpleAtoi(words[i].substr(dash + 1), &last) ||
          first == 0 || last < first || last >= kGtidNumberLimit)
        return std::nullopt;
      set.add_range(source, first, last + 1);
    }
  }
  return set;
}

std::string GtidSet::text() const {
  std::string out;
  for (const auto& [source, ranges] : sources_) {
    out.append(out.empty() ? "" : ",").append(source);
    for (const auto& [begin, end] : ranges) {
      absl::StrAppend(&out, ":", begin);
      if (end > begin + 1) absl::StrAppend(&out, "-", end - 1);
    }
  }
  return out;
}

// A set with tags has the format 1, which its count names in its first and in its last byte.
std::string GtidSet::encoded() const {
  const bool has_tags =
      std::ranges::any_of(sources_, [](const auto& each) { return each.first.size() > kUuidTextBytes; });
  std::string out;
  put_fixed<uint64_t>(&out, has_tags ? uint64_t{1} << 56 | sources_.size() << 8 | 1 : sources_.size());
  for (const auto& [source, ranges] : sources_) {
    out.append(absl::HexStringToBytes(absl::StrReplaceAll(source.substr(0, kUuidTextBytes), {{"-", ""}})));
    const std::string tag = source.substr(std::min(source.size(), kUuidTextBytes + 1));
    if (has_tags) out.append(1, static_cast<char>(tag.size() << 1)).append(tag);
    put_fixed<uint64_t>(&out, ranges.size());
    for (const auto& [begin, end] : ranges) {
      put_fixed(&out, begin);
      put_fixed(&out, end);
    }
  }
  return out;
}

void GtidSet::add(const Gtid& gtid) { add_range(gtid.source, gtid.number, gtid.number + 1); }
void GtidSet::remove(const Gtid& gtid) { remove_range(gtid.source, gtid.number, gtid.number + 1); }

void GtidSet::add_range(const std::string& source, uint64_t begin, uint64_t end) {
  Ranges& ranges = sources_[source];
  auto next = ranges.upper_bound(begin);
  for (; next != ranges.end() && next->first <= end; next = ranges.erase(next)) end = std::max(end, next->second);
  if (next != ranges.begin() && std::prev(next)->second >= begin)
    std::prev(next)->second = std::max(std::prev(next)->second, end);
  else
    ranges.emplace_hint(next, begin, end);
}

void GtidSet::remove_range(const std::string& source, uint64_t begin, uint64_t end) {
  const auto found = sources_.find(source);
  if (found == sources_.end()) return;
  Ranges& ranges = found->second;
  auto range = ranges.upper_bound(begin);
  if (range != ranges.begin() && std::prev(range)->second > begin) --range;
  while (range != ranges.end() && range->first < end) {
    const auto [first, after] = *range;
    range = ranges.erase(range);
    if (first < begin) ranges.emplace(first, begin);
    if (after > end) range = ranges.emplace(end, after).first;
  }
  if (ranges.empty()) sources_.erase(found);
}

bool GtidSet::contains(const Gtid& gtid) const {
  const auto found = sources_.find(gtid.source);
  if (found == sources_.end()) return false;
  const auto next = found->second.upper_bound(gtid.number);
  return next != found->second.begin() && std::prev(next)->second > gtid.number;
}

GtidSet GtidSet::without(const GtidSet& other) const {
  GtidSet rest = *this;
  for (const auto& [source, ranges] : other.sources_)
    for (const auto& [begin, end] : ranges) rest.remove_range(source, begin, end);
  return rest;
}

uint64_t GtidSet::size() const {
  uint64_t count = 0;
  for (const auto& [source, ranges] : sources_)
    for (const auto& [begin, end] : ranges) count += end - begin;
  return count;
}

std::optional<Gtid> GtidSet::last_of(const std::string& source) const {
  const auto found = sources_.find(source);
  return found == sources_.end() ? std::nullopt : std::optional(Gtid{source, found->second.rbegin()->second - 1});
}

std::optional<Gtid> GtidSet::only() const { return size() == 1 ? last_of(sources_.begin()->first) : std::nullopt; }
}  // namespace rs::mysql
