// The connections of a process to the tasks of others: the engine's Transport over a network. Each dial of a channel is
// a connection of its own. The receiver's Hello opens it to where the sender's process listens, as a source's
// PacerHello does to the pacer's; answers go back on it. Tasks of one process hear each other directly.
//
// When a connection ends, both tasks hear Broken with the number of that dial: who was dialled at once, who dialled
// after a pause, since it dials again then. The pause grows while that brings nothing.
#pragma once
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "control/submitted_job.h"
#include "engine/task/transport.h"
#include "io/clock.h"
#include "io/network.h"
#include "worker/channel_message.h"

namespace rs {
struct ChannelsOptions {
  const SubmittedJob& job;  // borrowed
  uint32_t layout = 0;      // JobRecord::layout; who has another one is refused
  uint32_t process = 0;     // this one, in SubmittedJob::processes
  Incarnation incarnation;
};

class Channels final : public Transport {
 public:
  using Deliver = std::function<void(TaskId to, Message message)>;  // to a task of this process
  Channels(const ChannelsOptions& options, io::Clock* clock, io::Network* network, Deliver deliver);

  void send(TaskId to, Incarnation incarnation, Message message) override;
  // Where the processes listen, by their number; empty: not known. Dials wait until it is.
  void see(const std::vector<std::string>& endpoints);
  void handle(io::NetEvent event);
  int64_t step();                                                // the next time to call; kNever: none
  std::vector<Incarnation> unreachable(int64_t since_ns) const;  // peers that could not be dialled since then

 private:
  struct Dial {  // numbers of the pacer's link are unique for each source alone
    ChannelId channel;
    TaskId dialler;
    ConnectionId number = 0;
    auto operator<=>(const Dial&) const = default;
  };
  struct Line {
    TaskId local, remote;
    Incarnation peer;                // of `remote`; of a dial: at least
    io::ConnectionId connection;     // 0: the peer's endpoint is not known, or the connection has ended
    int64_t up_ns = 0;               // since when it stands; 0: it does not
    int64_t tell_ns = 0;             // it has ended, and this is when the task hears of it; 0: it has not
    std::vector<io::Frame> waiting;  // until it stands
  };
  struct Effort {  // of a task that dials a peer on a channel, over all its dials
    Incarnation peer;
    int64_t pause_ns = 0;         // the last one
    int64_t in_vain_ns = kNever;  // since when nobody answers
  };
  using Lines = std::map<Dial, Line>;

  Dial dial_of(TaskId to, const Message& message) const;
  bool is_local(TaskId task) const { return process_of_[task.value] == options_.process; }
  void open(const Dial& dial, Line line);
  void connect(const Dial& dial, Line* line);
  void stands(Lines::iterator line);
  void put(Lines::iterator line, io::Frame frame);
  void receive(Lines::iterator line, io::Frame frame);
  void accept(io::ConnectionId connection, io::Frame frame);
  Status check(const ChannelOpening& opening) const;
  void end(Lines::iterator line);  // of its connection
  Message broken(const Lines::value_type& line) const;

  const ChannelsOptions options_;
  const Graph& graph_;
  io::Clock& clock_;
  io::Network& network_;
  const Deliver deliver_;
  std::vector<uint32_t> process_of_;  // by task
  std::vector<std::string> endpoints_;
  Lines lines_;
  std::map<io::ConnectionId, Dial> dials_;
  std::set<io::ConnectionId> unopened_;  // accepted, and nothing came yet
  std::map<std::pair<ChannelId, TaskId>, Effort> efforts_;
};
}  // namespace rs
