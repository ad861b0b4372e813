#include "embedded/journal/journal.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "embedded/journal/segment_reader.h"

namespace rs {
using journal::CommitQueue;
using journal::LiveRecord;
using journal::Place;
using journal::Slot;
using journal::TaskIndex;

namespace {
// Reads records again that were good when this process read or wrote them.
class RecordReader {
 public:
  RecordReader(io::Directory* directory, const std::string& folder) : directory_(*directory), folder_(folder) {}

  StatusOr<std::string> read(const Slot& slot) {
    if (!file_ || segment_ != slot.segment) {
      segment_ = slot.segment;
      RS_ASSIGN_OR_RETURN(opened, directory_.open(journal::segment_path(folder_, segment_), io::OpenMode::kRead));
      file_ = std::move(opened);
    }
    std::string bytes(slot.bytes, '\0');
    RS_RETURN_IF_ERROR(journal::fill(file_.get(), slot.offset, bytes).status());
    if (crc32c(bytes) == slot.crc) return bytes;
    const std::string path = journal::segment_path(folder_, segment_);
    return make_error(ErrorId::kJournalDamaged, "a journal record was damaged while the job was running",
                      {{"where", absl::StrCat(path, ", offset ", slot.offset)},
                       {"expected", "the record that was written there"},
                       {"found", "a checksum mismatch"}});
  }

 private:
  io::Directory& directory_;
  const std::string& folder_;
  std::unique_ptr<io::File> file_;
  uint64_t segment_ = 0;
};
}  // namespace

class Journal::StoredRecord final : public StoredBytes {
 public:
  StoredRecord(Journal* journal, TaskId task, uint64_t position, size_t size)
      : StoredBytes(size), journal_(*journal), task_(task), position_(position) {}

  // The record may be carried to another segment while it is being read, but not while we hold the writer's turn.
  StatusOr<std::shared_ptr<const std::string>> read() const override {
    StatusOr<std::string> bytes = read_slot();
    if (!bytes.ok()) {
      const auto turn = journal_.queue_.writer_turn();
      bytes = read_slot();
    }
    if (!bytes.ok()) return bytes.status();
    return std::make_shared<const std::string>(*std::move(bytes));
  }

 private:
  StatusOr<std::string> read_slot() const {
    const std::optional<Slot> slot = journal_.queue_.slot_of(task_, position_);
    if (!slot) return absl::FailedPreconditionError("a newer incarnation has trimmed the log that this task reads");
    return RecordReader(journal_.deps_.directory, journal_.deps_.folder).read(*slot);
  }

  Journal& journal_;
  const TaskId task_;
  const uint64_t position_;
};

Journal::Journal(const JournalDeps& deps, const JournalOptions& options, uint64_t state)
    : deps_(deps),
      options_(options),
      queue_(deps.runner, this,
             {options.group_bytes, options.carry_bytes, options.keep_segments, options.segment_bytes}),
      writer_(deps.directory, deps.folder, state, options.segment_bytes) {
  RS_CHECK(options.keep_segments >= 1, "the newest segment is not freed");
  RS_CHECK(options.group_bytes <= 1u << 20 && options.carry_bytes <= 1u << 20, "a carried rest fits one group");
}

StatusOr<std::unique_ptr<Journal>> Journal::recover(const JournalDeps& deps, const JournalOptions& options) {
  RS_ASSIGN_OR_RETURN(recovered, journal::read_journal(*deps.directory, deps.folder));
  const uint64_t state = recovered.last == 0 ? deps.random->next() : recovered.state;
  std::unique_ptr<Journal> journal(new Journal(deps, options, state));
  RS_RETURN_IF_ERROR(journal->begin(std::move(recovered)));
  return journal;
}

// E11: nobody acts on what was read before the unsynced tail is durable in a segment of its own. The old segment is
// never written again: its successor says where it ends, and the rename is the moment from which that holds.
Status Journal::begin(journal::Recovered recovered) {
  const uint64_t number = recovered.last + 1;
  const std::string path = journal::segment_path(deps_.folder, number);
  uint64_t offset = journal::kHeaderBytes;
  std::vector<std::string> groups = std::move(recovered.tail);
  for (const std::string& group : groups) {
    RS_RETURN_IF_ERROR(recovered.gathered.add(path, {writer_.state(), number, offset},
                                              std::string_view(group).substr(journal::kGroupHeaderBytes)));
    offset += journal::padded(group.size());
  }
  RS_ASSIGN_OR_RETURN(index, recovered.gathered.finish());
  counts_.rewritten = groups.size();
  counts_.tail_was_cut = recovered.tail_was_cut;
  for (std::string& group : index.table()) groups.push_back(std::move(group));
  // The last segment may have been renamed by a start that died before its name was durable: were the new name durable
  // first, a power loss could take the old one alone.
  RS_RETURN_IF_ERROR(deps_.directory->sync(deps_.folder));
  RS_RETURN_IF_ERROR(writer_.begin(number, recovered.cut, std::move(groups)));
  ++counts_.segments;
  start_number_ = number;
  first_ = recovered.first == 0 ? number : recovered.first;
  queue_.adopt(std::move(index), number);
  return Ok();
}

io::Wake Journal::step() {
  const auto turn = queue_.writer_turn();
  if (!queue_.status().ok()) return {io::Wake::Kind::kDone};
  auto more = advance();
  if (!more.ok()) {
    queue_.fail(more.status());
    return {io::Wake::Kind::kDone};
  }
  if (*more || queue_.waiting()) return {io::Wake::Kind::kAgain};
  return {queue_.closed() ? io::Wake::Kind::kDone : io::Wake::Kind::kIdle};
}

StatusOr<bool> Journal::advance() {
  journal::Turn turn = queue_.take();
  const bool frees = turn.free_before > first_;  // trims are durable before what they free is removed
  if (frees || !turn.batch.records.empty()) {
    const bool has_records = !turn.batch.records.empty();
    RS_RETURN_IF_ERROR(commit_waiting(std::move(turn.batch), turn.more));
    for (; first_ < turn.free_before; ++first_, ++counts_.removed) RS_RETURN_IF_ERROR(writer_.remove(first_));
    // Only a turn that brought records may carry: so what is carried never becomes the reason to carry it again.
    if (has_records && queue_.carry_due(first_)) RS_RETURN_IF_ERROR(carry());
    return true;
  }
  if (turn.has_rows || !marked_) {
    // Nothing waits. A mark of its own, not synced: whoever finds it knows that all before it was durable, so a kill
    // leaves no doubt about the last commit.
    RS_RETURN_IF_ERROR(make_room(turn.batch.group.size()));
    RS_RETURN_IF_ERROR(writer_.write(std::move(turn.batch.group)).status());
    marked_ = true;
  }
  return turn.more;
}

// Commits this group and some that wait behind it, with one sync. They all lie in one segment, because a new one gives
// up what the old one has not synced.
Status Journal::commit_waiting(journal::Batch first, bool has_more) {
  constexpr size_t kMostGroups = 8;
  RS_RETURN_IF_ERROR(make_room(first.group.size()));
  std::vector<std::pair<journal::Batch, Place>> written;
  for (journal::Batch batch = std::move(first);;) {
    RS_ASSIGN_OR_RETURN(place, writer_.write(std::move(batch.group)));
    written.emplace_back(journal::Batch{.group = {}, .records = std::move(batch.records)}, place);
    if (!has_more || written.size() == kMostGroups || writer_.end() + journal::kMaxGroupBytes > options_.segment_bytes)
      break;
    journal::Turn next = queue_.take();
    has_more = next.more;
    batch = std::move(next.batch);
  }
  RS_RETURN_IF_ERROR(writer_.sync());
  marked_ = false;
  counts_.groups += written.size();
  for (const auto& [batch, place] : written) queue_.committed(batch, place);
  return Ok();
}

StatusOr<Place> Journal::commit(std::string group) {
  RS_RETURN_IF_ERROR(make_room(group.size()));
  auto place = writer_.write({std::move(group)});
  if (!place.ok()) return place.status();
  RS_RETURN_IF_ERROR(writer_.sync());
  marked_ = false;
  ++counts_.groups;
  return place;
}

// The old segment ends where it is synced; a mark behind that is given up, as the new segment's table says the same.
Status Journal::make_room(uint64_t group_bytes) {
  if (writer_.end() + group_bytes <= options_.segment_bytes) return Ok();
  ++counts_.segments;
  return writer_.begin(writer_.number() + 1, writer_.synced(), queue_.table());
}

// A log that does not grow would hold its segment for ever: its records move on, at their positions. Until the old
// segment is removed they stand twice, which recovery allows when they are equal.
Status Journal::carry() {
  RecordReader reader(deps_.directory, deps_.folder);
  std::string group = journal::empty_group();
  std::vector<LiveRecord> records = queue_.live_records(first_);
  for (auto& [task, position, slot] : records) {
    RS_ASSIGN_OR_RETURN(bytes, reader.read(slot));
    journal::put_record(&group, task, position, slot.writer, bytes);
    slot.offset = group.size() - bytes.size();
  }
  RS_ASSIGN_OR_RETURN(place, commit(std::move(group)));
  for (LiveRecord& record : records) {
    record.slot.segment = place.segment;
    record.slot.offset += place.offset;
  }
  queue_.carried(records, place.segment);
  counts_.carried += records.size();
  return Ok();
}

Status Journal::write_waiting() {
  while (queue_.waiting())
    if (const StatusOr<bool> more = advance(); !more.ok()) queue_.fail(more.status());
  return queue_.status();
}

Status Journal::sync() {
  const auto turn = queue_.writer_turn();
  return write_waiting();
}

StatusOr<std::string> Journal::first_record(TaskId task, size_t most_bytes) {
  const auto turn = queue_.writer_turn();
  const journal::TaskRow row = queue_.row_of(task);
  const std::optional<Slot> slot = row.before < row.end ? queue_.slot_of(task, row.before) : std::nullopt;
  if (!slot || slot->bytes > most_bytes) return "";
  return RecordReader(deps_.directory, deps_.folder).read(*slot);
}

// The next start has a higher number than any segment, so a new segment gives this one further incarnations.
StatusOr<Incarnation> Journal::take_incarnations() {
  constexpr int kStartShift = 20;
  const auto turn = queue_.writer_turn();
  if (incarnations_ == uint64_t{1} << kStartShift) {
    RS_RETURN_IF_ERROR(queue_.status());
    if (const Status begun = make_room(options_.segment_bytes); !begun.ok()) queue_.fail(begun);
    RS_RETURN_IF_ERROR(queue_.status());
    start_number_ = writer_.number();
    incarnations_ = 0;
  }
  return Incarnation((start_number_ << kStartShift) + std::exchange(incarnations_, incarnations_ + kIncarnationBlock));
}

// Fences first, so that nothing is appended by the old writer from here on; what it had appended is written, and is
// part of what the new one finds.
StatusOr<std::unique_ptr<Log>> Journal::open(TaskId task, Incarnation writer, LogContents* contents,
                                             std::function<void()> woken) {
  auto turn = queue_.writer_turn();
  auto log = queue_.fence(task, writer, std::move(woken));
  if (!log.ok()) return log.status();
  RS_RETURN_IF_ERROR(write_waiting());
  if (contents->skips_records) return log;
  // At a start all tasks read at once: what is durable does not move, but for a rest that is carried away meanwhile,
  // which is read again where it stands then.
  TaskIndex index = queue_.view(task);
  turn.unlock();
  auto records = read(index, contents->may_stay_on_disk);
  if (!records.ok()) {
    turn.lock();
    index = queue_.view(task);
    records = read(index, contents->may_stay_on_disk);
  }
  if (!records.ok()) return records.status();
  contents->records = *std::move(records);
  return log;
}

StatusOr<std::vector<LogRecord>> Journal::read(const TaskIndex& index, bool may_stay_on_disk) {
  RecordReader reader(deps_.directory, deps_.folder);
  std::vector<LogRecord> records;
  for (const Slot& slot : index.slots) {
    const uint64_t position = index.row.before + records.size();
    if (may_stay_on_disk && index.live_bytes > options_.load_bytes) {
      records.push_back({position, "", std::make_shared<StoredRecord>(this, index.row.task, position, slot.bytes)});
      continue;
    }
    RS_ASSIGN_OR_RETURN(bytes, reader.read(slot));
    records.push_back({position, std::move(bytes)});
  }
  return records;
}

void Journal::close() { queue_.close(); }

JournalCounts Journal::counts() {
  const auto turn = queue_.writer_turn();
  return counts_;
}
}  // namespace rs
