// Finds two processes that run under one node's UUID, as after its folder was copied. Pure.
// Reports of a node at two addresses prove nothing, since it may have moved. So both addresses are asked once a second
// who they are, and the node is a duplicate for as long as both keep answering.
#pragma once
#include <array>
#include <map>
#include <string>
#include <vector>

#include "membership/member.h"

namespace rs::membership {
class Duplicates {
 public:
  struct Pair {
    std::array<Member, 2> members;  // As they were first reported: the known one, then the other.
    std::array<bool, 2> answered{};
    int rounds_with_both = 0, rounds_without = 0;

    bool proven() const;
    std::string text() const;  // "d at 127.0.0.1:7564 and e at 127.0.0.1:7565"
  };

  const Pair& watch(const Member& known, const Member& other);  // A node that is watched already keeps its pair.
  void answered(const MemberId& id);                            // The process at that address has spoken of itself.
  // Ends a round of questions. Returns the pairs that it proved, and those proven ones that are over.
  struct Changes {
    std::vector<Pair> proven, over;
  };
  Changes end_round();
  const std::map<Uuid, Pair>& pairs() const { return pairs_; }

 private:
  std::map<Uuid, Pair> pairs_;
};
}  // namespace rs::membership
