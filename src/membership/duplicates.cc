#include "membership/duplicates.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::membership {
namespace {
constexpr int kRoundsToProve = 2;  // Within one round a node may have answered, moved, and answered again.
constexpr int kRoundsToDismiss = 5;
}  // namespace

bool Duplicates::Pair::proven() const { return rounds_with_both >= kRoundsToProve; }

std::string Duplicates::Pair::text() const {
  const auto& [a, b] =
      std::minmax(members[0], members[1], [](const Member& x, const Member& y) { return x.id < y.id; });
  return absl::StrCat(a.name, " at ", a.id.address.text(), " and ", b.name, " at ", b.id.address.text());
}

const Duplicates::Pair& Duplicates::watch(const Member& known, const Member& other) {
  RS_CHECK(known.id.node == other.id.node, "both claim to be one node");
  RS_CHECK(known.id.address != other.id.address, "one address has one process");
  return pairs_.try_emplace(known.id.node, Pair{.members = {known, other}}).first->second;
}

void Duplicates::answered(const MemberId& id) {
  const auto found = pairs_.find(id.node);
  if (found == pairs_.end()) return;
  Pair& pair = found->second;
  for (size_t i = 0; i < pair.members.size(); ++i) pair.answered[i] |= pair.members[i].id.address == id.address;
}

Duplicates::Changes Duplicates::end_round() {
  Changes changes;
  for (auto& [node, pair] : pairs_) {
    RS_CHECK(pair.rounds_without < kRoundsToDismiss, "a dismissed pair is forgotten");
    const bool both = pair.answered[0] && pair.answered[1];
    pair.answered = {};
    pair.rounds_without = both ? 0 : pair.rounds_without + 1;
    if (both && !pair.proven() && ++pair.rounds_with_both == kRoundsToProve) changes.proven.push_back(pair);
    if (pair.proven() && pair.rounds_without == kRoundsToDismiss) changes.over.push_back(pair);
  }
  std::erase_if(pairs_, [](const auto& each) { return each.second.rounds_without == kRoundsToDismiss; });
  return changes;
}
}  // namespace rs::membership
