#include "connectors/tail/closed_files.h"

#include "base/check.h"
#include "connectors/tail/content.h"

namespace rs {
void remember_closed(TailMark mark, LogMark* log) {
  constexpr size_t kKept = 4;
  RS_CHECK(mark.head_bytes > 0, "the file can be recognized");
  mark.number = kClosedFile;
  mark.path.clear();
  mark.last_lines.clear();
  if (log->files.size() >= kKept) log->files.erase(log->files.begin());
  log->files.push_back(std::move(mark));
}

StatusOr<bool> resume_closed(FollowedFile& file, bool may_be_old, LogMark* log, TailContext* context,
                             std::list<FollowedFile>* files) {
  bool alike = false;
  for (auto closed = log->files.end(); closed != log->files.begin();) {
    --closed;
    if (compare_with_mark(*file.text(), *closed).value_or(Likeness::kOther) != Likeness::kSame) continue;
    alike |= closed->head_bytes >= kStartBytes;
    if (!may_be_old) continue;
    // A log may repeat its lines. Of several files that have them, only one is the closed file.
    RS_ASSIGN_OR_RETURN(found, LogSearch(*log, context->directory, context->is_open).find_copy(*closed));
    if (!found || !file.is(found->stat)) continue;
    RS_ASSIGN_OR_RETURN(more, skip_nuls(*found->text, closed->read));
    if (!more) return true;
    FollowedFile resumed(*closed);
    RS_RETURN_IF_ERROR(resumed.attach(*std::move(found), context->now_ns));
    resumed.queued = true;
    resumed.mark.number = context->next_number++;
    files->push_front(std::move(resumed));
    log->files.erase(closed);
    return true;
  }
  if (alike)
    context->note(file.mark.path + " starts like an earlier file of the same log; reading it from the beginning");
  return false;
}
}  // namespace rs
