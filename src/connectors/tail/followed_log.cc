#include "connectors/tail/followed_log.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codecs/packed_file.h"
#include "connectors/tail/closed_files.h"
#include "connectors/tail/content.h"
#include "io/path.h"

namespace rs {
namespace {
// The first bytes of a first line don't tell a file from the next one, so they are not recorded.
bool is_fragment(const FollowedFile& file) {
  return file.head().size() < kStartBytes && file.head().find('\n') == std::string::npos;
}

// Both have the marked content. False if `copy` is the marked file, and `named` a new one that begins alike.
StatusOr<bool> is_backup(const FoundFile& copy, io::File& named, const TailMark& mark) {
  return is_not_older(copy.stat.mtime_ns, mark.mtime_ns) ? contains_copy(named, *copy.text, mark.read) : true;
}

// Whether `found` is a later file of the log, which began as a copy of `file` and has been read further.
bool is_continuation(const FoundFile& found, const FollowedFile& file, const std::list<FollowedFile>& files) {
  return std::ranges::any_of(files, [&](const FollowedFile& later) {
    return later.mark.number > file.mark.number && later.mark.read > file.mark.read &&
           compare_with_mark(*found.text, later.mark).value_or(Likeness::kOther) == Likeness::kSame;
  });
}

// A name such as app.2.log may be that of another log. It has to fit the name that the last known file has got.
bool fits_rotation(const FileAge& found, const FileAge& last) {
  if (!found.name->inside) return true;
  if (!last.name) return found.name->typical;
  return last.name->inside && (found.name->typical || !last.name->typical || is_numbered_after(found, last));
}
}  // namespace

FollowedLog::FollowedLog(LogMark mark, TailContext* context) : context_(*context), log_(std::move(mark)) {
  for (TailMark& known : std::exchange(log_.files, {})) {
    if (known.head_bytes == 0) continue;
    if (known.number == kClosedFile) {
      log_.files.push_back(std::move(known));
      continue;
    }
    FollowedFile& file = files_.emplace_back(std::move(known));
    file.queued = file.wanted = true;
  }
}

// Files that are not queued are left out. They are newer than the floor, so a restart finds them again.
LogMark FollowedLog::mark(bool whole) {
  std::vector<TailMark> marks;
  if (std::exchange(closed_changed_, false) || whole) marks = log_.files;
  for (FollowedFile& file : files_) {
    if (&file != present_) remember_path(file);
    if (file.queued) marks.push_back(file.mark);
  }
  return {log_.name, log_.target, log_.old_folder, log_.floor_ns, std::move(marks)};
}

// A failure is not repeated: the job would run without these fingerprints just as well.
void FollowedLog::survey() {
  RS_CHECK(needs_survey(), "the floor is known");
  const size_t before = log_.files.size();
  surveyed_ = !absl::IsUnavailable(remember_older_files(&log_, &context_));
  if (log_.files.size() != before) changed = closed_changed_ = true;
  if (closed_path_.empty()) find_last_closed();
}

bool FollowedLog::has_read(FollowedFile& other) {
  return other.mark.head_bytes >= kStartBytes && find_original(other, log_, files_) != nullptr;
}

bool FollowedLog::starts_like(FollowedFile& other) const {
  const auto is_alike = [&](const TailMark& mark) {
    return mark.head_bytes >= kStartBytes && mark.start_crc == other.mark.start_crc &&
           compare_with_mark(*other.text(), mark).value_or(Likeness::kOther) == Likeness::kSame;
  };
  return std::ranges::any_of(log_.files, is_alike) || std::ranges::any_of(files_, is_alike, &FollowedFile::mark);
}

void FollowedLog::note_once(const std::string& text) {
  if (std::exchange(last_note_, text) != text) context_.note(text);
}

void FollowedLog::remember_folder(const std::string& path) {
  const std::string folder = io::folder_of(path);
  if (folder != io::folder_of(log_.name) && folder != io::folder_of(log_.target) && search().name_of(path))
    log_.old_folder = folder;
}

void FollowedLog::remember_path(FollowedFile& file) {
  if (!file.text()) return;
  const StatusOr<std::string> path = file.text()->path();
  if (!path.ok() || *path == file.mark.path) return;
  file.mark.path = *path;
  remember_folder(*path);
}

bool FollowedLog::has_name(const FollowedFile& file) const {
  const StatusOr<io::FileStat> named = context_.directory->stat(log_.name);
  return named.ok() && file.is(*named);
}

// Nothing if no regular file has the name, or if a log has that file open.
StatusOr<std::optional<FoundFile>> FollowedLog::open_name() {
  const StatusOr<io::FileStat> named = context_.directory->stat(log_.name);
  if (absl::IsInternal(named.status())) return named.status();
  if (!named.ok() || named->type != io::FileStat::Type::kRegular || context_.is_open(*named)) return std::nullopt;
  StatusOr<std::unique_ptr<io::File>> file = context_.directory->open(log_.name, io::OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return files_moved();
  if (absl::IsPermissionDenied(file.status())) {  // logrotate creates a file first, and then sets its owner.
    if (opened_ns_ >= 0 && context_.now_ns - opened_ns_ > kQuietNs)
      note_once(log_.name + " is not readable; it will be followed once permissions allow");
    return std::nullopt;
  }
  RS_RETURN_IF_ERROR(file.status());
  const std::string target = (*file)->path().value_or(log_.name);
  RS_ASSIGN_OR_RETURN(stat, (*file)->stat());
  const StatusOr<io::FileStat> still = context_.directory->stat(log_.name);
  if (!is_same_inode(stat, *named) || !still.ok() || !is_same_inode(stat, *still)) return files_moved();
  next_target_ = target;
  if (log_.target.empty()) log_.target = target;
  return FoundFile{.path = target, .stat = stat, .text = *std::move(file)};
}

Status FollowedLog::attach(FollowedFile& file, FoundFile found) {
  remember_folder(found.path);
  changed = queue_due_ = true;
  return file.attach(std::move(found), context_.now_ns);
}

// A continued file comes last, because its mark also fits its successor.
Status FollowedLog::locate() {
  for (FollowedFile& file : files_)
    if (file.wanted && file.mark.stage != TailMark::Stage::kContinued) RS_RETURN_IF_ERROR(locate(file));
  for (auto file = files_.rbegin(); file != files_.rend(); ++file)
    if (file->wanted) RS_RETURN_IF_ERROR(locate(*file));
  return Ok();
}

// The file under the name may just begin like the marked one. A rotated copy that goes on otherwise shows that.
Status FollowedLog::locate(FollowedFile& file) {
  RS_CHECK(file.queued && !file.text(), "a known file is searched for while it is closed");
  file.queued_ns = context_.now_ns;
  RS_ASSIGN_OR_RETURN(named, open_name());
  RS_ASSIGN_OR_RETURN(likeness,
                      named && &file == &files_.back() ? compare_with_mark(*named->text, file.mark) : Likeness::kOther);
  const bool alike = likeness == Likeness::kSame, in_place = alike && named->stat.inode == file.mark.inode;
  if (in_place && named->stat.mtime_ns == file.mark.mtime_ns) return attach(file, *std::move(named));
  // A later file of this log may have the inode now, and begin alike.
  const bool reused = named && std::ranges::any_of(files_, [&](const FollowedFile& other) {
                        return other.mark.number > file.mark.number && other.mark.inode == named->stat.inode;
                      });
  const bool continued = file.mark.stage == TailMark::Stage::kContinued;
  const LogSearch::IsOpen is_taken = [&](const io::FileStat& stat) {
    return context_.is_open(stat) || ((alike || reused || (named && continued)) && is_same_inode(stat, named->stat));
  };
  LogSearch others(log_, context_.directory, is_taken);
  RS_ASSIGN_OR_RETURN(
      found, in_place && file.mark.head_bytes == kHeadBytes ? others.find_copy(file.mark) : others.find(file.mark));
  if (found && alike && found->stat.inode != file.mark.inode) {
    RS_ASSIGN_OR_RETURN(backup, is_backup(*found, *named->text, file.mark));
    if (backup) found.reset();
  }
  if (found && continued && is_continuation(*found, file, files_)) found.reset();
  if (found) return attach(file, *std::move(found));
  if (alike) {
    if (!in_place && file.mark.head_bytes >= kStartBytes) RS_RETURN_IF_ERROR(ignore_rotated());
    return attach(file, *std::move(named));
  }
  file.wanted = false;
  file.changed_ns = context_.now_ns;
  return Ok();
}

// The log was restored from a copy, and its rotated files may have got new times with it.
Status FollowedLog::ignore_rotated() {
  RS_ASSIGN_OR_RETURN(rotated, search().rotated());
  for (const FoundFile& file : rotated) log_.floor_ns = std::max(log_.floor_ns, file.stat.mtime_ns + 1);
  return Ok();
}

// Since the last look the file may have been copied, truncated and filled with the same first bytes.
Status FollowedLog::check_for_copy(FollowedFile& file) {
  RS_CHECK(file.text() != nullptr, "the file that has the name is open");
  RS_ASSIGN_OR_RETURN(stat, file.text()->stat());
  if (stat.mtime_ns == file.mark.mtime_ns) return Ok();
  RS_ASSIGN_OR_RETURN(copy, search().find_copy(file.mark));
  if (!copy) return Ok();
  RS_ASSIGN_OR_RETURN(backup, is_backup(*copy, *file.text(), file.mark));
  return backup ? Ok() : attach(file, *std::move(copy));
}

Status FollowedLog::refresh_files() {
  if (present_ && present_->queued &&
      (present_->mark.head_bytes < kStartBytes || context_.now_ns - looked_ns_ > kQuietNs))
    RS_RETURN_IF_ERROR(check_for_copy(*present_));
  looked_ns_ = context_.now_ns;
  for (FollowedFile& file : files_) {
    const bool waited = file.is_blank() || (!file.queued && is_fragment(file));
    RS_ASSIGN_OR_RETURN(change, file.refresh(context_.now_ns));
    if (change == FollowedFile::Change::kNone) continue;
    changed = true;
    queue_due_ |= waited || change == FollowedFile::Change::kOverwritten;
    if (change != FollowedFile::Change::kOverwritten) continue;
    file.close();
    file.wanted = true;
    if (&file == present_) present_ = nullptr;
  }
  files_.remove_if([](const FollowedFile& file) { return file.wanted && !file.queued; });
  return Ok();
}

Status FollowedLog::look_at_name() {
  const StatusOr<io::FileStat> named = context_.directory->stat(log_.name);
  if (absl::IsInternal(named.status()) || absl::IsAborted(named.status())) return named.status();
  exists_ = named.ok();
  FollowedFile* const before = std::exchange(present_, nullptr);
  for (FollowedFile& file : files_)
    if (exists_ && file.is(*named)) present_ = &file;
  if (before && before != present_) {
    before->changed_ns = context_.now_ns;
    remember_path(*before);
    changed = queue_due_ = true;
  }
  if (present_ || opened_ns_ < 0) opened_ns_ = context_.now_ns;
  if (present_ || !exists_) return Ok();
  RS_ASSIGN_OR_RETURN(found, open_name());
  if (!found) return Ok();
  present_ = &files_.emplace_back(TailMark{});
  return attach(*present_, *std::move(found));
}

Status FollowedLog::look() {
  RS_RETURN_IF_ERROR(refresh_files());
  RS_RETURN_IF_ERROR(locate());
  RS_RETURN_IF_ERROR(look_at_name());
  if (queue_due_) RS_RETURN_IF_ERROR(queue_files());
  if (present_ && present_->queued) log_.floor_ns = std::max(log_.floor_ns, present_->mark.mtime_ns);
  return Ok();
}

StatusOr<bool> FollowedLog::is_copy_of_present(FollowedFile& other) {
  if (!present_ || other.is_packed()) return false;
  if (other.mark.head_bytes < kStartBytes && other.mark.mtime_ns < present_->mark.mtime_ns) return false;
  return contains_copy(*present_->text(), *other.text(), other.mark.start);
}

// Whether a rotated file is a copy or the compressed form of one that is in the list. A few bytes prove nothing.
StatusOr<bool> FollowedLog::is_known(FollowedFile& other) {
  for (const FollowedFile& file : files_) {
    if (&file == present_ || file.is_blank()) continue;
    const bool just_compressed =
        other.is_packed() && (file.queued ? file.compressed && other.is(*file.compressed) : file.is_deleted());
    if (file.mark.head_bytes < kStartBytes && !just_compressed) continue;
    if (compare_with_mark(*other.text(), file.mark).value_or(Likeness::kOther) != Likeness::kSame) continue;
    RS_ASSIGN_OR_RETURN(same, file.text() ? contains_copy(*file.text(), *other.text(), file.mark.read) : false);
    if (same) return true;
  }
  return is_copy_of_present(other);
}

// The rotated files that are newer than the newest known one, opened and oldest first.
StatusOr<FollowedLog::Files> FollowedLog::find_missed(FollowedFile* newest) {
  RS_CHECK(!newest || (newest->queued && newest != present_), "files are missed only behind a rotation");
  std::optional<FoundFile> copy;  // It stands for a file that is gone.
  if (newest && (!newest->text() || newest->is_deleted())) {
    RS_ASSIGN_OR_RETURN(found, search().find(newest->mark));
    if (found) remember_folder(found->path);
    if (found && found->packed) newest->compressed = found->stat;
    copy = std::move(found);
  }
  const auto is_newest = [&](const FoundFile& file) {
    return newest && (newest->is(file.stat) || (copy && is_same_inode(copy->stat, file.stat)));
  };
  LogSearch folders = search();
  RS_ASSIGN_OR_RETURN(rotated, folders.rotated(!newest || (!newest->text() && !copy)));
  const auto itself = std::ranges::find_if(rotated, is_newest);
  const FileAge last =
      itself != rotated.end() ? itself->age() : FileAge{std::max(log_.floor_ns, newest ? newest->mark.mtime_ns : 0)};
  Files missed;
  if (!last.name && newest && present_ && newest->mark.head_bytes >= kStartBytes) {
    RS_ASSIGN_OR_RETURN(likeness, compare_with_mark(*present_->text(), newest->mark));
    if (likeness == Likeness::kSame) RS_RETURN_IF_ERROR(ignore_rotated());
  }
  std::string unreadable, foreign;
  for (FoundFile& found : rotated) {
    // The last known file may have been touched after later ones were rotated, so times alone do not decide.
    const bool newer =
        is_written_after(found.age(), last) ||
        (found.stat.mtime_ns > log_.floor_ns && may_be_named_after(found.age(), last, rotated, log_.floor_ns));
    if (!newer || !is_not_older(found.stat.mtime_ns, log_.floor_ns) || context_.is_open(found.stat)) continue;
    if (!fits_rotation(found.age(), last)) {
      if (!last.name || found.name->typical) foreign = found.path;
      continue;
    }
    RS_ASSIGN_OR_RETURN(readable, folders.open(&found));
    if (!readable) {
      absl::StrAppend(&unreadable, unreadable.empty() ? "" : ", ", found.path);
      continue;
    }
    const NameOrder order = order_by_name(found.age(), last, rotated, log_.floor_ns);
    FollowedFile file{TailMark{}};
    RS_RETURN_IF_ERROR(file.attach(std::move(found), context_.now_ns));
    RS_ASSIGN_OR_RETURN(known, file.is_blank() ? true : is_known(file));
    RS_ASSIGN_OR_RETURN(old, known ? true : skip_or_resume(file, order, &log_, &context_, &files_));
    closed_changed_ |= old && !known;
    if (!old) missed.push_back(std::move(file));
  }
  if (!foreign.empty())
    note_once(absl::StrCat(foreign, " is treated as a separate log, not as a rotated file of ", log_.name));
  if (!unreadable.empty())
    note_once(absl::StrCat("lines of ", log_.name, " are lost: they were rotated into ", unreadable,
                           ", which cannot be read"));
  if (copy && !newest->text()) RS_RETURN_IF_ERROR(attach(*newest, *std::move(copy)));
  return missed;
}

// Puts the files that were rotated unseen before the present one, and releases all new files for reading.
Status FollowedLog::queue_files() {
  auto fresh = files_.end();  // The first one behind the newest queued file.
  while (fresh != files_.begin() && !std::prev(fresh)->queued) --fresh;
  FollowedFile* const newest = fresh == files_.begin() ? nullptr : &*std::prev(fresh);
  if (!newest || newest != present_) {
    RS_ASSIGN_OR_RETURN(missed, find_missed(newest));
    for (auto file = fresh; file != files_.end(); ++file) {
      RS_ASSIGN_OR_RETURN(intact, file->is_intact());
      if (!intact || (&*file == present_ && !missed.empty() && !has_name(*file))) return files_moved();
    }
    while (!missed.empty()) {
      while (fresh != files_.end() && &*fresh != present_ && fresh->mark.mtime_ns <= missed.front().mark.mtime_ns)
        ++fresh;
      remember_folder(missed.front().mark.path);
      files_.splice(fresh, missed, missed.begin());
    }
  }
  for (FollowedFile& file : files_) {
    if (file.queued || file.is_blank() || (&file == present_ && is_fragment(file))) continue;
    if (packing_of(file.head()) != Packing::kNone) {
      note_once(log_.name + " is not followed: it is UTF-16, compressed or binary, and tail: follows plain text");
      continue;
    }
    file.queued = changed = true;
    file.queued_ns = context_.now_ns;
    file.mark.number = context_.next_number++;
    // If it has been truncated since then, its text begins at that size or later, or else at 0.
    const auto sparse = context_.sizes_of_sparse_files.find(file.mark.inode);
    if (sparse != context_.sizes_of_sparse_files.end() && file.mark.start > 0) file.mark.skipped = sparse->second;
  }
  if (!next_target_.empty()) log_.target = next_target_;
  queue_due_ = false;
  return Ok();
}
}  // namespace rs
