// Sorts the entries of one step of a snapshot into key groups, for a state that does not visit them in that order.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/hash.h"
#include "engine/aggregate.h"

namespace rs {
class GroupPayloads {
 public:
  explicit GroupPayloads(const AggregateState::Groups& sink) : sink_(sink), payloads_(kKeyGroups) {}
  GroupPayloads(const GroupPayloads&) = delete;
  ~GroupPayloads() {
    for (uint16_t group = 0; group < kKeyGroups; ++group)
      if (!payloads_[group].empty()) sink_(KeyGroup(group), payloads_[group]);
  }
  // The payload to which an entry with this key is appended. The destructor passes them all on.
  std::string* of(std::string_view key) { return &payloads_[key_group(hash64(key)).value]; }

 private:
  const AggregateState::Groups& sink_;
  std::vector<std::string> payloads_;
};
}  // namespace rs
