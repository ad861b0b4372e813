#include "control/node_releases.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace rs {
namespace {
std::string release_key(const Uuid& node) {
  RS_CHECK(node != Uuid(), "a node announces itself under its id");
  return std::string(kReleaseKeys) + uuid_text(node);
}
}  // namespace

void NodeReleases::take(const io::MetaEvent& event) {
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event); snapshot && snapshot->prefix == kReleaseKeys) {
    announced_.clear();
    for (const io::MetaEntry& entry : snapshot->entries) take(entry);
    complete_ = true;
  }
  if (const auto* change = std::get_if<io::MetaChange>(&event); change && change->prefix == kReleaseKeys) {
    RS_CHECK(complete_, "a watch begins with a snapshot");
    for (const io::MetaEntry& entry : change->set) take(entry);
    for (const std::string& key : change->gone) announced_.erase(key);
  }
}

// The value is "GENERATION LEVEL".
void NodeReleases::take(const io::MetaEntry& entry) {
  const std::vector<std::string> words = absl::StrSplit(entry.value, ' ');
  Announcement announcement;
  if (words.size() >= 2 && absl::SimpleAtoi(words[0], &announcement.generation) &&
      absl::SimpleAtoi(words[1], &announcement.level))
    announced_[entry.key] = announcement;
}

uint32_t NodeReleases::level_of(const ClusterNode& node, int64_t now_ns) const {
  const auto announced = announced_.find(release_key(node.node));
  if (announced == announced_.end()) return complete_ ? 0 : kReleaseLevel;
  const bool is_downgraded = announced->second.generation < node.generation && now_ns - node.since_ns >= kAnnounceNs;
  return is_downgraded ? 0 : announced->second.level;
}

bool NodeReleases::has_metrics(const ClusterNode& node) const {
  const auto announced = announced_.find(release_key(node.node));
  return announced != announced_.end() && announced->second.generation >= node.generation &&
         announced->second.level >= kMetricsLevel;
}

std::optional<io::MetaTransaction> NodeReleases::announcement(const ClusterNode& self) const {
  const std::string key = release_key(self.node);
  const auto announced = announced_.find(key);
  if (!complete_ || (announced != announced_.end() && announced->second.generation >= self.generation))
    return std::nullopt;
  return io::MetaTransaction{{}, {{key, absl::StrCat(self.generation, " ", kReleaseLevel), {}}}};
}
}  // namespace rs
