// The bounds on a stream's journals and on its owner's memory. Tests lower them.
#pragma once
#include <cstddef>
#include <cstdint>

#include "storage/protocol.h"

namespace rs::streams {
struct Limits {
  // A journal is sealed when it reaches one of these, or an eighth of the stream's retention.
  uint64_t seal_bytes = uint64_t{16} << 20;
  uint64_t seal_appends = 8192;
  int64_t seal_age_ns = 600 * kSecond;

  int64_t commit_ns = 15 * kSecond;  // An owner whose journal takes longer to answer loads the stream again.

  // Beyond these, appends fail with kStreamBusy.
  uint64_t uncommitted_bytes = uint64_t{32} << 20;
  size_t waiting_requests = 65'536;
  uint64_t sealed_bytes = uint64_t{64} << 20;  // Of the journals that wait to become segments.
  size_t sealed_journals = 32;
  uint64_t staged_bytes = storage::kMaxAppendBytes + (uint64_t{64} << 20);  // Of all streams of a node.
};
}  // namespace rs::streams
