// Who leads: a key of the meta store names the leader, to whom nodes report. It hangs on a lease of its holder, so it
// is gone soon after the holder died or lost the meta store. This says when a node should try to take it, and when to
// give it back. Nothing depends on there being one leader only: each decision is a compare-and-swap of a job's record.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "base/uuid.h"
#include "meta/meta_store.h"

namespace rs {
constexpr std::string_view kLeaderKey = "leader";
constexpr int64_t kLeaderLeaseMs = 3000;
constexpr int64_t kLeaderTurnNs = 300 * kMillisecond;  // the next node in the ring tries so much later
constexpr int64_t kFailedMemberNs = 60 * kSecond;      // who has failed for so long is no member to be heard any more

struct LeaderKey {
  std::optional<Uuid> holder;  // nullopt: nobody
  io::Revision modified;       // 0: the key is not there
  io::Revision at;             // the revision of the meta store at which this was so
};
std::optional<LeaderKey> leader_key(const io::MetaEvent& event);  // nullopt: it says nothing of the key
// Takes the key if it still stands as it was seen. The lease is this node's.
io::MetaTransaction take_leader_key(const Uuid& node, const LeaderKey& seen, io::LeaseId lease);

// Makes a decision fail unless the key is still the one by which its node began to lead.
io::MetaTransaction while_leading(io::Revision term, io::MetaTransaction decision);

struct HeardMember {  // of the cluster, this node too; not who has left. Earlier lives of a node may be listed too
  Uuid node;
  bool heard = true;     // false: membership takes it for failed
  int64_t since_ns = 0;  // when that changed
};

class Leadership {
 public:
  enum class Act : uint8_t { kNone, kTake, kGiveBack };
  explicit Leadership(const Uuid& node);
  // From the watch of kLeaderKey, or {sender, term, term} of a JobUpdate. What is older than known is ignored.
  void take(const LeaderKey& key, int64_t now_ns);
  const std::optional<LeaderKey>& key() const { return key_; }  // nullopt: not seen yet
  bool leads() const { return key_ && key_->holder == node_; }
  // What to do now. A node that is no member itself does not lead. kTake again and again until the key is there. To be
  // asked each kLeaderTurnNs, and when the key or a member changed.
  Act decide(int64_t now_ns, const std::vector<HeardMember>& members) const;

 private:
  int64_t holder_failed_ns(int64_t now_ns, const std::vector<HeardMember>& listed) const;
  int64_t turn(const std::map<Uuid, bool>& members) const;

  const Uuid node_;
  std::optional<LeaderKey> key_;
  Uuid last_;               // who held it last; the ring goes on behind it
  int64_t changed_ns_ = 0;  // when this node saw the key go, or get its present holder
};
}  // namespace rs
