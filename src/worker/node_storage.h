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
#include "worker/replica_reader.h"

namespace rs {
class NodeStorageClient final : public StorageClient {
 public:
  // `node_level` is the node's kReleaseLevel. With a directory, large reads go to the node's files directly (H20).
  NodeStorageClient(io::Clock* clock, std::function<void(NodeMessage)> say, uint32_t node_level = 0,
                    io::Directory* directory = nullptr);
  ~NodeStorageClient() override;

  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()> woken) override;
  std::unique_ptr<PendingReply> send_repeatedly(storage::Request request, const Repetition& repetition,
                                                std::function<void()> woken) override;
  bool reads_directly(const storage::Target& target) const override { return replicas_ && replicas_->knows(target.id); }
  void recycle(std::string&& text) override {
    if (replicas_) replicas_->recycle(std::move(text));
  }
  void take(StorageReply message);
  int64_t step();  // Repeats the requests that are due. Returns the next time to call it.
  // When the oldest unanswered request was first sent, or kNever. Repeated ones do not count.
  int64_t waiting_since_ns() const;

 private:
  class Pending;

  void say(const Pending& pending);
  void answer(Pending* pending, StatusOr<storage::Reply> reply);
  bool read_directly(Pending* pending);

  io::Clock& clock_;
  const bool node_repeats_;
  std::optional<ReplicaReader> replicas_;
  const std::function<void(NodeMessage)> say_;
  std::map<uint64_t, Pending*> unanswered_;  // By call. Each removes itself when it is destroyed.
  uint64_t last_call_ = 0;
};
}  // namespace rs
