#include "operators/over/keyed_partitions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "engine/spill/earliest_due.h"
#include "operators/aggregate/faults.h"

namespace rs::over {
namespace {
constexpr size_t kOpenEntryBytes = 128;  // For the table's node, and for what the allocator adds.
constexpr size_t kSnapshotPieceBytes = size_t{32} << 10;
}  // namespace

KeyedPartitions::KeyedPartitions(const OverSpec& spec, Scratch* scratch)
    : Holder(scratch),
      spec_(spec),
      reach_micros_(reach_micros(spec)),
      stored_(scratch),
      timers_(scratch),
      waiting_(scratch) {}

StatusOr<KeyedPartitions::Open*> KeyedPartitions::open(std::string_view key) {
  key_.assign(key);
  const auto [entry, is_new] = open_.try_emplace(key_, spec_, scratch());
  Open* const open = &entry->second;
  if (!is_new) return open;
  const auto restored = restored_.extract(key_);
  const std::optional<StateStore::Entry> stored = restored ? std::nullopt : stored_.get(std::string_view(key_));
  if (!restored && !stored) return open;
  if (stored) work_.text = stored->value;  // Reading a partition may make the store spill.
  PieceReader in = restored ? PieceReader(&restored.mapped()) : PieceReader(work_.text);
  open->due = in.next().fixed<int64_t>();
  RS_RETURN_IF_ERROR(open->partition.read(in));
  if (stored) stored_.erase(std::string_view(key_));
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
  if (due > horizon) {
    RS_RETURN_IF_ERROR(note_size(open));
  } else {
    hold(open_bytes_ -= open->bytes);
    open_.erase(key_);
  }
  RS_RETURN_IF_ERROR(timers_.make_room());
  RS_RETURN_IF_ERROR(waiting_.make_room());
  return stored_.make_room();
}

Status KeyedPartitions::note_size(Open* open) {
  open_bytes_ -= open->bytes;
  open->bytes = kOpenEntryBytes + key_.size() + open->partition.bytes();
  hold(open_bytes_ += open->bytes);
  unclosed_bytes_ = std::min(unclosed_bytes_, open_bytes_);
  const bool is_full = scratch() != nullptr && open_bytes_ - unclosed_bytes_ > scratch()->state_bytes() / 2;
  return is_full ? close_all_but(open) : Ok();
}

void KeyedPartitions::note_waiting(const StateStore::Key& key, Partition* partition) {
  if (const std::optional<int64_t> time = partition->first_waiting_time(&work_))
    waiting_.put(key, "", *time);
  else
    waiting_.erase(key);
}

StatusOr<int64_t> KeyedPartitions::oldest_waiting_time() {
  RS_CHECK(spec_.held_time.has_value(), "the rows have their times");
  if (tracks_waiting_) return earliest_due(&waiting_);
  RS_RETURN_IF_ERROR(close_all());
  for (auto& [key, large] : open_) note_waiting(std::string_view(key), &large.partition);
  Status status;
  const auto note = [&](const StateStore::Entry& entry) {
    Partition partition(spec_, nullptr);
    PieceReader in(entry.value.substr(sizeof(int64_t)));
    status.Update(partition.read(in));
    if (status.ok()) note_waiting(entry.key, &partition);
  };
  while (!tracks_waiting_) {
    RS_ASSIGN_OR_RETURN(done, stored_.scan_step(note));
    RS_RETURN_IF_ERROR(status.ok() ? waiting_.make_room() : status);
    tracks_waiting_ = done;
  }
  return earliest_due(&waiting_);
}

Status KeyedPartitions::close_all_but(const Open* kept) {
  // A stored partition is read whole for one row. One that stays open takes a little memory, so their number is
  // limited.
  const auto largest_stored = [this]() -> uint64_t {
    if (scratch() == nullptr) return UINT64_MAX;
    const uint64_t budget = scratch()->state_bytes();
    return std::max<uint64_t>(unclosed_bytes_ < budget / 64 ? 0 : budget / 16, 2 * kSnapshotPieceBytes);
  };
  unclosed_bytes_ = 0;
  for (auto entry = open_.begin(); entry != open_.end();) {
    Open& open = entry->second;
    if (&open == kept) {
      ++entry;
      continue;
    }
    open_bytes_ -= open.bytes;
    if (open.partition.bytes() + open.partition.disk_bytes() > largest_stored()) {
      RS_RETURN_IF_ERROR(open.partition.spill());
      open.bytes = kOpenEntryBytes + entry++->first.size() + open.partition.bytes();
      open_bytes_ += open.bytes;
      unclosed_bytes_ += open.bytes;
    } else {
      work_.text.clear();
      PieceWriter out(&work_.text);
      put_fixed(out.next(), open.due);
      RS_RETURN_IF_ERROR(open.partition.write(&out));
      stored_.put(std::string_view(entry->first), work_.text);
      entry = open_.erase(entry);
    }
    hold(open_bytes_);
    RS_RETURN_IF_ERROR(stored_.make_room());
  }
  return Ok();
}

// Afterwards each key is in stored_, or is a large one in open_.
Status KeyedPartitions::close_all() {
  while (!restored_.empty()) {
    RS_ASSIGN_OR_RETURN(opened, open(restored_.begin()->first));
    RS_RETURN_IF_ERROR(note_size(opened));
  }
  return close_all_but(nullptr);
}

// A large value is cut into pieces. Each is followed by the due time and the mark.
void KeyedPartitions::put_piece(std::string_view key, std::string_view piece, int64_t due, GroupPayloads* groups) {
  put_fixed(&work_.text.assign(piece), due);
  put_string(groups->of(key), key);
  put_string(groups->of(key), work_.text += kKeyStateMark);
}

StatusOr<bool> KeyedPartitions::snapshot_step(const AggregateState::Groups& sink) {
  GroupPayloads groups(sink);
  if (large_scan_) return snapshot_large_step(&groups);
  if (!std::exchange(is_scanning_, true)) RS_RETURN_IF_ERROR(close_all());
  RS_ASSIGN_OR_RETURN(done, stored_.scan_step([&](const StateStore::Entry& entry) {
    const auto due = ByteReader(entry.value).fixed<int64_t>();
    for (size_t at = 0; at < entry.value.size(); at += kSnapshotPieceBytes)
      put_piece(entry.key.bytes, entry.value.substr(at, kSnapshotPieceBytes), due, &groups);
  }));
  is_scanning_ = !done;
  if (done && !open_.empty()) large_scan_ = LargeScan{open_.begin()};
  return done && open_.empty();
}

StatusOr<bool> KeyedPartitions::snapshot_large_step(GroupPayloads* groups) {
  constexpr int kStepPieces = 64;
  auto& [entry, file, offset] = large_scan_.value();
  std::string buffer;
  if (!file) {
    file = std::make_unique<ScratchFile>(scratch());
    PieceWriter out(&buffer, file.get());
    put_fixed(out.next(), entry->second.due);
    RS_RETURN_IF_ERROR(entry->second.partition.write(&out));
    RS_RETURN_IF_ERROR(out.finish());
    RS_RETURN_IF_ERROR(entry->second.partition.spill());
  }
  for (int pieces = 0; pieces < kStepPieces && offset < file->size(); ++pieces, offset += buffer.size()) {
    buffer.resize(std::min<uint64_t>(kSnapshotPieceBytes, file->size() - offset));
    RS_RETURN_IF_ERROR(file->read(offset, buffer));
    put_piece(entry->first, buffer, entry->second.due, groups);
  }
  if (offset < file->size()) return false;
  const auto next = std::next(entry);
  large_scan_ = next != open_.end() ? std::optional(LargeScan{next}) : std::nullopt;
  return !large_scan_;
}

Status KeyedPartitions::restore(std::string_view key, std::string_view body) {
  RS_CHECK(body.ends_with(kKeyStateMark), "the entry is no row");
  if (body.size() <= sizeof(int64_t) + 1) return aggregate::malformed_payload();
  ByteReader in(body);
  const std::string_view piece = in.raw(body.size() - sizeof(int64_t) - 1);
  if (scratch() != nullptr && (piece.size() == kSnapshotPieceBytes || restored_.contains(key_.assign(key))))
    RS_RETURN_IF_ERROR(restored_.try_emplace(std::string(key), scratch()).first->second.append(piece));
  else
    stored_.append(key, piece);
  const auto due = in.fixed<int64_t>();
  if (due != StateStore::kNeverDue && !broken(Variant::kFrameTimersLost)) timers_.put(key, "", due);
  RS_RETURN_IF_ERROR(timers_.make_room());
  return stored_.make_room();
}
}  // namespace rs::over
