// H19: a node that starts from another directory than last time may be running from an outdated copy.
#include "base/check.h"
#include "base/log.h"
#include "base/variants.h"
#include "hydfs/host.h"

namespace rs::hydfs {
// Returns true once the meta store names this directory as the node's home. The doubt is durable before that, because
// a later start from here looks like an ordinary restart.
bool Host::register_home() {
  RS_CHECK(authority_.ready() && !registered_, "no replica acts before the home is registered");
  const std::string former = authority_.home(options_.node);
  if (options_.home.empty()) return true;
  if (former == options_.home) {
    if (!at_home_ && options_.trust_moved) trust_replicas();
    at_home_ = true;
    return true;
  }
  if (registering_) return false;
  if (!former.empty() && !options_.trust_moved && !broken(Variant::kHydfsCopyTrusted)) doubt_replicas();
  if (durable_ < rewritten_) return false;
  if (!former.empty())
    log_event(LogLevel::kWarn, "the node's directory was moved or copied", {{"from", former}, {"to", options_.home}});
  registering_ = true;
  proposals_.add(authority_.register_home(options_.node, options_.home), Proposals::Priority::kNormal,
                 [this](const Status&) { registering_ = false; });
  return false;
}

// This includes the groups that the original joined after the copy was taken. The copy has no replica of them, or one
// under an earlier UUID, and stands in for the member with what it has.
void Host::doubt_replicas() {
  RS_CHECK(cells_.empty(), "only replicas that have not been opened yet are rewritten");
  const bool same_store = authority_.store(options_.node) == store_;
  for (uint16_t number = 0; number < kGroups; ++number) {
    const GroupId group(number);
    const auto found = recovered_.find(group);
    ReplicaRow row = found == recovered_.end() ? ReplicaRow() : found->second.row;
    const Member* member = authority_.record(group).member(options_.node);
    const Uuid expected = same_store ? authority_.replica(group, options_.node) : initial_replica(store_, group);
    if (member != nullptr && member->replica == expected && (same_store || row.replica == Uuid())) {
      row.replica = expected;
      row.source = Uuid();
    }
    row.in_doubt = true;
    if (row.replica != Uuid()) rewrite_row(group, row);
  }
}

// Withdraws the doubt of an earlier start from this directory, in the groups that have had no new view since.
void Host::trust_replicas() {
  RS_CHECK(cells_.empty(), "only replicas that have not been opened yet are rewritten");
  if (tail_was_cut_) return;
  for (const auto& [group, disk] : recovered_) {
    ReplicaRow row = disk.row;
    row.in_doubt = false;
    if (authority_.moved_members(group).contains(options_.node)) rewrite_row(group, row);
  }
}

void Host::rewrite_row(GroupId group, const ReplicaRow& row) {
  ReplicaRow& stored = recovered_[group].row;
  if (stored == row) return;
  stored = row;
  rewritten_ = deps_.store.set_row(group, row);
}
}  // namespace rs::hydfs
