#include "hydfs/idle_uploads.h"

#include "base/check.h"
#include "base/log.h"

namespace rs::hydfs {
void IdleUploads::abort_due(Host* host, int64_t now_ns) {
  if (now_ns < next_look_ns_) return;
  next_look_ns_ = now_ns + 2 * kSecond;
  std::map<Uuid, int64_t> waiting;
  for (const GroupId group : host->groups()) {
    Replica* replica = host->replica(group);
    RS_CHECK(replica != nullptr, "a host lists the groups that it has replicas of");
    if (!replica->serves()) continue;
    for (const EntryHead& abort : replica->table().staging_uploads()) {
      const int64_t since_ns = silent_since_ns_.try_emplace(abort.writer, now_ns).first->second;
      if (now_ns - since_ns < kUploadIdleNs) {
        waiting[abort.writer] = since_ns;
        continue;
      }
      const FileRow* file = replica->table().find(abort.file);
      RS_CHECK(file != nullptr, "opening a session makes the row of its file");
      log_event(LogLevel::kInfo, "idle upload aborted", {{"file", file->name}, {"writer", uuid_text(abort.writer)}});
      replica->submit({}, abort, nullptr);
      host->touch(group);
    }
  }
  silent_since_ns_ = std::move(waiting);
}
}  // namespace rs::hydfs
