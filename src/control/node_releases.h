// Tells which nodes can read the newest formats of jobs. Each such node announces itself with a key in the meta store,
// once for each of its generations. Older releases write no key (docs/internals/design/cluster.md#mixed-releases).
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "control/placement.h"
#include "meta/meta_store.h"

namespace rs {
constexpr std::string_view kReleaseKeys = "releases/";
// A node that has restarted keeps its standing for this long. If it has not announced itself by then, it was
// downgraded.
constexpr int64_t kAnnounceNs = 30 * kSecond;

class NodeReleases {
 public:
  void take(const io::MetaEvent& event);  // Ignores all but those of the watch of kReleaseKeys.

  // Zero if the node has not announced itself. Until the keys are known, every node is taken to be of this release.
  uint32_t level_of(const ClusterNode& node, int64_t now_ns) const;
  bool has_metrics(const ClusterNode& node) const;  // False until its current generation has announced itself.
  // What this node has to write about itself. nullopt: the key is current, or the watch has not started yet.
  std::optional<io::MetaTransaction> announcement(const ClusterNode& self) const;

 private:
  void take(const io::MetaEntry& entry);

  struct Announcement {
    uint64_t generation = 0;
    uint32_t level = 0;
  };
  std::map<std::string, Announcement> announced_;  // By key.
  bool complete_ = false;
};
}  // namespace rs
