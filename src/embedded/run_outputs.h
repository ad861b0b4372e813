// The local output and quarantine files of a `rainstorm run`: it locks them, refuses those that belong to somebody
// else, and removes those of a state that --fresh discards.
#pragma once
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
  // Each part of a job after a whole-stream program has a quarantine of its own, which the plan names.
  Status lock_further_quarantines(const std::vector<std::string>& paths);

  Status check_foreign() const;  // kOutputExists, unless --overwrite was given.
  Status remove_foreign();
  Status claim_quarantine();  // Both of these, for a quarantine that is added to an existing state.

  Status give_up(StateFolder* state);  // The first step of --fresh.
  // Removes a state that was given up, with the files that it wrote, or the remains of a state without a job.
  Status discard(StateFolder* state);

 private:
  Status take(const std::string& path, std::unique_ptr<OutputLock>* held);
  Status remove_durably(const std::string& path);
  Status remove_discarded(const std::string& path, const std::string& locked, bool* exists);

  const RunOptions& options_;
  const RunWatch& watch_;
  RunSite& site_;
  io::Directory* const directory_;
  io::Random& random_;
  std::unique_ptr<OutputLock> output_lock_, quarantine_lock_;
  std::vector<std::unique_ptr<OutputLock>> further_locks_;
};
}  // namespace rs
