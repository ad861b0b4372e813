// The storage requests of a task process, which its node carries out. A request is repeated while the cluster can't
// serve it. Belongs to the loop of the process.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "connectors/storage_client.h"
#include "io/clock.h"
#include "worker/node_message.h"

namespace rs {
class NodeStorageClient final : public StorageClient {
 public:
  NodeStorageClient(io::Clock* clock, std::function<void(NodeMessage)> say) : clock_(*clock), say_(std::move(say)) {}

  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()> woken) override;
  void take(StorageReply message);
  int64_t step();                    // Repeats the requests that are due. Returns the next time to call it.
  int64_t waiting_since_ns() const;  // When the oldest unanswered request was first sent, or kNever.

 private:
  class Pending;

  io::Clock& clock_;
  const std::function<void(NodeMessage)> say_;
  std::map<uint64_t, Pending*> unanswered_;  // By call. Each removes itself when it is destroyed.
  uint64_t last_call_ = 0;
};
}  // namespace rs
