#include "node/machines/peer_checks.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "io/seal.h"

namespace rs {
namespace {
using ProblemKind = PeerProblem::Kind;
constexpr std::string_view kProbeHead = "rainstorm probe";
constexpr size_t kProbeSealBytes = 16, kProbesPerCheck = 3, kKeptProbes = 1024, kChecksAtOnce = 16;
constexpr int64_t kCheckLimitNs = 10 * kSecond, kCandidateNs = 60 * kSecond, kMostSkewNs = 2 * kSecond;
constexpr int64_t kConfirmNs = 200 * kMillisecond, kUnwellNs = 2 * kSecond, kWellNs = 10 * kSecond;  // between checks

std::string probe_datagram(const std::string& key, uint64_t probe) {
  std::string bytes(kProbeHead);
  put_fixed(&bytes, probe);
  return bytes + io::seal(key, bytes, kProbeSealBytes);
}

bool same_kinds(const std::vector<PeerProblem>& a, const std::vector<PeerProblem>& b) {
  return std::ranges::equal(a, b, {}, &PeerProblem::kind, &PeerProblem::kind);
}

bool any_fatal(const std::optional<std::vector<PeerProblem>>& problems) {
  return problems && std::ranges::any_of(*problems, &PeerProblem::fatal);
}

std::string with_code(const PeerProblem& problem) {
  return absl::StrCat(problem.text, " (RS", error_row(problem.error()).number, ")");
}

// `requested`: the handshake succeeded and the request was sent. An older node rejects that frame with kDataLoss.
PeerProblem diagnose(const std::string& peer, const std::string& port, const Status& why, bool requested) {
  RS_CHECK(!why.ok(), "a connection ends for a reason");
  const std::string reason(why.message());
  if (absl::IsUnauthenticated(why)) return {ProblemKind::kKey, "wrong key: " + peer + " has a different cluster key"};
  if (absl::IsPermissionDenied(why))
    return {ProblemKind::kKey, "wrong key or cluster name: " + peer + " rejected this node: " + reason};
  if (absl::IsFailedPrecondition(why) || (requested && absl::IsDataLoss(why)))
    return {ProblemKind::kProtocol, "version mismatch: " + peer + " uses a different protocol: " + reason};
  if (!requested && (absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why)))
    return {ProblemKind::kPort, absl::StrCat(port, " of ", peer, " is closed, or the node is down: ", reason)};
  return {ProblemKind::kPort, absl::StrCat("no node responds at ", port, " of ", peer, ": ", reason)};
}
}  // namespace

void PeerChecks::set_targets(const std::map<io::Endpoint, Target>& targets) {
  for (auto& [address, peer] : peers_) peer.wanted = false;
  for (const auto& [address, target] : targets) {
    RS_CHECK(address.text() != self_.address, "a node does not check itself");
    Peer& peer = peers_[address];
    if (peer.target != target) reset(&peer);
    peer.target = target;
    peer.wanted = true;
  }
  next_ns_ = 0;
}

void PeerChecks::check_soon() {
  for (auto& [address, peer] : peers_)
    if (peer.wanted) peer.due_ns = 0;
  next_ns_ = 0;
}

void PeerChecks::reset(Peer* peer) {
  if (peer->connection.value != 0) hang_up(peer->connection);
  peer->last_found.clear();
  peer->result = {};
  peer->due_ns = 0;
  next_ns_ = 0;
}

int64_t PeerChecks::step() {
  const int64_t now_ns = deps_.clock.now_ns();
  if (now_ns < next_ns_) return next_ns_;
  while (!checks_.empty() && checks_.begin()->second.until_ns <= now_ns)
    failed(hang_up(checks_.begin()->first), absl::DeadlineExceededError("timed out"));
  std::erase_if(peers_, [&](const auto& each) {
    const Peer& peer = each.second;
    const bool gone = !peer.wanted && peer.forget_ns <= now_ns;
    if (gone && peer.connection.value != 0) hang_up(peer.connection);
    return gone;
  });
  next_ns_ = now_ns + kSecond;
  std::multimap<int64_t, io::Endpoint> idle;  // by due time, so that dead peers cannot starve the others
  for (const auto& [address, peer] : peers_)
    if (peer.connection.value == 0) idle.emplace(peer.due_ns, address);
  for (const auto& [due_ns, address] : idle) {
    if (due_ns > now_ns) next_ns_ = std::min(next_ns_, due_ns);
    if (due_ns <= now_ns && checks_.size() < kChecksAtOnce) begin(address, &peers_.at(address));
  }
  return next_ns_;
}

void PeerChecks::begin(const io::Endpoint& address, Peer* peer) {
  peer->due_ns = kNever;
  const uint64_t probe = deps_.random.next();
  const std::string datagram = probe_datagram(deps_.keys().at(0), probe);
  for (size_t i = 0; i < kProbesPerCheck; ++i) deps_.network.send_datagram(address, datagram);
  dial(address, {.address = address, .probe = probe});
}

void PeerChecks::dial(const io::Endpoint& to, Check check) {
  Peer& peer = peers_.at(check.address);
  RS_CHECK(peer.connection.value == 0, "a peer has one check at a time");
  check.until_ns = deps_.clock.now_ns() + kCheckLimitNs;
  peer.connection = deps_.network.connect(to);
  RS_CHECK(checks_.empty() || checks_.rbegin()->first < peer.connection, "the first check is the next to time out");
  checks_.emplace(peer.connection, std::move(check));
}

PeerChecks::Check PeerChecks::hang_up(io::ConnectionId connection) {
  auto entry = checks_.extract(connection);
  RS_CHECK(!entry.empty(), "a check ends once");
  deps_.network.close(connection);
  peers_.at(entry.mapped().address).connection = {};
  return std::move(entry.mapped());
}

bool PeerChecks::handle(const io::NetEvent& event) {
  if (const auto* datagram = std::get_if<io::Datagram>(&event)) return take_probe(datagram->bytes);
  const auto* received = std::get_if<io::Received>(&event);
  const auto* up = std::get_if<io::Connected>(&event);
  const auto* closed = std::get_if<io::Closed>(&event);
  if (received && checks_.contains(received->connection)) {
    answered(hang_up(received->connection), received->frame);
  } else if (received && received->frame.type == kPeerRequestFrame) {
    serve(*received);
  } else if (up && checks_.contains(up->connection)) {
    connected(up->connection);
  } else if (closed && checks_.contains(closed->connection)) {
    failed(hang_up(closed->connection), closed->why);
  } else {
    return false;
  }
  return true;
}

bool PeerChecks::take_probe(std::string_view datagram) {
  if (!datagram.starts_with(kProbeHead)) return false;
  const auto probe = ByteReader(datagram.substr(kProbeHead.size())).fixed<uint64_t>();
  for (const std::string& key : deps_.keys())
    if (io::same_secret(probe_datagram(key, probe), datagram)) probes_.push_back(probe);
  while (probes_.size() > kKeptProbes) probes_.pop_front();
  return true;
}

void PeerChecks::connected(io::ConnectionId connection) {
  Check& check = checks_.at(connection);
  if (check.task_address) return finish(hang_up(connection));
  const Peer& peer = peers_.at(check.address);
  PeerMessage request = deps_.request(peer.wanted ? peer.target : Target{}, peer.result);
  request.from = self_;
  request.probe = check.probe;
  check.asked_ns = deps_.clock.now_ns();
  deps_.network.send(connection, {kPeerRequestFrame, encode_peer_message(request)}).IgnoreError();  // Closed follows.
}

void PeerChecks::serve(const io::Received& received) {
  const std::optional<PeerMessage> request = decode_peer_message(received.frame.body);
  const StatusOr<io::Endpoint> address = io::parse_endpoint(request ? request->from.address : "");
  if (!address.ok() || address->port == 0) return deps_.network.close(received.connection);
  if (request->candidate != 0 && peers_[*address].candidate != request->candidate) {
    Peer& peer = peers_[*address];
    reset(&peer);
    peer.candidate = request->candidate;
    peer.forget_ns = deps_.clock.now_ns() + kCandidateNs;
  }
  PeerMessage answer = deps_.answer(*request);
  answer.from = self_;
  answer.wall_ns = deps_.clock.wall_ns();
  answer.probe_arrived = std::ranges::count(probes_, request->probe) > 0;
  answer.reverse = result(*address).problems;
  deps_.network.send(received.connection, {kPeerAnswerFrame, encode_peer_message(answer)}).IgnoreError();
}

void PeerChecks::answered(Check check, const io::Frame& frame) {
  const std::optional<PeerMessage> answer = decode_peer_message(frame.body);
  if (!answer || frame.type != kPeerAnswerFrame || check.task_address)
    return failed(std::move(check), absl::FailedPreconditionError("malformed response"));
  peers_.at(check.address).result.answer = answer;
  const std::string peer = label(check.address);
  if (!answer->probe_arrived)
    check.found.push_back({ProblemKind::kPort, absl::StrCat("UDP port ", check.address.port, " of ", peer,
                                                            " is closed: TCP works, but datagrams are lost")});
  if (answer->from.version != self_.version)
    check.found.push_back(
        {ProblemKind::kVersion, absl::StrCat("version mismatch: ", peer, " runs ", answer->from.version,
                                             ", but this machine runs ", self_.version)});
  // The peer read its clock at some time during the round trip.
  const int64_t doubt_ns = (deps_.clock.now_ns() - check.asked_ns) / 2;
  const int64_t ahead_ns = std::max<int64_t>(answer->wall_ns, 0) - (deps_.clock.wall_ns() - doubt_ns);
  if (std::abs(ahead_ns) > kMostSkewNs + doubt_ns)
    check.found.push_back(
        {ProblemKind::kClock, absl::StrCat("clock skew: ", peer, " is ", (std::abs(ahead_ns) + kSecond / 2) / kSecond,
                                           ahead_ns > 0 ? " s ahead of" : " s behind", " this machine")});
  const StatusOr<io::Endpoint> tasks = io::parse_endpoint(answer->from.task_address);
  if (!tasks.ok()) return finish(std::move(check));
  check.task_address = *tasks;
  dial(*tasks, std::move(check));
}

void PeerChecks::failed(Check check, const Status& why) {
  const std::string port = check.task_address ? absl::StrCat("TCP port ", check.task_address->port, " (task-ports)")
                                              : absl::StrCat("TCP port ", check.address.port);
  check.found.push_back(diagnose(label(check.address), port, why, check.asked_ns != 0 && !check.task_address));
  std::optional<PeerMessage>& answer = peers_.at(check.address).result.answer;
  if (answer && !check.task_address) answer->reverse.reset();
  finish(std::move(check));
}

void PeerChecks::finish(Check check) {
  Peer& peer = peers_.at(check.address);
  Result& result = peer.result;
  RS_CHECK(result.answer || !check.found.empty(), "a peer is well only if it has answered");
  const bool confirmed = check.found.empty() || same_kinds(check.found, peer.last_found);
  if (confirmed && !same_kinds(check.found, result.problems.value_or(std::vector<PeerProblem>{}))) {
    for (const PeerProblem& problem : check.found)
      log_event(LogLevel::kWarn, "peer check failed", {{"problem", with_code(problem)}});
    if (check.found.empty()) log_event(LogLevel::kInfo, "peer recovered", {{"peer", label(check.address)}});
  }
  if (confirmed) result.problems = check.found;
  peer.last_found = std::move(check.found);
  next_ns_ = 0;
  if (confirmed && !peer.wanted) return;  // A candidate is judged once.
  const bool unwell = any_fatal(result.problems) || (result.answer && any_fatal(result.answer->reverse));
  const int64_t well_ns = std::max(kWellNs, std::ssize(peers_) * kSecond);  // at most one check a second
  peer.due_ns = std::min(peer.due_ns, deps_.clock.now_ns() + (!confirmed ? kConfirmNs : unwell ? kUnwellNs : well_ns));
}

const PeerChecks::Result& PeerChecks::result(const io::Endpoint& address) const {
  static const Result kUnknown{};
  const auto peer = peers_.find(address);
  return peer == peers_.end() ? kUnknown : peer->second.result;
}

std::string PeerChecks::label(const io::Endpoint& address) const {
  const Peer& peer = peers_.at(address);
  const std::string& name = peer.result.answer ? peer.result.answer->from.name : peer.target.name;
  return name.empty() ? address.host : name + " (" + address.host + ")";
}

std::vector<std::string> PeerChecks::warnings() const {
  std::vector<std::string> lines;
  for (const auto& [address, peer] : peers_) {
    const auto& [answer, problems] = peer.result;
    if (!peer.wanted || !problems) continue;
    for (const PeerProblem& problem : *problems) lines.push_back(with_code(problem));
    if (!answer || !answer->reverse) continue;
    for (const PeerProblem& problem : *answer->reverse)  // A node cannot see by itself that its own port is closed.
      if (problem.kind == ProblemKind::kPort) lines.push_back(answer->from.name + " reports: " + with_code(problem));
  }
  return lines;
}
}  // namespace rs
