// Sessions, windows of rows, early results and `expire` keep the parts of a group in one value of a StateStore, which
// must fit into memory. This merges such parts, and replaces large ones with a short reference to a temporary file
// (docs/internals/design/memory.md#large-groups). No method makes a holder of the Scratch spill.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "engine/spill/scratch.h"
#include "operators/window/group_merger.h"
#include "operators/window/timed_entry.h"

namespace rs::window {
class StoredGroups {
 public:
  using Parts = std::span<const std::string_view>;  // Each may be a reference.
  using Visit = std::function<void(const TimedEntry&)>;
  StoredGroups(const TimedSpec& spec, Scratch* scratch);

  // The results of these three are valid until the next call of any of them.
  StatusOr<Parts> compact(Parts parts);  // Returns what replaces the parts of one group.
  StatusOr<Parts> rows_of_compacted(std::string_view key);
  StatusOr<Parts> rows(std::string_view key, Parts parts);
  std::string_view input_order() const { return merger_.input_order(); }
  void release(std::string_view parts);  // The store no longer has these parts.

  // Call this for each append to a value. If it returns true, that value is to be compacted. It chooses at random in
  // proportion to the bytes, so that no value grows far, although their sizes are not known.
  bool chooses(size_t appended_bytes);

  // Visits the entry, unless it has a reference. The parts for which that stands are visited by visit_step().
  void visit(const TimedEntry& entry, const Visit& visit);
  StatusOr<bool> visit_step(const Visit& visit);  // Returns true if no such parts are left.
  bool has_unvisited() const { return !unvisited_.empty(); }
  // Does both for a snapshot. `scan_step` is that of the store, and passes each entry to visit().
  StatusOr<bool> scan_step(const std::function<StatusOr<bool>()>& scan_step, const Visit& visit);
  void share_with(StoredGroups* empty) const { empty->files_ = files_; }  // See AggregateState.

 private:
  using File = std::shared_ptr<const ScratchFile>;  // It holds parts, each after four bytes with its length.
  struct Unvisited {
    std::string key;
    Interval interval;
    File file;
    uint64_t offset = 0;
  };
  File file_of(std::string_view parts) const;  // Returns null unless the parts are a reference.
  Status read_parts(const ScratchFile& file, uint64_t* offset);
  Status merge(std::string_view parts);
  Status write_file();

  Scratch* const scratch_;
  const uint64_t most_bytes_;  // Of the parts of a group that are kept in its value.
  GroupMerger merger_;
  bool has_whole_group_ = false;                    // The merger has all that was compacted last.
  std::map<std::string, File, std::less<>> files_;  // By their references.
  uint64_t next_file_ = 0, random_ = 0, bytes_until_choice_ = 0;
  std::vector<std::string_view> compacted_;
  std::deque<Unvisited> unvisited_;
  bool has_scanned_ = false;
  std::string read_;
};

// Some values are lists of parts, each after its length. These two read and write such a list.
StoredGroups::Parts parts_of_list(std::string_view list, std::vector<std::string_view>* buffer);
std::string_view list_of_parts(StoredGroups::Parts parts, std::string* buffer);
}  // namespace rs::window
