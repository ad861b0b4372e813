// The frames with which a node asks another for a page of a view. Each has a number of the asker in eight bytes, and
// then a request or a reply of the storage protocol.
#pragma once
#include <cstdint>
#include <map>

#include "io/network.h"
#include "storage/protocol.h"

namespace rs {
constexpr uint16_t kViewRequestFrame = io::kFirstFrameType + 84, kViewReplyFrame = kViewRequestFrame + 1;
constexpr uint32_t kMaxViewReplyBytes = storage::kMaxListingBytes + (1u << 20);  // The lines, and all else.

inline std::map<uint16_t, uint32_t> view_frame_bounds() {
  return {{kViewRequestFrame, 8u << 10}, {kViewReplyFrame, kMaxViewReplyBytes}};
}
}  // namespace rs
