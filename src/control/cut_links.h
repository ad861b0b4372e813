// The pairs of live nodes that cannot connect to each other (rule L11). Each node lists the peers that it reaches only
// through a relay under its own key in the meta store. Tasks connect directly, so one node of each pair runs none.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "control/placement.h"
#include "meta/meta_store.h"

namespace rs {
constexpr std::string_view kCutKeys = "cut/";

class CutLinks {
 public:
  void take(const io::MetaEvent& event);  // Ignores all but those of the watch of kCutKeys.
  // Returns the transaction that makes the node's key list `peers`, or nullopt if it does so already.
  std::optional<io::MetaTransaction> announcement(const Uuid& node, const std::set<Uuid>& peers) const;
  // Sets ClusterNode::cut_off on as few nodes as it can. The result does not depend on the order of the nodes.
  void mark(std::vector<ClusterNode>* nodes) const;
  std::vector<std::string> warnings(const std::vector<ClusterNode>& nodes) const;

 private:
  bool is_cut(const Uuid& a, const Uuid& b) const;

  bool ready_ = false;
  std::map<Uuid, std::set<Uuid>> peers_;
};
}  // namespace rs
