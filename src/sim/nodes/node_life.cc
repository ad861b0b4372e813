#include "sim/nodes/node_life.h"

#include <utility>

#include "base/check.h"
#include "node/frame_types.h"
#include "node/network_limits.h"

namespace rs::sim {
NodeLife::NodeLife(const NodeHome& home, io::SimWire* wire, io::SimMeta* meta, TaskChildren* tasks)
    : world_(wire->world()),
      process_(world_.boot()),
      children_(tasks->of_node(home.host, process_.children.get())),
      logs_(process_.directory.get(), home.folder + "/log") {
  StatusOr<NodeIdentity> identity = NodeIdentity::open(home.folder, process_.directory.get(), &process_.random);
  RS_CHECK(identity.ok(), "a disk that refuses nothing");
  identity_.emplace(*std::move(identity));
  const auto wake = [this] { process_.runner->wake(this); };
  io::NetworkOptions options{.self = {"simulated", identity_->uuid(), home.name, "node"}, .cluster_key = "a key"};
  options.limits = node_network_limits();
  options.wake = wake;
  direct_ = wire->attach(home.host, process_.id, options, &process_.random);
  network_.emplace(direct_.get(), options.self, &world_.clock);
  RS_CHECK(network_->listen(home.address).ok() && network_->bind_datagrams(home.address).ok(), "one life at a time");
  files_meta_ = meta->attach(&process_, identity_->uuid(), wake);
  jobs_meta_ = meta->attach(&process_, jobs_client(), wake);
  const auto network_of = [this, wire, host = home.host, wake](const SubmittedJob& job) {
    io::NetworkOptions of_job = job_network(job, identity_->uuid(), "node", "node");
    of_job.wake = wake;
    return wire->attach(host, process_.id, std::move(of_job), &process_.random);
  };
  const membership::MembershipOptions member{.cluster = "simulated",
                                             .cluster_key = "a key",
                                             .node = identity_->uuid(),
                                             .name = home.name,
                                             .address = home.address,
                                             .last_generation = membership::Generation(identity_->generation())};
  const NodeCoreOptions core{member,
                             {.node = identity_->uuid(),
                              .folder = home.folder + "/hydfs",
                              .room = {.least_free_bytes = 0},
                              .copy_bytes_per_s = 1 << 20,
                              .space = [this, folder = home.folder] { return world_.disk.space(folder); },
                              .home = home.folder,
                              .trust_moved = home.trust_moved},
                             {.node = identity_->uuid(),
                              .name = home.name,
                              .folder = home.folder + "/tasks",
                              .log_root = home.folder + "/log",
                              .own_path = "rainstorm",
                              .log_segment_bytes = home.log_segment_bytes},
                             home.stream_limits};
  StatusOr<std::unique_ptr<NodeCore>> opened =
      NodeCore::open(core, {world_.clock, process_.random, *process_.directory, logs_, *children_, *process_.runner,
                            *network_, *files_meta_, *jobs_meta_, network_of, *identity_, wake, [](const auto&) {}});
  RS_CHECK(opened.ok(), "a disk that refuses nothing");
  core_ = *std::move(opened);
  process_.runner->start(this, home.name);
}

NodeLife::~NodeLife() = default;

Uuid jobs_client_of(const Uuid& node) { return derived_uuid(uuid_text(node) + " jobs"); }

void NodeLife::order(Order order) {
  orders_.push_back(std::move(order));
  process_.runner->wake(this);
}

io::Wake NodeLife::step() {
  for (io::NetEvent& event : network_->take()) core_->handle(&event);
  return core_->step([this] {
    for (const Order& order : std::exchange(orders_, {})) order(*core_);
    serve(*core_);
    return false;
  });
}
}  // namespace rs::sim
