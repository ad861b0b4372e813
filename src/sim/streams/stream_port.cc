#include "sim/streams/stream_port.h"

#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"

namespace rs::sim {
namespace {
Status node_is_dead() { return make_error(ErrorId::kUnreachable, "the node is dead"); }
}  // namespace

StreamPort::StreamPort(io::SimWorld* world, NodeCluster* cluster)
    : world_(*world), cluster_(*cluster), random_(world->seed, "stream port") {
  cluster->dies = [this, before = cluster->dies](size_t node) {
    if (before) before(node);
    std::vector<uint64_t> lost;
    for (const auto& [id, flight] : flights_)
      if (flight.node == node) lost.push_back(id);
    for (const uint64_t id : lost) land(id, node_is_dead());
  };
}

void StreamPort::later(int64_t ns, std::function<void()> event) {
  world_.scheduler.post(world_.clock.now_ns() + ns, std::move(event));
}

void StreamPort::send(storage::Request request, storage::Service::Done done) {
  const uint64_t id = ++last_;
  const size_t node = random_.below(cluster_.size());
  flights_[id] = {node, std::move(done)};
  if (!cluster_.lives(node)) return land(id, node_is_dead());
  cluster_[node].order([this, id, request = std::move(request)](NodeCore& core) {
    const auto flight = flights_.find(id);
    if (flight == flights_.end()) return;
    flight->second.call =
        core.storage().call(request, [this, id](StatusOr<storage::Reply> reply) { land(id, std::move(reply)); });
  });
}

void StreamPort::land(uint64_t id, StatusOr<storage::Reply> reply) {
  const auto flight = flights_.find(id);
  RS_CHECK(flight != flights_.end(), "a request is answered once");
  later(0, [done = std::move(flight->second.done), reply = std::move(reply)] { done(reply); });
  flights_.erase(flight);
}

void StreamPort::insist(const storage::Request& request, const storage::Service::Done& done) {
  send(request, [=, this](StatusOr<storage::Reply> reply) {
    if (!storage::is_transient(reply.status())) return done(std::move(reply));
    later(static_cast<int64_t>(random_.between(5, 200)) * kMillisecond, [=, this] { insist(request, done); });
  });
}

void StreamPort::read_all(const storage::Target& target, const std::function<void(const StatusOr<std::string>&)>& done,
                          const std::string& so_far) {
  const auto next = [=, this](const StatusOr<storage::Reply>& reply) {
    if (!reply.ok()) return absl::IsNotFound(reply.status()) ? done("") : done(reply.status());
    if (const auto* info = std::get_if<storage::Info>(&*reply))
      return read_all({target.kind, target.name, info->id}, done);
    const std::string& more = std::get<storage::Bytes>(*reply).text;
    more.empty() ? done(so_far) : read_all(target, done, so_far + more);
  };
  if (target.id == Uuid()) return insist(storage::Stat{target}, next);
  insist(storage::Read{target, so_far.size(), storage::kMaxTextBytes}, next);
}
}  // namespace rs::sim
