// A log keeps the fingerprints of the rotated files that it must not read again: those that it has closed, and those
// that are older than the job. Touching, copying or compressing such a file gives it a new modification time, and it
// would then pass for a file that was rotated unseen.
#pragma once
#include <vector>

#include "connectors/tail/followed_log.h"

namespace rs {
constexpr uint32_t kClosedFile = UINT32_MAX;  // The number in such a mark; no split refers to it.
constexpr size_t kMostClosedFiles = 256;      // For each log. The oldest fingerprint is dropped first.

// A closed file without an anchor is older than the job.
inline bool was_followed(const TailMark& mark) { return mark.number != kClosedFile || mark.anchor_bytes > 0; }

void remember_closed(TailMark mark, LogMark* log);

// Adds fingerprints for the rotated files that are older than the log's floor. It reads only their heads.
Status remember_older_files(LogMark* log, TailContext* context);

// Where the name of a rotated file places it, compared with the last file that is known to have been rotated.
enum class NameOrder { kUnknown, kOlder, kNewer };
NameOrder order_by_name(const FileAge& file, const FileAge& last, const std::vector<FoundFile>& rotated,
                        int64_t floor_ns);
// Returns false only if the names prove that `file` was not rotated after `last`.
bool may_be_named_after(const FileAge& file, const FileAge& last, const std::vector<FoundFile>& rotated,
                        int64_t floor_ns);

// Returns the mark of an earlier file of the log whose content `file` repeats in full, or null. `files` are open ones.
const TailMark* find_original(FollowedFile& file, const LogMark& log, const std::list<FollowedFile>& files);

// Returns true if `file`, whose time makes it look new, must not be read from its beginning. If it is a closed file
// with late lines, it is put in front of `files` at its former position. Doubtful decisions are reported to the user.
StatusOr<bool> skip_or_resume(FollowedFile& file, NameOrder order, LogMark* log, TailContext* context,
                              std::list<FollowedFile>* files);
}  // namespace rs
