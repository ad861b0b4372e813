#include "sim/jobs/job_port.h"

#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"

namespace rs::sim {
namespace {
constexpr uint64_t kOneBreakIn = 4;
constexpr int64_t kLatestBreakNs = 200 * kMillisecond;  // Most orders are carried out sooner.

Status no_answer() { return make_error(ErrorId::kUnreachable, "the connection broke"); }
}  // namespace

JobPort::JobPort(io::SimWorld* world, NodeCluster* cluster)
    : world_(*world), cluster_(*cluster), random_(world->seed, "job port") {
  cluster->serve = [this, before = cluster->serve](size_t node, NodeCore& core) {
    before(node, core);
    flights_.remove_if([&](Flight& flight) { return flight.node == node && advance(&flight, core); });
  };
  cluster->dies = [this, before = cluster->dies](size_t node) {
    before(node);
    for (const Flight& flight : flights_)
      if (flight.node == node) land(flight, no_answer());
    flights_.remove_if([node](const Flight& flight) { return flight.node == node; });
  };
}

void JobPort::send(JobOrder order, Done done) {
  RS_CHECK(done != nullptr, "each order is answered");
  Flight flight{.node = random_.below(cluster_.size()), .order = std::move(order), .done = std::move(done)};
  if (!cluster_.lives(flight.node)) return land(flight, no_answer());
  if (random_.below(kOneBreakIn) == 0) {
    flight.breaks_ns = world_.clock.now_ns() + static_cast<int64_t>(random_.between(1, kLatestBreakNs));
    world_.scheduler.post(flight.breaks_ns, [this, node = flight.node] { wake(node); });
  }
  wake(flight.node);
  flights_.push_back(std::move(flight));
}

void JobPort::wake(size_t node) {
  if (cluster_.lives(node)) cluster_[node].order([](NodeCore&) {});
}

bool JobPort::advance(Flight* flight, NodeCore& core) {
  if (!flight->api) {
    flight->api = std::make_unique<JobApi>(core.jobs());
    flight->operation = flight->api->begin(flight->order);
  }
  RS_CHECK(flight->operation != nullptr, "a node takes every order");
  std::optional<StatusOr<JobAnswer>> answer = flight->operation->poll();
  if (!answer && world_.clock.now_ns() < flight->breaks_ns) return false;
  land(*flight, answer && flight->breaks_ns == INT64_MAX ? *std::move(answer) : no_answer());
  return true;
}

void JobPort::land(const Flight& flight, StatusOr<JobAnswer> answer) {
  world_.scheduler.post(world_.clock.now_ns(), [done = flight.done, answer = std::move(answer)] { done(answer); });
}
}  // namespace rs::sim
