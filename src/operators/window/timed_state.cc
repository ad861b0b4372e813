#include "operators/window/timed_state.h"

#include <utility>

#include "base/check.h"
#include "engine/log/group_payloads.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/group_key.h"
#include "operators/aggregate/stats/groups.h"

namespace rs::window {
void TimedState::finals(const Lines&) { RS_CHECK(false, "only its operator emits the results of a timed verb"); }
void TimedState::take_changed(const Lines& sink) { finals(sink); }

size_t TimedState::entry_bytes(std::string_view payload) const { return aggregate::sized_entry_bytes(payload); }

Status TimedState::read_payload(std::string_view payload, std::vector<TimedEntry>* entries) {
  while (!payload.empty()) {
    const std::optional<stats::GroupEntry> entry = stats::take_entry(&payload);
    if (!entry) return aggregate::malformed_payload();
    if (entry->key == stats::kMissingNumbersKey) {
      ByteReader in(entry->body);
      missing_ += in.varint();
      if (!in.ok() || !in.done()) return aggregate::malformed_payload();
      continue;
    }
    const std::optional<TimedEntry> timed = read_timed_entry(entry->key, entry->body);
    if (!timed) return aggregate::malformed_payload();
    entries->push_back(*timed);
  }
  return Ok();
}

StatusOr<bool> TimedState::write_step(const Groups& sink) const {
  GroupPayloads groups(sink);
  RS_ASSIGN_OR_RETURN(done, scan_step([&](const TimedEntry& entry) { put_timed_entry(entry, groups.of(entry.key)); }));
  if (done && missing_ > 0) stats::put_missing_numbers(missing_, groups.of(stats::kMissingNumbersKey));
  return done;
}

void TimedState::snapshot(const Groups& sink) const {
  for (bool done = false; !done;) {
    const StatusOr<bool> step = write_step(sink);
    RS_CHECK(step.ok(), "the scratch space can be read");
    done = *step;
  }
}

void read_stored_entries(std::string_view key, std::string_view value, std::vector<TimedEntry>* entries) {
  while (!value.empty()) {
    const std::optional<stats::GroupEntry> stored = stats::take_entry(&value);
    const std::optional<TimedEntry> entry = stored ? read_timed_entry(key, stored->body) : std::nullopt;
    RS_CHECK(entry.has_value(), "the store holds only entries that this process has written");
    entries->push_back(*entry);
  }
}

Status stamp_chunks(Interval interval, std::vector<Chunk>* chunks) {
  for (Chunk& chunk : *chunks) {
    std::string payload;
    payload.reserve(chunk.payload->size() * 2);
    for (std::string_view rest = *chunk.payload; !rest.empty();) {
      const std::optional<stats::GroupEntry> entry = stats::take_entry(&rest);
      if (!entry) return aggregate::malformed_payload();
      if (entry->key == stats::kMissingNumbersKey) {
        put_string(&payload, entry->key);
        put_string(&payload, entry->body);
        continue;
      }
      const std::optional<TimedEntry> timed = read_timed_entry(entry->key, entry->body);
      if (!timed) return aggregate::malformed_payload();
      put_timed_entry({timed->key, interval, timed->parts}, &payload);
    }
    chunk = make_chunk(chunk.epoch, chunk.origin, PayloadKind::kEntries, std::move(payload), chunk.tuples);
  }
  return Ok();
}
}  // namespace rs::window
