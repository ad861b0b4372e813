#include "operators/window/time_queue.h"

#include <algorithm>
#include <cstring>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/variants.h"

namespace rs::window {
namespace {
constexpr size_t kMergedRuns = 8;
// A merge stops its task, so runs that have more bytes on disk than this are left alone until they are numerous.
constexpr uint64_t kQuickMergeBytes = 32u << 20;
constexpr size_t kMergedLargeRuns = 128;
constexpr uint64_t kLargestBuffer = uint64_t{2} << 20, kSmallestBuffer = 256;
constexpr size_t kScanStepBytes = size_t{2} << 20;
constexpr uint64_t kRankOfZero = uint64_t{1} << 63;

// In memory, an entry is this header, its key and its parts.
struct EntryHeader {
  Interval interval;
  uint32_t key_bytes = 0, part_bytes = 0;
};

void append_entry(const TimedEntry& entry, std::string* to) {
  const EntryHeader header{entry.interval, static_cast<uint32_t>(entry.key.size()),
                           static_cast<uint32_t>(entry.parts.size())};
  to->append(reinterpret_cast<const char*>(&header), sizeof header).append(entry.key).append(entry.parts);
}

TimedEntry entry_at(const char* at) {
  EntryHeader header;
  std::memcpy(&header, at, sizeof header);
  at += sizeof header;
  return {{at, header.key_bytes}, header.interval, {at + header.key_bytes, header.part_bytes}};
}

size_t stored_bytes(const TimedEntry& entry) { return sizeof(EntryHeader) + entry.key.size() + entry.parts.size(); }

auto order_of(const TimedEntry& entry) { return std::tuple(entry.interval.first, entry.key, entry.interval.last); }

uint64_t prefix_of(std::string_view key) {
  uint64_t prefix = 0;
  for (size_t i = 0; i < sizeof prefix && i < key.size(); ++i)
    prefix |= uint64_t{static_cast<unsigned char>(key[i])} << (56 - 8 * i);
  return prefix;
}
}  // namespace

// Fills a run with entries that come in order, and combines those of the same key and interval while they fit into
// memory.
class TimeQueue::Writer {
 public:
  Writer(GroupMerger* merger, const Scratch* scratch, Run* run) : merger_(*merger), scratch_(scratch), run_(*run) {}

  void add(const TimedEntry& entry) {
    if (!last_.empty() && order_of(entry_at(last_.data())) == order_of(entry)) {
      if (!std::exchange(is_merging_, true)) {
        merger_.begin();
        status_.Update(merger_.merge(entry_at(last_.data()).parts));
      }
      status_.Update(merger_.merge(entry.parts));
      if (merger_.is_large(scratch_)) write_last();
      return;
    }
    write_last();
    append_entry(entry, &last_);
  }

  Status finish() {
    write_last();
    if (run_.disk) {
      status_.Update(run_.disk->finish());
      if (status_.ok()) run_.cursor.reader.emplace().open(*run_.disk);
    } else {
      if (run_.memory.size() < run_.memory.capacity() / 2) run_.memory.shrink_to_fit();
      run_.cursor.rest = run_.memory;
    }
    return status_;
  }

 private:
  void write_last() {
    if (last_.empty()) return;
    const TimedEntry last = entry_at(last_.data());
    if (std::exchange(is_merging_, false)) {
      for (const std::string_view parts : merger_.parts()) write({last.key, last.interval, parts});
    } else if (run_.disk) {
      write(last);
    } else {
      ++run_.entries;
      run_.memory += last_;
    }
    last_.clear();
  }

  void write(const TimedEntry& entry) {
    ++run_.entries;
    if (!run_.disk) return append_entry(entry, &run_.memory);
    run_.disk->add({.rank = static_cast<uint64_t>(entry.interval.first) + kRankOfZero,
                    .key = entry.key,
                    .value = entry.parts,
                    .due = entry.interval.last});
  }

  GroupMerger& merger_;
  const Scratch* const scratch_;
  Run& run_;
  std::string last_;  // The last entry is held back until one with another key or interval comes.
  bool is_merging_ = false;
  Status status_;
};

bool TimeQueue::Cursor::advance() {
  if (reader) {
    if (!reader->next()) return false;
    const spill::Record& record = reader->record();
    entry = {record.key, {static_cast<int64_t>(record.rank - kRankOfZero), record.due}, record.value};
    return true;
  }
  if (rest.empty()) return false;
  entry = entry_at(rest.data());
  rest.remove_prefix(stored_bytes(entry));
  return true;
}

TimeQueue::TimeQueue(const TimedSpec& spec, Scratch* scratch)
    : Holder(scratch),
      buffer_bytes_(scratch == nullptr ? kLargestBuffer
                                       : std::clamp(scratch->state_bytes() / 16, kSmallestBuffer, kLargestBuffer)),
      merger_(spec) {}

bool TimeQueue::comes_later(const std::unique_ptr<Run>& a, const std::unique_ptr<Run>& b) {
  return order_of(a->cursor.entry) > order_of(b->cursor.entry);
}

void TimeQueue::push(const TimedEntry& entry) {
  RS_CHECK(!is_scanned_, "the state does not change during a snapshot");
  buffered_.push_back({entry.interval.first, prefix_of(entry.key), buffer_.size()});
  append_entry(entry, &buffer_);
  first_buffered_ = std::min(first_buffered_, entry.interval.first);
}

const TimedEntry* TimeQueue::front(int64_t limit) {
  if (first_buffered_ < limit && (runs_.empty() || first_buffered_ <= runs_.front()->cursor.entry.interval.first))
    sort_buffer();
  if (runs_.empty() || runs_.front()->cursor.entry.interval.first >= limit) return nullptr;
  return &runs_.front()->cursor.entry;
}

void TimeQueue::pop() {
  RS_CHECK(!runs_.empty() && !is_scanned_, "front() has returned an entry");
  advance_first(&runs_);
}

void TimeQueue::advance_first(Runs* heap) {
  Runs& runs = *heap;
  --runs[0]->entries;
  if (Cursor& cursor = runs[0]->cursor; !cursor.advance()) {
    if (cursor.reader) status_.Update(cursor.reader->status());
    RS_CHECK(runs[0]->entries == 0 || !status_.ok(), "a run returns all that was written to it");
    std::swap(runs.front(), runs.back());
    runs.pop_back();
  }
  for (size_t at = 0, child = 1; child < runs.size(); at = child, child = 2 * at + 1) {
    if (child + 1 < runs.size() && comes_later(runs[child], runs[child + 1])) ++child;
    if (!comes_later(runs[at], runs[child])) break;
    std::swap(runs[at], runs[child]);
  }
}

void TimeQueue::sort_buffer() {
  if (buffered_.empty()) return;
  const auto before = [data = buffer_.data()](const Buffered& a, const Buffered& b) {
    if (a.first != b.first) return a.first < b.first;
    if (a.key_prefix != b.key_prefix) return a.key_prefix < b.key_prefix;
    return order_of(entry_at(data + a.offset)) < order_of(entry_at(data + b.offset));
  };
  if (!std::is_sorted(buffered_.begin(), buffered_.end(), before))
    std::stable_sort(buffered_.begin(), buffered_.end(), before);
  auto run = std::make_unique<Run>();
  run->memory.reserve(buffer_.size());
  Writer writer(&merger_, scratch(), run.get());
  for (const Buffered& buffered : buffered_) writer.add(entry_at(buffer_.data() + buffered.offset));
  status_.Update(writer.finish());
  buffer_.clear();
  buffered_.clear();
  first_buffered_ = std::numeric_limits<int64_t>::max();
  add_run(std::move(run));
}

void TimeQueue::add_run(std::unique_ptr<Run> run) {
  if (!run->cursor.advance()) {
    if (run->cursor.reader) status_.Update(run->cursor.reader->status());
    return;
  }
  const auto is_peer = [level = run->level](const Run& other) { return other.level == level; };
  runs_.push_back(std::move(run));
  std::push_heap(runs_.begin(), runs_.end(), comes_later);
  size_t peers = 0, peer_bytes = 0;
  uint64_t disk_bytes = 0;
  for (const std::unique_ptr<Run>& other : runs_) {
    if (!is_peer(*other)) continue;
    ++peers;
    peer_bytes += other->cursor.rest.size();
    disk_bytes += other->disk ? other->disk->disk_bytes() : 0;
  }
  if (peers >= (disk_bytes > kQuickMergeBytes ? kMergedLargeRuns : kMergedRuns))
    merge_if(is_peer, disk_bytes > 0 || (scratch() != nullptr && !scratch()->has_room(peer_bytes)));
}

void TimeQueue::merge_if(const std::function<bool(const Run&)>& is_merged, bool to_disk) {
  Runs inputs, others;
  for (std::unique_ptr<Run>& run : runs_) (is_merged(*run) ? inputs : others).push_back(std::move(run));
  runs_ = std::move(others);
  std::make_heap(runs_.begin(), runs_.end(), comes_later);
  std::make_heap(inputs.begin(), inputs.end(), comes_later);
  if (inputs.empty()) return;

  auto merged = std::make_unique<Run>();
  size_t input_bytes = 0;
  for (const std::unique_ptr<Run>& input : inputs) {
    merged->level = std::max(merged->level, input->level + 1);
    input_bytes += stored_bytes(input->cursor.entry) + input->cursor.rest.size();
  }
  if (to_disk)
    merged->disk = std::make_shared<spill::SortedRun>(scratch(), 0);
  else
    merged->memory.reserve(input_bytes);
  Writer writer(&merger_, scratch(), merged.get());
  for (; !inputs.empty(); advance_first(&inputs)) writer.add(inputs.front()->cursor.entry);
  status_.Update(writer.finish());
  add_run(std::move(merged));
}

Status TimeQueue::spill() {
  if (is_scanned_) return Ok();
  sort_buffer();
  merge_if([](const Run& run) { return !run.disk; }, true);
  std::string().swap(buffer_);
  buffered_.shrink_to_fit();
  hold(bytes());
  return status_;
}

Status TimeQueue::make_room() {
  if (is_full()) sort_buffer();
  hold(bytes());
  return status_.ok() && scratch() != nullptr ? scratch()->make_room() : status_;
}

StatusOr<bool> TimeQueue::scan_step(Scan* scan, const std::function<void(const TimedEntry&)>& visit) const {
  RS_RETURN_IF_ERROR(status_);
  is_scanned_ = true;
  for (size_t visited = 0; visited < kScanStepBytes;) {
    if (scan->cursor && scan->cursor->advance()) {
      visit(scan->cursor->entry);
      visited += stored_bytes(scan->cursor->entry);
      continue;
    }
    if (scan->cursor && scan->cursor->reader) RS_RETURN_IF_ERROR(scan->cursor->reader->status());
    if (scan->next_run == runs_.size()) {
      for (const Buffered& buffered : buffered_) visit(entry_at(buffer_.data() + buffered.offset));
      *scan = {};
      is_scanned_ = false;
      return true;
    }
    const Run& run = *runs_[scan->next_run++];
    if (run.disk && broken(Variant::kSnapshotOmitsSpilled)) continue;
    visit(run.cursor.entry);
    scan->cursor = run.cursor;
  }
  return false;
}

// The entry at a cursor refers to the buffer of its reader, so the copy keeps that entry separately.
void TimeQueue::share_with(TimeQueue* empty) {
  empty->status_ = spill();
  for (const std::unique_ptr<Run>& run : runs_) {
    if (!empty->status_.ok()) return;
    RS_CHECK(run->disk != nullptr, "all entries have been moved to disk");
    empty->push(run->cursor.entry);
    auto copy = std::make_unique<Run>(*run);
    if (copy->cursor.advance())
      empty->runs_.push_back(std::move(copy));
    else
      empty->status_ = copy->cursor.reader->status();
  }
  empty->is_scanned_ = true;  // This keeps it from being asked to spill.
}

size_t TimeQueue::entries() const {
  size_t entries = buffered_.size();
  for (const std::unique_ptr<Run>& run : runs_) entries += run->entries;
  return entries;
}

size_t TimeQueue::bytes() const {
  size_t bytes = buffer_.capacity() + buffered_.capacity() * sizeof(Buffered);
  for (const std::unique_ptr<Run>& run : runs_) bytes += run->memory.capacity();
  return bytes;
}
}  // namespace rs::window
