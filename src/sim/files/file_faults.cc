#include "sim/files/file_faults.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "base/check.h"
#include "sim/files/file_moments.h"

namespace rs::sim {
FileFaults::FileFaults(const FilesWorkload& workload, FileCluster* cluster, FileWatch* watch)
    : workload_(workload), cluster_(*cluster), watch_(*watch), random_(cluster->world().seed, "file faults") {
  RS_CHECK(cluster->size() > 0, "somebody to harm");
}

const std::map<std::string, FileFaults::Deed>& FileFaults::deeds() {
  using F = FileFaults;
  static const std::map<std::string, Deed> kDeeds = {
      {"crash", &F::crash},         {"crash_at", &F::crash_at},   {"crash_all", &F::crash_all},
      {"pause", &F::pause},         {"split", &F::split},         {"power_loss", &F::power_loss},
      {"one_way", &F::one_way},     {"cut_meta", &F::cut_meta},   {"meta_down", &F::meta_down},
      {"compact", &F::compact},     {"rumour", &F::rumour},       {"slow_disk", &F::slow_disk},
      {"join", &F::join},           {"clock", &F::clock},         {"sync_error", &F::sync_error},
      {"new_disk", &F::new_disk},   {"flip", &F::flip},           {"flip_live", &F::flip_live},
      {"flip_many", &F::flip_many}, {"flip_both", &F::flip_both}, {"torn", &F::torn},
      {"truncate", &F::truncate},   {"full_disk", &F::full_disk}};
  return kDeeds;
}

void FileFaults::begin(int64_t weather_ns) {
  for (const std::string& name : workload_.table->faults) {
    if (StoreFaults::has(name) && workload_.fault(name).high == 0) continue;
    const uint64_t times = workload_.fault(name).draw(&random_);
    for (uint64_t i = 0; i < times; ++i)
      cluster_.later(static_cast<int64_t>(random_.below(static_cast<uint64_t>(weather_ns))),
                     [this, name] { strike(name); });
  }
}

void FileFaults::strike(const std::string& name) {
  if (mended_) return;
  if (waits_for_moment(name)) return static_cast<void>(waiting_.insert(name));
  if (StoreFaults::has(name) ? store_.strike(name) : (this->*deeds().at(name))(some_node()))
    return static_cast<void>(++counts_[name]);
  cluster_.later(between_ms(50, 250), [this, name] { strike(name); });
}

void FileFaults::stepped(size_t node, FileLife& life) {
  if (waiting_.empty() || mended_) return;
  for (const hydfs::GroupId group : life.files().host().groups()) {
    const hydfs::Replica& replica = *life.files().host().replica(group);
    if (!replica.leads() && !replica.row().frozen) continue;
    const hydfs::LogIndex before = std::exchange(committed_[group], replica.commit());
    for (const std::string& name : waiting_) {
      if (!is_moment(name, replica, before)) continue;
      cluster_.later(0, [this, name, node, group] { reach(name, node, group); });
      waiting_.erase(waiting_.find(name));
      break;
    }
  }
}

void FileFaults::reach(const std::string& name, size_t node, hydfs::GroupId group) {
  if (mended_) return;
  bool struck = cluster_.lives(node);
  const hydfs::Replica* replica = struck ? cluster_.life(node).files().host().replica(group) : nullptr;
  if (name == "learner_disk") {
    const Uuid learner = struck && replica->learner() ? replica->learner()->node : Uuid();
    struck = false;
    for (size_t each = 0; each < cluster_.size(); ++each)
      if (cluster_.home(each).node == learner && cluster_.lives(each) && watch_.would_survive_without(each))
        struck = (cluster_.new_disk(each), down_and_back(each));
  } else if (name == "power_copying") {
    struck = struck && power_loss(node);
  } else if (struck) {
    if (name == "die_two") {
      const Uuid other = random_.pick(replica->record().members).node;
      cluster_.later(between_ms(0, 10), [this, other] {
        for (size_t each = 0; each < cluster_.size(); ++each)
          if (cluster_.home(each).node == other) crash(each);
      });
    }
    crash(node);
  }
  if (!struck) return static_cast<void>(waiting_.insert(name));
  ++counts_[name];
}

// ------------------------------------------------------------------------------------------------ processes

bool FileFaults::down_and_back(size_t node) {
  cluster_.crash(node);
  cluster_.later(between_ms(10, 3'000), [this, node] { cluster_.boot(node); });
  return true;
}

bool FileFaults::crash(size_t node) {
  if (!cluster_.lives(node)) return false;
  cluster_.crash(node);
  const int64_t away = random_.coin() ? between_ms(10, 1'000) : between_ms(1'000, 15'000);
  cluster_.later(away, [this, node] { cluster_.boot(node); });
  return true;
}

bool FileFaults::crash_at(size_t node) {
  if (!cluster_.lives(node)) return false;
  cluster_.world().disk.crash_at_operation(cluster_.life(node).process(), 1 + random_.below(20));
  return true;
}

bool FileFaults::crash_all(size_t) {
  for (size_t node = 0; node < cluster_.size(); ++node) down_and_back(node);
  return true;
}

bool FileFaults::power_loss(size_t node) {
  cluster_.power_loss();
  return crash_all(node);
}

bool FileFaults::pause(size_t node) {
  if (!cluster_.lives(node)) return false;
  cluster_.pause(node, random_.coin() ? between_ms(100, 8'000) : between_ms(10, 400));
  return true;
}

bool FileFaults::rumour(size_t node) {
  cluster_.rumour(node, between_ms(100, 8'000));
  return true;
}

bool FileFaults::join(size_t) {
  cluster_.boot(cluster_.add());
  return true;
}

bool FileFaults::clock(size_t node) {
  cluster_.leap(node, between_ms(1, 3'600'000));
  return true;
}

// ------------------------------------------------------------------------------------------------ ways

bool FileFaults::heal_later(std::function<void()> heal) {
  cluster_.later(between_ms(100, 8'000), [this, heal = std::move(heal)] {
    if (!mended_) heal();
  });
  return true;
}

bool FileFaults::split(size_t) {
  std::set<io::HostId> side;
  for (size_t each = 0; each < cluster_.size(); ++each)
    if (random_.coin()) side.insert(cluster_.home(each).host);
  cluster_.wire().split(side);
  return heal_later([this] { cluster_.wire().heal(); });
}

bool FileFaults::one_way(size_t node) {
  const size_t other = some_node();
  if (other == node) return false;
  cluster_.wire().faults(cluster_.home(node).host, cluster_.home(other).host).blocked = true;
  return heal_later([this] { cluster_.wire().heal(); });
}

bool FileFaults::cut_meta(size_t node) {
  if (cut_off_.insert(node).second) cluster_.meta().cut_off(cluster_.home(node).node);
  return heal_later([this, node] { reach_meta(node); });
}
void FileFaults::reach_meta(size_t node) {
  if (cut_off_.erase(node) > 0) cluster_.meta().mend(cluster_.home(node).node);
}

bool FileFaults::meta_down(size_t) {
  if (!std::exchange(meta_down_, true)) cluster_.meta().down();
  return heal_later([this] { meta_up(); });
}
void FileFaults::meta_up() {
  if (std::exchange(meta_down_, false)) cluster_.meta().up();
}

bool FileFaults::compact(size_t) {
  cluster_.meta().compact();
  return true;
}

// ------------------------------------------------------------------------------------------------ disks

bool FileFaults::slow_disk(size_t node) {
  io::DiskLatency& latency = cluster_.world().disk.latency();
  latency.factor = 100;
  latency.below = cluster_.home(node).folder + "/";
  return heal_later([&latency] { latency.factor = 1; });
}

bool FileFaults::full_disk(size_t node) {
  io::SimDisk& disk = cluster_.world().disk;
  const bool all = random_.coin();
  for (size_t each = 0; each < cluster_.size(); ++each) {
    const std::string& folder = cluster_.home(each).folder;
    if (all || each == node) disk.set_capacity(disk.used_bytes(folder) * random_.between(100, 110) / 100, folder);
  }
  return heal_later([&disk] { disk.empty(); });
}

std::vector<std::string> FileFaults::files_of(size_t node) const {
  std::vector<std::string> files;
  for (const std::string& path : cluster_.world().disk.files())
    if (absl::StartsWith(path, cluster_.home(node).folder + "/") && !cluster_.world().disk.contents(path).empty())
      files.push_back(path);
  return files;
}

std::vector<std::string> FileFaults::segments_of(size_t node) const {
  std::vector<std::string> segments = files_of(node);
  std::erase_if(segments, [](const std::string& path) {
    return !absl::StrContains(path, "/hydfs-") || absl::EndsWith(path, ".index");
  });
  std::sort(segments.begin(), segments.end());
  return segments;
}

bool FileFaults::sync_error(size_t node) {
  const std::vector<std::string> segments = segments_of(node);
  if (!cluster_.lives(node) || segments.empty()) return false;
  cluster_.world().disk.fail_next_sync(segments.back());
  return true;
}

bool FileFaults::may_harm(size_t node) {
  if (harmed_.size() > 1 && harmed_.count(node) == 0) return false;  // the one whole disk there may be
  if (cluster_.living().size() != cluster_.size() || !watch_.weak().empty()) return false;
  harmed_.insert(node);
  return true;
}

bool FileFaults::new_disk(size_t node) {
  if (!may_harm(node)) return false;
  harmed_.erase(node);
  cluster_.new_disk(node);
  return down_and_back(node);
}

bool FileFaults::flip_live(size_t node) {
  if (!may_harm(node)) return false;
  const std::vector<std::string> files = files_of(node);
  const std::string path = random_.pick(files);
  const size_t size = cluster_.world().disk.contents(path).size();
  cluster_.world().disk.flip(path, random_.below(size), static_cast<uint32_t>(random_.below(8)));
  return true;
}
bool FileFaults::flip(size_t node) { return flip_live(node) && down_and_back(node); }

bool FileFaults::flip_many(size_t node) {
  constexpr size_t kFarthest = 40'000;
  const std::vector<std::string> segments = segments_of(node);
  if (segments.empty() || !may_harm(node) || !down_and_back(node)) return false;
  io::SimDisk& disk = cluster_.world().disk;
  for (const std::string& path : segments) {
    const std::string bytes = disk.contents(path);
    for (size_t at = random_.below(kFarthest); at < bytes.size(); at += 1 + random_.below(kFarthest))
      if (bytes[at] != 0) disk.flip(path, at, static_cast<uint32_t>(random_.below(8)));  // zeros are unused room
  }
  return true;
}

// A stretch of a segment that another node holds too is of one record: its payload, or what its head says.
bool FileFaults::flip_both(size_t node) {
  constexpr size_t kStretch = 24;
  const size_t other = some_node();
  const std::vector<std::string> here = segments_of(node), there = segments_of(other);
  if (other == node || here.empty() || there.empty()) return false;
  io::SimDisk& disk = cluster_.world().disk;
  const std::string& path = random_.pick(here);
  const std::string bytes = disk.contents(path);
  if (bytes.size() < kStretch) return false;
  const size_t at = random_.below(bytes.size() - kStretch + 1);
  const std::string stretch = bytes.substr(at, kStretch);
  if (stretch.find_first_not_of(stretch[0]) == std::string::npos) return false;  // nothing, or padding
  for (const std::string& twin : there) {
    const size_t found = disk.contents(twin).find(stretch);
    if (found == std::string::npos) continue;
    const std::set<size_t> both{node, other};
    if (!std::includes(both.begin(), both.end(), harmed_.begin(), harmed_.end()) || !may_harm(node)) return false;
    harmed_.insert(other);
    disk.flip(path, at, 3);
    disk.flip(twin, found, 3);
    return true;
  }
  return false;
}

bool FileFaults::torn(size_t node) {
  const std::vector<std::string> segments = segments_of(node);
  if (segments.empty() || !may_harm(node)) return false;
  const size_t size = cluster_.world().disk.contents(segments.back()).size();
  down_and_back(node);
  cluster_.world().disk.cut(segments.back(), size - 1 - random_.below(std::min<size_t>(size, 3'000)));
  return true;
}

bool FileFaults::truncate(size_t node) {
  const std::vector<std::string> segments = segments_of(node);
  if (segments.empty() || !may_harm(node)) return false;
  const std::string& path = segments[random_.below(segments.size())];
  const size_t size = cluster_.world().disk.contents(path).size();
  down_and_back(node);
  cluster_.world().disk.cut(path, size / 2);
  return true;
}

void FileFaults::mend() {
  mended_ = true;
  store_.mend();
  cluster_.wire().heal();
  cluster_.wire().usual.breaks = 0;
  meta_up();
  cluster_.meta().faults.lost_ask = cluster_.meta().faults.lost_answer = cluster_.meta().faults.late = 0;
  cluster_.world().disk.latency().factor = 1;
  cluster_.world().disk.empty();
  for (size_t node = 0; node < cluster_.size(); ++node) {
    reach_meta(node);
    cluster_.boot(node);
  }
}
}  // namespace rs::sim
