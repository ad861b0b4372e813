#include "engine/log/state_replay.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
Epoch snapshot_epoch_of(const TaskHistory& history) {
  return history.snapshot ? history.snapshot->record.epoch : Epoch(0);
}
}  // namespace

void StateReplay::add(std::span<TaskHistory> histories) {
  RS_CHECK(steps_.empty(), "a state is rebuilt once");
  std::vector<LoggedEpoch*> epochs;
  const TaskHistory* oldest = nullptr;
  for (TaskHistory& history : histories) {
    if (oldest == nullptr || snapshot_epoch_of(history) < snapshot_epoch_of(*oldest)) oldest = &history;
    if (history.snapshot)
      for (StoredPtr& group : history.snapshot->groups) steps_.emplace_back(std::move(group));
    for (LoggedEpoch& logged : history.epochs)
      if (logged.record.epoch > snapshot_epoch_of(history)) epochs.push_back(&logged);
  }
  if (oldest != nullptr && oldest->snapshot) add_progress(oldest->snapshot->record.time);
  std::ranges::stable_sort(epochs, {}, [](const LoggedEpoch* logged) { return logged->record.epoch; });
  for (size_t i = 0; i < epochs.size(); ++i) {
    const EpochRecord& record = epochs[i]->record;
    for (StoredPtr& change : epochs[i]->states) steps_.emplace_back(std::move(change));
    const bool ends_epoch = i + 1 == epochs.size() || epochs[i + 1]->record.epoch != record.epoch;
    if (ends_epoch && !record.outputs_from_state) add_progress(record.time);
  }
}

void StateReplay::add_payloads(std::vector<StoredPtr> payloads) {
  for (StoredPtr& payload : payloads) steps_.emplace_back(std::move(payload));
}

std::deque<StoredPtr> StateReplay::take_payloads() {
  std::deque<StoredPtr> payloads;
  for (; !steps_.empty(); steps_.pop_front())
    if (auto* const payload = std::get_if<StoredPtr>(&steps_.front())) payloads.push_back(std::move(*payload));
  return payloads;
}

void StateReplay::add_progress(const std::optional<TimeRecord>& time) {
  if (!time || broken(Variant::kProgressNotRestored)) return;
  progress_ = progress_ ? furthest(*progress_, time->progress) : time->progress;
  steps_.emplace_back(*progress_);
}

Status StateReplay::step(size_t bytes, AggregateState* state, const Filter& filter) {
  RS_CHECK(state != nullptr || done(), "only a task with a state has entries to fold");
  for (size_t folded = 0; !steps_.empty(); steps_.pop_front()) {
    if (const auto* progress = std::get_if<TimeProgress>(&steps_.front())) {
      RS_RETURN_IF_ERROR(state->restore_progress(*progress));
      continue;
    }
    if (folded > 0 && folded >= bytes) break;
    RS_ASSIGN_OR_RETURN(payload, std::get<StoredPtr>(steps_.front())->read());
    folded += payload->size();
    if (!filter) {
      RS_RETURN_IF_ERROR(state->fold(*payload));
      continue;
    }
    RS_ASSIGN_OR_RETURN(own, filter(*payload));
    RS_RETURN_IF_ERROR(state->fold(own));
  }
  return Ok();
}
}  // namespace rs
