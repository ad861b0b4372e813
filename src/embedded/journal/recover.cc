#include "embedded/journal/recover.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/variants.h"
#include "embedded/journal/segment_reader.h"

namespace rs::journal {
namespace {
Status damaged(std::string_view message, std::string_view where, std::string_view expected, std::string_view found) {
  return make_error(
      ErrorId::kJournalDamaged, message,
      {{"where", std::string(where)}, {"expected", std::string(expected)}, {"found", std::string(found)}});
}
std::string at_offset(const SegmentReader& segment, uint64_t offset) {
  return absl::StrCat(segment.path(), ", offset ", offset);
}

// A segment whose end its successor states.
Status read_closed(SegmentReader* segment, uint64_t end, Gathered* gathered) {
  const SegmentHeader& header = segment->header();
  uint64_t at = kHeaderBytes;
  while (at < end) {
    RS_ASSIGN_OR_RETURN(group, segment->group(at));
    if (!group.has_value()) {
      return damaged("a group inside the journal is damaged or missing", at_offset(*segment, at),
                     "a complete group: it was durable before the next segment was started",
                     "a wrong checksum or length");
    }
    RS_RETURN_IF_ERROR(gathered->add(segment->path(), {header.state, header.number, at}, group->payload));
    at = group->end;
  }
  if (at == end) return Ok();
  return damaged("two segments contradict each other", at_offset(*segment, at), absl::StrCat("an end at ", end),
                 "a group that extends beyond it");
}

struct Unsynced {
  uint64_t offset = 0;
  std::string group;
};

// The segment that was being written. Reads as far as groups are good.
class OpenSegment {
 public:
  OpenSegment(SegmentReader* segment, Recovered* out) : segment_(*segment), out_(*out) {}

  Status read() {
    durable_ = std::max<uint64_t>(kHeaderBytes, segment_.header().born_end);
    uint64_t at = kHeaderBytes;
    while (true) {
      RS_ASSIGN_OR_RETURN(group, segment_.group(at));
      if (!group.has_value()) break;
      unsynced_.push_back({at, std::exchange(spare_, {})});
      unsynced_.back().group.assign(empty_group()).append(group->payload);
      RS_RETURN_IF_ERROR(believe(std::max(durable_, group->synced)));
      at = group->end;
    }
    RS_RETURN_IF_ERROR(judge(at));
    if (broken(Variant::kActOnUnsyncedTail)) RS_RETURN_IF_ERROR(believe(at));
    const uint64_t tail_begin = unsynced_.empty() ? at : unsynced_.front().offset;
    if (tail_begin != durable_) return damaged_mark();
    out_.cut = durable_;
    for (Unsynced& unsynced : unsynced_) out_.tail.push_back(std::move(unsynced.group));
    return Ok();
  }

 private:
  Status believe(uint64_t durable) {
    durable_ = durable;
    const SegmentHeader& header = segment_.header();
    while (!unsynced_.empty() && unsynced_.front().offset < durable_) {
      const Unsynced& known = unsynced_.front();
      RS_RETURN_IF_ERROR(out_.gathered.add(segment_.path(), {header.state, header.number, known.offset},
                                           std::string_view(known.group).substr(kGroupHeaderBytes)));
      spare_ = std::move(unsynced_.front().group);
      unsynced_.pop_front();
    }
    return Ok();
  }

  // What stops the reading at `end`?
  Status judge(uint64_t end) {
    RS_ASSIGN_OR_RETURN(blank, segment_.blank_from(end));
    if (end < durable_) {
      return damaged("a group at the start of a segment is damaged or missing", at_offset(segment_, end),
                     absl::StrCat("complete groups up to ", durable_), "a wrong checksum or length");
    }
    if (blank) return Ok();
    RS_ASSIGN_OR_RETURN(later, segment_.later_than_durable(end));
    if (later.has_value()) {
      return damaged("a group inside the journal is damaged", at_offset(segment_, end),
                     absl::StrCat("a complete group: the intact one at ", *later, " was written after it was durable"),
                     "a wrong checksum or length");
    }
    out_.tail_was_cut = true;
    return Ok();
  }

  Status damaged_mark() const {
    return damaged("a mark points into a group", at_offset(segment_, durable_), "the start of a group", "none there");
  }

  SegmentReader& segment_;
  Recovered& out_;
  uint64_t durable_ = 0;
  std::deque<Unsynced> unsynced_;  // good groups at and behind durable_
  std::string spare_;              // memory for the next one
};

StatusOr<std::vector<uint64_t>> list_segments(io::Directory& directory, const std::string& folder) {
  RS_ASSIGN_OR_RETURN(names, directory.list(folder));
  std::vector<uint64_t> numbers;
  for (const std::string& name : names)
    if (auto number = segment_number(name)) numbers.push_back(*number);
  std::sort(numbers.begin(), numbers.end());
  for (size_t i = 1; i < numbers.size(); ++i) {
    if (numbers[i] == numbers[i - 1] + 1) continue;
    return damaged("a segment of the journal is missing", segment_path(folder, numbers[i - 1] + 1), "a segment",
                   "no such file, although later segments exist");
  }
  return numbers;
}
}  // namespace

Status Gathered::add(const std::string& path, const Place& place, std::string_view payload) {
  EntryReader entries(payload);
  for (Entry entry; entries.next(&entry);) {
    if (entry.kind == Entry::Kind::kRecord) {
      const auto in_payload = static_cast<uint64_t>(entry.bytes.data() - payload.data());
      add_record(entry, place.segment, place.offset + kGroupHeaderBytes + in_payload);
    }
    if (entry.kind == Entry::Kind::kTask) add_row(entry.row);
  }
  if (entries.ok()) return Ok();
  return damaged("a journal group contains data that this version does not write",
                 absl::StrCat(path, ", offset ", place.offset), "records and task rows", "something else");
}

void Gathered::add_record(const Entry& entry, uint64_t segment, uint64_t offset) {
  Task& task = tasks_[entry.task];
  task.row.task = entry.task;
  task.row.writer = std::max(task.row.writer, entry.writer);
  task.row.end = std::max(task.row.end, entry.position + 1);  // less: it was carried
  if (entry.position < task.row.before) return;
  task.found.push_back({entry.position, {segment, offset, entry.bytes.size(), crc32c(entry.bytes), entry.writer}});
}

void Gathered::add_row(const TaskRow& row) {
  Task& task = tasks_[row.task];
  task.row.task = row.task;
  task.row.writer = std::max(task.row.writer, row.writer);
  task.row.before = std::max(task.row.before, row.before);
  task.row.end = std::max(task.row.end, row.end);
}

// Leaves of each live position the copy that came last.
Status Gathered::check(Task* task) {
  std::stable_sort(task->found.begin(), task->found.end(),
                   [](const Found& a, const Found& b) { return a.position < b.position; });
  const std::string name = absl::StrCat("task ", task->row.task.value);
  std::vector<Found> kept;
  for (const Found& found : task->found) {
    if (found.position < task->row.before) continue;
    const bool again = !kept.empty() && kept.back().position == found.position;
    if (!again) {
      kept.push_back(found);
      continue;
    }
    Found& before = kept.back();
    if (!found.slot.carries(before.slot)) {
      return damaged("a record appears twice in the journal without having been carried forward", name,
                     absl::StrCat("one record at position ", found.position), "two");
    }
    before = found;
  }
  task->found = std::move(kept);
  Incarnation writer;
  for (uint64_t position = task->row.before; position < task->row.end; ++position) {
    const uint64_t i = position - task->row.before;
    if (i >= task->found.size() || task->found[i].position != position) {
      return damaged("a record is missing from the journal", name, absl::StrCat("a record at position ", position),
                     "none");
    }
    const Incarnation by = task->found[i].slot.writer;
    if (by < writer) {
      return damaged("a record was written by a fenced writer", name,
                     absl::StrCat("writer ", writer.value, " or later at position ", position),
                     absl::StrCat("writer ", by.value));
    }
    writer = by;
  }
  return Ok();
}

StatusOr<Index> Gathered::finish() {
  Index index;
  for (auto& [id, task] : tasks_) {
    RS_RETURN_IF_ERROR(check(&task));
    TaskIndex& out = index.task(id);
    out.row = task.row;
    out.row.end = task.row.before;
    for (const Found& found : task.found) index.add(&out, found.slot);
    RS_CHECK(out.row.end == task.row.end, "each position has its record");
  }
  return index;
}

StatusOr<Recovered> read_journal(io::Directory& directory, const std::string& folder) {
  RS_ASSIGN_OR_RETURN(numbers, list_segments(directory, folder));
  Recovered out;
  if (numbers.empty()) return out;
  out.first = numbers.front();
  out.last = numbers.back();
  auto next = SegmentReader::open(directory, folder, out.first);
  if (!next.ok()) return next.status();
  out.state = next->header().state;
  for (uint64_t number = out.first; number < out.last; ++number) {
    SegmentReader segment = *std::move(next);
    next = SegmentReader::open(directory, folder, number + 1);
    if (!next.ok()) return next.status();
    if (next->header().state != out.state) {
      return damaged("a segment belongs to another state", next->path(), absl::StrCat("state ", absl::Hex(out.state)),
                     absl::StrCat("state ", absl::Hex(next->header().state)));
    }
    RS_RETURN_IF_ERROR(read_closed(&segment, next->header().previous_end, &out.gathered));
  }
  RS_RETURN_IF_ERROR(OpenSegment(&*next, &out).read());
  return out;
}
}  // namespace rs::journal
