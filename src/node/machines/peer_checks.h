// Finds out what is wrong between this node and others: a closed port, a wrong key, another version, a wrong clock.
// A check sends datagrams, asks over a new connection whether they arrived, and then dials a port in the range of the
// peer's tasks. A problem counts once two checks in a row have found it. Belongs to the loop of the network's owner.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "io/clock.h"
#include "io/key_ring.h"
#include "node/machines/peer_message.h"

namespace rs {
class PeerChecks {
 public:
  struct Target {
    std::string name;         // empty: a seed
    uint64_t generation = 0;  // of a living member, else 0
    bool operator==(const Target&) const = default;
  };
  struct Result {
    std::optional<PeerMessage> answer;                 // the latest
    std::optional<std::vector<PeerProblem>> problems;  // nullopt: not known yet
  };
  struct Deps {
    io::Clock& clock;
    io::Random& random;
    io::Network& network;
    io::KeySource keys;  // seal the datagrams
    // These two supply the fields that the owner knows.
    std::function<PeerMessage(const Target& to, const Result& last)> request;
    std::function<PeerMessage(const PeerMessage& request)> answer;
  };
  PeerChecks(MachineFacts self, Deps deps) : self_(std::move(self)), deps_(std::move(deps)) {}

  void set_targets(const std::map<io::Endpoint, Target>& targets);  // New and changed ones are checked at once.
  void check_soon();                                                // all of them
  bool handle(const io::NetEvent& event);                           // false: it belongs to somebody else
  int64_t step();                                                   // the next time to call it

  const Result& result(const io::Endpoint& address) const;  // empty if it is no target
  std::vector<std::string> warnings() const;

 private:
  struct Peer {
    Target target;
    bool wanted = false;     // by set_targets(); else it is a candidate
    uint64_t candidate = 0;  // PeerMessage::candidate
    int64_t forget_ns = 0;   // of a candidate
    int64_t due_ns = 0;
    io::ConnectionId connection;  // of the check that is under way
    std::vector<PeerProblem> last_found;
    Result result;
  };
  struct Check {
    io::Endpoint address;
    uint64_t probe = 0;
    int64_t until_ns = 0, asked_ns = 0;
    std::optional<io::Endpoint> task_address;  // Set: the answer came, and this is being dialled.
    std::vector<PeerProblem> found;
  };
  void begin(const io::Endpoint& address, Peer* peer);
  void dial(const io::Endpoint& to, Check check);
  Check hang_up(io::ConnectionId connection);
  void connected(io::ConnectionId connection);
  void answered(Check check, const io::Frame& frame);
  void failed(Check check, const Status& why);
  void finish(Check check);
  void reset(Peer* peer);
  void serve(const io::Received& received);
  bool take_probe(std::string_view datagram);
  std::string label(const io::Endpoint& address) const;

  const MachineFacts self_;
  const Deps deps_;
  std::map<io::Endpoint, Peer> peers_;
  std::map<io::ConnectionId, Check> checks_;
  std::deque<uint64_t> probes_;  // the latest that arrived
  int64_t next_ns_ = 0;
};
}  // namespace rs
