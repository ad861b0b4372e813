#include "cli/inspect/stored_lines.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "format/packer.h"
#include "storage/partitions.h"

namespace rs {
namespace {
// Returns the last lines of `packed` if it consists of complete members.
std::optional<LastLines> last_lines_of_members(Packing packing, std::string_view packed, uint64_t most_bytes) {
  std::string text;
  const auto take = [&](std::string_view piece) {
    text += piece;
    if (text.size() > 2 * most_bytes) text.erase(0, text.size() - most_bytes - 1);
    return true;
  };
  if (!unpack(packing, packed, take).value_or(false)) return std::nullopt;
  if (text.size() <= most_bytes) return LastLines{std::move(text)};
  return LastLines{text.substr(text.find('\n', text.size() - most_bytes - 1) + 1), true};
}

// Nothing records where the members begin, but their checksums expose a signature that is part of other data. Ever more
// of the file's end is read until it holds a whole member.
StatusOr<LastLines> read_last_members(const storage::Target& file, Packing packing, storage::Range range,
                                      uint64_t most_bytes, const StorageCall& call) {
  RS_CHECK(range.first <= range.end, "a range does not end before it begins");
  constexpr uint64_t kMostPackedBytes = uint64_t{64} << 20;
  const std::string signature = pack(packing, "").substr(0, 3);
  for (uint64_t bytes = most_bytes;; bytes *= 4) {
    const uint64_t begin = range.end - std::min(bytes, range.end - range.first);
    RS_ASSIGN_OR_RETURN(packed, read_stored(file, begin, range.end, call));
    for (size_t at = packed.find(signature); at != std::string::npos; at = packed.find(signature, at + 1)) {
      std::optional<LastLines> last = last_lines_of_members(packing, std::string_view(packed).substr(at), most_bytes);
      if (!last) continue;
      if (last->lines.empty()) break;  // A task that has started appends a member without lines.
      last->is_cut |= begin + at > range.first;
      return *std::move(last);
    }
    if (begin == range.first || bytes >= kMostPackedBytes) return LastLines{.is_cut = begin > range.first};
  }
}
}  // namespace

StatusOr<std::string> read_stored_file(const std::string& name, const StorageCall& call) {
  storage::Target target{storage::Target::Kind::kFile, name};
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(call(storage::Stat{target})));
  target.id = info.id;
  return read_stored(target, 0, info.range.end, call);
}

StatusOr<LastLines> read_last_lines(storage::Target target, uint64_t from, uint64_t most_bytes,
                                    const StorageCall& call) {
  RS_CHECK(most_bytes > 0, "there is room for a line");
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(call(storage::Stat{target})));
  target.id = info.id;
  if (!info.partitions.empty()) {
    LastLines all;
    for (const storage::Partition& partition : storage::partitions_of(target, info)) {
      RS_ASSIGN_OR_RETURN(part, read_last_lines(partition.target, 0, most_bytes / info.partitions.size() + 1, call));
      all = {std::move(all.lines) + part.lines, all.is_cut || part.is_cut, all.has_expired || part.has_expired};
    }
    return all;
  }
  const uint64_t end = info.range.end, first = std::clamp(from, info.range.first, end);
  if (const Packing named = packing_of_name(target.name);
      named != Packing::kNone && target.kind == storage::Target::Kind::kFile) {
    RS_ASSIGN_OR_RETURN(found, packing_of_stored(target.name, call));
    if (found == named) return read_last_members(target, named, {.first = first, .end = end}, most_bytes, call);
  }
  LastLines last{.is_cut = end - first > most_bytes, .has_expired = info.range.first > from};
  // The additional byte tells whether the first line is complete.
  RS_ASSIGN_OR_RETURN(text, read_stored(target, last.is_cut ? end - most_bytes - 1 : first, end, call));
  text.resize(text.rfind('\n') + 1);
  last.lines = last.is_cut ? text.substr(text.find('\n') + 1) : std::move(text);
  return last;
}
}  // namespace rs
