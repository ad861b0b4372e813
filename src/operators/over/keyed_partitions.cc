#include "operators/over/keyed_partitions.h"

#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "engine/group_payloads.h"
#include "engine/spill/earliest_due.h"
#include "operators/aggregate/faults.h"

namespace rs::over {
KeyedPartitions::KeyedPartitions(const OverSpec& spec, Scratch* scratch)
    : Holder(scratch),
      spec_(spec),
      reach_micros_(reach_micros(spec)),
      stored_(scratch),
      timers_(scratch),
      waiting_(scratch) {}

StatusOr<KeyedPartitions::Open*> KeyedPartitions::open(std::string_view key) {
  key_.assign(key);
  const auto [entry, is_new] = open_.try_emplace(key_, spec_);
  Open* const open = &entry->second;
  const std::optional<StateStore::Entry> stored = is_new ? stored_.get(std::string_view(key_)) : std::nullopt;
  if (!stored) return open;
  ByteReader in(stored->value);
  open->due = in.fixed<int64_t>();
  if (!open->partition.read(in.raw(in.remaining()))) return aggregate::malformed_payload();
  stored_.erase(std::string_view(key_));
  return open;
}

Status KeyedPartitions::push(std::string_view key, const Record& record, int64_t time, joins::EpochOutput* out) {
  RS_ASSIGN_OR_RETURN(opened, open(key));
  opened->partition.push(record, time, &work_);
  return settle(opened, time, out);
}

StatusOr<bool> KeyedPartitions::wake_one(int64_t horizon, joins::EpochOutput* out) {
  const std::optional<StateStore::Entry> timer = timers_.take_due(horizon);
  if (!timer) {
    RS_RETURN_IF_ERROR(timers_.make_room());
    return false;
  }
  RS_ASSIGN_OR_RETURN(opened, open(timer->key.bytes));
  timers_.erase(std::string_view(key_));
  opened->due = StateStore::kNeverDue;
  RS_RETURN_IF_ERROR(stored_.make_room());  // After a failed read, the key would seem to have no rows.
  RS_RETURN_IF_ERROR(settle(opened, horizon, out));
  return true;
}

// Emits the finished rows of key_, and then sets its timer or forgets it.
Status KeyedPartitions::settle(Open* open, int64_t horizon, joins::EpochOutput* out) {
  constexpr size_t kEntryBytes = 128;  // For the table's node, and for what the allocator adds.
  Partition& partition = open->partition;
  for (;;) {
    RS_ASSIGN_OR_RETURN(has_row, partition.next(horizon, &work_));
    if (!has_row) break;
    if (out == nullptr) continue;
    out->line().append(work_.text);
    out->end_line();
  }
  if (tracks_waiting_) note_waiting(std::string_view(key_), &partition);
  const int64_t expiry = reach_micros_ ? partition.last_time() + *reach_micros_ + 1 : StateStore::kNeverDue;
  const int64_t due = partition.due().value_or(expiry);
  RS_CHECK(due > horizon || !partition.due(), "a row waits only for a later horizon");
  const int64_t timer = due > horizon ? due : StateStore::kNeverDue;
  if (std::exchange(open->due, timer) != timer)
    timer == StateStore::kNeverDue ? timers_.erase(std::string_view(key_))
                                   : timers_.put(std::string_view(key_), "", timer);
  open_bytes_ -= open->bytes;
  open->bytes = due > horizon ? kEntryBytes + key_.size() + partition.bytes() : 0;
  open_bytes_ += open->bytes;
  if (scratch() != nullptr) RS_RETURN_IF_ERROR(scratch()->check_value(open->bytes));
  if (due <= horizon) {
    open_.erase(key_);
  } else if (scratch() != nullptr && open_bytes_ > scratch()->state_bytes() / 2) {
    RS_RETURN_IF_ERROR(close_all_but(open));
  }
  hold(open_bytes_);
  RS_RETURN_IF_ERROR(timers_.make_room());
  RS_RETURN_IF_ERROR(waiting_.make_room());
  return stored_.make_room();
}

void KeyedPartitions::note_waiting(const StateStore::Key& key, Partition* partition) {
  if (const std::optional<int64_t> time = partition->first_waiting_time(&work_))
    waiting_.put(key, "", *time);
  else
    waiting_.erase(key);
}

StatusOr<int64_t> KeyedPartitions::oldest_waiting_time() {
  RS_CHECK(spec_.held_time.has_value(), "the rows have their times");
  if (!tracks_waiting_) RS_RETURN_IF_ERROR(close_all_but(nullptr));
  bool is_whole = true;
  const auto note = [&](const StateStore::Entry& entry) {
    Partition partition(spec_, nullptr);
    is_whole &= partition.read(entry.value.substr(sizeof(int64_t)));
    if (is_whole) note_waiting(entry.key, &partition);
  };
  while (!tracks_waiting_) {
    RS_ASSIGN_OR_RETURN(done, stored_.scan_step(note));
    RS_RETURN_IF_ERROR(is_whole ? waiting_.make_room() : aggregate::malformed_payload());
    tracks_waiting_ = done;
  }
  return earliest_due(&waiting_);
}

Status KeyedPartitions::close_all_but(const Open* kept) {
  for (auto entry = open_.begin(); entry != open_.end();) {
    Open& open = entry->second;
    if (&open == kept) {
      ++entry;
      continue;
    }
    work_.text.clear();
    put_fixed(&work_.text, open.due);
    open.partition.write(&work_.text);
    stored_.put(std::string_view(entry->first), work_.text);
    open_bytes_ -= open.bytes;
    entry = open_.erase(entry);
    hold(open_bytes_);
    RS_RETURN_IF_ERROR(stored_.make_room());
  }
  return Ok();
}

// A large value is cut into pieces. Each is followed by the due time and the mark.
StatusOr<bool> KeyedPartitions::snapshot_step(const AggregateState::Groups& sink) {
  constexpr size_t kPieceBytes = size_t{32} << 10;
  RS_RETURN_IF_ERROR(close_all_but(nullptr));
  GroupPayloads groups(sink);
  return stored_.scan_step([&](const StateStore::Entry& entry) {
    std::string* const payload = groups.of(entry.key.bytes);
    for (size_t at = 0; at < entry.value.size(); at += kPieceBytes) {
      work_.text.assign(entry.value.substr(at, kPieceBytes)).append(entry.value.substr(0, sizeof(int64_t)));
      work_.text += kKeyStateMark;
      put_string(payload, entry.key.bytes);
      put_string(payload, work_.text);
    }
  });
}

Status KeyedPartitions::restore(std::string_view key, std::string_view body) {
  RS_CHECK(body.ends_with(kKeyStateMark), "the entry is no row");
  if (body.size() <= sizeof(int64_t) + 1) return aggregate::malformed_payload();
  ByteReader in(body);
  stored_.append(key, in.raw(body.size() - sizeof(int64_t) - 1));
  const auto due = in.fixed<int64_t>();
  if (due != StateStore::kNeverDue && !broken(Variant::kFrameTimersLost)) timers_.put(key, "", due);
  RS_RETURN_IF_ERROR(timers_.make_room());
  return stored_.make_room();
}
}  // namespace rs::over
