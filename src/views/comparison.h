// Finds the rows in which a staged view differs from the one that it replaces, while both still change. The swap then
// takes a time that grows only with the difference (design.md V6). Both tables must have the same order.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "io/sorted_file.h"

namespace rs::views {
class Comparison {
 public:
  Comparison(uint32_t old_table, uint32_t new_table);

  bool is_of(std::string_view old_prefix) const { return old_prefix == old_prefix_; }
  bool scan_step(io::SortedEntries* file);                   // Returns true if it had nothing left to do.
  void note_change(std::string_view key, size_t row_bytes);  // It must get each change of a row of the file.

  // False if the tables have changed so much that they must be compared anew. The other results are then void.
  bool is_valid() const;
  bool is_too_large() const;  // The file could not keep the difference for subscribers.
  // Returns the next key whose rows may differ, without the prefix of its table. REQUIRES: the scan has ended.
  std::optional<std::string> take_key();

 private:
  std::string old_prefix_, new_prefix_;
  std::optional<std::string> scan_from_ = "";  // Without a prefix. It is empty when the scan has ended.
  std::set<std::string> keys_;
  uint64_t found_bytes_ = 0, changed_bytes_ = 0;  // Of the rows that the scan has found, and of the changes.
};
}  // namespace rs::views
