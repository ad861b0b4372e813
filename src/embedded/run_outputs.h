// The local output and quarantine files of a `rainstorm run`: it locks them, refuses those that belong to somebody
// else, and removes those of a state that --fresh discards.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "embedded/output_lock.h"
#include "embedded/run_site.h"
#include "embedded/state_folder.h"
#include "io/clock.h"

namespace rs {
class RunOutputs {
 public:
  // All arguments must outlive this, which holds the locks and keeps `site` up to date.
  RunOutputs(const RunOptions& options, const RunWatch& watch, RunSite* site, io::Directory* directory,
             io::Random* random)
      : options_(options), watch_(watch), site_(*site), directory_(directory), random_(*random) {}

  Status lock();
  // Locks those of the paths that are not empty and not locked yet: the quarantines of the parts of a job after a
  // whole-stream program, and the outputs of the branches that an update removes.
  Status lock_further(const std::vector<std::string>& paths);

  Status check_foreign() const;  // kOutputExists, unless --overwrite was given.
  Status remove_foreign();
  // Both of these, for a quarantine or an output that is added to an existing state.
  Status claim(const std::string& path, bool exists);

  Status give_up(StateFolder* state);  // The first step of --fresh.
  // Removes a state that was given up, with the files that it wrote, or the remains of a state without a job.
  Status discard(StateFolder* state);

 private:
  Status take(const std::string& path);
  Status remove_durably(const std::string& path);
  Status remove_discarded(const std::string& path);
  void forget(const std::string& path);  // Notes that no foreign file has this path.

  const RunOptions& options_;
  const RunWatch& watch_;
  RunSite& site_;
  io::Directory* const directory_;
  io::Random& random_;
  std::map<std::string, std::unique_ptr<OutputLock>> locks_;
};
}  // namespace rs
