#include "sim/nodes/node_cluster.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"

namespace rs::sim {
namespace {
constexpr uint16_t kFirstNodePort = 7001;
}

NodeCluster::NodeCluster(io::SimWorld* world) : world_(*world), wire_(world), meta_(world), tasks_(&wire_) {}

NodeCluster::~NodeCluster() { world_.processes.kill_all(); }

size_t NodeCluster::add() {
  const size_t number = nodes_.size();
  const std::string name = absl::StrCat("n", number + 1);
  const auto port = static_cast<uint16_t>(kFirstNodePort + number);
  nodes_.push_back(
      {{io::HostId(static_cast<uint32_t>(number + 1)), {io::Endpoint::Kind::kIp4, "127.0.0.1", port}, name, "/" + name},
       nullptr,
       nullptr});
  world_.disk.put(nodes_.back().home.folder + "/made", "");
  return number;
}

void NodeCluster::boot(size_t number) {
  Node& node = nodes_[number];
  RS_CHECK(!node.life, "one life at a time");
  node.home.log_segment_bytes = log_segment_bytes;
  node.home.stream_limits = stream_limits;
  world_.disk.set_capacity(disk_bytes, node.home.folder);
  node.life = std::make_unique<NodeLife>(node.home, &wire_, &meta_, &tasks_);
  node.life->serve = [this, number](NodeCore& core) { serve(number, core); };
  std::vector<io::Endpoint> seeds;
  for (const Node& other : nodes_) seeds.push_back(other.home.address);
  node.life->order([seeds](NodeCore& core) { RS_CHECK(core.members().join(seeds).ok(), "it has not joined yet"); });
}

void NodeCluster::leave(size_t node) {
  if (!lives(node)) return;
  nodes_[node].life->order([](NodeCore& core) {
    core.file_deps().fs.host().end();
    core.members().leave().IgnoreError();  // It may not have joined yet.
  });
}

void NodeCluster::pause(size_t node, int64_t ns, bool with_tasks) {
  RS_CHECK(lives(node), "only a node that runs can stand still");
  const int64_t until_ns = world_.clock.now_ns() + ns;
  world_.scheduler.pause(nodes_[node].life->process(), until_ns);
  for (const TaskLife* task : tasks_.living())
    if (with_tasks && task->host() == home(node).host) world_.scheduler.pause(task->process(), until_ns);
}

void NodeCluster::fill_disk(size_t node) {
  world_.disk.set_capacity(world_.disk.used_bytes(home(node).folder), home(node).folder);
}

void NodeCluster::cut(size_t one, size_t other) {
  RS_CHECK(one != other, "a link joins two nodes");
  wire_.faults(home(one).host, home(other).host).blocked = true;
  wire_.faults(home(other).host, home(one).host).blocked = true;
}

std::string NodeCluster::copy_directory(size_t node) {
  const std::string& folder = home(node).folder;
  std::string copy = absl::StrCat("/copy", ++copies_);
  for (const std::string& path : world_.disk.files())
    if (path.starts_with(folder + "/")) world_.disk.put(copy + path.substr(folder.size()), world_.disk.contents(path));
  return copy;
}

void NodeCluster::boot_copy(size_t number, const std::string& copy, int64_t silent_ns) {
  end_original(number);
  Node& node = nodes_[number];
  if (node.life) {
    pause(number, silent_ns, true);
    dies(number);
    node.life->serve = [](NodeCore&) {};
    node.original = std::move(node.life);
    end_original_if_replaced(number);
  }
  node.home.folder = copy;
  node.home.address.port += 100;
  boot(number);
}

// The daemon does this at once; the delay makes the simulation harder.
void NodeCluster::end_original_if_replaced(size_t node) {
  if (original(node) == nullptr) return;
  if (original(node)->core().file_deps().fs.host().replaced()) return end_original(node);
  world_.scheduler.post(world_.clock.now_ns() + 50 * kMillisecond, [this, node] { end_original_if_replaced(node); });
}

void NodeCluster::end_original(size_t node) {
  if (original(node) != nullptr) world_.crash(original(node)->process());
  nodes_[node].original.reset();
}

std::optional<size_t> NodeCluster::leader() {
  const std::optional<io::MetaEntry> key = meta_.table().find(std::string(kLeaderKey));
  for (size_t node = 0; key && node < size(); ++node)
    if (lives(node) && nodes_[node].life->uuid() == uuid_of(key->value)) return node;
  return std::nullopt;
}

void NodeCluster::crash(size_t number) {
  end_original(number);
  Node& node = nodes_[number];
  if (!node.life) return;
  world_.crash(node.life->process());
  dies(number);
  node.life.reset();
}
}  // namespace rs::sim
