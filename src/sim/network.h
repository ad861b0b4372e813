// Connections between the tasks of a job, in virtual time.
//
// Fault model. Each message takes a random while. On one connection messages stay in their order; connections overtake
// each other freely. A connection breaks at any byte: what was on the way, in both directions, is lost, a frame that
// had partly come too, and each end is told by Broken, at a time of its own. A message to an incarnation that is dead,
// or not up yet, breaks its connection (so a dial is answered by Broken and tried again). When an end dies its
// connections break. Acknowledgements come late and more than once. A message of control has a way of its own.
// Whoever is dead sends nothing and gets nothing. Nothing is ever changed on the way (frames have checksums).
//
// On a cluster, a task hears of a failed dial only after a growing pause (worker/redial_pause.h). Here that pause
// applies to zombies, which may never learn that their peer was replaced. Current tasks learn it within milliseconds,
// and dial again at once, so that their dials race with the peer's recovery.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "engine/task/task.h"
#include "engine/task/transport.h"
#include "io/sim/world.h"
#include "sim/channel_watch.h"

namespace rs::sim {
using Endpoint = std::pair<TaskId, Incarnation>;

class Exchange {  // who is up
 public:
  virtual ~Exchange() = default;
  virtual Task* find(const Endpoint& end) = 0;              // nullptr: dead, or not up
  virtual std::vector<Incarnation> lives(TaskId task) = 0;  // zombies too
  virtual bool is_current(const Endpoint& end) = 0;
  virtual void wake(Task* task) = 0;
};

struct NetworkCounts {
  uint64_t messages = 0, breaks = 0, lost = 0, unreachable = 0, acks_late = 0, acks_repeated = 0;
};

class SimNetwork : public Transport {
 public:
  struct Options {
    int64_t delay_ns = 100'000;     // the longest way, as a rule
    double late = 0, repeated = 0;  // chances of acknowledgements
    double breaks = 0;              // chance for each message that its connection breaks at it
  };
  SimNetwork(io::SimWorld* world, const Graph& graph, Exchange* exchange, Verdict* verdict);
  void send(TaskId to, Incarnation incarnation, Message message) override;
  void tell(const Endpoint& to, Body body);  // from control
  void died(const Endpoint& end);
  void process_died();  // all connections are gone
  ChannelWatch& watch() { return watch_; }
  Options& options() { return options_; }
  uint64_t& breaks_left() { return breaks_left_; }
  const NetworkCounts& counts() const { return counts_; }

 private:
  using Key = std::pair<ChannelId, ConnectionId>;
  struct Connection {
    Endpoint ends[2];             // 0: who dialled
    int64_t last_ns[2] = {0, 0};  // arrival of the newest message to that end
    bool broken = false;
    ChannelWatch::Flow flow;
  };
  void deliver(const Key& key, size_t to, const Message& message);
  void break_now(const Key& key);
  void inform(const Endpoint& end, const Key& key, const Endpoint& other, int64_t pause_ns);
  int64_t redial_pause_ns(const Endpoint& dialler, ChannelId channel);
  int64_t way_ns() { return static_cast<int64_t>(random_.below(static_cast<uint64_t>(options_.delay_ns) + 1)); }

  io::SimWorld& world_;
  const Graph& graph_;
  Exchange& exchange_;
  ChannelWatch watch_;
  io::SimRandom random_, faults_;
  Options options_;
  uint64_t breaks_left_ = 0;
  uint64_t life_ = 0;  // of the process: what was on the way died with it
  std::map<Key, Connection> connections_;
  std::map<std::pair<Endpoint, ChannelId>, int64_t> redial_pauses_ns_;  // The last pause of each zombie.
  NetworkCounts counts_;
};
}  // namespace rs::sim
