// Fences the writers of a job's external sinks once their tasks no longer run, and removes what the servers of its
// sources keep for it. A server that stays away is given up on, so that it holds up neither the clean-up nor the next
// layout change.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connectors/external/resolve.h"

namespace rs {
class ExternalFences {
 public:
  ExternalFences(ExternalAccess access, std::function<void()> wake)
      : access_(std::move(access)), wake_(std::move(wake)) {}

  // With `paused_at` the writer keeps its token, and later incarnations may open it. Otherwise it is fenced for good.
  void add(const SinkSpecPhysical& sink, uint32_t layout, uint32_t task, std::optional<Incarnation> paused_at,
           int64_t wall_ns);
  void end_sink(const SinkSpecPhysical& sink);   // After add(): the sink will never have another writer.
  void end_source(const SourceBinding& source);  // The job will never read it again.
  bool start(bool job_is_done);                  // Returns false if there is nothing to fence.
  bool step(const std::string& job);  // Returns true once, when all is done or given up. `job` is for the log.

 private:
  void call(int64_t pause_ns);

  const ExternalAccess access_;
  const std::function<void()> wake_;
  std::vector<FenceRequest> requests_;
  std::vector<std::string> sources_;  // Their stored ends. They come first, since a replication slot fills a disk.
  size_t next_ = 0;
  uint32_t failures_ = 0;
  std::optional<OneCall<Status>> call_;
};
}  // namespace rs
