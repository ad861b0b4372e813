// HyDFS on one node: its replicas, what answers clients, and a client of its own. The node's loop hands it all events.
#pragma once
#include <memory>

#include "hydfs/caller.h"
#include "hydfs/host.h"
#include "hydfs/server.h"

namespace rs::hydfs {
class FileSystem {
 public:
  FileSystem(const HostOptions& options, const HostDeps& deps, Recovered found)
      : host_(options, deps, std::move(found)),
        server_(&host_, &deps.network, &deps.clock),
        caller_(&host_, &server_, &deps.network, &deps.clock) {}

  bool handle(io::NetEvent* event) {  // false: it is for others. Else it may take the bytes of the frame
    return server_.handle(event) || caller_.handle(*event) || host_.handle(event);
  }
  void see(std::shared_ptr<const membership::MemberView> view) { host_.see(std::move(view)); }
  int64_t step() {  // the next time to call it, or after any other call
    host_.step();
    caller_.step();
    const int64_t server_ns = server_.step();
    const int64_t host_ns = host_.step();  // what was asked meanwhile; who is answered may ask on
    return std::min({host_ns, server_ns, server_.held_ns(), caller_.due_ns()});
  }

  Host& host() { return host_; }
  Server& server() { return server_; }
  Caller& caller() { return caller_; }

 private:
  Host host_;
  Server server_;
  Caller caller_;
};

// For NetworkLimits::frame_bytes.
inline std::map<uint16_t, uint32_t> frame_bounds() {
  return {{kReplicationFrame, kMaxReplicationBytes},
          {kAskFrame, kMaxAskBytes},
          {kReplyFrame, kMaxReplyBytes},
          {kDiskFrame, kDiskFrameBytes}};
}
}  // namespace rs::hydfs
