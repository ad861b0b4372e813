#include "lifecycle/carried_totals.h"

#include "base/bytes.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/moved_measures.h"
#include "operators/window/timed_entry.h"

namespace rs {
namespace {

// An entry of a state with a time to live has the time of the key's last row before its parts. Without `micros`, that
// time is removed, and otherwise it is added.
StatusOr<std::string> with_time_of_keys(std::optional<int64_t> micros, std::string_view payload) {
  std::string result;
  while (!payload.empty()) {
    std::optional<stats::GroupEntry> entry = stats::take_entry(&payload);
    if (!entry) return aggregate::malformed_payload();
    const bool is_group = entry->key != stats::kMissingNumbersKey;
    if (is_group && micros) {
      window::put_timed_entry({entry->key, {*micros, *micros}, entry->body}, &result);
      continue;
    }
    if (is_group) {
      const std::optional<window::TimedEntry> timed = window::read_timed_entry(entry->key, entry->body);
      if (!timed) return aggregate::malformed_payload();
      entry->body = timed->parts;
    }
    put_string(&result, entry->key);
    put_string(&result, entry->body);
  }
  return result;
}

}  // namespace

std::set<uint32_t> groups_that_gain_expiry(const GroupGraph& before, const GroupGraph& after,
                                           const std::vector<std::optional<uint32_t>>& origins) {
  std::set<uint32_t> groups;
  for (uint32_t group = 1; group < after.size(); ++group) {
    const VerbFacts facts = facts_of(after.task(group).fold);
    if (origins[group] && facts.aggregates != nullptr && facts.expiry_micros > 0 &&
        facts_of(before.task(*origins[group]).fold).expiry_micros == 0)
      groups.insert(group);
  }
  return groups;
}

StatusOr<std::string> carried_totals(const KeptMeasures& kept, const StatsSpec& old, int64_t micros,
                                     std::string_view payload) {
  if (kept.keeps_places()) return std::string(payload);
  RS_ASSIGN_OR_RETURN(untimed, kept.loses_expiry ? with_time_of_keys(std::nullopt, payload) : std::string(payload));
  RS_ASSIGN_OR_RETURN(moved, stats::with_moved_measures(old, kept.origins, untimed));
  return kept.gains_expiry ? with_time_of_keys(micros, moved) : moved;
}

}  // namespace rs
