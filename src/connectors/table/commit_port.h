// The place at which commits arrive in the process of a source task. It belongs to the thread of that task.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "connectors/table/commit.h"

namespace rs::table {
class CommitPort {
 public:
  struct Request {
    io::ConnectionId client;
    Commit commit;
  };
  virtual ~CommitPort() = default;
  virtual std::optional<Request> take() = 0;                                   // The task is woken when one arrives.
  virtual void answer(io::ConnectionId client, const CommitReply& reply) = 0;  // The reply may be lost.
  virtual void disconnect(io::ConnectionId client) = 0;  // The client then sends its commit again.
  virtual bool has_ended() const { return false; }       // No further commit will arrive.
};
using OpenCommitPort = std::function<StatusOr<std::shared_ptr<CommitPort>>(const std::function<void()>& woken)>;

// It shares a network with other users, whose owner passes it the events.
class NetworkCommitPort : public CommitPort {
 public:
  explicit NetworkCommitPort(io::Network* network) : network_(*network) {}
  bool handle(const io::NetEvent& event);  // Returns false if somebody else needs the event too.

  std::optional<Request> take() override;
  void answer(io::ConnectionId client, const CommitReply& reply) override;
  void disconnect(io::ConnectionId client) override { network_.close(client); }

 private:
  io::Network& network_;
  std::deque<Request> requests_;
};
}  // namespace rs::table
