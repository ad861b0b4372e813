#include "control/drained_nodes.h"

#include "base/check.h"
#include "base/variants.h"

namespace rs {
namespace {
std::string drained_key(const Uuid& node) {
  RS_CHECK(node != Uuid(), "a node is drained by its id");
  return std::string(kDrainedKeys) + uuid_text(node);
}
}  // namespace

io::MetaTransaction set_drained(const Uuid& node, bool drained) {
  return {{}, {{drained_key(node), drained ? std::optional<std::string>("1") : std::nullopt, {}}}};
}

void DrainedNodes::take(const io::MetaEvent& event) {
  if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event); snapshot && snapshot->prefix == kDrainedKeys) {
    keys_.clear();
    for (const io::MetaEntry& entry : snapshot->entries) keys_[entry.key] = entry.modified;
    if (!at_start_) at_start_ = revision_of(self_);
  }
  if (const auto* change = std::get_if<io::MetaChange>(&event); change && change->prefix == kDrainedKeys) {
    RS_CHECK(at_start_.has_value(), "a watch begins with a snapshot");
    for (const io::MetaEntry& entry : change->set) keys_[entry.key] = entry.modified;
    for (const std::string& key : change->gone) keys_.erase(key);
  }
}

io::Revision DrainedNodes::revision_of(const Uuid& node) const {
  const auto key = keys_.empty() ? keys_.end() : keys_.find(drained_key(node));
  return key == keys_.end() ? io::Revision() : key->second;
}

bool DrainedNodes::contains(const Uuid& node) const { return revision_of(node).value != 0; }

std::optional<io::MetaTransaction> DrainedNodes::end_former_drain() const {
  if (!contains(self_) || revision_of(self_) != at_start_ || broken(Variant::kDrainOutlivesRestart))
    return std::nullopt;
  io::MetaTransaction end = set_drained(self_, false);
  end.compares.push_back({drained_key(self_), *at_start_});
  return end;
}
}  // namespace rs
