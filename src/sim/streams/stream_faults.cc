#include "sim/streams/stream_faults.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"

namespace rs::sim {
StreamFaults::StreamFaults(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, hydfs::GroupId group)
    : workload_(workload), world_(*world), cluster_(*cluster), group_(group), random_(world->seed, "stream faults") {}

const std::map<std::string, StreamFaults::Fault>& StreamFaults::faults() {
  using F = StreamFaults;
  static const std::map<std::string, Fault> kFaults = {
      {"crash", &F::crash},         {"power_loss", &F::power_loss}, {"pause", &F::pause},
      {"split", &F::split},         {"one_way", &F::one_way},       {"slow_disk", &F::slow_disk},
      {"full_disk", &F::full_disk}, {"meta_down", &F::meta_down},   {"stall", &F::stall}};
  return kFaults;
}

std::vector<std::string> StreamFaults::names() {
  std::vector<std::string> names;
  for (const auto& [name, fault] : faults()) names.push_back(name);
  return names;
}

void StreamFaults::begin(int64_t weather_ns) {
  for (const auto& [name, times] : workload_.faults) {
    for (uint64_t left = times.draw(&random_); left > 0; --left) {
      later(static_cast<int64_t>(random_.below(static_cast<uint64_t>(weather_ns))), [this, name = name] {
        const size_t any = random_.below(cluster_.size());
        const size_t node = random_.below(3) > 0 ? owner().value_or(any) : any;
        if (!cluster_.lives(node)) return;
        (this->*faults().at(name))(node);
        ++counts_[name];
      });
    }
  }
}

void StreamFaults::later(int64_t ns, std::function<void()> event) {
  lasts_until_ns_ = std::max(lasts_until_ns_, world_.clock.now_ns() + ns);
  world_.scheduler.post(world_.clock.now_ns() + ns, std::move(event));
}

int64_t StreamFaults::outage_ns() {
  return static_cast<int64_t>(workload_.knob("outage_ms").draw(&random_)) * kMillisecond;
}

std::optional<size_t> StreamFaults::owner() {
  for (size_t node = 0; node < cluster_.size(); ++node)
    if (cluster_.lives(node) && streams::GroupFiles::serves(&cluster_[node].core().files().files(), group_))
      return node;
  return std::nullopt;
}

void StreamFaults::crash(size_t node) {
  if (!cluster_.lives(node)) return;
  cluster_.crash(node);
  later(random_.coin() ? outage_ns() : 50 * kMillisecond, [this, node] { cluster_.boot(node); });
}

void StreamFaults::power_loss(size_t) {
  for (size_t node = 0; node < cluster_.size(); ++node) crash(node);
  world_.power_loss();
}

void StreamFaults::pause(size_t node) {
  const int64_t ns = outage_ns();
  cluster_.pause(node, ns, false);
  later(ns, [] {});
}

void StreamFaults::split(size_t node) {
  cluster_.wire().split({cluster_.home(node).host});
  later(outage_ns(), [this] { cluster_.wire().heal(); });
}

void StreamFaults::one_way(size_t node) {
  const size_t other = (node + random_.between(1, cluster_.size() - 1)) % cluster_.size();
  const auto [from, to] = random_.coin() ? std::pair(node, other) : std::pair(other, node);
  cluster_.wire().faults(cluster_.home(from).host, cluster_.home(to).host).blocked = true;
  later(outage_ns(), [this] { cluster_.wire().heal(); });
}

void StreamFaults::slow_disk(size_t node) {
  world_.disk.latency().factor = 100;
  world_.disk.latency().below = cluster_.home(node).folder + "/";
  later(outage_ns(), [this] { world_.disk.latency().factor = 1; });
}

void StreamFaults::full_disk(size_t node) {
  cluster_.fill_disk(node);
  later(outage_ns(), [this] { world_.disk.empty(); });
}

void StreamFaults::take_meta_down(int64_t ns) {
  if (meta_outages_++ == 0) cluster_.meta().down();
  later(ns, [this] {
    RS_CHECK(meta_outages_ > 0, "each outage ends once");
    if (--meta_outages_ == 0) cluster_.meta().up();
  });
}

void StreamFaults::stall(size_t node) {
  const size_t backup = node == owner() ? (node + 1) % cluster_.size() : node;
  if (cluster_.lives(backup)) pause(backup);
}
}  // namespace rs::sim
