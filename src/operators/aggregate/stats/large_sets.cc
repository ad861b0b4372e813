#include "operators/aggregate/stats/large_sets.h"

#include <utility>

#include "base/bytes.h"
#include "engine/log/group_payloads.h"
#include "engine/spill/scratch.h"

namespace rs::stats {
namespace {
constexpr uint64_t kSetsInBudget = 16;
}  // namespace

LargeSets::LargeSets(const Accumulators& accumulators, Scratch* scratch)
    : accumulators_(accumulators), most_set_bytes_(scratch->state_bytes() / kSetsInBudget), values_(scratch) {
  for (uint32_t index = 0; index < accumulators.size(); ++index)
    if (auto* const count = dynamic_cast<DistinctCount*>(accumulators.keeper(index))) sets_.push_back({index, count});
}

bool LargeSets::has_sets(const Accumulators& accumulators) {
  for (size_t index = 0; index < accumulators.size(); ++index)
    if (dynamic_cast<DistinctCount*>(accumulators.keeper(index)) != nullptr) return true;
  return false;
}

const std::string& LargeSets::name_of(std::string_view key, const Set& set) {
  name_.clear();
  put_string(&name_, key);
  put_varint(&name_, set.index);
  return name_;
}

void LargeSets::take(std::string_view key, GroupId group) {
  for (const Set& set : sets_) {
    const uint64_t bytes = set.accumulator->value_bytes(group);
    if (bytes == 0 || (bytes <= most_set_bytes_ && (empty() || !counts_.contains(name_of(key, set))))) continue;
    set.accumulator->take_values(group, &taken_.emplace_back(Taken{name_of(key, set), ""}).values);
  }
}

Status LargeSets::store_taken() {
  std::string key;
  for (const Taken& set : std::exchange(taken_, {})) {
    uint64_t& count = counts_[set.name];
    for (ByteReader values(set.values); !values.done();) {
      const StateStore::Key value = std::string_view(key.assign(set.name).append(values.string()));
      if (!values_.get(value)) {
        values_.put(value, "");
        ++count;
      }
      RS_RETURN_IF_ERROR(values_.make_room());
    }
  }
  return Ok();
}

void LargeSets::prepare_result(std::string_view key, GroupId group) {
  for (size_t i = 0; i < sets_.size() && !empty(); ++i)
    if (const auto found = counts_.find(name_of(key, sets_[i])); found != counts_.end())
      sets_[i].accumulator->set_taken(group, found->second);
}

StatusOr<bool> LargeSets::snapshot_step(const AggregateState::Groups& sink) {
  GroupPayloads groups(sink);
  std::string body;
  return values_.scan_step([&](const StateStore::Entry& value) {
    ByteReader in(value.key.bytes);
    const std::string_view key = in.string();
    body.clear();
    put_varint(&body, in.varint());
    put_string(&body, in.raw(in.remaining()));
    std::string* const payload = groups.of(key);
    put_string(payload, key);
    put_string(payload, body);
  });
}
}  // namespace rs::stats
