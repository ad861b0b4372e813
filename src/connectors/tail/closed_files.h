// A log keeps the marks of the files that it closed last. A compressor or a late writer can give such a file a new
// time, and it would then pass for one that was rotated unseen.
#pragma once
#include <vector>

#include "connectors/tail/followed_log.h"

namespace rs {
constexpr uint32_t kClosedFile = UINT32_MAX;  // The number in such a mark; no split refers to it.

void remember_closed(TailMark mark, LogMark* log);

// Whether `file` is a closed file of `log`. If it also has more text now, it is put in front of `files` at its former
// position. `may_be_old` is false if its name says that it is newer than all closed files.
StatusOr<bool> resume_closed(FollowedFile& file, bool may_be_old, LogMark* log, TailContext* context,
                             std::list<FollowedFile>* files);
}  // namespace rs
