#include "node/full_disk.h"

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "io/disk_space.h"
#include "io/real/real.h"
#include "node/refusing_api.h"

namespace rs {
bool wait_for_room(const NodePaths& node, const Status& refusal, const std::function<void(const Status&)>& tell) {
  RS_CHECK(absl::IsResourceExhausted(refusal), "waiting helps only against a lack of room");
  constexpr int kLongestSeconds = 30;  // A raised quota or a freed inode does not show as free space.
  const Status why =
      make_error(ErrorId::kNodeDiskFull, "the disk of " + node.folder + " is full: the node is waiting for free space",
                 {{"where", std::string(refusal.message())},
                  {"next", "free space on that disk; the node then resumes automatically"}});
  const io::DiskGauge disk = io::real_disk_gauge(node.folder);
  const uint64_t free = disk().free;
  const auto lock = lock_node(node, io::real_directory().get());
  if (error_id(lock.status()) == ErrorId::kNodeBusy) return true;  // The next try reports it.
  RefusingApi api(node, why);
  tell(why);
  for (int seconds = 1; api.serve(kSecond); ++seconds)
    if (seconds == kLongestSeconds || disk().free > free) return true;
  return false;
}
}  // namespace rs
