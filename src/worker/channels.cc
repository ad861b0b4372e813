#include "worker/channels.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "engine/circuit/members.h"
#include "worker/redial_pause.h"

namespace rs {
namespace {
constexpr int64_t kProvenNs = kSecond;  // a connection that stood so long was a good one
}  // namespace

Channels::Channels(const ChannelsOptions& options, io::Clock* clock, io::Network* network, Deliver deliver)
    : options_(options),
      graph_(options.job.graph),
      clock_(*clock),
      network_(*network),
      deliver_(std::move(deliver)),
      process_of_(graph_.tasks.size()),
      endpoints_(options.job.processes.size()) {
  RS_CHECK(options.process < endpoints_.size() && options.incarnation.value > 0, "a process of this job");
  for (uint32_t process = 0; process < options.job.processes.size(); ++process) {
    for (const TaskId task : options.job.processes[process]) process_of_.at(task.value) = process;
  }
}

Channels::Dial Channels::dial_of(TaskId to, const Message& message) const {
  RS_CHECK(message.channel == kPacerLink || message.channel.value < graph_.channels.size(), "a channel of this job");
  if (message.channel != kPacerLink)
    return {message.channel, running_ends(graph_, message.channel).to, message.connection};
  return {kPacerLink, message.from == graph_.sources[0] ? to : message.from, message.connection};
}

void Channels::send(TaskId to, Incarnation incarnation, Message message) {
  RS_CHECK(is_local(message.from), "who speaks lives here, and hears what becomes of the connection");
  if (is_local(to)) return deliver_(to, std::move(message));
  const Dial dial = dial_of(to, message);
  const bool dials = std::holds_alternative<Hello>(message.body) || std::holds_alternative<PacerHello>(message.body);
  if (dials) open(dial, {.local = message.from, .remote = to, .peer = incarnation});
  const auto line = lines_.find(dial);
  if (line != lines_.end() && line->second.tell_ns == 0) put(line, encode_body(message.body));
}

// Whatever the task dialled before on this channel is of no use to it any more.
void Channels::open(const Dial& dial, Line line) {
  auto old = lines_.lower_bound({dial.channel, dial.dialler, 0});
  while (old != lines_.end() && old->first.channel == dial.channel && old->first.dialler == dial.dialler) {
    RS_CHECK(old->first.number < dial.number, "numbers of dials rise");
    dials_.erase(old->second.connection);
    network_.close(old->second.connection);
    old = lines_.erase(old);
  }
  RS_CHECK(dial.dialler == line.local, "a receiver dials its sender, and a source the pacer");
  Effort& effort = efforts_[{dial.channel, dial.dialler}];
  if (effort.peer != line.peer) effort = {line.peer};
  connect(dial, &lines_.emplace(dial, std::move(line)).first->second);
}

void Channels::connect(const Dial& dial, Line* line) {
  RS_CHECK(line->connection == io::ConnectionId() && line->up_ns == 0, "a dial has one connection");
  const StatusOr<io::Endpoint> at = io::parse_endpoint(endpoints_[process_of_[line->remote.value]]);
  if (!at.ok()) return;
  line->connection = network_.connect(*at);
  dials_[line->connection] = dial;
}

void Channels::see(const std::vector<std::string>& endpoints) {
  RS_CHECK(endpoints.size() == endpoints_.size(), "an endpoint for each process");
  endpoints_ = endpoints;
  for (auto& [dial, line] : lines_) {
    if (line.connection == io::ConnectionId() && line.tell_ns == 0) connect(dial, &line);
  }
}

void Channels::handle(io::NetEvent event) {
  const io::ConnectionId connection = std::visit(
      [](const auto& content) {
        if constexpr (requires { content.connection; }) return content.connection;
        return io::ConnectionId();
      },
      event);
  if (std::holds_alternative<io::Accepted>(event)) unopened_.insert(connection);
  auto* received = std::get_if<io::Received>(&event);
  if (unopened_.contains(connection)) {
    if (received != nullptr) accept(connection, std::move(received->frame));
    if (std::holds_alternative<io::Closed>(event)) unopened_.erase(connection);
    return;
  }
  const auto dial = dials_.find(connection);
  if (dial == dials_.end()) return;  // it was closed here
  const auto line = lines_.find(dial->second);
  RS_CHECK(line != lines_.end(), "a connection serves a dial");
  if (std::holds_alternative<io::Connected>(event)) stands(line);
  if (received != nullptr) receive(line, std::move(received->frame));
  if (std::holds_alternative<io::Closed>(event)) end(line);
}

void Channels::stands(Lines::iterator at) {
  const auto& [dial, line] = *at;
  RS_CHECK(dial.dialler == line.local && line.up_ns == 0, "who dials is answered once");
  at->second.up_ns = clock_.now_ns();
  efforts_.at({dial.channel, dial.dialler}).in_vain_ns = kNever;
  std::vector<io::Frame> waiting = std::exchange(at->second.waiting, {});
  put(at, encode_opening({options_.job.id, options_.layout, line.local, line.remote, options_.incarnation, line.peer,
                          dial.channel, dial.number}));
  for (io::Frame& frame : waiting) {
    if (line.up_ns != 0) put(at, std::move(frame));
  }
}

// The credit of a channel fits into the queue of its connection (task_network), so a full one means a peer that breaks
// the rules, or takes nothing though it lives.
void Channels::put(Lines::iterator line, io::Frame frame) {
  if (line->second.up_ns == 0) return line->second.waiting.push_back(std::move(frame));
  if (!network_.send(line->second.connection, std::move(frame)).ok()) end(line);
}

void Channels::receive(Lines::iterator line, io::Frame frame) {
  StatusOr<Body> body = decode_body(std::move(frame));
  const auto& [dial, known] = *line;
  const bool dialled = dial.dialler == known.local;
  const Speaker expected = dial.channel == kPacerLink ? (dialled ? Speaker::kPacer : Speaker::kSource)
                                                      : (dialled ? Speaker::kSender : Speaker::kReceiver);
  if (body.ok() && speaker_of(*body) == expected)
    return deliver_(known.local, {dial.channel, dial.number, known.remote, known.peer, *std::move(body)});
  log_event(LogLevel::kWarn, "connection closed: the peer violated the protocol",
            {{"task", graph_.tasks[known.remote.value].name}});
  end(line);
}

void Channels::accept(io::ConnectionId connection, io::Frame frame) {
  unopened_.erase(connection);
  const StatusOr<ChannelOpening> opening = decode_opening(std::move(frame));
  const Status status = opening.ok() ? check(*opening) : opening.status();
  if (!status.ok()) {
    log_event(LogLevel::kInfo, "connection refused", {{"reason", std::string(status.message())}});
    return network_.close(connection);
  }
  const Dial dial{opening->channel, opening->from, opening->dial};
  Line line{.local = opening->to, .remote = opening->from, .peer = opening->incarnation, .connection = connection};
  line.up_ns = clock_.now_ns();
  if (!lines_.emplace(dial, std::move(line)).second) return network_.close(connection);  // a dial has one connection
  dials_[connection] = dial;
}

Status Channels::check(const ChannelOpening& opening) const {
  if (opening.job != options_.job.id) return absl::PermissionDeniedError("the peer belongs to another job");
  if (opening.layout != options_.layout) {
    return absl::FailedPreconditionError(
        absl::StrCat("the peer has layout ", opening.layout, ", expected layout ", options_.layout));
  }
  if (opening.wanted > options_.incarnation)
    return absl::FailedPreconditionError("the peer expects a newer incarnation");
  const auto is_source = [&](TaskId task) {
    return std::find(graph_.sources.begin(), graph_.sources.end(), task) != graph_.sources.end();
  };
  const size_t channel = opening.channel.value;
  const bool links = opening.channel == kPacerLink ? is_source(opening.from) && opening.to == graph_.sources[0]
                                                   : channel < graph_.channels.size() &&
                                                         running_ends(graph_, opening.channel).from == opening.to &&
                                                         running_ends(graph_, opening.channel).to == opening.from;
  if (links && is_local(opening.to) && !is_local(opening.from)) return Ok();
  return absl::InvalidArgumentError("the job has no such channel");
}

void Channels::end(Lines::iterator at) {
  const auto& [dial, line] = *at;
  RS_CHECK(line.tell_ns == 0, "a connection ends once, and its task is told once");
  const int64_t now_ns = clock_.now_ns();
  network_.close(line.connection);
  dials_.erase(line.connection);
  if (dial.dialler != line.local) {
    deliver_(line.local, broken(*at));
    lines_.erase(at);
    return;
  }
  Effort& effort = efforts_.at({dial.channel, dial.dialler});
  if (line.up_ns == 0) effort.in_vain_ns = std::min(effort.in_vain_ns, now_ns);
  if (line.up_ns != 0 && now_ns - line.up_ns >= kProvenNs) effort.pause_ns = 0;
  effort.pause_ns = next_redial_pause_ns(effort.pause_ns);
  at->second = {.local = line.local, .remote = line.remote, .peer = line.peer, .tell_ns = now_ns + effort.pause_ns};
}

Message Channels::broken(const Lines::value_type& line) const {
  return {line.first.channel, line.first.number, line.second.remote, line.second.peer, Broken{}};
}

int64_t Channels::step() {
  int64_t next_ns = kNever;
  for (auto line = lines_.begin(); line != lines_.end();) {
    const int64_t tell_ns = line->second.tell_ns;
    if (tell_ns != 0 && tell_ns <= clock_.now_ns()) {
      deliver_(line->second.local, broken(*line));
      line = lines_.erase(line);
      continue;
    }
    if (tell_ns != 0) next_ns = std::min(next_ns, tell_ns);
    ++line;
  }
  return next_ns;
}

std::vector<Incarnation> Channels::unreachable(int64_t since_ns) const {
  std::set<Incarnation> peers;
  for (const auto& [channel, effort] : efforts_) {
    if (effort.in_vain_ns <= since_ns) peers.insert(effort.peer);
  }
  return {peers.begin(), peers.end()};
}
}  // namespace rs
