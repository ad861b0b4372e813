#include "lifecycle/reused_slots.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "connectors/capture/subscription.h"

namespace rs {
namespace {
// It is empty unless the source follows tables of a database.
std::string replication_slot_of(const SourceBinding& source) {
  const StatusOr<ExternalEnd> end = decode_end(reads_database(source.connector) ? source.config : "");
  if (!end.ok()) return "";
  const StatusOr<postgres::Subscription> subscription = postgres::subscription_of(*end, {});
  return subscription.ok() ? subscription->slot : "";
}

// The inputs that share a replication slot form a feed, whose position the one in place 0 records.
class SlotTable {
 public:
  explicit SlotTable(const Graph& before) : uses_(before.slot_uses) {
    const Graph ordered = in_slot_order(before);
    const bool has_places = !uses_.empty();
    uses_.resize(kMaxInputs);
    for (uint32_t slot = 0; slot < ordered.inputs(); ++slot) {
      const std::string feed = replication_slot_of(ordered.source_of(slot));
      if (!has_places) uses_[slot].place = free_place(feed);
      feeds_[slot] = feed;
      if (ordered.source_of(slot).is_dropped) dropped_.insert(slot);
    }
  }

  // The first input of a feed stays for as long as the feed has others. After that it still drops the replication slot
  // if that has failed so far, so it is the last choice for an input of another feed.
  std::optional<uint32_t> choose(const std::string& feed) const {
    std::optional<uint32_t> last_choice;
    for (const uint32_t slot : dropped_) {
      if (feeds_[slot].empty() || uses_[slot].place > 0) return slot;
      if (std::ranges::count(feeds_, feeds_[slot]) == 1 && (!last_choice || feeds_[slot] == feed)) last_choice = slot;
    }
    return last_choice;
  }

  void assign(uint32_t slot, const std::string& feed) {
    dropped_.erase(slot);
    feeds_[slot].clear();
    uses_[slot] = {uses_[slot].generation + 1, free_place(feed)};
    feeds_[slot] = feed;
  }

  bool has_dropped_input() const { return !dropped_.empty(); }
  const std::vector<SlotUse>& uses() const { return uses_; }

 private:
  uint32_t free_place(const std::string& feed) const {
    std::set<uint32_t> taken;
    for (size_t slot = 0; slot < kMaxInputs && !feed.empty(); ++slot)
      if (feeds_[slot] == feed) taken.insert(uses_[slot].place);
    uint32_t place = 0;
    while (taken.contains(place)) ++place;
    return place;
  }

  std::vector<SlotUse> uses_;
  std::vector<std::string> feeds_ = std::vector<std::string>(kMaxInputs);  // By slot.
  std::set<uint32_t> dropped_;
};

Status too_many_inputs(bool counts_first_tables) {
  return make_error(
      ErrorId::kUpdateRefused,
      absl::StrCat("a job can have ", kMaxInputs,
                   " inputs at one time, counting those that this update drops or replays",
                   counts_first_tables ? ", and the first table that it has followed in each database" : ""),
      {{"next", "drop a table in a statement or an update of its own, and then repeat this one"}});
}

std::set<std::string> replication_slots_of(const Graph& graph) {
  std::set<std::string> names;
  const auto add = [&names](const SourceBinding& source) {
    if (source.connector == "postgres") names.insert(replication_slot_of(source));
  };
  for (size_t input = 0; input < graph.inputs(); ++input) add(graph.source_of(input));
  for (const JoinedInput& input : graph.dropped_inputs) add(input.source);
  names.erase("");
  return names;
}
}  // namespace

StatusOr<std::vector<SlotUse>> reuse_slots(const Graph& before, const Graph& after, std::vector<uint32_t>* slots) {
  SlotTable table(before);
  for (size_t input = 0; input < slots->size(); ++input) {
    uint32_t& slot = (*slots)[input];
    if (slot < slot_count(before)) continue;
    const std::string feed = replication_slot_of(after.source_of(input));
    const std::optional<uint32_t> chosen = slot < kMaxInputs ? slot : table.choose(feed);
    if (!chosen) return too_many_inputs(table.has_dropped_input());
    slot = *chosen;
    table.assign(slot, feed);
  }
  return table.uses();
}

std::set<std::string> forgotten_replication_slots(const Graph& before, const Graph& after) {
  if (after.slot_uses.empty()) return {};
  std::set<std::string> names = replication_slots_of(before);
  for (const std::string& name : replication_slots_of(after)) names.erase(name);
  return names;
}
}  // namespace rs
