#include "cli/inspect/stored_lines.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/partitions.h"

namespace rs {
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
  LastLines last{.is_cut = end - first > most_bytes, .has_expired = info.range.first > from};
  // The additional byte tells whether the first line is complete.
  RS_ASSIGN_OR_RETURN(text, read_stored(target, last.is_cut ? end - most_bytes - 1 : first, end, call));
  text.resize(text.rfind('\n') + 1);
  last.lines = last.is_cut ? text.substr(text.find('\n') + 1) : std::move(text);
  return last;
}
}  // namespace rs
