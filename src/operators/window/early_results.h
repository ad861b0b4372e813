// The running results of open windows, for --emit changes.
//
// The queue of a window's entries can only be read in order, so this keeps a second copy that is found by window and
// key. Neither logs nor snapshots hold that copy; recovery rebuilds it from the entries that it folds.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/spill/state_store.h"
#include "operators/window/stored_groups.h"
#include "operators/window/time_queue.h"

namespace rs::window {
class EarlyResults {
 public:
  EarlyResults(const TimedSpec& spec, Scratch* scratch)
      : store_(scratch), changed_(spec, scratch), groups_(spec, scratch) {}

  // For the entries of a running epoch, `first_open` is the first window that it leaves open. Recovery passes nullopt,
  // because the changes that it folds have been emitted.
  Status add(std::span<const TimedEntry> entries, std::optional<int64_t> first_open);
  Status forget_before(int64_t first_open);
  // Emits the next few MiB of the open windows that have changed, by window and key. Returns true if none is left.
  using Visit = std::function<void(int64_t window, std::string_view row)>;
  StatusOr<bool> emit_step(int64_t first_open, const Visit& visit);

  size_t bytes() const { return store_.bytes() + changed_.bytes(); }

 private:
  StateStore::Key stored_key(int64_t window, std::string_view key);
  Status compact(int64_t window, std::string_view key_of_group);
  Status make_room();

  StateStore store_;   // A value is a list of parts, each with its length. It is due at the number of its window.
  TimeQueue changed_;  // Entries without parts.
  StoredGroups groups_;
  std::vector<std::string_view> parts_;
  std::string key_, stored_key_, value_;
};
}  // namespace rs::window
