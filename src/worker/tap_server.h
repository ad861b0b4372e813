// Serves the taps of one task process (docs/internals/design/cluster.md#taps-and-previews). A task copies lines only
// while a reader has granted credit, and drops what it cannot send, so a reader can never hold it up. Belongs to the
// process's loop.
#pragma once
#include <cstdint>
#include <functional>
#include <map>

#include "engine/task/chunk_router.h"
#include "io/network.h"
#include "worker/tap_message.h"

namespace rs {
class TapServer {
 public:
  static constexpr size_t kMaxTaps = 32;

  // Returns null unless the process has this chain. The chains must not run after the server is destroyed.
  using FindChain = std::function<Chain*(TaskId task, size_t input)>;
  TapServer(io::Network* network, uint32_t layout, FindChain find_chain);

  bool handle(const io::NetEvent& event);  // Returns false if the event may concern others too.
  void flush();                            // Sends what the tasks have produced since the last call.

 private:
  struct Tap {
    TapPlace place;
    uint32_t credit_bytes = 0;
    bool has_copied = false;  // Since the last request.
    TapSample sample = {};
    bool is_due = true;  // There is something to send.
  };
  bool grant(io::ConnectionId connection, const TapRequest& request);
  void remove(io::ConnectionId connection);
  static void copy(const Batch& batch, Tap* tap);

  io::Network& network_;
  const uint32_t layout_;
  const FindChain find_chain_;
  std::map<io::ConnectionId, Tap> taps_;
};
}  // namespace rs
