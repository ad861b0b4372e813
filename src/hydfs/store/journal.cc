#include "hydfs/store/journal.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "hydfs/store/recover.h"

namespace rs::hydfs::store {
namespace {
constexpr uint64_t kIndexPart = 4;  // an index longer than this part of its segment is not written
constexpr uint64_t kSmallPart = 8;  // a sealed segment with less than this part of a full one is cleaned
// Only sealed segments are cleaned, and a node that writes little would take hours to fill one. So a segment is sealed
// early, from a sixteenth of its size on, if less than a quarter of it lives.
constexpr uint64_t kEarlyPart = 16, kWastedPart = 4, kLeastEarlyBytes = 4096;
constexpr uint64_t kMaxSegmentBytes = uint64_t{1} << 30;
}  // namespace

Journal::Journal(const StoreDeps& deps, const StoreOptions& options, uint64_t store, SuperblockFiles superblocks)
    : directory_(*deps.directory),
      space_(deps.space),
      folder_(deps.folder),
      options_(options),
      superblock_files_(std::move(superblocks)),
      files_(deps.directory, deps.folder, store),
      writer_(deps.directory,
              {deps.folder, store, options.segment_bytes, options.segment_bytes / kIndexPart, deps.space}) {
  RS_CHECK(options.segment_bytes > 0 && options.segment_bytes <= kMaxSegmentBytes, "a segment fits its places");
}

StatusOr<std::unique_ptr<Journal>> Journal::open(const StoreDeps& deps, const StoreOptions& options, Recovered* found) {
  SuperblockFiles superblocks(deps.directory, deps.folder);
  auto block = superblocks.read();
  if (!block.ok()) return block.status();
  *found = Recovered{};
  const bool is_new = block->version == 0;
  if (is_new) block->store = deps.random->next();
  found->store = block->store;
  Recovery recovery(*std::move(block));
  if (!is_new) RS_RETURN_IF_ERROR(recovery.read_segments(*deps.directory, deps.folder));

  std::unique_ptr<Journal> journal(new Journal(deps, options, recovery.block.store, std::move(superblocks)));
  SegmentWriter& writer = journal->writer_;
  const uint64_t last = is_new ? 0 : recovery.block.segments.back().number;
  const uint64_t first = recovery.tail.empty() ? recovery.next_number : recovery.tail.front().record.number;
  RS_RETURN_IF_ERROR(writer.begin(last + 1, first));
  for (Recovery::Unsynced& unsynced : recovery.tail) {
    RS_CHECK(unsynced.record.number == writer.next_number(), "the tail has no gap");
    auto put = writer.put(unsynced.record, std::move(unsynced.payload));
    if (!put.ok()) return put.status();
    recovery.add(*put, writer.segment());
  }
  RS_RETURN_IF_ERROR(writer.sync_birth());
  writer.skip_to(recovery.next_number);
  recovery.finish(found);
  if (!is_new) recovery.block.segments.back().behind = first;
  recovery.block.segments.push_back({last + 1, first, 0, writer.synced(), 0});
  journal->block_ = std::move(recovery.block);
  journal->table_ = std::move(recovery.table);
  RS_RETURN_IF_ERROR(journal->write_superblock());
  RS_RETURN_IF_ERROR(journal->remove_strangers());
  return journal;
}

// What a crash left, or a store whose superblock is gone: never half-believed (H2).
Status Journal::remove_strangers() {
  auto names = directory_.list(folder_);
  if (!names.ok()) return names.status();
  std::set<std::string> ours;
  for (const SegmentRow& row : block_.segments) {
    ours.insert(segment_path(folder_, row.number));
    if (row.end != 0) ours.insert(index_path(folder_, row.number));
  }
  for (const std::string& name : *names) {
    const std::string path = folder_ + "/" + name;
    if (is_store_file(name) && ours.count(path) == 0) RS_RETURN_IF_ERROR(directory_.remove(path));
  }
  return Ok();
}

void Journal::set_row(GroupId group, const ReplicaRow& row) {
  RS_CHECK(group.value < kGroups, "a group that exists");
  if (row.replica == Uuid()) {
    block_.groups.erase(group);
    table_.forget(group);
    ++freed_;
    block_.bad.erase(block_.bad.lower_bound({group, LogIndex(0)}),
                     block_.bad.upper_bound({group, LogIndex(UINT64_MAX)}));
    return;
  }
  const bool is_new = block_.groups.count(group) == 0;
  GroupRow& kept = block_.groups[group];
  if (is_new) kept.born = writer_.next_number();
  kept.row = row;
}

void Journal::cut(GroupId group, LogIndex kept) {
  auto found = block_.groups.find(group);
  RS_CHECK(found != block_.groups.end(), "a log has a row");
  if (kept >= table_.end(group)) return;
  found->second.cut(kept.value, writer_.next_number());
  table_.cut(group, kept);
  ++freed_;
  block_.bad.erase(block_.bad.upper_bound({group, kept}), block_.bad.upper_bound({group, LogIndex(UINT64_MAX)}));
}

Status Journal::write_superblock() {
  RS_CHECK(writer_.is_synced() || broken(Variant::kHydfsFsyncTrusted), "what was asked for before is durable before");
  block_.floor = writer_.next_number();
  return superblock_files_.write(&block_);
}

Status Journal::append(GroupId group, const Entry& entry, bool read_here) {
  const LogIndex first = entry.head.first(), last = entry.head.at.index;
  RS_CHECK(block_.groups.count(group) != 0, "a log has a row");
  RS_CHECK(first.value > 0 && first <= table_.end(group).next(), "an entry follows the last one");
  RS_CHECK(table_.first(group, first) == first, "what is replaced begins where its successor does");
  if (table_.find(group, first) != nullptr) ++freed_;
  block_.bad.erase(block_.bad.lower_bound({group, first}), block_.bad.upper_bound({group, last}));
  Record record;
  record.kind = RecordKind::kEntry;
  record.group = group;
  record.entry = entry.head;
  RS_CHECK(entry.payload->size() == entry.head.length, "a payload is as long as its head says");
  auto put = writer_.put(std::move(record), entry.payload, read_here);
  if (!put.ok()) return put.status();
  table_.put(group, first, last, slot_of(put->record, writer_.segment(), put->offset));
  return Ok();
}

// Order: the old segment is whole and durable, then the new one has a name, then the superblock knows both.
Status Journal::roll_if_due() {
  const bool wasted = writer_.end() >= std::max(options_.segment_bytes / kEarlyPart, kLeastEarlyBytes) &&
                      table_.live_bytes(static_cast<uint32_t>(writer_.segment())) < writer_.end() / kWastedPart;
  if (writer_.end() < options_.segment_bytes && !wasted) return Ok();
  RS_CHECK(writer_.segment() == block_.segments.back().number, "the last segment is the one being written");
  if (measure(space_).free < options_.segment_bytes / 2) return Ok();  // this one has some room of its own
  RS_CHECK(writer_.is_synced() || broken(Variant::kHydfsFsyncTrusted), "a segment is sealed when it is durable");
  RS_RETURN_IF_ERROR(writer_.write_index());
  SegmentRow& last = block_.segments.back();
  RS_CHECK(last.end == 0, "a segment is sealed once");
  last.end = writer_.synced();
  const uint64_t next = last.behind = writer_.next_number();
  RS_RETURN_IF_ERROR(writer_.begin(last.number + 1, next));
  RS_RETURN_IF_ERROR(writer_.sync_birth());
  block_.segments.push_back({writer_.segment(), next, 0, writer_.synced(), 0});
  ++freed_;
  return write_superblock();
}

StatusOr<Payload> Journal::read(GroupId group, LogIndex index) {
  const Slot* slot = table_.find(group, index);
  if (slot == nullptr || slot->remnant) return absl::NotFoundError("no such payload");
  if (slot->segment == 0) return absl::DataLossError("the record is corrupt");
  auto stored = files_.read({group, index, *slot}, true);
  if (!stored.ok()) return stored.status();
  if (stored->record.kind == RecordKind::kLost)
    return absl::DataLossError("the record was already corrupt when it was relocated");
  if (!stored->payload_status.ok()) return stored->payload_status;
  if (stored->payload == nullptr) return Payload(std::string());
  return std::move(stored->payload);
}

std::optional<DiskPlace> Journal::locate(GroupId group, LogIndex index) const {
  const Slot* slot = table_.find(group, index);
  if (slot == nullptr || slot->remnant || slot->bad || slot->segment == 0) return std::nullopt;
  return DiskPlace{segment_path(folder_, slot->segment), slot->byte_offset() + kRecordHeaderBytes + slot->head_bytes};
}

bool Journal::is_readable(const Standing& standing) {
  const Slot* slot = table_.find(standing.group, standing.index);
  const bool stands = slot != nullptr && slot->segment == standing.slot.segment && slot->offset == standing.slot.offset;
  if (!stands || slot->bad || slot->segment == 0) return true;
  auto stored = files_.read({standing.group, standing.index, *slot}, true);
  return absl::IsAborted(stored.status()) || (stored.ok() && stored->payload_status.ok());
}

bool Journal::set_bad(GroupId group, LogIndex index) {
  const Slot* slot = table_.find(group, index);
  RS_CHECK(slot != nullptr, "a record that stands");
  if (slot->bad) return false;
  table_.set_bad(group, index);
  block_.bad[{group, index}] = writer_.next_number();
  return true;
}

std::optional<uint32_t> Journal::victim() const {
  const uint64_t room = std::max(writer_.room(), measure(space_).free) / 2;
  std::optional<uint32_t> best;
  double best_part = 1;
  for (const SegmentRow& row : block_.segments) {
    if (row.end == 0) continue;
    const auto segment = static_cast<uint32_t>(row.number);
    const uint64_t live = table_.live_bytes(segment);
    const double part = static_cast<double>(live) / static_cast<double>(row.end);
    const bool worth = live >= row.end / 2 && live >= options_.segment_bytes / kSmallPart;
    if (worth || live > room || (best && part >= best_part)) continue;
    best = segment;
    best_part = part;
  }
  return best;
}

StatusOr<bool> Journal::carry(const Standing& standing, uint32_t segment) {
  RS_CHECK(segment != writer_.segment(), "only sealed segments are cleaned");
  const Slot* slot = table_.find(standing.group, standing.index);
  if (slot == nullptr || slot->segment != segment) return true;
  const Standing now{standing.group, standing.index, *slot};
  auto stored = files_.read(now, true);
  if (absl::IsAborted(stored.status())) return stored.status();
  if (!stored.ok() || (now.slot.bad && now.slot.remnant)) {  // what was here is told by its absence
    Slot nowhere;
    nowhere.bad = true;
    table_.move({now.group, now.index, nowhere});
    block_.bad[{now.group, now.index}] = writer_.next_number();
    return now.slot.bad;
  }
  Record record = std::move(stored->record);
  const bool good = stored->payload_status.ok() && record.kind == RecordKind::kEntry;
  record.kind = good ? RecordKind::kEntry : RecordKind::kLost;
  auto put = writer_.put(std::move(record), good ? stored->payload : nullptr);
  if (!put.ok()) return put.status();
  table_.move({now.group, now.index, slot_of(put->record, writer_.segment(), put->offset)});
  block_.bad.erase({now.group, now.index});
  return good || now.slot.bad;
}

Status Journal::remove_segment(uint32_t segment) {
  RS_CHECK(table_.live_bytes(segment) == 0, "nothing that lives is removed");
  auto& rows = block_.segments;
  auto row = std::find_if(rows.begin(), rows.end(), [&](const SegmentRow& each) { return each.number == segment; });
  RS_CHECK(row != rows.end() && row->end != 0, "a sealed segment");
  rows.erase(row);
  const uint64_t oldest = rows.front().first;
  for (auto& [group, kept] : block_.groups)
    std::erase_if(kept.cuts, [&](const Cut& cut) { return cut.before <= oldest; });
  RS_RETURN_IF_ERROR(write_superblock());
  files_.forget(segment);
  for (const std::string& path : {index_path(folder_, segment), segment_path(folder_, segment)}) {
    const Status removed = directory_.remove(path);
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  }
  return Ok();
}

std::vector<uint32_t> Journal::sealed_segments() const {
  std::vector<uint32_t> out;
  for (const SegmentRow& row : block_.segments)
    if (row.end != 0) out.push_back(static_cast<uint32_t>(row.number));
  return out;
}

StoreSpace Journal::space() const {
  StoreSpace out;
  out.live_bytes = table_.payload_bytes();
  out.disk = measure(space_);
  out.disk_bytes = superblock_files_.disk_bytes() + writer_.end();
  for (const SegmentRow& row : block_.segments) out.disk_bytes += row.end;
  return out;
}
}  // namespace rs::hydfs::store
