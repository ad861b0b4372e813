// Answers the questions of clients out of the replicas of this node: their own node's clients, and those of others.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hydfs/host.h"
#include "hydfs/idle_uploads.h"
#include "hydfs/rpc.h"

namespace rs::hydfs {
class Server {  // the host's thread
 public:
  using Done = std::function<void(Reply)>;
  Server(Host* host, io::Network* network, io::Clock* clock);

  // Handles each ServiceAsk once this node is what the ask needs. It calls `done` once, at once or later, with any kind
  // of reply; kMoved makes the caller ask again. The server fills in the reply's id.
  std::function<void(GroupId group, const ServiceAsk& ask, Done done)> service;

  bool handle(io::NetEvent* event);  // false: no question. Else it may take the bytes of the frame
  void ask(Ask ask, Done done);
  int64_t step();
  // When an append that waits for the disk is due: now, or not before the host hears of its disk. To be asked after the
  // host's step, which may bring just that.
  int64_t held_ns() const { return held_.empty() || host_.overloaded() ? INT64_MAX : clock_.now_ns(); }

 private:
  struct Pending {
    Ask ask;
    Done done;
    int64_t until_ns = INT64_MAX;  // H10: a member that is behind passes the read on then
  };
  struct Gather {  // bytes that are being read
    Reply reply;
    Done done;
    std::vector<Payload> pieces;
    std::vector<uint32_t> lengths;  // of the file's bytes in each
    size_t missing = 0;
    bool failed = false;
    uint64_t skip = 0, length = 0;
  };

  void serve(Ask ask, Done done);
  void serve_service(Ask ask, Done done);
  void call_service(const Ask& ask, Done done);
  void answered(GroupId group, const Answer& answer);
  void look(GroupId group, const LookAsk& look, LogIndex commit, Reply reply, const Done& done);
  void bytes(GroupId group, const BytesAsk& ask, LogIndex commit, Reply reply, const Done& done);
  void tell_note(GroupId group, LogIndex index, Reply reply, const Done& done);
  void finish(const std::shared_ptr<Gather>& gather);
  void send(io::ConnectionId connection, Reply reply);
  void flush(io::ConnectionId connection);

  Host& host_;
  io::Network& network_;
  io::Clock& clock_;
  IdleUploads idle_uploads_;
  uint64_t last_ = 0;
  std::map<RequestId, Pending> pending_;
  std::deque<std::pair<Ask, Done>> held_;
  size_t held_bytes_ = 0;
  std::map<io::ConnectionId, std::deque<io::Frame>> replies_;  // that found no room
};
}  // namespace rs::hydfs
