// Decides for one replica when to suspect, to ask, to copy, to swap, and which sessions are over: the policy beside the
// rules. It sees time and the hints of membership; the replica checks each decision (replica.h), so that nothing here
// can lose data.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "hydfs/replica.h"
#include "hydfs/sessions.h"

namespace rs::hydfs {
struct KeeperTiming {
  int64_t probe_ns = 50'000'000;          // until a question to a peer is said again
  int64_t ask_ns = 50'000'000;            // for the answers to an inquiry, until it begins anew; then twice as long
  int64_t ask_most_ns = 800'000'000;      // and so on, up to this
  int64_t just_ns = 2'000'000'000;        // H12: after an inquiry, its answers were not given "just now"
  int64_t propose_ns = 300'000'000;       // until a swap that nothing came of is proposed again
  int64_t slow_ns = 1'500'000'000;        // a member that acknowledges nothing for so long is swapped out (H11)
  int64_t hung_ns = 10'000'000'000;       // until members for whom all wait lose their places to new copies
  int64_t copy_pause_ns = 1'000'000'000;  // between two starts of a copy; until a learner of another life is replaced
  int64_t level_ns = 500'000'000;         // one that is not further behind than this becomes pending
  int64_t stagger_ns = 250'000'000;       // the second member waits so much longer than the first to take over
  int64_t unreachable_ns = 150'000'000;   // no connection can be had for so long: as good as dead
  int64_t stray_ns = 1'000'000'000;       // H14: until a replica that is in no view goes
  int64_t slow_disk_ns = 60'000'000'000;  // until a node whose disk was slow gets a copy again; then twice as long
  int64_t slow_disk_most_ns = 3'600'000'000'000;  // and so on, up to this
  int64_t session_ns = 86'400'000'000'000;        // H8: a client's session that wrote nothing for so long is over
};

// What a node sees around it. Hints.
struct Around {
  int64_t now_ns = 0;
  size_t copies = 3;
  std::vector<Uuid> targets;                                 // living nodes, in the order of placement
  std::function<bool(const Uuid&)> alive;                    // by membership; of whom it has not heard yet: true
  std::function<bool(const Uuid&)> full;                     // its disk: it takes no copies
  std::function<bool(const Uuid&)> drags;                    // its disk: the members' commits would wait for it alone
  bool disk_stands_still = false;                            // this node's: it has work, and finishes none of it
  std::function<int64_t(const Uuid&)> unreachable_since_ns;  // INT64_MAX: it can be reached, or nobody tried
  bool disk_is_full = false;                                 // this node's
  // H19: whether any member, this one, and the primary have started from another directory during the present view.
  bool member_moved = false, self_moved = false, primary_moved = false;
};

// What keeps a group from having n replicas, as its primary sees it.
struct Shortage {
  enum class Why { kNone, kCopying, kNoNode, kFullDisk, kSlowDisk, kSoon };
  Why why = Why::kNone;
  Uuid node;            // that is copied to, or whose disk is full or slow
  size_t replicas = 0;  // that are well
};

class Keeper {
 public:
  explicit Keeper(const KeeperTiming& timing) : timing_(timing), sessions_(timing.session_ns) {}
  // Decides what is due. The next time to be called, if nothing else happens.
  int64_t tick(Replica* replica, const Around& around);
  void touch_lost() { doubts_primary_ = true; }  // a connection ended: does the primary still lead?
  // What the group waits for, for people; empty: nothing.
  const std::string& waits_for() const { return waits_for_; }
  const Shortage& shortage() const { return shortage_; }

 private:
  bool bad(const Replica& replica, const Around& around, const Uuid& node);
  bool unreachable(const Around& around, const Uuid& node) const;
  bool stuck(const Replica& replica, const Around& around, const Uuid& node);
  bool bad_member(const Replica& replica, const Around& around, const Uuid& node);
  bool due(int64_t* last_ns, int64_t now_ns, int64_t pause_ns);
  void ask(Replica* replica, const Around& around);
  void begin_view(ViewNumber view);
  void lead(Replica* replica, const Around& around);
  void keep_in_touch(Replica* replica, const Around& around);
  bool must_quit(const Replica& replica, const Around& around) const;
  void keep_out(const Uuid& node, int64_t now_ns);
  bool kept_out(const Uuid& node, int64_t now_ns) const;
  void count(const Around& around, const std::set<Uuid>& well);
  Shortage shortage(const Replica& replica, const Around& around, const std::set<Uuid>& well) const;
  void improve(Replica* replica, const Around& around, const std::set<Uuid>& bad_ones, const std::set<Uuid>& well);
  void copy(Replica* replica, const Around& around, const std::set<Uuid>& well);
  void tend_learner(Replica* replica, const Around& around, std::set<Uuid> keep);
  bool wanted(const Around& around, const Uuid& node) const;  // H14: one of the first n
  std::optional<Uuid> newcomer(const Replica& replica, const Around& around, const std::set<Uuid>& well) const;
  void follow(Replica* replica, const Around& around);
  bool primary_gone(Replica* replica, const Around& around);
  bool spared(const Replica& replica, const Around& around);
  void take_over(Replica* replica, const Around& around);
  void recover(Replica* replica, const Around& around);
  void propose(Replica* replica, const Around& around, const std::set<Uuid>& keep, bool with_learner);

  struct Progress {
    LogIndex acked;
    uint64_t round = 0;
    int64_t since_ns = 0;
    int64_t probed_ns = 0;
  };
  const KeeperTiming timing_;
  ViewNumber view_;
  std::map<Uuid, Progress> progress_;
  std::map<Uuid, int> copies_begun_;  // copies that were begun in this view, by node
  struct Mark {
    LogIndex end;
    int64_t since_ns = 0;
  };
  std::optional<Mark> learner_mark_;  // the log of one moment, which the learner has not acknowledged yet
  struct KeptOut {
    int64_t until_ns = 0, pause_ns = 0;
  };
  std::map<Uuid, KeptOut> kept_out_;  // nodes that were swapped out for their slow disks
  int64_t asked_ns_ = 0, ask_pause_ns_ = 0, proposed_ns_ = 0, copy_ns_ = 0, recovered_ns_ = 0;
  int64_t doubted_ns_ = 0;    // since when the primary was not heard
  int64_t few_since_ns_ = 0;  // since when the group can't go on without a member that is not well; 0: it can
  int64_t trouble_since_ns_ = 0, stray_since_ns_ = 0, mismatch_since_ns_ = 0;  // 0: none
  bool doubts_primary_ = true;  // it may have restarted: ask whether it leads
  std::string waits_for_;
  Shortage shortage_;
  Sessions sessions_;
};
}  // namespace rs::hydfs
