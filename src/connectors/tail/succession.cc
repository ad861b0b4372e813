// How a log goes on from one of its files to the next.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/file/split_reader.h"
#include "connectors/tail/closed_files.h"
#include "connectors/tail/content.h"
#include "connectors/tail/edits.h"
#include "connectors/tail/followed_log.h"
#include "io/path.h"

namespace rs {
namespace {
using FileStage = TailMark::Stage;
constexpr int64_t kRewriteNs = 50'000'000;    // A program that copies or rewrites a file makes no longer pauses.
constexpr int64_t kLingerNs = 5 * kSecond;    // An old file stays open for late lines.
constexpr int64_t kAbandonNs = 60 * kSecond;  // The same if nothing shows that its writer has moved on.

bool is_queued(const FollowedFile& file) { return file.queued; }

// app.log.old may be a rotated file, or the backup that was made before an edit.
bool may_be_backup(const FollowedFile& file) { return file.mark.path.ends_with(".old"); }

// Whether `next` is so short that a program may have started again and printed its usual first lines.
bool is_banner(const FollowedFile& next, const TailMark& before) {
  const uint64_t bytes = next.mark.size - next.mark.start;
  return bytes <= kHeadBytes && (4 * bytes <= before.read - before.start || next.head().find('\n') + 1 == bytes);
}
}  // namespace

std::string FollowedLog::place(FollowedFile& file, uint64_t offset) const {
  const std::string& path = &file == present_ || file.mark.path.empty() ? log_.name : file.mark.path;
  const StatusOr<uint64_t> line = file.line_number(offset);
  return line.ok() ? absl::StrCat(path, ":", *line) : absl::StrCat(path, ", byte ", offset);
}

StatusOr<std::string_view> FollowedLog::read(FollowedFile& file) {
  RS_CHECK(file.queued && !file.wanted, "a file is read when its place in the log is known");
  const bool over = &file != present_ && is_quiet(file, &file != &files_.back() ? kLingerNs : kAbandonNs);
  const bool is_last_chance = context_.ends_when_idle && is_quiet(file, kQuietNs);
  const bool finish = (file.finishing || over || is_last_chance) && file.mark.stage != FileStage::kContinued;
  // The file that continues this one has its last record too.
  const bool quiet = is_quiet(file, Multiline::kQuietNs) && file.mark.stage != FileStage::kContinued;
  const FollowedFile::Wanted how{finish, context_.max_line_bytes, context_.multiline.get(), quiet};
  if (file.mark.read < file.mark.skipped) {
    if (!file.text()) {
      file.mark.size = file.mark.read;  // The job has seen no line that it should have read.
      return "";
    }
    RS_RETURN_IF_ERROR(file.skip_old_lines(how, context_.has_table_records));
    changed = true;
    if (file.mark.read < file.mark.skipped) return "";
  }
  const StatusOr<std::string_view> lines = file.peek(how, &context_.buffer);
  if (absl::IsOutOfRange(lines.status()))
    return (context_.multiline ? record_too_long : line_too_long)(place(file, file.mark.read), context_.max_line_bytes);
  if (!lines.ok() || !lines->empty() || !file.at_end() || !finish) return lines;
  file.finishing = false;
  if (file.mark.size > file.mark.read) {
    context_.note(absl::StrCat("lines of ", log_.name, " are lost: at least ", file.mark.size - file.mark.read,
                               " bytes were truncated or deleted before they were read, and no copy was found"));
    file.mark.size = file.mark.read;
    changed = true;
  }
  return lines;
}

StatusOr<FollowedLog::Lines> FollowedLog::peek() {
  for (auto file = std::ranges::find_if(files_, is_queued); file != files_.end() && !file->wanted;) {
    const auto next = std::find_if(std::next(file), files_.end(), is_queued);
    if (broken(Variant::kTailSkipsRotated) && file->mark.number > 0 && file->mark.read == 0 && &*file != present_)
      file->close();
    RS_ASSIGN_OR_RETURN(text, read(*file));
    if (!text.empty()) return Lines{&*file, text};
    if (!file->at_end() || next == files_.end() || next->wanted) break;
    if (file->mark.stage != FileStage::kCurrent) {
      file = next;
      continue;
    }
    const StatusOr<bool> handed = hand_over(*file, *next);
    if (!absl::IsUnavailable(handed.status())) RS_RETURN_IF_ERROR(handed.status());
    if (!handed.value_or(false)) break;
  }
  return Lines{};
}

bool FollowedLog::is_behind() const {
  return std::ranges::any_of(files_,
                             [](const FollowedFile& file) { return file.queued && (file.wanted || !file.at_end()); });
}

bool FollowedLog::has_unread_bytes() const {
  return is_behind() || std::ranges::any_of(files_, [](const FollowedFile& file) {
           return !file.is_blank() && (!file.queued || (file.text() != nullptr && file.mark.size > file.mark.read));
         });
}

// The next file waits a little, so that late lines keep their order. False: not yet.
StatusOr<bool> FollowedLog::hand_over(FollowedFile& file, FollowedFile& next) {
  RS_CHECK(file.at_end() && file.mark.stage == FileStage::kCurrent, "a file hands over once, at its end");
  const bool begun = next.mark.read > next.mark.start;
  const bool quiet = file.text() ? is_quiet(file, file.is_copy() ? kRewriteNs : kQuietNs) : is_quiet(next, kRewriteNs);
  const bool overdue = context_.now_ns - next.queued_ns >= (file.text() ? 2 * kQuietNs : kQuietNs);
  if (!begun && !quiet && !overdue) return false;
  RS_ASSIGN_OR_RETURN(independent, begun || !next.text() ? true : was_rotated(file));
  RS_ASSIGN_OR_RETURN(stage, independent ? FileStage::kSucceeded : compare_with_next(file, next));
  if (stage == FileStage::kCurrent) return false;
  if (stage == FileStage::kSucceeded && !file.text() && file.head().empty() && file.mark.size == file.mark.read)
    context_.note(log_.name +
                  " was replaced while the job was stopped, and the old file was not found; if it had grown meanwhile, "
                  "that part was not read");
  file.mark.stage = stage;
  file.finishing = quiet || !file.text();
  changed = true;
  return true;
}

// After a rotation the next file is new, even if it has the same lines. An editor's backup (app.log~) is no rotation.
StatusOr<bool> FollowedLog::was_rotated(FollowedFile& file) {
  remember_path(file);
  if (may_be_backup(file)) return false;
  if (file.is_copy() || search().name_of(file.mark.path)) return true;
  if (file.text() && !file.is_deleted())
    return !file.mark.path.starts_with(log_.target) && file.mark.head_bytes < kStartBytes;
  RS_ASSIGN_OR_RETURN(copy, search().find_copy(file.mark));
  return copy && copy->packed;
}

// Finds out whether `next` is `file` once more, restored or edited, and moves it to the position if so.
StatusOr<FileStage> FollowedLog::compare_with_next(FollowedFile& file, FollowedFile& next) {
  RS_CHECK(next.text() && next.mark.read == next.mark.start, "nothing of the next file was read yet");
  std::string head;
  RS_ASSIGN_OR_RETURN(likeness, compare_with_mark(*next.text(), file.mark, &head));
  const bool gone = !file.text() || file.is_deleted();
  const bool shorter = gone && likeness == Likeness::kShorter && next.mark.size < file.mark.read &&
                       (file.head().empty() || file.head().starts_with(head.substr(0, head.rfind('\n') + 1)));
  if (shorter && !is_quiet(next, kQuietNs) && context_.now_ns - next.queued_ns < kAbandonNs) return FileStage::kCurrent;
  std::optional<uint64_t> position;
  bool ends_alike = false;
  if (likeness == Likeness::kSame) {
    position = file.mark.read;
  } else if (gone || file.mark.path.starts_with(log_.target)) {
    RS_ASSIGN_OR_RETURN(found, find_position(*next.text(), next.mark.start, file.mark));
    ends_alike = found.has_value();
    RS_ASSIGN_OR_RETURN(edited, found ? has_samples(*next.text(), next.mark.start, *found, file.mark) : false);
    if (edited) position = found;
  }
  RS_ASSIGN_OR_RETURN(intact, next.is_intact());
  if (!intact) return FileStage::kCurrent;
  if (position) {
    if (likeness != Likeness::kSame)
      context_.note(absl::StrCat(log_.name, " was edited; resuming after the lines last read, at byte ", *position));
    next.mark.read = std::max(*position, next.mark.start);
    next.mark.size = std::max(next.mark.size, next.mark.read);
    next.mark.last_lines = file.mark.last_lines;
    next.mark.skipped = file.mark.skipped;
    if (likeness == Likeness::kSame) return FileStage::kContinued;
    RS_RETURN_IF_ERROR(resample(*next.text(), &next.mark));
    RS_ASSIGN_OR_RETURN(skipped, start_of_line(*next.text(), 0, std::min(next.mark.skipped, next.mark.read)));
    next.mark.skipped = skipped;
    return FileStage::kContinued;
  }
  if (ends_alike) {
    context_.note(log_.name +
                  " contains the lines last read, but not those before them; reading it from the beginning");
    return FileStage::kSucceeded;
  }
  if (shorter && next.mark.inode == file.mark.inode && !is_banner(next, file.mark))
    return make_error(ErrorId::kInputChanged, log_.name + " is now shorter than the part already read",
                      {{"next",
                        "restore the file, or empty it to continue with the lines that are written next; or, with a "
                        "state, start over with --fresh"}});
  if (shorter || (gone && likeness == Likeness::kDiverged))
    context_.note(log_.name +
                  " starts as before, but no longer contains the lines last read; reading it from the beginning");
  return FileStage::kSucceeded;
}

bool FollowedLog::is_finished(const FollowedFile& file) const {
  if (&file == present_ || file.wanted || queue_due_ || (file.matched > 0 && file.text())) return false;
  const bool unread = file.mark.size > file.mark.read && file.mark.stage != FileStage::kContinued;
  return !file.queued ||
         (file.at_end() && !unread && (!file.last_split || *file.last_split < context_.acknowledged_splits));
}

void FollowedLog::close_finished() {
  for (auto file = files_.begin(); file != files_.end() && std::next(file) != files_.end();) {
    const bool moved_on = file->queued ? file->mark.stage == FileStage::kSucceeded : files_.back().queued;
    const bool may_close = moved_on
                               ? file->is_packed() || is_quiet(*file, kLingerNs)
                               : is_quiet(*file, kAbandonNs) &&
                                     (!file->queued || file->mark.stage == FileStage::kContinued || file->is_deleted());
    if (!may_close || !is_finished(*file)) {
      ++file;
      continue;
    }
    RS_CHECK(&*file != present_, "the file that has the name stays open");
    log_.floor_ns = std::max(log_.floor_ns, file->mark.mtime_ns);
    changed = true;
    if (file->mark.stage == FileStage::kSucceeded) {
      remember_path(*file);
      closed_path_ = file->is_copy() ? "" : file->mark.path;
      remember_closed(file->mark, &log_);
      closed_changed_ = true;
    }
    file = files_.erase(file);
  }
}

// A record has no paths of closed files.
void FollowedLog::find_last_closed() {
  if (log_.files.empty() || !was_followed(log_.files.back())) return;
  for (const FoundFile& file : search().rotated().value_or(std::vector<FoundFile>()))
    if (file.stat.inode == log_.files.back().inode) closed_path_ = file.path;
}

// One of several writers may keep the old file open long after the others have moved on.
void FollowedLog::look_for_late_lines() {
  if (closed_path_.empty() || log_.files.empty() || queue_due_ || context_.now_ns - closed_looked_ns_ < kQuietNs)
    return;
  closed_looked_ns_ = context_.now_ns;
  const TailMark& closed = log_.files.back();
  const StatusOr<io::FileStat> named = context_.directory->stat(closed_path_);
  if (!named.ok() || named->mtime_ns == closed.mtime_ns || named->size <= closed.size) return;
  const std::string path = std::exchange(closed_path_, "");
  StatusOr<std::unique_ptr<io::File>> text = context_.directory->open(path, io::OpenMode::kRead);
  const StatusOr<io::FileStat> stat = text.ok() ? (*text)->stat() : text.status();
  if (!stat.ok() || stat->inode != closed.inode || context_.is_open(*stat) ||
      compare_with_mark(**text, closed).value_or(Likeness::kOther) != Likeness::kSame)
    return;
  FollowedFile resumed(closed);
  if (!resumed.attach({.path = path, .stat = *stat, .text = *std::move(text)}, context_.now_ns).ok()) return;
  resumed.queued = changed = closed_changed_ = true;
  resumed.mark.number = context_.next_number++;
  files_.push_front(std::move(resumed));
  log_.files.pop_back();
}

bool FollowedLog::is_abandoned() const {
  if (exists_ || context_.now_ns - opened_ns_ < kAbandonNs) return false;
  return std::ranges::all_of(files_, [&](const FollowedFile& file) {
    if (!is_finished(file) || !is_quiet(file, kAbandonNs)) return false;
    // If the folder is missing or empty, its disk may be unmounted, and the position is needed when it returns.
    return file.text() ||
           !context_.directory->list(io::folder_of(log_.name)).value_or(std::vector<std::string>()).empty();
  });
}
}  // namespace rs
