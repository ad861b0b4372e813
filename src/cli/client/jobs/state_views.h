// Lets a job on this machine read the views that another one serves with --listen and --state.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cli/console.h"
#include "io/file.h"
#include "io/sorted_file.h"
#include "storage/protocol.h"

namespace rs {
// It belongs to one thread.
class StateViews {
 public:
  StateViews(const Console& console, io::Directory* directory) : console_(console), directory_(directory) {}
  // Returns nothing unless the request is a ReadView whose job is the name of a state that has served views.
  std::optional<StatusOr<storage::Reply>> answer(const storage::Request& request);

 private:
  const Console& console_;
  io::Directory* const directory_;
  std::map<std::string, std::unique_ptr<io::SortedFileReader>> readers_;
};
}  // namespace rs
