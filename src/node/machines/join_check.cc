#include "node/machines/join_check.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "io/real/network.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "node/machines/node_keys.h"

namespace rs {
namespace {
constexpr int64_t kJoinCheckNs = 50 * kSecond, kAskAgainNs = 250 * kMillisecond;

Status first_fatal(const std::vector<PeerProblem>& problems, const std::string& prefix, const NodeConfig& config) {
  for (const PeerProblem& problem : problems) {
    if (!problem.fatal()) continue;
    std::string next = "install the same version on all machines";
    if (problem.kind == PeerProblem::Kind::kKey)
      next =
          "copy the file `key` from that machine's cluster directory again, and specify the node's port, not the API "
          "port";
    if (problem.kind == PeerProblem::Kind::kPort)
      next = absl::StrCat("check the address (use the node's port, not the API port), ",
                          "and allow traffic between the machines on TCP and UDP ", config.listen.port, ", and TCP ",
                          config.first_task_port, "-", config.last_task_port);
    return make_error(problem.error(), prefix + problem.text, {{"next", next}});
  }
  return Ok();
}
}  // namespace

StatusOr<PeerChecks::Result> check_before_join(const NodeConfig& config, const io::Endpoint& seed,
                                               const io::KeyRing& ring, const std::string& version) {
  set_log_level(LogLevel::kOff);  // The command prints the problems itself.
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<io::Random> random = io::real_random();
  const io::KeySource keys = [&ring] { return ring.keys; };
  io::NetworkOptions options{
      .self = {config.cluster_name, random_uuid(random->next(), random->next()), config.name, "setup"},
      .cluster_key = ring.keys.at(0),
      .wake = [] {}};
  options.limits.frame_bytes = {{kPeerRequestFrame, kMostPeerMessageBytes}, {kPeerAnswerFrame, kMostPeerMessageBytes}};
  const std::unique_ptr<io::Network> network = io::real_network(std::move(options), random.get(), {keys, keys});
  StatusOr<io::Endpoint> bound = network->listen(config.listen);
  if (bound.ok()) bound = network->bind_datagrams(*bound);
  if (!bound.ok())
    return make_error(ErrorId::kNodeListen, std::string(bound.status().message()),
                      {{"next", "choose another address with --listen"}});
  RS_ASSIGN_OR_RETURN(task_address, listen_at_task_port(config, network.get()));

  const PeerMessage request{.candidate = random->next() | 1};
  PeerChecks checks({version, config.name, bound->text(), "", task_address},
                    {*clock, *random, *network, keys, [&](const auto&, const auto&) { return request; },
                     [](const auto&) { return PeerMessage{}; }});
  checks.set_targets({{seed, {}}});
  const int64_t until_ns = clock->now_ns() + kJoinCheckNs;
  for (int64_t ask_ns = 0; clock->now_ns() < until_ns; io::nap_ns(5 * kMillisecond)) {
    for (const io::NetEvent& event : network->take()) checks.handle(event);
    checks.step();
    const PeerChecks::Result& result = checks.result(seed);
    if (!result.problems) continue;
    RS_RETURN_IF_ERROR(first_fatal(*result.problems, "", config));
    RS_CHECK(result.answer.has_value(), "a seed that does not answer is a fatal problem");
    if (result.answer->reverse) {
      RS_RETURN_IF_ERROR(
          first_fatal(*result.answer->reverse, result.answer->from.name + " cannot reach this machine: ", config));
      return result;
    }
    if (clock->now_ns() < ask_ns) continue;
    ask_ns = clock->now_ns() + kAskAgainNs;
    checks.check_soon();
  }
  return make_error(ErrorId::kTimedOut, "the connection to " + seed.text() + " is too unstable to check");
}
}  // namespace rs
