// Tells a task process where committed bytes of a file or a stream lie on the disk of its own node (H20).
#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "node/files/deps.h"
#include "storage/service.h"
#include "worker/node_message.h"

namespace rs {
// Returns null unless this node's replica has all bytes of `read`. Otherwise `done` is called in a later step, unless
// the result is destroyed first. Its list is empty if one of those bytes cannot be read after all.
std::unique_ptr<storage::Call> find_replica_places(const files::Deps& deps, const storage::Read& read,
                                                   std::function<void(std::vector<ReplicaPlace>)> done);
}  // namespace rs
