#include "hydfs/table.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"
#include "hydfs/remnant.h"

namespace rs::hydfs {
namespace {
constexpr WriterEpoch kFirstEpoch(1);
}

uint64_t FileRow::size_at(LogIndex commit) const {
  for (auto extent = extents.rbegin(); extent != extents.rend(); ++extent)
    if (extent->visible <= commit) return extent->offset + extent->length;
  return 0;
}

// ------------------------------------------------------------------------------------------------ H8, H17: admitting

Verdict Table::admit(const EntryHead& proposal) const {
  switch (proposal.kind) {
    case EntryKind::kCreate:
      return admit_create(proposal);
    case EntryKind::kOpenWriter:
      return admit_open(proposal);
    case EntryKind::kAppend:
    case EntryKind::kStage:
    case EntryKind::kCommitStage:
      return admit_sequenced(proposal);
    case EntryKind::kExpire: {
      if (is_abort(proposal)) return admit_abort(proposal);
      Writer room;
      const Writer* found = writer(proposal, &room);
      if (found == nullptr || (!found->known && found->of_job)) return refuse(Verdict::Kind::kUnknownWriter);
      return found->epoch == proposal.epoch ? Verdict{} : refuse(Verdict::Kind::kFenced);
    }
    case EntryKind::kDelete: {
      const FileRow* file = find(proposal.file);
      if (is_deleted(proposal.file)) return {Verdict::Kind::kRepeat, file == nullptr ? folded_ : file->deleted};
      return file == nullptr || file->created.value == 0 ? refuse(Verdict::Kind::kMissing) : Verdict{};
    }
    case EntryKind::kNoop:
    case EntryKind::kRemnant:
      break;
  }
  RS_CHECK(false, "nobody proposes what a replica writes by itself");
}

Verdict Table::admit_create(const EntryHead& proposal) const {
  if (is_deleted(proposal.file)) return refuse(Verdict::Kind::kMissing);
  if (const FileRow* file = find(proposal.file)) {  // this very create, again
    if (file->name != proposal.name) return refuse(Verdict::Kind::kMissing);
    if (file->created.value > 0) return {Verdict::Kind::kRepeat, file->created, 0, {}};
  }
  return named(proposal.name) != nullptr ? refuse(Verdict::Kind::kExists) : Verdict{};
}

Verdict Table::admit_open(const EntryHead& proposal) const {
  const FileRow* file = find(proposal.file);
  const bool creates = !proposal.name.empty();  // a session that stages a file that is not there yet
  if ((file == nullptr && !creates) || is_deleted(proposal.file)) return refuse(Verdict::Kind::kMissing);
  if (file == nullptr && named(proposal.name) != nullptr) return refuse(Verdict::Kind::kExists);
  Writer room;
  const Writer* found = writer(proposal, &room);
  if (found == nullptr) return {.last = proposal.sequence};
  if (found->known && proposal.epoch == found->epoch) {
    const LogIndex said = found->done.empty() ? found->opened : std::max(found->opened, found->done.back().at);
    return {Verdict::Kind::kRepeat, said, 0, found->last, found->note};
  }
  if (proposal.epoch <= found->epoch) return refuse(Verdict::Kind::kFenced);
  return {.last = found->last, .note = found->note};
}

// H18. A create is known by its file's id, since a short one has no session.
Verdict Table::admit_abort(const EntryHead& proposal) const {
  if (is_deleted(proposal.file)) return refuse(Verdict::Kind::kMissing);
  if (!proposal.name.empty()) {
    const FileRow* file = find(proposal.file);
    return file != nullptr && file->created.value > 0 ? refuse(Verdict::Kind::kOldSequence) : Verdict{};
  }
  Writer room;
  const Writer* found = writer(proposal, &room);
  if (found == nullptr || found->of_job) return refuse(Verdict::Kind::kUnknownWriter);
  if (found->epoch != proposal.epoch) return refuse(Verdict::Kind::kFenced);
  if (found->last >= proposal.sequence && !broken(Variant::kHydfsAbortUnchecked))
    return refuse(Verdict::Kind::kOldSequence, found->last);
  if (!found->known || broken(Variant::kHydfsAbortOnlyLooks)) return {Verdict::Kind::kRepeat, folded_};
  return {};
}

Verdict Table::admit_sequenced(const EntryHead& proposal) const {
  const FileRow* file = find(proposal.file);
  if (file == nullptr || file->deleted.value > 0) return refuse(Verdict::Kind::kMissing);
  Writer room;
  const Writer* found = writer(proposal, &room);
  if (found == nullptr || !found->known) {
    if (!broken(Variant::kHydfsUnknownIsNew)) return refuse(Verdict::Kind::kUnknownWriter);
    static const Writer fresh;
    if (found == nullptr) found = &fresh;
  } else if (proposal.epoch != found->epoch && !broken(Variant::kNotFenced)) {
    return refuse(Verdict::Kind::kFenced);
  }
  if (proposal.sequence <= found->last) {
    if (proposal.kind == EntryKind::kStage) return {Verdict::Kind::kRepeat, folded_, 0, found->last};
    for (const Done& done : found->done) {
      if (done.sequence != proposal.sequence) continue;
      if (done.digest != proposal.digest) return refuse(Verdict::Kind::kFenced);
      return {Verdict::Kind::kRepeat, done.at, done.offset, found->last};
    }
    return refuse(Verdict::Kind::kOldSequence, found->last);
  }
  if (proposal.sequence != found->last.next()) return refuse(Verdict::Kind::kGap, found->last);
  return admit_staged(proposal, *found);
}

Verdict Table::admit_staged(const EntryHead& proposal, const Writer& writer) const {
  const bool staged = writer.staging == proposal.sequence;
  if (proposal.kind == EntryKind::kStage) {
    const size_t next = staged ? writer.parts.size() : 0;
    if (proposal.part > next) return refuse(Verdict::Kind::kGap, writer.last);
    if (proposal.part == next) return {};
    const Part& there = writer.parts[proposal.part];
    return there.digest == proposal.digest ? Verdict{Verdict::Kind::kRepeat, there.index, 0, writer.last}
                                           : refuse(Verdict::Kind::kFenced);
  }
  if (proposal.kind == EntryKind::kCommitStage) {
    const bool whole = staged && writer.parts.size() == proposal.part && writer.parts_digest() == proposal.digest;
    if (!whole && !broken(Variant::kHydfsStageUnchecked)) return refuse(Verdict::Kind::kGap, writer.last);
    if (proposal.name.empty()) return {};
    const FileRow* file = find(proposal.file);
    if (file->created.value > 0 || file->name != proposal.name) return refuse(Verdict::Kind::kMissing);  // one name
    return named(proposal.name) != nullptr ? refuse(Verdict::Kind::kExists) : Verdict{};
  }
  const FileRow* file = find(proposal.file);
  return file->created.value == 0 ? refuse(Verdict::Kind::kMissing) : Verdict{};
}

// ------------------------------------------------------------------------------------------------ folding

void Table::fold(const EntryHead& head) {
  RS_CHECK(head.first() <= folded_.next() && head.at.index > folded_, "entries are folded in order");
  folded_ = head.at.index;
  switch (head.kind) {
    case EntryKind::kNoop:
      return;
    case EntryKind::kCreate: {
      name_file(head);
      FileRow& file = row(head);
      add(&file, {head.at.index, head.at.index, 0, head.length}, head.at.index);
      return;
    }
    case EntryKind::kOpenWriter: {
      row(head);
      Writer& opened = change_writer(head);
      if ((!opened.known && opened.epoch.value == 0) || broken(Variant::kHydfsOpenResets)) opened.last = head.sequence;
      opened.known = true;
      opened.of_job = head.part == kOfJob;
      opened.epoch = head.epoch;
      opened.opened = head.at.index;
      opened.staging = {};
      opened.parts.clear();
      return;
    }
    case EntryKind::kAppend: {
      FileRow& file = row(head);
      const uint64_t offset = file.size;
      add(&file, {head.at.index, head.at.index, offset, head.length - head.note}, head.at.index);
      finish(head, offset, head.note > 0 ? head.at.index : LogIndex());
      return;
    }
    case EntryKind::kStage: {
      Writer& stager = change_writer(head);
      if (stager.staging != head.sequence) stager.parts.clear();
      stager.staging = head.sequence;
      stager.parts.push_back({head.at.index, head.length - head.note, head.digest, head.note > 0});
      return;
    }
    case EntryKind::kCommitStage:
      return commit_stage(head);
    case EntryKind::kExpire:
      return expire(head);
    case EntryKind::kDelete: {
      row(head).deleted = head.at.index;
      return forget_writers(head.file);
    }
    case EntryKind::kRemnant: {
      std::vector<Uuid> files;
      add_deleted(head, &files);
      for (const Uuid& file : files) bury(file);
      return;
    }
  }
}

// A job's writer may be opened again, and entries of an aborted upload may still be under way, so both are remembered.
// A file that the session was to create counts as deleted.
void Table::expire(const EntryHead& head) {
  Writer& expired = change_writer(head);
  for (const Part& part : expired.parts) dropped_.emplace(head.at.index, part.index);
  if (is_abort(head) && !broken(Variant::kHydfsAbortForgets))
    expired = {.epoch = head.epoch, .last = expired.last, .opened = head.at.index};
  else if (expired.of_job && !broken(Variant::kHydfsExpireForgets))
    expired = {.of_job = true, .epoch = expired.epoch, .last = expired.last};
  else
    writers_.erase({head.file, head.writer});
  if (FileRow& file = row(head); file.created.value == 0) file.deleted = head.at.index;
}

void Table::forget_writers(const Uuid& file) {
  one_appends_.erase(file);
  const auto first = writers_.lower_bound({file, Uuid()});
  auto last = first;
  while (last != writers_.end() && last->first.file == file) ++last;
  writers_.erase(first, last);
}

void Table::bury(const Uuid& file) {
  forget_writers(file);
  if (!broken(Variant::kHydfsDeletionForgotten)) buried_.insert(file);
  const auto row = files_.find(file);
  if (row == files_.end()) return;
  if (const auto named = names_.find(row->second.name); named != names_.end()) {
    std::erase(named->second, file);
    if (named->second.empty()) names_.erase(named);
  }
  files_.erase(row);
}

bool Table::is_deleted(const Uuid& file, LogIndex commit) const {
  const FileRow* row = find(file);
  return buried_.count(file) > 0 || (row != nullptr && row->deleted.value > 0 && row->deleted <= commit);
}

void Table::name_file(const EntryHead& head) {
  FileRow& file = row(head);
  file.name = head.name;
  file.created = head.at.index;
  names_[head.name].push_back(head.file);
}

FileRow& Table::row(const EntryHead& head) {
  FileRow& file = files_[head.file];
  file.id = head.file;
  if (file.first.value == 0) file.first = head.at.index;
  if (file.name.empty()) file.name = head.name;
  return file;
}

void Table::add(FileRow* file, const Extent& extent, LogIndex visible) {
  RS_CHECK(extent.offset == file->size && extent.visible == visible, "a file grows at its end");
  ++file->appends;
  if (extent.length > 0) file->extents.push_back(extent);
  file->size += extent.length;
}

void Table::finish(const EntryHead& head, uint64_t offset, LogIndex note) {
  Writer& done = change_writer(head);
  // Appends that were swept count too, so that all replicas show one number.
  if (done.of_job && head.sequence > done.last.next()) row(head).appends += head.sequence.value - done.last.value - 1;
  done.last = head.sequence;
  done.note = note;
  done.staging = {};
  done.parts.clear();
  if (done.done.size() == kKept) {
    if (done.of_job && done.done.front().only_note) dropped_.emplace(head.at.index, done.done.front().at);
    done.done.erase(done.done.begin());
  }
  const bool only_note = head.kind == EntryKind::kAppend && head.length == head.note;
  done.done.push_back({head.sequence, head.digest, offset, head.at.index, only_note});
  pack(head);
}

void Table::commit_stage(const EntryHead& head) {
  if (!head.name.empty()) name_file(head);
  FileRow& file = row(head);
  const uint64_t offset = file.size;
  const std::vector<Part> parts = change_writer(head).parts;
  for (const Part& part : parts) {
    if (part.length > 0) file.extents.push_back({part.index, head.at.index, file.size, part.length});
    file.size += part.length;
  }
  ++file.appends;
  const bool noted = !parts.empty() && parts.back().noted;  // the note is the end of the whole
  finish(head, offset, noted ? parts.back().index : LogIndex());
}

bool Table::fence_in_memory(const EntryHead& open) {
  Writer room;
  if (open.kind != EntryKind::kOpenWriter || writer(open, &room) == nullptr) return false;
  change_writer(open).epoch = open.epoch;
  return true;
}

// ------------------------------------------------------------------------------------------------ looking

const FileRow* Table::find(const Uuid& file) const {
  const auto found = files_.find(file);
  return found == files_.end() ? nullptr : &found->second;
}

const FileRow* Table::named(std::string_view name) const {
  const auto found = names_.find(name);
  if (found == names_.end()) return nullptr;
  const FileRow* file = find(found->second.back());
  return file->deleted.value > 0 ? nullptr : file;
}

const FileRow* Table::find_name(std::string_view name, LogIndex commit) const {
  const auto found = names_.find(name);
  if (found == names_.end()) return nullptr;
  for (auto id = found->second.rbegin(); id != found->second.rend(); ++id)
    if (const FileRow* file = find(*id); file->exists(commit)) return file;
  return nullptr;
}

std::vector<const FileRow*> Table::files(LogIndex commit) const { return files_below("", commit); }

std::vector<const FileRow*> Table::files_below(std::string_view prefix, LogIndex commit) const {
  std::vector<const FileRow*> found;
  for (auto name = names_.lower_bound(prefix); name != names_.end() && name->first.starts_with(prefix); ++name)
    for (const Uuid& id : name->second)
      if (const FileRow* file = find(id); file->exists(commit)) found.push_back(file);
  return found;
}

uint64_t Table::next_offset(const Uuid& file) const {
  const FileRow* found = find(file);
  return found == nullptr ? 0 : found->size;
}

// ------------------------------------------------------------------------------------------------ sessions

LogIndex Table::Writer::last_entry() const {
  LogIndex last = opened;
  if (!done.empty()) last = std::max(last, done.back().at);
  if (!parts.empty()) last = std::max(last, parts.back().index);
  return last;
}

uint64_t Table::Writer::parts_digest() const {
  std::string digests;
  for (const Part& part : parts) put_fixed(&digests, part.digest);
  return hash64(digests);
}

uint64_t Table::commit_digest(const EntryHead& commit) const {
  RS_CHECK(commit.kind == EntryKind::kCommitStage, "other entries carry the digest of their payload");
  Writer room;
  const Writer* found = writer(commit, &room);
  if (found == nullptr) return 0;
  for (const Done& done : found->done)
    if (done.sequence == commit.sequence) return done.digest;
  return found->parts_digest();
}

std::vector<EntryHead> Table::staging_uploads() const {
  std::vector<EntryHead> aborts;
  for (const auto& [key, writer] : writers_)
    if (!writer.of_job && writer.epoch == kFirstEpoch && writer.last == Sequence() && !writer.parts.empty())
      aborts.push_back(abort_of(key.file, key.writer));
  return aborts;
}

std::vector<LogIndex> Table::take_dropped(LogIndex commit) {
  std::vector<LogIndex> entries;
  for (; has_dropped(commit); dropped_.erase(dropped_.begin())) entries.push_back(dropped_.begin()->second);
  std::sort(entries.begin(), entries.end());
  RS_CHECK(entries.empty() || entries.back() < commit, "entries stand before the one that drops them");
  return entries;
}

bool Table::is_of_job(const EntryHead& head) const {
  const auto found = writers_.find({head.file, head.writer});
  return found != writers_.end() && found->second.of_job;
}

const Table::Writer* Table::writer(const EntryHead& head, Writer* room) const {
  const auto found = writers_.find({head.file, head.writer});
  if (found != writers_.end()) return &found->second;
  const auto file = one_appends_.find(head.file);
  if (file == one_appends_.end()) return nullptr;
  const auto packed = file->second.find(head.writer);
  if (packed == file->second.end()) return nullptr;
  const OneAppend& made = packed->second;
  *room = {.known = true, .epoch = kFirstEpoch, .last = Sequence(1), .opened = made.at};
  room->done.push_back({Sequence(1), made.digest, made.offset, made.at});
  return room;
}

Table::Writer& Table::change_writer(const EntryHead& head) {
  Writer room;
  if (writer(head, &room) == &room) {
    one_appends_.at(head.file).erase(head.writer);
    writers_[{head.file, head.writer}] = std::move(room);
  }
  return writers_[{head.file, head.writer}];
}

void Table::pack(const EntryHead& head) {
  const auto found = writers_.find({head.file, head.writer});
  RS_CHECK(found != writers_.end(), "the session that made the append");
  const Writer& made = found->second;
  const bool one = made.done.size() == 1 && made.last == Sequence(1) && made.note == LogIndex() && made.parts.empty();
  if (!one || !made.known || made.of_job || made.epoch != kFirstEpoch) return;
  const Done& done = made.done.front();
  one_appends_[head.file][head.writer] = {done.digest, done.offset, done.at};
  writers_.erase(found);
}

size_t Table::writer_count() const {
  size_t count = writers_.size();
  for (const auto& [file, writers] : one_appends_) count += writers.size();
  return count;
}

std::vector<EntryHead> Table::idle_sessions(LogIndex upto, size_t most, SessionPlace* place) const {
  constexpr size_t kLookedAt = 10'000;  // takes less than a millisecond
  std::vector<EntryHead> idle;
  if (*place == SessionPlace())  // few: who has made its append is not among them
    for (const auto& [key, writer] : writers_)
      if (!writer.of_job && writer.last_entry() <= upto && idle.size() < most)
        idle.push_back(expiry_of(key.file, key.writer, writer.epoch));
  size_t looked = 0;
  for (auto file = one_appends_.lower_bound(place->file); file != one_appends_.end(); ++file) {
    const Uuid from = file->first == place->file ? place->writer : Uuid();
    for (auto each = file->second.upper_bound(from); each != file->second.end(); ++each) {
      if (idle.size() >= most || looked++ == kLookedAt) return idle;
      *place = {file->first, each->first};
      if (each->second.at <= upto) idle.push_back(expiry_of(file->first, each->first, kFirstEpoch));
    }
  }
  *place = {};
  return idle;
}
}  // namespace rs::hydfs
