#include "lifecycle/fill_queue.h"

namespace rs {
namespace {
constexpr size_t kMostQueuedPieces = 8;

template <class Item>
std::optional<Item> take_front(std::deque<Item>* items) {
  if (items->empty()) return std::nullopt;
  std::optional<Item> first = std::move(items->front());
  items->pop_front();
  return first;
}

void merge_changes(CircuitChanges later, CircuitChanges* into) {
  for (auto& [member, pieces] : later.results) {
    std::vector<std::string>& all = into->results[member];
    for (std::string& piece : pieces) {
      if (all.empty() || all.back().size() + piece.size() > kChunkBytes)
        all.push_back(std::move(piece));
      else
        all.back() += piece;
    }
  }
  into->epoch = later.epoch;
  into->time_ns = later.time_ns;
  into->errors = std::move(later.errors);
  into->bytes += later.bytes;
}
}  // namespace

bool FillQueue::has_room_for_rows() const {
  const std::lock_guard lock(mutex_);
  return rows_.size() < kMostQueuedPieces;
}

void FillQueue::put_rows(MemberRows rows) {
  std::unique_lock lock(mutex_);
  rows_.push_back(std::move(rows));
  lock.unlock();
  wake_fill_();
}

std::optional<MemberRows> FillQueue::take_rows() {
  std::unique_lock lock(mutex_);
  std::optional<MemberRows> rows = take_front(&rows_);
  lock.unlock();
  if (rows) wake_circuit_();
  return rows;
}

void FillQueue::put_changes(CircuitChanges changes) {
  std::unique_lock lock(mutex_);
  if (!std::exchange(has_begun_, true))
    first_changes_ = std::move(changes);
  else
    merge_changes(std::move(changes), changes_ ? &*changes_ : &changes_.emplace());
  lock.unlock();
  wake_fill_();
}

std::optional<CircuitChanges> FillQueue::take_changes() {
  const std::lock_guard lock(mutex_);
  return std::exchange(first_changes_ ? first_changes_ : changes_, std::nullopt);
}

bool FillQueue::has_room_for_view_rows() const {
  const std::lock_guard lock(mutex_);
  return view_rows_.size() < kMostQueuedPieces;
}

void FillQueue::put_view_rows(std::string lines) {
  std::unique_lock lock(mutex_);
  view_rows_.push_back(std::move(lines));
  lock.unlock();
  wake_circuit_();
}

std::optional<std::string> FillQueue::take_view_rows() {
  std::unique_lock lock(mutex_);
  std::optional<std::string> lines = take_front(&view_rows_);
  lock.unlock();
  if (lines) wake_fill_();
  return lines;
}

FillQueue::Progress FillQueue::progress() const {
  const std::lock_guard lock(mutex_);
  return {.has_begun = has_begun_,
          .has_changes = first_changes_ || changes_,
          .has_view_rows = !view_rows_.empty(),
          .has_indexes = has_indexes_,
          .change_bytes = changes_ ? changes_->bytes : 0,
          .status = status_};
}

void FillQueue::note_indexes() {
  std::unique_lock lock(mutex_);
  has_indexes_ = true;
  lock.unlock();
  wake_fill_();
}

void FillQueue::fail(const Status& why) {
  std::unique_lock lock(mutex_);
  status_.Update(why);
  lock.unlock();
  wake_fill_();
}
}  // namespace rs
