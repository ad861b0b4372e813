// Reads the views of a simulated job after every step, as statements do and as another job does (design.md V1 to V4).
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/memory_sorted_file.h"
#include "io/sim/random.h"
#include "sim/invariants.h"

namespace rs::sim {
using ViewRows = std::map<std::string, int64_t>;  // The number of copies of each row. None is zero.

class ViewReaders {
 public:
  // Gets the rows of each view, by the digit at the end of its name, whenever statements see another epoch.
  using Compare = std::function<void(uint64_t epoch, const std::map<size_t, ViewRows>& views)>;
  ViewReaders(uint64_t seed, Compare compare, Verdict* verdict);

  io::MemorySortedFiles& files() { return files_; }
  void look();
  void finish();  // The job has ended, so the views must be shown, and the other job must catch up with them.

  // Statements do not see the epochs before a swap that waits for input, but the job that follows a view may get them.
  std::function<bool(const ViewRows&)> is_hidden_version;

 private:
  void read_as_statement();
  bool read_page();  // Returns true if the other job has caught up.
  void apply_page(const std::string& lines);

  io::SimRandom random_;
  const Compare compare_;
  Verdict& verdict_;
  io::MemorySortedFiles files_;
  uint64_t epoch_ = 0;
  bool is_filled_ = false;

  // The other job reads the first view.
  std::string name_, cursor_;
  std::vector<ViewRows> versions_;  // Those that statements have seen, from the one that it has on.
  std::map<std::string, std::string> applied_;
  std::optional<std::map<std::string, std::string>> held_;  // All rows, with the changes that are held.
};
}  // namespace rs::sim
