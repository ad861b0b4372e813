#include "control/node_releases.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace rs {
namespace {
constexpr uint64_t kReleaseLevel = 1;  // Increases with each release that writes jobs in a new format.

std::string release_key(const Uuid& node) {
  RS_CHECK(node != Uuid(), "a node announces itself under its id");
  return std::string(kReleaseKeys) + uuid_text(node);
}
}  // namespace

void NodeReleases::take(const io::MetaEvent& event) {
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event); snapshot && snapshot->prefix == kReleaseKeys) {
    generations_.clear();
    for (const io::MetaEntry& entry : snapshot->entries) take(entry);
    complete_ = true;
  }
  if (const auto* change = std::get_if<io::MetaChange>(&event); change && change->prefix == kReleaseKeys) {
    RS_CHECK(complete_, "a watch begins with a snapshot");
    for (const io::MetaEntry& entry : change->set) take(entry);
    for (const std::string& key : change->gone) generations_.erase(key);
  }
}

// The value is "GENERATION LEVEL". Every level so far includes the formats of this release.
void NodeReleases::take(const io::MetaEntry& entry) {
  const std::vector<std::string> words = absl::StrSplit(entry.value, ' ');
  if (uint64_t generation = 0; absl::SimpleAtoi(words.front(), &generation)) generations_[entry.key] = generation;
}

bool NodeReleases::is_older(const ClusterNode& node, int64_t now_ns) const {
  const auto announced = generations_.find(release_key(node.node));
  if (announced == generations_.end()) return complete_;
  return announced->second < node.generation && now_ns - node.since_ns >= kAnnounceNs;
}

std::optional<io::MetaTransaction> NodeReleases::announcement(const ClusterNode& self) const {
  const std::string key = release_key(self.node);
  const auto announced = generations_.find(key);
  if (!complete_ || (announced != generations_.end() && announced->second >= self.generation)) return std::nullopt;
  return io::MetaTransaction{{}, {{key, absl::StrCat(self.generation, " ", kReleaseLevel), {}}}};
}
}  // namespace rs
