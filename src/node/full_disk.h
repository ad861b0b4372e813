// What a node does while its disk is too full for it to start. It can write no log then, so it says why it waits to
// whoever asks at its API socket.
#pragma once
#include <functional>

#include "node/cluster_folder.h"

namespace rs {
// Holds the node's lock, and answers each request with kNodeDiskFull, which `tell` hears first. `refusal` is the write
// that failed. Returns true when another try is worthwhile, and false after INT or TERM.
bool wait_for_room(const NodePaths& node, const Status& refusal, const std::function<void(const Status&)>& tell);
}  // namespace rs
