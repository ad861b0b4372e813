#include "operators/window/early_results.h"

#include <algorithm>

#include "base/check.h"
#include "base/watermark.h"
#include "operators/aggregate/faults.h"

namespace rs::window {
namespace {
constexpr size_t kEarlyStepBytes = size_t{2} << 20;
constexpr size_t kChangesBetweenSpills = 1024;
}  // namespace

StateStore::Key EarlyResults::stored_key(int64_t window, std::string_view key) {
  stored_key_.clear();
  put_varint(&stored_key_, stats::zigzag(window));
  return std::string_view(stored_key_.append(key));
}

Status EarlyResults::make_room() {
  RS_RETURN_IF_ERROR(store_.make_room());
  return changed_.make_room();
}

Status EarlyResults::add(std::span<const TimedEntry> entries, std::optional<int64_t> first_open) {
  size_t changes = 0;
  for (const TimedEntry& entry : entries) {
    const auto [first, last] = entry.interval;
    if (last - first >= rows::kMaxWindowsPerRow) return aggregate::malformed_payload();
    for (int64_t window = std::max(first, first_open.value_or(first)); window <= last; ++window) {
      store_.append(stored_key(window, entry.key), list_of_parts({&entry.parts, 1}, &value_), window);
      if (groups_.chooses(value_.size())) RS_RETURN_IF_ERROR(compact(window, entry.key));
      if (first_open) changed_.push({entry.key, {window, window}, ""});
      if (++changes % kChangesBetweenSpills == 0 || changed_.is_full()) RS_RETURN_IF_ERROR(make_room());
    }
  }
  return make_room();
}

Status EarlyResults::forget_before(int64_t first_open) {
  for (size_t changes = 1;; ++changes) {
    const std::optional<StateStore::Entry> closed = store_.take_due(first_open - 1);
    if (!closed) return store_.make_room();
    for (const std::string_view parts : parts_of_list(closed->value, &parts_)) groups_.release(parts);
    store_.erase(closed->key);
    if (changes % kChangesBetweenSpills == 0) RS_RETURN_IF_ERROR(store_.make_room());
  }
}

Status EarlyResults::compact(int64_t window, std::string_view key_of_group) {
  const StateStore::Key key = stored_key(window, key_of_group);
  const std::optional<StateStore::Entry> stored = store_.get(key);
  if (!stored) RS_RETURN_IF_ERROR(store_.make_room());  // It reports a failed read.
  RS_CHECK(stored.has_value(), "an open window that has changed is stored");
  RS_ASSIGN_OR_RETURN(parts, groups_.compact(parts_of_list(stored->value, &parts_)));
  store_.put(key, list_of_parts(parts, &value_), window);
  return Ok();
}

StatusOr<bool> EarlyResults::emit_step(int64_t first_open, const Visit& visit) {
  for (size_t bytes = 0, changes = 1; bytes < kEarlyStepBytes; ++changes) {
    const TimedEntry* entry = changed_.front(kEndOfTime);
    if (entry == nullptr) break;
    const int64_t window = entry->interval.first;
    key_.assign(entry->key);
    for (; entry != nullptr && entry->interval.first == window && entry->key == key_;
         entry = changed_.front(kEndOfTime))
      changed_.pop();
    if (window < first_open) continue;  // It has closed in this epoch.
    RS_RETURN_IF_ERROR(compact(window, key_));
    RS_ASSIGN_OR_RETURN(rows, groups_.rows_of_compacted(key_));
    for (const std::string_view row : rows) visit(window, row);
    bytes += key_.size() + value_.size() + sizeof(TimedEntry);
    if (changes % kChangesBetweenSpills == 0) RS_RETURN_IF_ERROR(make_room());
  }
  const bool done = changed_.front(kEndOfTime) == nullptr;
  RS_RETURN_IF_ERROR(make_room());
  return done;
}
}  // namespace rs::window
