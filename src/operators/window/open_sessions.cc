#include "operators/window/open_sessions.h"

#include <algorithm>

#include "base/check.h"
#include "base/watermark.h"
#include "operators/window/timed_state.h"

namespace rs::window {
Status OpenSessions::add(std::span<const TimedEntry> parts) {
  constexpr size_t kBatch = 32;
  constexpr int64_t kMergeMicros = 30'000'000;  // The parts of a busy key are merged at least this often.
  StateStore::Key keys[kBatch];
  for (size_t begin = 0; begin < parts.size(); begin += kBatch) {
    const size_t count = std::min(kBatch, parts.size() - begin);
    for (size_t i = 0; i < count; ++i) keys[i] = parts[begin + i].key;
    store_.prefetch({keys, count});
    for (size_t i = 0; i < count; ++i) {
      const TimedEntry& part = parts[begin + i];
      value_.clear();
      put_timed_entry({"", part.interval, part.parts}, &value_);
      store_.append(keys[i], value_, part.interval.last + std::min(gap_micros_, kMergeMicros));
    }
  }
  return store_.make_room();
}

StatusOr<bool> OpenSessions::close_step(int64_t watermark, TimeQueue* closed) {
  constexpr size_t kStepKeys = 4096;
  if (watermark == kEndOfTime) return close_all_step(closed);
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
      for (const TimedEntry& part : parts)
        closed->push({part.key, {session_end, 2 * session_end - session.first}, part.parts});
    } else {
      due = std::min(due, session_end);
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
  merger_.begin();
  for (const TimedEntry& part : parts) RS_RETURN_IF_ERROR(merger_.merge(part.parts));
  for (const std::string_view merged : merger_.parts()) put_timed_entry({"", session, merged}, &value_);
  return Ok();
}

StatusOr<bool> OpenSessions::scan_step(const std::function<void(const TimedEntry&)>& visit) {
  return store_.scan_step([&](const StateStore::Entry& key) {
    parts_.clear();
    read_stored_entries(key.key.bytes, key.value, &parts_);
    for (const TimedEntry& part : parts_) visit(part);
  });
}
}  // namespace rs::window
