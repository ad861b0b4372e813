// Decides which members this node reaches through a relay, and through which one (rule L11). Pure: the caller dials and
// reports the outcomes.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/time.h"
#include "membership/view.h"

namespace rs {
class Detours {
 public:
  // Direct dials must fail for this long first. Membership detects a crash sooner, so crashes rarely cause detours.
  static constexpr int64_t kPatienceNs = 3 * kSecond;
  static constexpr int64_t kProbePauseNs = kSecond;

  // Returns the nodes that have failed, left or restarted. Their relayed connections must be closed.
  std::vector<Uuid> see(const membership::MemberView& view);
  std::optional<Uuid> node_at(const io::Endpoint& address) const;
  std::optional<io::Endpoint> address_of(const Uuid& node) const;  // Returns nullopt unless the node is a live member.

  // Returns the address of the relay to use for `node`, or nullopt if the node is to be dialled directly.
  std::optional<io::Endpoint> relay_for(const Uuid& node, int64_t now_ns) const;
  void relay_succeeded(const Uuid& node, int64_t now_ns);
  void relay_failed(const Uuid& node, const io::Endpoint& relay, int64_t now_ns);  // The next attempt uses another.

  void dial_succeeded(const Uuid& node);
  void dial_failed(const Uuid& node, int64_t dialled_ns, int64_t now_ns);
  // Returns the unreachable nodes that are to be dialled directly again. Each is returned once for each failure.
  std::vector<Uuid> take_due_probes(int64_t now_ns);
  int64_t next_probe_ns() const;

  // The nodes that have responded through a relay, and have failed a direct dial since.
  const std::set<Uuid>& cut() const { return cut_; }

 private:
  struct Outage {
    int64_t since_ns = kNever;
    int64_t probe_ns = kNever;    // kNever while a probe is in progress.
    int64_t relayed_ns = kNever;  // When a relay first reached the node.
    size_t failed_relays = 0;
  };

  std::map<Uuid, membership::MemberId> members_;  // The live members other than this node.
  std::map<Uuid, Outage> outages_;
  std::set<Uuid> cut_;
};
}  // namespace rs
