// The nodes that are to run no tasks (rule L8). Each has a key in the meta store, from `node drain` until its process
// starts again or the drain is undone.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/uuid.h"
#include "meta/meta_store.h"

namespace rs {
constexpr std::string_view kDrainedKeys = "drained/";
io::MetaTransaction set_drained(const Uuid& node, bool drained);

class DrainedNodes {
 public:
  explicit DrainedNodes(const Uuid& self) : self_(self) {}

  void take(const io::MetaEvent& event);  // Ignores all but those of the watch of kDrainedKeys.
  bool contains(const Uuid& node) const;

  // Removes the key that this node found for itself when it started. nullopt: there is none, or it was set again since.
  std::optional<io::MetaTransaction> end_former_drain() const;

 private:
  io::Revision revision_of(const Uuid& node) const;  // 0: it is not drained

  const Uuid self_;
  std::map<std::string, io::Revision> keys_;
  std::optional<io::Revision> at_start_;  // of its own key, in the first snapshot
};
}  // namespace rs
