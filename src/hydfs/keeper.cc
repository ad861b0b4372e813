#include "hydfs/keeper.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::hydfs {
namespace {
constexpr int64_t kOftenNs = 20'000'000;      // while something is wrong
constexpr int64_t kSeldomNs = 1'000'000'000;  // else; every change of the world causes a tick of its own
constexpr int kSessions = 2;                  // copies that are begun to a node before another one is tried

std::set<Uuid> nodes_of(const ViewRecord& record) {
  std::set<Uuid> nodes;
  for (const Member& member : record.members) nodes.insert(member.node);
  return nodes;
}
// A learner in doubt, or with a bad record, stays so: another session begins with a clear row.
bool unfit(const Replica& replica, const Uuid& learner) {
  const auto standing = replica.standings().find(learner);
  return standing != replica.standings().end() && (standing->second.in_doubt || standing->second.has_holes);
}
std::set<Uuid> without(std::set<Uuid> all, const std::set<Uuid>& some) {
  for (const Uuid& node : some) all.erase(node);
  return all;
}
// A replica outside the view is kept while the group lacks a member, since it shortens the copy. But it is not told
// when files are deleted, so on a full disk it would block the room that its node needs to become a member again.
bool needs_no_former_replica(const ViewRecord& record, const Around& around) {
  if (record.view.value == 0) return false;
  if (record.members.size() >= std::min(around.copies, around.targets.size())) return true;
  return around.disk_is_full && std::ranges::count_if(record.members, around.alive, &Member::node) >= 2;
}
}  // namespace

bool Keeper::due(int64_t* last_ns, int64_t now_ns, int64_t pause_ns) {
  if (*last_ns != 0 && now_ns - *last_ns < pause_ns) return false;
  *last_ns = std::max<int64_t>(now_ns, 1);
  return true;
}

// A new inquiry voids the answers to the one before, so each leaves them more time: they come late when all are busy.
void Keeper::ask(Replica* replica, const Around& around) {
  if (asked_ns_ == 0) ask_pause_ns_ = timing_.ask_ns;
  if (!due(&asked_ns_, around.now_ns, ask_pause_ns_)) return;
  ask_pause_ns_ = std::min(2 * ask_pause_ns_, timing_.ask_most_ns);
  replica->ask_standing();
}

void Keeper::begin_view(ViewNumber view) {
  view_ = view;
  progress_.clear();
  copies_begun_.clear();
  learner_mark_.reset();
  asked_ns_ = doubted_ns_ = proposed_ns_ = copy_ns_ = recovered_ns_ = few_since_ns_ = trouble_since_ns_ =
      stray_since_ns_ = mismatch_since_ns_ = 0;
  doubts_primary_ = true;
}

int64_t Keeper::tick(Replica* replica, const Around& around) {
  RS_CHECK(around.alive && around.full && around.drags && around.unreachable_since_ns, "a keeper sees around");
  if (replica->row().view != view_) begin_view(replica->row().view);
  if (asked_ns_ != 0 && around.now_ns - asked_ns_ >= timing_.just_ns) {
    asked_ns_ = 0;
    replica->forget_answers();
  }
  if (!replica->leads()) sessions_.forget();
  waits_for_.clear();
  shortage_ = {};
  replica->sweep();
  if (replica->leads()) {
    lead(replica, around);
  } else if (replica->member()) {
    follow(replica, around);
  } else if (replica->row().replica != Uuid() && replica->row().source == Uuid()) {
    const bool stray = needs_no_former_replica(replica->record(), around);
    if (!stray) stray_since_ns_ = 0;
    if (stray && stray_since_ns_ == 0) stray_since_ns_ = around.now_ns;
    if (stray && around.now_ns - stray_since_ns_ >= timing_.stray_ns) replica->forget();
    return around.now_ns + (stray ? timing_.stray_ns : kSeldomNs);
  }
  const bool busy = !waits_for_.empty() || replica->learner() || replica->row().frozen || !replica->sound() ||
                    trouble_since_ns_ != 0 || doubts_primary_ || (replica->leads() && !replica->serves());
  const auto lags = [&](const auto& peer) { return peer.second.acked < replica->log().end() || !peer.second.matched; };
  const bool lagging = std::any_of(replica->peers().begin(), replica->peers().end(), lags);
  if (busy || lagging || replica->waits_for_round()) return around.now_ns + kOftenNs;
  return (around.now_ns / kSeldomNs + 1) * kSeldomNs;  // All quiet groups of a node share one wake-up.
}

// A node whose member is lost may be the learner's, and well.
bool Keeper::bad_member(const Replica& replica, const Around& around, const Uuid& node) {
  return replica.known_lost(node) || bad(replica, around, node);
}

bool Keeper::bad(const Replica& replica, const Around& around, const Uuid& node) {
  const bool stands_still = stuck(replica, around, node);
  return !around.alive(node) || unreachable(around, node) || stands_still;
}

bool Keeper::unreachable(const Around& around, const Uuid& node) const {
  const int64_t since = around.unreachable_since_ns(node);
  return since != INT64_MAX && around.now_ns - since >= timing_.unreachable_ns;
}

// It has something to acknowledge, and does not.
bool Keeper::stuck(const Replica& replica, const Around& around, const Uuid& node) {
  const auto peer = replica.peers().find(node);
  if (peer == replica.peers().end()) return false;
  Progress& progress = progress_[node];
  // A copy is held back by its source (H14): its learner is slow only with what was sent.
  const bool copies = replica.learner() && replica.learner()->node == node && !replica.pending();
  const LogIndex asked = copies ? peer->second.sent : replica.log().end();
  const uint64_t round = copies ? peer->second.round_sent : replica.round();
  const bool waits = peer->second.acked < asked || peer->second.round < round;
  const bool moved = peer->second.acked != progress.acked || peer->second.round != progress.round;
  if (!waits || moved || progress.since_ns == 0) {
    progress = {peer->second.acked, peer->second.round, waits ? around.now_ns : 0, progress.probed_ns};
    return false;
  }
  return around.now_ns - progress.since_ns >= timing_.slow_ns;
}

// ------------------------------------------------------------------------------------------------ a primary

void Keeper::lead(Replica* replica, const Around& around) {
  doubts_primary_ = false;
  if (must_quit(*replica, around)) return replica->quit();
  keep_in_touch(replica, around);
  std::set<Uuid> bad_ones;
  for (const Member& member : replica->record().members)
    if (member.node != replica->record().primary && bad_member(*replica, around, member.node))
      bad_ones.insert(member.node);
  for (const Member& member : replica->record().members) {
    const bool spare = replica->record().members.size() - bad_ones.size() > 2;  // whatever n is: a copy moves once
    if (!spare || member.node == replica->record().primary || !around.drags(member.node)) continue;
    bad_ones.insert(member.node);
    keep_out(member.node, around.now_ns);
  }
  const std::set<Uuid> well = without(nodes_of(replica->record()), bad_ones);
  count(around, well);
  improve(replica, around, bad_ones, well);
  if (replica->serves())
    for (const EntryHead& end : sessions_.over(replica->table(), around.now_ns)) replica->submit({}, end, nullptr);
  shortage_ = shortage(*replica, around, well);
  if (!bad_ones.empty() && few_since_ns_ != 0)
    waits_for_ = absl::StrCat("waiting for a replica: ", well.size(), " of ", around.copies, " replicas alive");
}

// The primary's own disk, while the others can go on without it; else it shows at least what is committed. That they
// acknowledge nothing says nothing: what they should have may have to be read from here.
bool Keeper::must_quit(const Replica& replica, const Around& around) const {
  RS_CHECK(replica.leads(), "the disk of a primary");
  if (!around.disk_stands_still) return false;
  std::set<Uuid> others;
  bool can_lead = false;
  for (const auto& [node, member] : replica.record().members) {
    const bool there = around.alive(node) && !unreachable(around, node) && !replica.known_lost(node);
    if (node == replica.record().primary || !there) continue;
    others.insert(node);
    can_lead |= !around.full(node);
  }
  return can_lead && (others.size() >= std::min<size_t>(around.copies, 2) || newcomer(replica, around, others));
}

// Nothing but new copies would show that a slow disk is well again, so each time it is slow they wait longer.
void Keeper::keep_out(const Uuid& node, int64_t now_ns) {
  KeptOut& out = kept_out_[node];
  if (now_ns < out.until_ns) return;
  out.pause_ns = std::clamp(2 * out.pause_ns, timing_.slow_disk_ns, timing_.slow_disk_most_ns);
  out.until_ns = now_ns + out.pause_ns;
}

bool Keeper::kept_out(const Uuid& node, int64_t now_ns) const {
  const auto out = kept_out_.find(node);
  return out != kept_out_.end() && now_ns < out->second.until_ns;
}

void Keeper::count(const Around& around, const std::set<Uuid>& well) {
  if (well.size() >= std::min<size_t>(around.copies, 2)) return void(few_since_ns_ = 0);
  if (few_since_ns_ == 0) few_since_ns_ = std::max<int64_t>(around.now_ns, 1);
}

Shortage Keeper::shortage(const Replica& replica, const Around& around, const std::set<Uuid>& well) const {
  RS_CHECK(replica.leads() && well.size() <= replica.record().members.size(), "a primary counts its members");
  const size_t replicas = well.size();
  if (replicas >= around.copies) return {Shortage::Why::kNone, {}, replicas};
  if (replica.learner()) return {Shortage::Why::kCopying, replica.learner()->node, replicas};
  if (newcomer(replica, around, well)) return {Shortage::Why::kSoon, {}, replicas};
  for (const Uuid& node : around.targets) {
    if (replica.record().member(node) != nullptr) continue;
    if (around.full(node)) return {Shortage::Why::kFullDisk, node, replicas};
    if (kept_out(node, around.now_ns)) return {Shortage::Why::kSlowDisk, node, replicas};
  }
  return {Shortage::Why::kNoNode, {}, replicas};
}

// A peer that ignored what came (it had not heard of the view yet) is asked again.
void Keeper::keep_in_touch(Replica* replica, const Around& around) {
  std::vector<Uuid> silent;
  for (const auto& [node, peer] : replica->peers()) {
    const bool behind = !peer.matched || peer.acked < peer.sent || peer.round < peer.round_sent;
    Progress& progress = progress_[node];
    const bool moved = peer.acked != progress.acked || peer.round != progress.round;
    if (behind && (!moved || !peer.matched) && due(&progress.probed_ns, around.now_ns, timing_.probe_ns))
      silent.push_back(node);
    if (moved) progress.probed_ns = around.now_ns;
  }
  for (const Uuid& node : silent) replica->probe(node);
}

void Keeper::improve(Replica* replica, const Around& around, const std::set<Uuid>& bad_ones,
                     const std::set<Uuid>& well) {
  const std::set<Uuid> members = nodes_of(replica->record());
  // H19: a copied replica stays in doubt until the next view, which its original cannot adopt.
  if (around.member_moved) return propose(replica, around, members, false);
  const bool drops = !bad_ones.empty() && few_since_ns_ == 0 && !replica->pending();  // commits wait for no copy
  if (drops) propose(replica, around, well, false);
  const bool short_of_one = newcomer(*replica, around, well).has_value();
  // Nobody needs the copy that was begun any more. Only the next view ends its session at the learner too.
  if (!drops && !short_of_one && !copies_begun_.empty()) return propose(replica, around, members, false);
  if (replica->learner()) return tend_learner(replica, around, well);
  if (drops) return;
  // A member that froze acknowledges nothing in this view, and the others can't go on without it: the next ends that.
  const auto frozen = [&](const Uuid& node) {
    const auto standing = replica->standings().find(node);
    return standing != replica->standings().end() && standing->second.frozen;
  };
  if (std::any_of(bad_ones.begin(), bad_ones.end(), frozen)) return propose(replica, around, members, false);
  if (!bad_ones.empty()) ask(replica, around);
  if (short_of_one) {
    if (due(&copy_ns_, around.now_ns, timing_.copy_pause_ns)) copy(replica, around, well);
    return;
  }
  if (members.size() <= around.copies) return;
  if (!wanted(around, replica->record().primary)) return;  // the first of the others takes over
  std::set<Uuid> rest;
  for (const Uuid& node : around.targets)
    if (members.count(node) > 0 && rest.size() < around.copies) rest.insert(node);
  propose(replica, around, rest, false);
}

bool Keeper::wanted(const Around& around, const Uuid& node) const {
  const auto end = around.targets.begin() + static_cast<int64_t>(std::min(around.copies, around.targets.size()));
  return std::find(around.targets.begin(), end, node) != end;
}

// H14: who should hold the group and does not, in the order of placement. Copies to a node may come to nothing, for its
// disk is full or it does not reach the meta store: then it is the next one's turn.
std::optional<Uuid> Keeper::newcomer(const Replica& replica, const Around& around, const std::set<Uuid>& well) const {
  const bool hopeless = few_since_ns_ != 0 && around.now_ns - few_since_ns_ >= timing_.hung_ns;
  std::optional<Uuid> best;
  int fewest = 0;
  size_t takers = 0;
  for (const Uuid& node : around.targets) {
    const int64_t since = around.unreachable_since_ns(node);
    if (since != INT64_MAX && around.now_ns - since >= timing_.unreachable_ns) continue;
    const auto begun = copies_begun_.find(node);
    const int vain = begun == copies_begun_.end() ? 0 : begun->second / kSessions;
    const bool missing = replica.record().member(node) == nullptr || replica.known_lost(node);
    if (missing && (around.full(node) || (well.size() >= 2 && kept_out(node, around.now_ns)))) continue;
    if (missing && (!best || vain < fewest)) best = node, fewest = vain;
    if (!missing && hopeless && well.count(node) == 0) continue;
    if (vain == 0 && ++takers == around.copies) break;
  }
  return best;
}

void Keeper::copy(Replica* replica, const Around& around, const std::set<Uuid>& well) {
  mismatch_since_ns_ = 0;
  learner_mark_.reset();
  const std::optional<Uuid> node = newcomer(*replica, around, well);
  if (node && replica->start_copy(*node)) ++copies_begun_[*node];
}

void Keeper::tend_learner(Replica* replica, const Around& around, std::set<Uuid> keep) {
  const Uuid node = replica->learner()->node;
  if (replica->learner_registered()) mismatch_since_ns_ = 0;
  if (!replica->learner_registered() && mismatch_since_ns_ == 0)
    mismatch_since_ns_ = std::max<int64_t>(around.now_ns, 1);
  const bool other = mismatch_since_ns_ != 0 && around.now_ns - mismatch_since_ns_ >= timing_.copy_pause_ns;
  const bool full = around.full(node) && !replica->pending();
  const bool gone = other || full || !around.alive(node) || bad(*replica, around, node) || unfit(*replica, node);
  const bool few = keep.size() < std::min<size_t>(around.copies, 2);  // then only a view of the same members can end it
  if (gone && replica->pending()) return propose(replica, around, few ? nodes_of(replica->record()) : keep, false);
  if (gone) {
    if (due(&copy_ns_, around.now_ns, timing_.copy_pause_ns)) copy(replica, around, keep);
    return;
  }
  // Under load it never holds the whole log of this moment. When it soon held that of a moment ago, commits may wait
  // for it.
  const LogIndex end = replica->log().end();
  if (!learner_mark_) learner_mark_ = {end, around.now_ns};
  if (replica->peers().at(node).acked >= learner_mark_->end) {
    if (around.now_ns - learner_mark_->since_ns < timing_.level_ns) replica->make_pending();
    learner_mark_ = {end, around.now_ns};
  }
  if (!replica->pending() || !replica->learner_caught_up()) return;
  keep.erase(node);
  // At most n remain: who stands last in the order of placement goes. A primary that should go waits for the first of
  // the others to take over; so it stays for one view more.
  if (!wanted(around, replica->record().primary)) return propose(replica, around, keep, true);
  for (auto last = around.targets.rbegin(); last != around.targets.rend() && keep.size() + 1 > around.copies; ++last)
    if (*last != replica->record().primary) keep.erase(*last);
  propose(replica, around, keep, true);
}

void Keeper::propose(Replica* replica, const Around& around, const std::set<Uuid>& keep, bool with_learner) {
  if (proposed_ns_ != 0 && around.now_ns - proposed_ns_ < timing_.propose_ns) return;
  if (replica->propose(keep, with_learner)) {
    proposed_ns_ = std::max<int64_t>(around.now_ns, 1);
    return;
  }
  ask(replica, around);
}

// ------------------------------------------------------------------------------------------------ a member

void Keeper::follow(Replica* replica, const Around& around) {
  if (!replica->sound()) recover(replica, around);
  if (replica->row().frozen) return take_over(replica, around);
  const ViewRecord& record = replica->record();
  const bool retires = record.members.size() > around.copies && !wanted(around, record.primary);
  const bool heir = !around.targets.empty() && record.member(around.targets.front()) != nullptr &&
                    record.member(around.targets.front())->replica == replica->row().replica;
  if (retires && heir && replica->freeze()) return take_over(replica, around);
  if (!primary_gone(replica, around)) {
    trouble_since_ns_ = 0;
    return;
  }
  if (trouble_since_ns_ == 0) trouble_since_ns_ = std::max<int64_t>(around.now_ns, 1);
  if (!replica->sound()) return;
  // The restarted primary itself first, then the others by rank.
  int64_t rank = 0;
  for (const Member& member : replica->record().members) {
    if (member.replica == replica->row().replica) break;
    if (member.node != replica->record().primary) ++rank;
  }
  const bool own = replica->record().member(replica->record().primary)->replica == replica->row().replica;
  const int64_t patience = own ? 0 : rank * timing_.stagger_ns;
  if (around.now_ns - trouble_since_ns_ < patience) return;
  if (!replica->freeze()) return;
  asked_ns_ = 0;
  take_over(replica, around);
}

bool Keeper::primary_gone(Replica* replica, const Around& around) {
  const Uuid primary = replica->record().primary;
  if (replica->record().member(primary)->replica == replica->row().replica) return true;  // this one: it restarted
  // H19: the original may have spoken last, and the link to its node now leads to the copy and stays up.
  if (around.primary_moved) return true;
  if (replica->hears_leader() || replica->leader_quit()) {
    doubts_primary_ = replica->leader_quit();
    replica->forget_heard();
  }
  const bool left = !around.alive(primary);
  if (bad_member(*replica, around, primary)) {
    doubts_primary_ = true;
    if (!left || unreachable(around, primary) || replica->known_lost(primary) || spared(*replica, around)) return true;
  }
  if (replica->record().members.size() > 2 && around.drags(primary)) return true;
  if (!doubts_primary_) return doubted_ns_ = 0, false;
  if (doubted_ns_ == 0) doubted_ns_ = std::max<int64_t>(around.now_ns, 1);
  const auto answer = replica->standings().find(primary);
  const bool answered = answer != replica->standings().end();
  if (answered) doubts_primary_ = !answer->second.leads;
  const bool long_since = left || around.now_ns - doubted_ns_ >= timing_.slow_ns;  // one that lives has more time
  const bool silent = long_since && asked_ns_ != 0 && around.now_ns - asked_ns_ >= timing_.ask_ns;
  if (doubts_primary_) ask(replica, around);
  return doubts_primary_ && (answered || silent);
}

// Membership only hints. Who has left it and runs on is replaced if the others can do without it; else it leads as
// before.
bool Keeper::spared(const Replica& replica, const Around& around) {
  size_t others = 0;
  for (const Member& member : replica.record().members)
    others += member.node != replica.record().primary && !bad_member(replica, around, member.node) ? 1 : 0;
  return others >= std::min<size_t>(around.copies, 2);
}

// H11, H12: with those who answer, else with a copy, else with all.
void Keeper::take_over(Replica* replica, const Around& around) {
  if (replica->record().members.size() == 1) return propose(replica, around, nodes_of(replica->record()), false);
  if (proposed_ns_ != 0 && around.now_ns - proposed_ns_ < timing_.propose_ns) return;
  std::set<Uuid> present;
  const size_t members = replica->record().members.size();
  for (const Member& member : replica->record().members) {
    const bool self = member.replica == replica->row().replica;
    const bool surplus = members > around.copies && !wanted(around, member.node);
    if (self || (!surplus && replica->standings().count(member.node) > 0)) present.insert(member.node);
  }
  count(around, present);
  const bool enough = few_since_ns_ == 0;
  bool proposed = enough && replica->propose(present, false);
  if (!proposed && enough) proposed = replica->propose(nodes_of(replica->record()), false);
  if (!proposed && replica->learner_caught_up() && replica->learner_registered()) {
    present.erase(replica->learner()->node);
    proposed = replica->propose(present, true);
  }
  if (proposed) {
    proposed_ns_ = std::max<int64_t>(around.now_ns, 1);
    return;
  }
  ask(replica, around);
  waits_for_ = absl::StrCat("waiting for a replica: ", present.size(), " of ", around.copies, " replicas alive");
  const bool slow = replica->learner() && (bad(*replica, around, replica->learner()->node) ||
                                           !replica->learner_registered() || unfit(*replica, replica->learner()->node));
  if (replica->learner() && !slow) return keep_in_touch(replica, around);
  const std::optional<Uuid> node = newcomer(*replica, around, present);
  const bool may_copy = trouble_since_ns_ == 0 || around.now_ns - trouble_since_ns_ > 4 * timing_.ask_ns;
  if (node && present.count(*node) == 0 && may_copy && due(&copy_ns_, around.now_ns, timing_.copy_pause_ns))
    copy(replica, around, present);
}

// H7: in doubt, or with a bad record.
void Keeper::recover(Replica* replica, const Around& around) {
  const bool whole = replica->log().sound();
  if (whole ? replica->vouch() : replica->cut_hole()) return;
  const bool original_may_acknowledge = whole && around.self_moved;  // H19
  if (!original_may_acknowledge && due(&recovered_ns_, around.now_ns, timing_.ask_ns * 2))
    whole ? replica->ask_end() : replica->ask_entry();
  ask(replica, around);
  waits_for_ = "waiting for another replica to verify this one";
  if (around.self_moved) waits_for_ += ", because its directory was moved or copied";
}
}  // namespace rs::hydfs
