// H18: finds the uploads that hold staged parts and have lost their client, so that the primary can abort them. The
// times are kept in memory only: a new primary counts from the start.
#pragma once
#include <cstdint>
#include <map>

#include "base/time.h"
#include "hydfs/host.h"

namespace rs::hydfs {
// A node sends a keepalive when it hears from the client and the last one is this old. It waits a minute for a silent
// client, so the primary waits longer than both together.
constexpr int64_t kUploadKeepaliveNs = 5 * kSecond;
constexpr int64_t kUploadIdleNs = 70 * kSecond;

class IdleUploads {  // the host's thread
 public:
  void heard(const Uuid& writer) { silent_since_ns_.erase(writer); }  // A part or a keepalive came.
  // Call it at each step. It needs no timer, since the keeper of a primary wakes the node each second.
  void abort_due(Host* host, int64_t now_ns);

 private:
  int64_t next_look_ns_ = 0;
  std::map<Uuid, int64_t> silent_since_ns_;  // by writer
};
}  // namespace rs::hydfs
