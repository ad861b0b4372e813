#include "connectors/tail/closed_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "connectors/tail/content.h"

namespace rs {
namespace {
// A file that is older than the job was never read, so nothing is known of it beyond its head.
bool is_head_only(const TailMark& mark) {
  return mark.number == kClosedFile && mark.stage == TailMark::Stage::kCurrent;
}

bool has_same_head(const TailMark& one, const TailMark& other) {
  return one.start == other.start && one.head_bytes == other.head_bytes && one.head_crc == other.head_crc;
}

// The anchor vouches for the content only as far as it was read.
bool repeats_in_full(FollowedFile& file, const TailMark& mark) {
  RS_CHECK(file.text() != nullptr && !file.is_blank(), "the file is open and has text");
  if (!has_same_head(file.mark, mark)) return false;
  if (is_head_only(mark)) return true;
  if (mark.size > std::max(mark.read, mark.start + mark.head_bytes)) return false;
  if (compare_with_mark(*file.text(), mark).value_or(Likeness::kOther) != Likeness::kSame) return false;
  const StatusOr<std::optional<uint64_t>> more = skip_nuls(*file.text(), mark.size);
  return more.ok() && !more->has_value();
}

// Of several files that begin with the lines of a closed file, only one is that file.
StatusOr<bool> resume_closed(FollowedFile& file, LogMark* log, TailContext* context, std::list<FollowedFile>* files) {
  for (auto closed = log->files.end(); closed != log->files.begin();) {
    --closed;
    if (is_head_only(*closed) || compare_with_mark(*file.text(), *closed).value_or(Likeness::kOther) != Likeness::kSame)
      continue;
    RS_ASSIGN_OR_RETURN(found, LogSearch(*log, context->directory, context->is_open).find_copy(*closed));
    if (!found || !file.is(found->stat)) continue;
    FollowedFile resumed(*closed);
    RS_RETURN_IF_ERROR(resumed.attach(*std::move(found), context->now_ns));
    resumed.queued = true;
    resumed.mark.number = context->next_number++;
    files->push_front(std::move(resumed));
    log->files.erase(closed);
    return true;
  }
  return false;
}

// A shorter file may be a copy that was made while the log still grew, or just have the same header.
bool starts_like_closed(FollowedFile& file, NameOrder order, const LogMark& log) {
  return std::ranges::any_of(log.files, [&](const TailMark& closed) {
    if (closed.head_bytes < kStartBytes || closed.start_crc != file.mark.start_crc) return false;
    const Likeness likeness = compare_with_mark(*file.text(), closed).value_or(Likeness::kOther);
    return likeness == Likeness::kSame || (likeness != Likeness::kOther && order != NameOrder::kNewer);
  });
}

// Whether files that have not changed since the floor have numbers below and above that of `last`.
struct OldNumbers {
  bool lower = false, higher = false;
};
OldNumbers old_numbers(const RotatedName& last, const std::vector<FoundFile>& rotated, int64_t floor_ns) {
  OldNumbers numbers;
  for (const FoundFile& old : rotated) {
    if (!old.name || is_date(*old.name) || is_not_older(old.stat.mtime_ns, floor_ns)) continue;
    numbers.lower |= old.name->number < last.number;
    numbers.higher |= old.name->number > last.number;
  }
  return numbers;
}
}  // namespace

void remember_closed(TailMark mark, LogMark* log) {
  RS_CHECK(mark.head_bytes > 0, "the file can be recognized");
  mark.number = kClosedFile;
  mark.path.clear();
  mark.last_lines.clear();
  if (log->files.size() >= kMostClosedFiles) log->files.erase(log->files.begin());
  log->files.push_back(std::move(mark));
}

Status remember_older_files(LogMark* log, TailContext* context) {
  LogSearch search(*log, context->directory, context->is_open);
  RS_ASSIGN_OR_RETURN(rotated, search.rotated());
  for (auto found = rotated.rbegin(); found != rotated.rend() && log->files.size() < kMostClosedFiles; ++found) {
    if (is_not_older(found->stat.mtime_ns, log->floor_ns) || context->is_open(found->stat)) continue;
    RS_ASSIGN_OR_RETURN(readable, search.open(&*found));
    if (!readable) continue;
    FollowedFile file{TailMark{}};
    RS_RETURN_IF_ERROR(file.attach(std::move(*found), context->now_ns));
    TailMark& mark = file.mark;
    if (file.is_blank() || std::ranges::any_of(log->files, [&](const auto& one) { return has_same_head(one, mark); }))
      continue;
    mark.number = kClosedFile;
    mark.path.clear();
    mark.read = mark.size = mark.start + mark.head_bytes;
    if (mark.head_bytes < kHeadBytes) mark.stage = TailMark::Stage::kSucceeded;
    log->files.insert(log->files.begin(), std::move(mark));
  }
  RS_CHECK(log->files.size() <= kMostClosedFiles, "the fingerprints are bounded");
  return Ok();
}

// logrotate gives the newest file the lowest number, and some loggers the highest. The old files show which it is.
NameOrder order_by_name(const FileAge& file, const FileAge& last, const std::vector<FoundFile>& rotated,
                        int64_t floor_ns) {
  RS_CHECK(file.name.has_value(), "the file has a rotated name");
  if (!last.name || is_date(*file.name) != is_date(*last.name)) return NameOrder::kUnknown;
  const auto [lower, higher] = old_numbers(*last.name, rotated, floor_ns);
  const bool rising = is_date(*last.name) || (lower && !higher);
  const bool newer = rising ? file.name->number > last.name->number : file.name->number < last.name->number;
  return newer ? NameOrder::kNewer : NameOrder::kOlder;
}

// Numbers may count upwards unless an old file has a higher one.
bool may_be_named_after(const FileAge& file, const FileAge& last, const std::vector<FoundFile>& rotated,
                        int64_t floor_ns) {
  if (is_numbered_after(file, last)) return true;
  if (!file.name || !last.name || file.name->number <= last.name->number) return false;
  return !old_numbers(*last.name, rotated, floor_ns).higher;
}

const TailMark* find_original(FollowedFile& file, const LogMark& log, const std::list<FollowedFile>& files) {
  const TailMark* original = nullptr;
  for (const FollowedFile& open : files)
    if (open.queued && open.mark.path != log.target && repeats_in_full(file, open.mark)) original = &open.mark;
  for (const TailMark& closed : log.files)
    if ((original == nullptr || closed.inode == file.mark.inode) && repeats_in_full(file, closed)) original = &closed;
  return original;
}

// A program may write the same lines into several files. Such a twin is told from a copy by its name alone.
StatusOr<bool> skip_or_resume(FollowedFile& file, NameOrder order, LogMark* log, TailContext* context,
                              std::list<FollowedFile>* files) {
  const std::string& path = file.mark.path;
  if (const TailMark* original = find_original(file, *log, *files)) {
    const bool touched = original->inode == file.mark.inode;
    const bool skips = order == NameOrder::kOlder ||
                       (order == NameOrder::kUnknown && (touched || original->head_bytes >= kStartBytes));
    const bool certain = skips && (is_head_only(*original) ? touched && order == NameOrder::kOlder
                                                           : touched || order == NameOrder::kOlder);
    if (!certain)
      context->note(absl::StrCat(path, " repeats an earlier file of ", log->name,
                                 skips ? "; skipping it" : "; reading it, because it may be a new rotation"));
    return skips;
  }
  RS_ASSIGN_OR_RETURN(resumed, order == NameOrder::kOlder ? resume_closed(file, log, context, files) : false);
  if (resumed) return true;
  if (starts_like_closed(file, order, *log)) {
    context->note(path + " starts like an earlier file of the same log; reading it from the beginning");
  } else if (order != NameOrder::kNewer && log->files.size() == kMostClosedFiles) {
    context->note(absl::StrCat(path, " may be older than the ", kMostClosedFiles, " files of ", log->name,
                               " that the job remembers; reading it may repeat lines"));
  }
  return false;
}
}  // namespace rs
