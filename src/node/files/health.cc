// How the file system is: every living node is asked for its part, and the records of the groups tell what none of them
// speaks of.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "node/files/deps.h"

namespace rs::files {
namespace {
constexpr int64_t kMostMs = 2'000;  // a person waits

std::string_view forbidden(hydfs::Room room) {
  switch (room) {
    case hydfs::Room::kEnough:
      return "";
    case hydfs::Room::kNoFiles:
      return "new files";
    case hydfs::Room::kNoAppends:
      return "new files and appends";
  }
  RS_CHECK(false, "a disk has one of these states");
}

class Health final : public FileOperation {
 public:
  explicit Health(const Deps& deps) : deps_(deps), calls_(deps, kMostMs) {
    const std::vector<Uuid> nodes = deps.fs.host().living();
    left_ = nodes.size();
    for (const Uuid& node : nodes)
      calls_.call_node(node, {0, hydfs::GroupId(0), hydfs::HealthAsk()},
                       [this, node](const StatusOr<hydfs::Reply>& reply) { heard(node, reply); });
  }

  // Asks no other node.
  Health(const Deps& deps, const hydfs::NodeHealth& own) : deps_(deps), calls_(deps, kMostMs) {
    add(deps.view()->self.name, own);
  }

  FileStep next() override {
    if (left_ > 0) return {};
    // Without the meta store nothing is known of the files; local_health() still reports the disk.
    if (!deps_.fs.host().authority().ready()) return {.kind = FileStep::Kind::kEnd, .health = health_};
    if (std::exchange(told_, true)) return {.kind = FileStep::Kind::kEnd};
    look_at_records();
    for (const auto& [number, group] : unwell_) health_.unwell.push_back(group);
    const auto by_node = [](const auto& a, const auto& b) { return a.node < b.node; };
    std::sort(health_.disks.begin(), health_.disks.end(), by_node);
    return {.kind = FileStep::Kind::kHealth, .health = std::move(health_)};
  }

 private:
  void heard(const Uuid& node, const StatusOr<hydfs::Reply>& reply) {
    RS_CHECK(left_ > 0 && !told_, "each node answers once");
    --left_;
    const std::string name = deps_.fs.host().name_of(node);
    const auto health = reply.ok() ? hydfs::decode_health(reply->text) : StatusOr<hydfs::NodeHealth>(reply.status());
    if (!health.ok()) return health_.silent.push_back(name);
    add(name, *health);
  }

  void add(const std::string& name, const hydfs::NodeHealth& health) {
    health_.disks.push_back({name, std::string(forbidden(health.room)), health.disk_bytes, health.free_bytes,
                             health.scrubbed_percent, health.bad_records});
    health_.copy_bytes_per_s += health.copy_bytes_per_s;
    for (const hydfs::GroupHealth& each : health.groups) {
      FilesHealth::Group& group = unwell_[each.group];
      group.replicas = std::max<uint64_t>(group.replicas, each.replicas);
      group.copy_bytes += each.copy_bytes;
      health_.copy_bytes += each.copy_bytes;
      if (each.in_doubt) group.in_doubt.push_back(name);
      if (group.waits_for.empty() || each.replicas > 0) group.waits_for = each.waits_for;  // the primary knows best
    }
  }

  // Adds the groups whose nodes are all gone, were not asked, or have not noticed yet.
  void look_at_records() {
    hydfs::Host& host = deps_.fs.host();
    const std::vector<Uuid> living = host.living();
    health_.copies = host.copies();
    for (const hydfs::GroupId number : host.authority().groups()) {
      ++health_.groups;
      uint64_t alive = 0;
      std::string gone;
      for (const hydfs::Member& member : host.authority().record(number).members) {
        const bool lives = std::find(living.begin(), living.end(), member.node) != living.end();
        const bool lost = host.authority().replica(number, member.node) != member.replica;
        if (lives && !lost) ++alive;
        if (!lives || lost)
          absl::StrAppend(&gone, gone.empty() ? "" : ", ", host.name_of(member.node),
                          lost ? " (its disk is lost)" : "");
      }
      const auto known = unwell_.find(number);
      if (known == unwell_.end() && alive >= health_.copies) continue;
      FilesHealth::Group& group = unwell_[number];
      group.group = number.value;
      if (group.replicas == 0) group.replicas = alive;
      if (group.waits_for.empty() && !gone.empty()) group.waits_for = absl::StrCat("waiting for ", gone);
    }
  }

  const Deps& deps_;
  Calls calls_;
  size_t left_ = 0;
  bool told_ = false;
  std::map<hydfs::GroupId, FilesHealth::Group> unwell_;
  FilesHealth health_;
};
}  // namespace

std::unique_ptr<FileOperation> make_health(const Deps& deps) { return std::make_unique<Health>(deps); }

FilesHealth local_health(const Deps& deps) { return Health(deps, deps.fs.host().health()).next().health; }
}  // namespace rs::files
