#include "node/relay/detours.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
std::vector<Uuid> Detours::see(const membership::MemberView& view) {
  std::map<Uuid, membership::MemberId> live;
  for (const membership::ListedMember& listed : view.members) {
    const membership::MemberId& id = listed.member.id;
    if (id.node != view.self.id.node && !membership::final(listed.member.standing.state)) live[id.node] = id;
  }
  std::vector<Uuid> gone;
  for (const auto& [node, id] : members_) {
    if (const auto found = live.find(node); found != live.end() && found->second == id) continue;
    gone.push_back(node);
    outages_.erase(node);
    cut_.erase(node);
  }
  members_ = std::move(live);
  RS_CHECK(cut_.size() <= outages_.size() && outages_.size() <= members_.size(), "only live members have outages");
  return gone;
}

std::optional<Uuid> Detours::node_at(const io::Endpoint& address) const {
  const auto found = std::ranges::find_if(members_, [&](const auto& each) { return each.second.address == address; });
  return found == members_.end() ? std::nullopt : std::optional(found->first);
}

std::optional<io::Endpoint> Detours::address_of(const Uuid& node) const {
  const auto found = members_.find(node);
  return found == members_.end() ? std::nullopt : std::optional(found->second.address);
}

std::optional<io::Endpoint> Detours::relay_for(const Uuid& node, int64_t now_ns) const {
  const auto outage = outages_.find(node);
  if (outage == outages_.end() || now_ns - outage->second.since_ns < kPatienceNs || broken(Variant::kNeverRelayed))
    return std::nullopt;
  std::vector<const io::Endpoint*> relays;
  for (const auto& [other, id] : members_)
    if (!outages_.contains(other)) relays.push_back(&id.address);
  if (relays.empty()) return std::nullopt;
  return *relays[outage->second.failed_relays % relays.size()];
}

void Detours::relay_succeeded(const Uuid& node, int64_t now_ns) {
  const auto outage = outages_.find(node);
  if (outage != outages_.end()) outage->second.relayed_ns = std::min(outage->second.relayed_ns, now_ns);
}

// Several connections may fail at one relay, and together they must not skip a good one.
void Detours::relay_failed(const Uuid& node, const io::Endpoint& relay, int64_t now_ns) {
  if (relay_for(node, now_ns) == relay) ++outages_.at(node).failed_relays;
}

void Detours::dial_succeeded(const Uuid& node) {
  outages_.erase(node);
  cut_.erase(node);
}

void Detours::dial_failed(const Uuid& node, int64_t dialled_ns, int64_t now_ns) {
  RS_CHECK(dialled_ns <= now_ns, "a dial fails after it has begun");
  if (!members_.contains(node)) return;
  Outage& outage = outages_[node];
  outage.since_ns = std::min(outage.since_ns, dialled_ns);
  outage.probe_ns = std::min(outage.probe_ns, now_ns + kProbePauseNs);
  if (dialled_ns >= outage.relayed_ns) cut_.insert(node);
}

std::vector<Uuid> Detours::take_due_probes(int64_t now_ns) {
  std::vector<Uuid> due;
  for (auto& [node, outage] : outages_) {
    if (outage.probe_ns > now_ns) continue;
    outage.probe_ns = kNever;
    due.push_back(node);
  }
  return due;
}

int64_t Detours::next_probe_ns() const {
  int64_t next_ns = kNever;
  for (const auto& [node, outage] : outages_) next_ns = std::min(next_ns, outage.probe_ns);
  return next_ns;
}
}  // namespace rs
