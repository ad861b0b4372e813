#include "operators/window/open_sessions.h"

#include <algorithm>

#include "base/check.h"
#include "base/watermark.h"
#include "operators/window/timed_state.h"

namespace rs::window {
Status OpenSessions::add(std::span<const TimedEntry> parts) {
  if (!has_watermark_) {
    for (const TimedEntry& part : parts) {
      waiting_.push(part);
      if (waiting_.is_full()) RS_RETURN_IF_ERROR(waiting_.make_room());
    }
    return waiting_.make_room();
  }
  constexpr size_t kBatch = 32;
  StateStore::Key keys[kBatch];
  for (size_t begin = 0; begin < parts.size(); begin += kBatch) {
    const size_t count = std::min(kBatch, parts.size() - begin);
    for (size_t i = 0; i < count; ++i) keys[i] = parts[begin + i].key;
    store_.prefetch({keys, count});
    for (size_t i = 0; i < count; ++i) RS_RETURN_IF_ERROR(store_part(keys[i], parts[begin + i]));
  }
  return store_.make_room();
}

void OpenSessions::note_start(Interval session) {
  constexpr int64_t kSpansPerGap = 8;
  if (!tracks_starts_) return;
  RS_CHECK(session.first <= session.last, "a session starts with its earliest row");
  Interval& span = spans_.try_emplace(session.last / (gap_micros_ / kSpansPerGap + 1), session).first->second;
  span = {std::min(span.first, session.first), std::max(span.last, session.last)};
}

int64_t OpenSessions::oldest_start() const {
  int64_t oldest = kEndOfTime;
  for (const auto& [number, span] : spans_) oldest = std::min(oldest, span.first);
  return oldest;
}

Status OpenSessions::store_part(const StateStore::Key& key, const TimedEntry& part) {
  constexpr int64_t kMergeMicros = 30'000'000;  // The parts of a busy key are merged at least this often.
  note_start(part.interval);
  value_.clear();
  put_timed_entry({"", part.interval, part.parts}, &value_);
  store_.append(key, value_, part.interval.last + std::min(gap_micros_, kMergeMicros));
  const std::optional<StateStore::Entry> stored = groups_.chooses(value_.size()) ? store_.get(key) : std::nullopt;
  if (!stored) return Ok();
  RS_RETURN_IF_ERROR(close_key(*stored, kNoWatermark, nullptr).status());
  store_.put(key, value_, stored->due);
  return Ok();
}

StatusOr<bool> OpenSessions::close_step(int64_t watermark, TimeQueue* closed) {
  if (watermark == kNoWatermark) return true;
  has_watermark_ = true;
  while (!spans_.empty() && spans_.begin()->second.last + gap_micros_ <= watermark) spans_.erase(spans_.begin());
  if (waiting_.front(kEndOfTime) != nullptr) {
    RS_RETURN_IF_ERROR(admit_step(watermark, closed));
    return false;
  }
  if (groups_.has_unvisited()) {
    RS_RETURN_IF_ERROR(groups_.visit_step(std::bind_front(&TimeQueue::push, closed)).status());
    RS_RETURN_IF_ERROR(closed->make_room());
    return false;
  }
  RS_ASSIGN_OR_RETURN(done, watermark == kEndOfTime ? close_all_step(closed) : close_due_step(watermark, closed));
  return done && !groups_.has_unvisited();
}

// No waiting part can extend a session that ends at or before the start of the first one.
Status OpenSessions::admit_step(int64_t watermark, TimeQueue* closed) {
  constexpr size_t kStepBytes = size_t{64} << 10, kPartOverheadBytes = 32;
  const TimedEntry* part = waiting_.front(kEndOfTime);
  RS_CHECK(part != nullptr, "a part is waiting");
  RS_ASSIGN_OR_RETURN(are_closed, close_due_step(std::min(watermark, part->interval.first), closed));
  for (size_t bytes = 0; are_closed && bytes < kStepBytes; waiting_.pop()) {
    part = waiting_.front(kEndOfTime);
    if (part == nullptr) break;
    RS_RETURN_IF_ERROR(store_part(part->key, *part));
    bytes += kPartOverheadBytes + part->key.size() + part->parts.size();
  }
  return waiting_.make_room();
}

StatusOr<bool> OpenSessions::close_due_step(int64_t watermark, TimeQueue* closed) {
  constexpr size_t kStepKeys = 4096;
  bool done = false;
  for (size_t count = 0; count < kStepKeys && !closed->is_full(); ++count) {
    const std::optional<StateStore::Entry> key = store_.take_due(watermark);
    done = !key;
    if (done) break;
    RS_ASSIGN_OR_RETURN(due, close_key(*key, watermark, closed));
    if (value_.empty())
      store_.erase(key->key);
    else
      store_.put(key->key, value_, due);
  }
  RS_RETURN_IF_ERROR(store_.make_room());
  RS_RETURN_IF_ERROR(closed->make_room());
  return done;
}

StatusOr<bool> OpenSessions::close_all_step(TimeQueue* closed) {
  Status status;
  RS_ASSIGN_OR_RETURN(done, store_.scan_step([&](const StateStore::Entry& key) {
    status.Update(close_key(key, kEndOfTime, closed).status());
  }));
  RS_RETURN_IF_ERROR(status);
  if (done) store_.clear();
  RS_RETURN_IF_ERROR(closed->make_room());
  return done;
}

StatusOr<int64_t> OpenSessions::close_key(const StateStore::Entry& key, int64_t watermark, TimeQueue* closed) {
  parts_.clear();
  value_.clear();
  read_stored_entries(key.key.bytes, key.value, &parts_);
  RS_CHECK(!parts_.empty(), "a key without sessions is erased");
  std::sort(parts_.begin(), parts_.end(),
            [](const TimedEntry& a, const TimedEntry& b) { return a.interval.first < b.interval.first; });
  int64_t due = StateStore::kNeverDue;
  for (size_t begin = 0, end = 0; begin < parts_.size(); begin = end) {
    Interval session = parts_[begin].interval;
    for (end = begin + 1; end < parts_.size() && parts_[end].interval.first < session.last + gap_micros_; ++end)
      session.last = std::max(session.last, parts_[end].interval.last);
    const std::span<const TimedEntry> parts = std::span(parts_).subspan(begin, end - begin);
    const int64_t session_end = session.last + gap_micros_;
    if (session_end <= watermark) {
      for (const TimedEntry& part : parts) {
        groups_.visit({part.key, {session_end, 2 * session_end - session.first}, part.parts},
                      [closed](const TimedEntry& entry) { closed->push(entry); });
        groups_.release(part.parts);
      }
    } else {
      due = std::min(due, session_end);
      note_start(session);
      RS_RETURN_IF_ERROR(keep_open(parts, session));
    }
  }
  return due;
}

Status OpenSessions::keep_open(std::span<const TimedEntry> parts, Interval session) {
  if (parts.size() == 1) {
    put_timed_entry({"", session, parts[0].parts}, &value_);
    return Ok();
  }
  pieces_.clear();
  for (const TimedEntry& part : parts) pieces_.push_back(part.parts);
  RS_ASSIGN_OR_RETURN(compacted, groups_.compact(pieces_));
  for (const std::string_view merged : compacted) put_timed_entry({"", session, merged}, &value_);
  return Ok();
}

StatusOr<bool> OpenSessions::scan_step(const std::function<void(const TimedEntry&)>& visit) {
  if (!has_scanned_waiting_) {
    RS_ASSIGN_OR_RETURN(done, waiting_.scan_step(&scan_, visit));
    if (!done) return false;
  }
  const auto visit_key = [&](const StateStore::Entry& key) {
    parts_.clear();
    read_stored_entries(key.key.bytes, key.value, &parts_);
    for (const TimedEntry& part : parts_) groups_.visit(part, visit);
  };
  RS_ASSIGN_OR_RETURN(done, groups_.scan_step([&] { return store_.scan_step(visit_key); }, visit));
  has_scanned_waiting_ = !done;
  return done;
}
}  // namespace rs::window
