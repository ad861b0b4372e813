#include "control/leadership.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
LeaderKey key_of(const std::vector<io::MetaEntry>& entries, io::Revision at) {
  if (entries.empty()) return {.at = at};
  const io::MetaEntry& entry = entries.front();
  const bool sound = entry.value.size() == kUuidBytes;
  return {sound ? std::optional(uuid_of(entry.value)) : std::nullopt, entry.modified, at};
}
}  // namespace

std::optional<LeaderKey> leader_key(const io::MetaEvent& event) {
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event); snapshot && snapshot->prefix == kLeaderKey)
    return key_of(snapshot->entries, snapshot->at);
  if (const auto* change = std::get_if<io::MetaChange>(&event); change && change->prefix == kLeaderKey)
    return key_of(change->set, change->at);
  return std::nullopt;
}

io::MetaTransaction take_leader_key(const Uuid& node, const LeaderKey& seen, io::LeaseId lease) {
  RS_CHECK(lease.value > 0, "the key goes when its holder does");
  std::string value;
  put_uuid(&value, node);
  if (broken(Variant::kLeaderWithoutStore)) lease = {};
  const std::string key(kLeaderKey);
  return {{{key, seen.modified}}, {{key, value, lease}}};
}

io::MetaTransaction while_leading(io::Revision term, io::MetaTransaction decision) {
  RS_CHECK(term.value > 0, "a comparison with 0 would hold while nobody leads");
  if (!broken(Variant::kFormerLeaderWrites)) decision.compares.push_back({std::string(kLeaderKey), term});
  return decision;
}

Leadership::Leadership(const Uuid& node) : node_(node) {
  RS_CHECK(node != Uuid(), "a key that nobody could read has no holder, and not this node");
}

void Leadership::take(const LeaderKey& key, int64_t now_ns) {
  if (key_ && key.at < key_->at) return;
  if (key.holder) last_ = *key.holder;
  if (!key_ || key.modified != key_->modified) changed_ns_ = now_ns;
  key_ = key;
}

// How many others, behind the last leader in the ring, try before this node. The ring has the order of the UUIDs.
int64_t Leadership::turn(const std::map<Uuid, bool>& members) const {
  return std::count_if(members.begin(), members.end(), [&](const auto& member) {
    const auto& [node, heard] = member;
    const bool behind_last = node > last_, me_behind_last = node_ > last_;
    return heard && node != node_ && (behind_last != me_behind_last ? behind_last : node < node_);
  });
}

// When membership declared the holder failed. Only a fresh failure within the present term counts, so each failure
// moves the key once at most. kNever: there is none.
int64_t Leadership::holder_failed_ns(int64_t now_ns, const std::vector<HeardMember>& listed) const {
  RS_CHECK(key_ && key_->holder, "somebody holds the key");
  int64_t failed_ns = kNever;
  for (const HeardMember& member : listed) {
    if (member.node != *key_->holder) continue;
    if (member.heard) return kNever;
    if (member.since_ns > std::max(changed_ns_, now_ns - kLeaderLeaseMs * kMillisecond)) failed_ns = member.since_ns;
  }
  return failed_ns;
}

Leadership::Act Leadership::decide(int64_t now_ns, const std::vector<HeardMember>& listed) const {
  if (!key_) return Act::kNone;
  std::map<Uuid, bool> members;  // whether any life of the node is heard
  for (const HeardMember& member : listed)
    if (member.heard || now_ns - member.since_ns < kFailedMemberNs) members[member.node] |= member.heard;
  const auto heard = std::count_if(members.begin(), members.end(), [](const auto& member) { return member.second; });
  const bool is_member = members.count(node_) > 0 && members.at(node_);
  const bool enough = is_member && 2 * static_cast<size_t>(heard) >= members.size();
  if (leads()) return enough ? Act::kNone : Act::kGiveBack;
  const bool majority = 2 * static_cast<size_t>(heard) > members.size();
  if (broken(Variant::kKeyByMembership) && enough && key_->holder && !members[*key_->holder]) return Act::kTake;
  const int64_t free_ns = !key_->holder ? changed_ns_ : majority ? holder_failed_ns(now_ns, listed) : kNever;
  return enough && now_ns - turn(members) * kLeaderTurnNs >= free_ns ? Act::kTake : Act::kNone;
}
}  // namespace rs
