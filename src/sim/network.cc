#include "sim/network.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "worker/redial_pause.h"

namespace rs::sim {
namespace {
struct Describe {
  std::string operator()(const Hello& m) const {
    return absl::StrCat("Hello last ", m.last.value, " want ", m.want.value);
  }
  std::string operator()(const Ack& m) const { return absl::StrCat("Ack ", m.epoch.value); }
  std::string operator()(const Compared& m) const { return absl::StrCat("Compared ", m.epoch.value); }
  std::string operator()(const Credit& m) const { return absl::StrCat("Credit ", m.bytes); }
  std::string operator()(const Welcome& m) const { return absl::StrCat("Welcome final ", m.final_epoch.value); }
  std::string operator()(const Data& m) const {
    return absl::StrCat("Data ", m.chunk.epoch.value, "/", m.number, " of ", m.chunk.origin.task.value, ":",
                        m.chunk.origin.split, ".", m.chunk.origin.piece, ", ", m.chunk.bytes(), " bytes");
  }
  std::string operator()(const End& m) const {
    return absl::StrCat("End ", m.epoch.value, " of ", m.chunks, " chunks", m.replay ? ", replay" : "",
                        m.final ? ", final" : "", ", digest ", absl::Hex(m.digest));
  }
  std::string operator()(const Closed&) const { return "Closed"; }
  std::string operator()(const Broken&) const { return "Broken"; }
  std::string operator()(const PacerHello& m) const { return absl::StrCat("PacerHello recorded ", m.recorded.value); }
  std::string operator()(const PacerDeal& m) const {
    return absl::StrCat("PacerDeal ", m.epoch.value, " split ", m.split.number);
  }
  std::string operator()(const PacerClose& m) const {
    return absl::StrCat("PacerClose ", m.epoch.value, " of ", m.splits, m.final ? ", final" : "");
  }
  std::string operator()(const PacerDone& m) const { return absl::StrCat("PacerDone ", m.split); }
  std::string operator()(const PacerRecorded& m) const { return absl::StrCat("PacerRecorded ", m.epoch.value); }
  std::string operator()(const PeerIs& m) const {
    return absl::StrCat("PeerIs ", m.task.value, ".", m.incarnation.value);
  }
  std::string operator()(const Stop&) const { return "Stop"; }
  std::string operator()(const Drain&) const { return "Drain"; }
  std::string operator()(const SourceReport& m) const {
    return absl::StrCat("SourceReport ", m.epoch.value, m.has_input ? ", input" : "", m.ended ? ", ended" : "");
  }
  std::string operator()(const Deadline& m) const {
    return absl::StrCat("Deadline ", m.epoch_micros, " ", m.pause_micros);
  }
  std::string operator()(const PacerIntake& m) const { return m.reads ? "PacerIntake" : "PacerIntake, draining"; }
};

std::string text_of(const Graph& graph, const Message& message, const Endpoint& to) {
  auto name = [&](TaskId task, Incarnation inc) { return absl::StrCat(graph.tasks[task.value].name, "#", inc.value); };
  return absl::StrCat(name(message.from, message.from_incarnation), " > ", name(to.first, to.second), " [",
                      message.connection & 0xffffff, "] ", std::visit(Describe(), message.body));
}

bool opens(const Body& body) { return std::holds_alternative<Hello>(body) || std::holds_alternative<PacerHello>(body); }
bool is_acknowledgement(const Body& body) {
  return std::holds_alternative<Ack>(body) || std::holds_alternative<Compared>(body);
}
}  // namespace

SimNetwork::SimNetwork(io::SimWorld* world, const Graph& graph, Exchange* exchange, Verdict* verdict)
    : world_(*world),
      graph_(graph),
      exchange_(*exchange),
      watch_(
          graph,
          [exchange](TaskId task, Incarnation life) {
            return exchange->is_current({task, life});
          },
          verdict),
      random_(world->seed, "network"),
      faults_(world->seed, "network faults") {}

void SimNetwork::send(TaskId to, Incarnation incarnation, Message message) {
  const Endpoint from{message.from, message.from_incarnation};
  if (!exchange_.find(from)) return;
  const Key key{message.channel, message.connection};
  auto known = connections_.find(key);
  if (known == connections_.end()) {
    if (!opens(message.body)) return;  // of a connection that is forgotten
    std::vector<Incarnation> lives = exchange_.lives(to);
    if (incarnation.value == 0 && !lives.empty()) incarnation = random_.pick(lives);  // whoever answers at the address
    known = connections_.emplace(key, Connection{{from, {to, incarnation}}}).first;
  }
  Connection& connection = known->second;
  const size_t end = connection.ends[0] == from ? 1 : 0;
  RS_CHECK(connection.ends[1 - end] == from, "a connection has two ends");
  ++counts_.messages;
  watch_.sent(message, &connection.flow);
  if (connection.broken) return;
  int64_t delay = way_ns();
  const bool ack = is_acknowledgement(message.body);
  if (ack && faults_.chance(options_.late)) {
    ++counts_.acks_late;
    delay += static_cast<int64_t>(faults_.below(10'000'000));
  }
  connection.last_ns[end] = std::max(connection.last_ns[end] + 1, world_.clock.now_ns() + delay);
  auto arrive = [this, key, end, message = std::move(message), life = life_] {
    if (life == life_) deliver(key, end, message);
  };
  world_.scheduler.post(connection.last_ns[end], arrive);
  if (ack && faults_.chance(options_.repeated)) {
    ++counts_.acks_repeated;
    world_.scheduler.post(connection.last_ns[end] + static_cast<int64_t>(faults_.below(5'000'000)), arrive);
  }
  if (breaks_left_ > 0 && faults_.chance(options_.breaks)) {
    --breaks_left_;
    ++counts_.breaks;
    int64_t at = connection.last_ns[end] - static_cast<int64_t>(faults_.below(static_cast<uint64_t>(delay) + 1));
    world_.scheduler.post(at, [this, key, life = life_] {
      if (life == life_) break_now(key);
    });
  }
}

void SimNetwork::deliver(const Key& key, size_t to, const Message& message) {
  auto known = connections_.find(key);
  if (known == connections_.end() || known->second.broken) {
    ++counts_.lost;
    return;
  }
  Connection& connection = known->second;
  const Endpoint end = connection.ends[to];
  Task* task = exchange_.find(end);
  if (!task) {
    ++counts_.unreachable;
    return break_now(key);
  }
  world_.trace.add("deliver", message.connection, text_of(graph_, message, end));
  if (const auto* credit = std::get_if<Credit>(&message.body)) ChannelWatch::returned(*credit, &connection.flow);
  task->post(message);
  exchange_.wake(task);
}

void SimNetwork::break_now(const Key& key) {
  auto known = connections_.find(key);
  if (known == connections_.end() || known->second.broken) return;
  Connection& connection = known->second;
  connection.broken = true;
  world_.trace.add("break", key.second);
  inform(connection.ends[0], key, connection.ends[1], redial_pause_ns(connection.ends[0], key.first));
  inform(connection.ends[1], key, connection.ends[0], 0);
}

int64_t SimNetwork::redial_pause_ns(const Endpoint& dialler, ChannelId channel) {
  if (exchange_.is_current(dialler)) return 0;
  int64_t& pause_ns = redial_pauses_ns_[{dialler, channel}];
  pause_ns = next_redial_pause_ns(pause_ns);
  return pause_ns;
}

void SimNetwork::inform(const Endpoint& end, const Key& key, const Endpoint& other, int64_t pause_ns) {
  int64_t at = world_.clock.now_ns() + way_ns() + pause_ns;
  world_.scheduler.post(at, [this, end, key, other, life = life_] {
    Task* task = life == life_ ? exchange_.find(end) : nullptr;
    if (!task) return;
    world_.trace.add("broken", key.second, graph_.tasks[end.first.value].name);
    task->post(Message{key.first, key.second, other.first, other.second, Broken{}});
    exchange_.wake(task);
  });
}

void SimNetwork::tell(const Endpoint& to, Body body) {
  Task* task = exchange_.find(to);
  if (!task) return;
  Message message{kPacerLink, 0, to.first, Incarnation(0), std::move(body)};
  world_.trace.add("tell", to.first.value, text_of(graph_, message, to));
  task->post(std::move(message));
  exchange_.wake(task);
}

void SimNetwork::died(const Endpoint& end) {
  std::vector<Key> ended;
  for (auto& [key, connection] : connections_) {
    if (!connection.broken && (connection.ends[0] == end || connection.ends[1] == end)) ended.push_back(key);
  }
  for (const Key& key : ended) break_now(key);
}

void SimNetwork::process_died() {
  ++life_;
  connections_.clear();
}

}  // namespace rs::sim
