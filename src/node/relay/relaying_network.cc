#include "node/relay/relaying_network.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"

namespace rs {
namespace {
// Users know a relayed connection by the id of its leg with this bit set.
constexpr uint64_t kRelayedBit = uint64_t{1} << 63;

io::ConnectionId relayed_id(io::ConnectionId leg) { return io::ConnectionId(leg.value | kRelayedBit); }
io::ConnectionId leg_id(io::ConnectionId relayed) { return io::ConnectionId(relayed.value & ~kRelayedBit); }
bool is_relayed(io::ConnectionId connection) { return (connection.value & kRelayedBit) != 0; }

// Empty frames count too, so that the window bounds their number.
uint64_t window_cost(const io::Frame& frame) { return frame.bytes() + 128; }
}  // namespace

RelayingNetwork::RelayingNetwork(io::Network* direct, io::Peer self, io::Clock* clock)
    : direct_(*direct), self_(std::move(self)), clock_(*clock) {
  RS_CHECK(self_.node != Uuid(), "the ends of a relayed connection are known by their node ids");
}

io::ConnectionId RelayingNetwork::connect(const io::Endpoint& to) {
  const std::optional<Uuid> node = detours_.node_at(to);
  const std::optional<io::Endpoint> relay = node ? detours_.relay_for(*node, clock_.now_ns()) : std::nullopt;
  const io::ConnectionId connection = direct_.connect(relay.value_or(to));
  RS_CHECK(!is_relayed(connection), "direct connections are numbered from 1");
  if (!node) return connection;
  if (!relay) {
    dials_[connection] = {*node, clock_.now_ns()};
    return connection;
  }
  legs_[connection] = {.target = *node, .relay = *relay};
  push(connection, encode_relay_message(RelayRequest{*node}));
  return relayed_id(connection);
}

Status RelayingNetwork::send(io::ConnectionId connection, io::Frame frame) {
  if (!is_relayed(connection)) return direct_.send(connection, std::move(frame));
  RS_CHECK(frame.type != kRelayFrame, "this type of frame is reserved for the relay");
  const auto found = legs_.find(leg_id(connection));
  if (found == legs_.end() || !found->second.open || found->second.closing)
    return absl::FailedPreconditionError("the connection is not open");
  Leg& leg = found->second;
  if (leg.unconfirmed_bytes > 0 && leg.unconfirmed_bytes + window_cost(frame) > kWindowBytes) {
    leg.refused = true;
    return absl::ResourceExhaustedError("the window of the relayed connection is full");
  }
  leg.unconfirmed_bytes += window_cost(frame);
  push(leg_id(connection), std::move(frame));
  return Ok();
}

void RelayingNetwork::close(io::ConnectionId connection) {
  if (is_relayed(connection)) return close_leg(leg_id(connection));
  // The dial continues as a probe, or a user with a short timeout would never cause a detour.
  if (const auto dial = dials_.find(connection); dial != dials_.end()) {
    dial->second.is_probe = true;
    return;
  }
  unused_.erase(connection);
  direct_.close(connection);
}

std::vector<io::NetEvent> RelayingNetwork::take() {
  retired_.clear();
  for (io::NetEvent& event : direct_.take())
    if (!handle(&event)) events_.push_back(std::move(event));
  return std::exchange(events_, {});
}

int64_t RelayingNetwork::step(const membership::MemberView& view) {
  if (std::exchange(seen_view_, view.number) != view.number)
    for (const Uuid& node : detours_.see(view)) close_detours(node, "the node is no longer a member");
  const int64_t now_ns = clock_.now_ns();
  for (const Uuid& node : detours_.take_due_probes(now_ns)) {
    const std::optional<io::Endpoint> address = detours_.address_of(node);
    RS_CHECK(address.has_value(), "only live members are probed");
    dials_[direct_.connect(*address)] = {node, now_ns, true};
  }
  if (logged_cut_ != cut()) log_cuts(view);
  return events_.empty() ? detours_.next_probe_ns() : now_ns;
}

void RelayingNetwork::log_cuts(const membership::MemberView& view) {
  for (const membership::ListedMember& listed : view.members) {
    const Uuid& node = listed.member.id.node;
    if (cut().contains(node) && logged_cut_.insert(node).second)
      log_event(LogLevel::kWarn, "no direct connection; using a relay", {{"node", listed.member.name}});
    if (!cut().contains(node) && logged_cut_.erase(node) > 0)
      log_event(LogLevel::kInfo, "relay no longer used", {{"node", listed.member.name}});
  }
  logged_cut_ = cut();
}

bool RelayingNetwork::handle(io::NetEvent* event) {
  if (auto* received = std::get_if<io::Received>(event)) {
    const auto leg = legs_.find(received->connection);
    if (leg != legs_.end()) {
      receive(received->connection, &leg->second, std::move(received->frame));
      return true;
    }
    const bool begins_leg = received->frame.type == kRelayFrame;
    if (begins_leg) begin_leg(received->connection, received->frame);
    unused_.erase(received->connection);
    return begins_leg || retired_.contains(received->connection);
  }
  if (const auto* accepted = std::get_if<io::Accepted>(event)) unused_[accepted->connection] = accepted->peer;
  if (const auto* connected = std::get_if<io::Connected>(event)) {
    const auto leg = legs_.find(connected->connection);
    if (leg == legs_.end()) return end_dial(connected->connection, &connected->peer);
    leg->second.logged_in = true;
    flush(connected->connection);
    return true;
  }
  if (const auto* writable = std::get_if<io::Writable>(event); writable && legs_.contains(writable->connection)) {
    flush(writable->connection);
    return true;
  }
  const auto* closed = std::get_if<io::Closed>(event);
  if (closed == nullptr) return false;
  unused_.erase(closed->connection);
  if (!legs_.contains(closed->connection)) return end_dial(closed->connection, nullptr);
  fail_leg(closed->connection, closed->why);
  return true;
}

// Records the outcome of a direct dial. Returns true if the user must not hear of the connection.
bool RelayingNetwork::end_dial(io::ConnectionId connection, const io::Peer* reached) {
  const auto found = dials_.find(connection);
  if (found == dials_.end()) return retired_.contains(connection);
  const Dial dial = found->second;
  dials_.erase(found);
  if (reached != nullptr && reached->node == dial.node) {
    detours_.dial_succeeded(dial.node);
    close_detours(dial.node, "the node can be reached directly again");
  } else {
    detours_.dial_failed(dial.node, dial.begun_ns, clock_.now_ns());
  }
  if (dial.is_probe) retire(connection);
  return dial.is_probe;
}

// The user has heard of this connection as a direct one, and is told that it has ended.
void RelayingNetwork::begin_leg(io::ConnectionId connection, const io::Frame& frame) {
  if (retired_.contains(connection)) return;
  events_.emplace_back(io::Closed{connection, absl::UnavailableError("the connection is used for relaying")});
  const auto from = unused_.find(connection);
  const std::optional<RelayMessage> message = decode_relay_message(frame.body);
  if (from == unused_.end() || !message) return retire(connection);
  if (const auto* offer = std::get_if<RelayOffer>(&*message)) {
    legs_[connection] = {.role = Leg::Role::kTarget, .logged_in = true, .open = true};
    events_.emplace_back(io::Accepted{relayed_id(connection), offer->dialler});
    return push(connection, encode_relay_message(RelayAccept{self_}));
  }
  const auto* request = std::get_if<RelayRequest>(&*message);
  const std::optional<io::Endpoint> target = request ? detours_.address_of(request->target) : std::nullopt;
  if (!target || legs_.size() >= kMaxLegs) return retire(connection);
  const io::ConnectionId onward = direct_.connect(*target);
  legs_[connection] = {.role = Leg::Role::kRelay, .other = onward, .logged_in = true};
  legs_[onward] = {.role = Leg::Role::kRelay, .other = connection};
  push(onward, encode_relay_message(RelayOffer{from->second}));
}

void RelayingNetwork::receive(io::ConnectionId connection, Leg* leg, io::Frame frame) {
  if (leg->closing) return;
  if (leg->role == Leg::Role::kRelay) return push(leg->other, {frame.type, std::move(frame.body)});
  if (leg->open && frame.type != kRelayFrame) {
    const RelayCredit credit{window_cost(frame)};
    events_.emplace_back(io::Received{relayed_id(connection), std::move(frame)});
    return push(connection, encode_relay_message(credit));
  }
  const auto message = frame.type == kRelayFrame ? decode_relay_message(frame.body) : std::nullopt;
  const auto* accept = message ? std::get_if<RelayAccept>(&*message) : nullptr;
  const auto* credit = message ? std::get_if<RelayCredit>(&*message) : nullptr;
  if (accept != nullptr && !leg->open && accept->target.node == leg->target) {
    RS_CHECK(leg->role == Leg::Role::kDialler, "a target's leg is open from the start");
    leg->open = true;
    detours_.relay_succeeded(leg->target, clock_.now_ns());
    events_.emplace_back(io::Connected{relayed_id(connection), accept->target});
  } else if (credit != nullptr && credit->bytes <= leg->unconfirmed_bytes) {
    leg->unconfirmed_bytes -= credit->bytes;
    if (leg->unconfirmed_bytes <= kWindowBytes / 2 && std::exchange(leg->refused, false))
      events_.emplace_back(io::Writable{relayed_id(connection)});
  } else {
    fail_leg(connection, absl::DataLossError("unexpected frame on a relayed connection"));
  }
}

void RelayingNetwork::push(io::ConnectionId connection, io::Frame frame) {
  const auto leg = legs_.find(connection);
  RS_CHECK(leg != legs_.end() && !leg->second.closing, "both legs of a relay stop being read together");
  leg->second.waiting.push_back(io::shareable(std::move(frame)));
  if (leg->second.waiting.size() == 1) flush(connection);
}

void RelayingNetwork::flush(io::ConnectionId connection) {
  Leg& leg = legs_.at(connection);
  // Any other error means that the leg has ended, and Closed will report that.
  while (leg.logged_in && !leg.waiting.empty() &&
         !absl::IsResourceExhausted(direct_.send(connection, leg.waiting.front())))
    leg.waiting.pop_front();
  if (leg.closing && (leg.waiting.empty() || !leg.logged_in)) retire(connection);
}

void RelayingNetwork::close_leg(io::ConnectionId connection) {
  const auto leg = legs_.find(connection);
  if (leg == legs_.end()) return;
  if (leg->second.role == Leg::Role::kDialler && !leg->second.open)  // The user has given up waiting.
    detours_.relay_failed(leg->second.target, leg->second.relay, clock_.now_ns());
  leg->second.closing = true;
  flush(connection);
}

// Ends the leg at once, and tells the user or closes the other leg.
void RelayingNetwork::fail_leg(io::ConnectionId connection, const Status& why) {
  const Leg leg = std::move(legs_.at(connection));
  retire(connection);
  if (leg.closing) return;
  if (leg.role == Leg::Role::kRelay) return close_leg(leg.other);
  if (!leg.open) detours_.relay_failed(leg.target, leg.relay, clock_.now_ns());
  events_.emplace_back(io::Closed{relayed_id(connection), why});
}

void RelayingNetwork::retire(io::ConnectionId connection) {
  legs_.erase(connection);
  direct_.close(connection);
  retired_.insert(connection);
}

void RelayingNetwork::close_detours(const Uuid& target, const char* why) {
  std::vector<io::ConnectionId> detours;
  for (const auto& [connection, leg] : legs_)
    if (leg.role == Leg::Role::kDialler && leg.target == target && !leg.closing) detours.push_back(connection);
  for (const io::ConnectionId connection : detours) fail_leg(connection, absl::UnavailableError(why));
}
}  // namespace rs
