#include "connectors/table/recent_commits.h"

#include <algorithm>

#include "base/check.h"
#include "base/variants.h"

namespace rs::table {
void RecentCommits::restore(const Stored& stored, bool is_complete) {
  if (is_complete) {
    ids_.clear();
    epochs_of_ids_.clear();
  }
  for (const auto& [id, epoch] : stored.ids)
    if (!broken(Variant::kCommitIdsNotRestored)) add_id(id, epoch);
  forgotten_epoch_ = std::max(forgotten_epoch_, stored.forgotten_epoch);
  last_epoch_ = stored.last_epoch;
  if (!broken(Variant::kWrittenKeysForgotten)) older_keys_.after_epoch = newer_keys_.after_epoch = last_epoch_;
}

RecentCommits::Stored RecentCommits::close_epoch(bool is_complete) {
  Stored stored{last_epoch_, forgotten_epoch_, std::exchange(unrecorded_ids_, {})};
  if (is_complete) stored.ids.assign(ids_.begin(), ids_.end());
  return stored;
}

std::optional<uint64_t> RecentCommits::epoch_of(uint64_t id) const {
  const auto found = epochs_of_ids_.find(id);
  return found != epochs_of_ids_.end() ? std::optional(found->second) : std::nullopt;
}

uint64_t RecentCommits::last_write(std::span<const uint64_t> keys) const {
  uint64_t last = keys.empty() ? 0 : older_keys_.after_epoch;
  for (const uint64_t key : keys)
    for (const Keys* const known : {&older_keys_, &newer_keys_})
      if (const auto found = known->epochs.find(key); found != known->epochs.end())
        last = std::max(last, found->second);
  return last;
}

void RecentCommits::add(uint64_t id, std::span<const uint64_t> keys, uint64_t epoch) {
  RS_CHECK(epoch >= last_epoch_, "commits are added in the order of their epochs");
  if (newer_keys_.epochs.size() >= limits_.keys) older_keys_ = std::exchange(newer_keys_, {{}, last_epoch_});
  for (const uint64_t key : keys) newer_keys_.epochs[key] = epoch;
  last_epoch_ = epoch;
  add_id(id, epoch);
  unrecorded_ids_.emplace_back(id, epoch);
}

void RecentCommits::add_id(uint64_t id, uint64_t epoch) {
  ids_.emplace_back(id, epoch);
  epochs_of_ids_[id] = epoch;
  if (ids_.size() <= limits_.ids) return;
  forgotten_epoch_ = std::max(forgotten_epoch_, ids_.front().second);
  epochs_of_ids_.erase(ids_.front().first);
  ids_.pop_front();
}
}  // namespace rs::table
