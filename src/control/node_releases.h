// Tells which nodes can read the newest formats of jobs. Each such node announces itself with a key in the meta store,
// once for each of its generations. Older releases write no key (docs/design/0040-resume.md).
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
constexpr uint32_t kReleaseLevel = 11;  // Increases with each release that adds a format of jobs or of their messages.
constexpr uint32_t kMetricsLevel = 4;   // From this level on, nodes read the metrics in reports and answers.
// From this level on, nodes run jobs that rest, repeat the requests of idle tasks, and let tasks read replicas
// directly.
constexpr uint32_t kRestLevel = 10;
// A node that has restarted keeps its standing for this long. If it has not announced itself by then, it was
// downgraded.
constexpr int64_t kAnnounceNs = 30 * kSecond;

class NodeReleases {
 public:
  void take(const io::MetaEvent& event);  // Ignores all but those of the watch of kReleaseKeys.

  bool is_older(const ClusterNode& node, int64_t now_ns) const;
  bool lacks_rows(const ClusterNode& node, int64_t now_ns) const;        // True for every older node too.
  bool lacks_time(const ClusterNode& node, int64_t now_ns) const;        // The same.
  bool lacks_connectors(const ClusterNode& node, int64_t now_ns) const;  // The same.
  bool lacks_release_6(const ClusterNode& node, int64_t now_ns) const;   // The same.
  bool lacks_release_7(const ClusterNode& node, int64_t now_ns) const;   // The same.
  bool lacks_release_8(const ClusterNode& node, int64_t now_ns) const;   // The same.
  bool lacks_release_9(const ClusterNode& node, int64_t now_ns) const;   // The same.
  bool lacks_release_10(const ClusterNode& node, int64_t now_ns) const;  // The same.
  bool lacks_release_11(const ClusterNode& node, int64_t now_ns) const;  // The same.
  bool has_metrics(const ClusterNode& node) const;  // False until its current generation has announced itself.
  // What this node has to write about itself. nullopt: the key is current, or the watch has not started yet.
  std::optional<io::MetaTransaction> announcement(const ClusterNode& self) const;

 private:
  void take(const io::MetaEntry& entry);
  bool is_below(uint64_t level, const ClusterNode& node, int64_t now_ns) const;

  struct Announcement {
    uint64_t generation = 0, level = 0;
  };
  std::map<std::string, Announcement> announced_;  // By key.
  bool complete_ = false;
};
}  // namespace rs
