#include "operators/aggregate/stats/moved_measures.h"

#include "base/bytes.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/results.h"

namespace rs::stats {
// Only its accumulator knows where a part ends. The accumulators of the keys come first, and keep their numbers.
StatusOr<std::string> with_moved_measures(const StatsSpec& old, std::span<const std::optional<size_t>> origins,
                                          std::string_view payload) {
  Accumulators readers;
  make_results(old, &readers);
  std::string moved, body;
  while (!payload.empty()) {
    const std::optional<GroupEntry> entry = take_entry(&payload);
    if (!entry) return aggregate::malformed_payload();
    body.assign(entry->key == kMissingNumbersKey ? entry->body : "");
    readers.clear();
    readers.grow(1);
    for (ByteReader in(entry->body.substr(body.size())); !in.done();) {
      const uint64_t index = in.varint();
      const std::string_view rest = entry->body.substr(entry->body.size() - in.remaining());
      if (!in.ok() || !readers.merge_part(index, 0, in) || !in.ok()) return aggregate::malformed_payload();
      for (size_t number = 0; number < old.keys.size() + origins.size(); ++number) {
        const bool is_key = number < old.keys.size();
        if (is_key ? number != index : origins[number - old.keys.size()] != index - old.keys.size()) continue;
        put_varint(&body, number);
        body.append(rest.substr(0, rest.size() - in.remaining()));
      }
    }
    put_string(&moved, entry->key);
    put_string(&moved, body);
  }
  return moved;
}
}  // namespace rs::stats
