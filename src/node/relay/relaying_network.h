// A node's network, in which a live member that cannot be dialled is reached through a third node (rule L11). Users of
// the network cannot tell a relayed connection from a direct one.
//
// A relayed connection consists of two direct ones, its legs, which carry nothing else. Each end sends at most
// kWindowBytes, or one frame, beyond what the other end has taken, and this bounds the relay's memory. Datagrams are
// never relayed, because membership has indirect probes of its own. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <vector>

#include "io/clock.h"
#include "io/network.h"
#include "node/relay/detours.h"
#include "node/relay/relay_message.h"

namespace rs {
class RelayingNetwork final : public io::Network {
 public:
  static constexpr size_t kWindowBytes = size_t{4} << 20;
  static constexpr size_t kMaxLegs = 96;  // Beyond this many, the node refuses to relay.

  // Borrows `direct` and takes all its events. Connections that others dial on `direct` are never relayed.
  RelayingNetwork(io::Network* direct, io::Peer self, io::Clock* clock);

  StatusOr<io::Endpoint> listen(const io::Endpoint& at) override { return direct_.listen(at); }
  StatusOr<io::Endpoint> bind_datagrams(const io::Endpoint& at) override { return direct_.bind_datagrams(at); }
  void send_datagram(const io::Endpoint& to, std::string_view bytes) override { direct_.send_datagram(to, bytes); }
  io::ConnectionId connect(const io::Endpoint& to) override;
  Status send(io::ConnectionId connection, io::Frame frame) override;
  void close(io::ConnectionId connection) override;
  std::vector<io::NetEvent> take() override;

  int64_t step(const membership::MemberView& view);  // Returns when take() and step() are due next.
  const std::set<Uuid>& cut() const { return detours_.cut(); }

 private:
  struct Dial {  // A direct dial of a member that has not ended yet.
    Uuid node;
    int64_t begun_ns = 0;
    bool is_probe = false;  // No user of the network knows of it.
  };
  struct Leg {
    enum class Role : uint8_t { kDialler, kRelay, kTarget };
    Role role = Role::kDialler;
    Uuid target;              // For kDialler.
    io::Endpoint relay = {};  // For kDialler.
    io::ConnectionId other;   // For kRelay: the connection's other leg.
    bool logged_in = false;
    bool open = false;     // The user has been given Connected or Accepted.
    bool closing = false;  // It is closed once `waiting` is empty, and is no longer read.
    bool refused = false;  // The user is waiting for Writable.
    uint64_t unconfirmed_bytes = 0;
    std::deque<io::Frame> waiting = {};
  };

  bool handle(io::NetEvent* event);  // Returns false if the event is passed on to the user.
  bool end_dial(io::ConnectionId connection, const io::Peer* reached);
  void begin_leg(io::ConnectionId connection, const io::Frame& frame);
  void receive(io::ConnectionId connection, Leg* leg, io::Frame frame);
  void push(io::ConnectionId connection, io::Frame frame);
  void flush(io::ConnectionId connection);
  void close_leg(io::ConnectionId connection);
  void fail_leg(io::ConnectionId connection, const Status& why);
  void retire(io::ConnectionId connection);
  void close_detours(const Uuid& target, const char* why);
  void log_cuts(const membership::MemberView& view);

  io::Network& direct_;
  const io::Peer self_;
  io::Clock& clock_;
  Detours detours_;
  uint64_t seen_view_ = UINT64_MAX;
  std::set<Uuid> logged_cut_;
  std::map<io::ConnectionId, Dial> dials_;
  std::map<io::ConnectionId, io::Peer> unused_;  // Accepted connections that have not delivered a frame yet.
  std::map<io::ConnectionId, Leg> legs_;         // By direct connection.
  std::set<io::ConnectionId> retired_;           // Closed during this take(), which may still hold events of theirs.
  std::vector<io::NetEvent> events_;
};
}  // namespace rs
