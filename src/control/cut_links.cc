#include "control/cut_links.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
Uuid node_of_cut_key(std::string_view key) {
  RS_CHECK(key.starts_with(kCutKeys), "a watch shows only keys with its prefix");
  return parse_uuid(key.substr(kCutKeys.size())).value_or(Uuid());
}

std::set<Uuid> decode_cut_peers(std::string_view value) {
  std::set<Uuid> peers;
  for (; value.size() >= kUuidBytes; value.remove_prefix(kUuidBytes))
    peers.insert(uuid_of(value.substr(0, kUuidBytes)));
  return peers;
}
}  // namespace

void CutLinks::take(const io::MetaEvent& event) {
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event); snapshot && snapshot->prefix == kCutKeys) {
    ready_ = true;
    peers_.clear();
    for (const io::MetaEntry& entry : snapshot->entries)
      peers_[node_of_cut_key(entry.key)] = decode_cut_peers(entry.value);
  }
  if (const auto* change = std::get_if<io::MetaChange>(&event); change && change->prefix == kCutKeys) {
    RS_CHECK(ready_, "a watch begins with a snapshot");
    for (const io::MetaEntry& entry : change->set) peers_[node_of_cut_key(entry.key)] = decode_cut_peers(entry.value);
    for (const std::string& key : change->gone) peers_.erase(node_of_cut_key(key));
  }
}

std::optional<io::MetaTransaction> CutLinks::announcement(const Uuid& node, const std::set<Uuid>& peers) const {
  RS_CHECK(!peers.contains(node), "a node does not dial itself");
  const auto listed = peers_.find(node);
  if (!ready_ || (listed == peers_.end() ? peers.empty() : listed->second == peers)) return std::nullopt;
  io::MetaWrite write{.key = std::string(kCutKeys) + uuid_text(node)};
  if (!peers.empty()) write.value.emplace();
  for (const Uuid& peer : peers) put_uuid(&*write.value, peer);
  return io::MetaTransaction{{}, {std::move(write)}};
}

bool CutLinks::is_cut(const Uuid& a, const Uuid& b) const {
  const auto lists = [this](const Uuid& node, const Uuid& peer) {
    const auto listed = peers_.find(node);
    return listed != peers_.end() && listed->second.contains(peer);
  };
  return lists(a, b) || lists(b, a);
}

// Repeatedly sets aside the node with the most cuts. A node that gets no tasks anyway does not count.
void CutLinks::mark(std::vector<ClusterNode>* nodes) const {
  for (ClusterNode& node : *nodes) node.cut_off = false;
  if (peers_.empty() || broken(Variant::kTasksAcrossCut)) return;
  std::vector<ClusterNode*> rest;
  for (ClusterNode& node : *nodes) {
    const auto names_it = [&](const auto& key) { return key.first == node.node || key.second.contains(node.node); };
    const bool takes_tasks = node.state != ClusterNode::State::kLost && !node.drained && !node.full;
    if (takes_tasks && std::ranges::any_of(peers_, names_it)) rest.push_back(&node);
  }
  const auto rank = [&](const ClusterNode* node) {
    const auto cuts = std::ranges::count_if(rest, [&](const auto* other) { return is_cut(node->node, other->node); });
    return std::pair(cuts, node->node);
  };
  while (rest.size() > 1) {
    const auto worst = std::ranges::max_element(rest, {}, rank);
    if (rank(*worst).first == 0) break;
    (*worst)->cut_off = true;
    rest.erase(worst);
  }
}

std::vector<std::string> CutLinks::warnings(const std::vector<ClusterNode>& nodes) const {
  std::vector<std::string> warnings;
  for (auto a = nodes.begin(); a != nodes.end(); ++a) {
    for (auto b = std::next(a); b != nodes.end(); ++b) {
      const bool live = a->state != ClusterNode::State::kLost && b->state != ClusterNode::State::kLost;
      if (!live || !is_cut(a->node, b->node)) continue;
      warnings.push_back(
          absl::StrCat("the link between ", a->name, " and ", b->name, " is cut: another node relays their traffic"));
      if (a->cut_off || b->cut_off)
        absl::StrAppend(&warnings.back(), ", and ", a->cut_off ? a->name : b->name, " runs no tasks");
    }
  }
  return warnings;
}
}  // namespace rs
