// The sessions that may still grow. The parts of a key are collected without reading them, and joined when it is due.
//
// Until there is a watermark no session can close, and one key may have any number of them. The parts therefore wait in
// a queue at first. They leave it in the order of their starts, so that sessions close as they would on live input.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "engine/spill/state_store.h"
#include "operators/window/stored_groups.h"
#include "operators/window/time_queue.h"

namespace rs::window {
class OpenSessions {
 public:
  OpenSessions(const TimedSpec& spec, Scratch* scratch)
      : gap_micros_(spec.timing.span_micros), waiting_(spec, scratch), store_(scratch), groups_(spec, scratch) {}

  Status add(std::span<const TimedEntry> parts);
  // Moves some of the sessions that end at or before the watermark to the queue. Returns true if none is left. Their
  // intervals there begin with their ends, and are as long as they are.
  StatusOr<bool> close_step(int64_t watermark, TimeQueue* closed);

  void track_starts() { tracks_starts_ = true; }  // It must precede add() if oldest_start() is used.
  int64_t oldest_start() const;                   // No session that close_step() has left open starts before it.

  StatusOr<bool> scan_step(const std::function<void(const TimedEntry&)>& visit);
  void share_with(OpenSessions* empty) {  // See AggregateState.
    waiting_.share_with(&empty->waiting_);
    store_.share_with(&empty->store_);
    groups_.share_with(&empty->groups_);
  }
  // Returns a watermark before which no session closes.
  int64_t next_end() const { return waiting_.entries() > 0 ? kNoWatermark : store_.next_due(); }
  size_t keys() const { return waiting_.entries() + store_.keys(); }
  size_t bytes() const { return waiting_.bytes() + store_.bytes(); }

 private:
  void note_start(Interval session);
  Status store_part(const StateStore::Key& key, const TimedEntry& part);
  StatusOr<bool> close_due_step(int64_t watermark, TimeQueue* closed);
  Status admit_step(int64_t watermark, TimeQueue* closed);
  // Leaves the open sessions of the key in value_, and returns the end of the first one, or StateStore::kNeverDue.
  StatusOr<int64_t> close_key(const StateStore::Entry& key, int64_t watermark, TimeQueue* closed);
  Status keep_open(std::span<const TimedEntry> parts, Interval session);
  StatusOr<bool> close_all_step(TimeQueue* closed);

  const int64_t gap_micros_;
  bool has_watermark_ = false;
  bool tracks_starts_ = false;
  // The span of all sessions that end at about the same time. A session that has grown is noted again by close_key()
  // before the watermark passes its former end.
  std::map<int64_t, Interval> spans_;
  TimeQueue waiting_;
  TimeQueue::Scan scan_;
  bool has_scanned_waiting_ = false;
  StateStore store_;
  StoredGroups groups_;
  std::vector<std::string_view> pieces_;
  std::vector<TimedEntry> parts_;
  std::string value_;
};
}  // namespace rs::window
