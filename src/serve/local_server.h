// Serves the views of a job that runs in this process, for `--listen`. It belongs to one thread.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/inspection_service.h"
#include "api/status_file.h"
#include "embedded/run.h"
#include "io/sorted_file.h"
#include "pgwire/gateway.h"

namespace rs::serve {
// Returns null unless the job of this state has served views.
std::unique_ptr<io::SortedFileReader> read_views_of_state(const std::string& state, io::Directory* directory);
// For a job that takes over a state, and serves nothing. REQUIRES: it has the state's lock.
void remove_views_of_state(const std::string& state);

// These two ask the job that another process runs with --listen on this state. Errors: kViewsAway if there is none.
StatusOr<JobStatus> status_of_state(const std::string& state);
// It passes on the output of an Inspection until `take` returns false. REQUIRES: the process has no other thread.
Status query_state(const std::string& state, const InspectionOrder& order, const std::string& temp_directory,
                   const std::function<bool(std::string_view bytes)>& take);

class LocalServer {
 public:
  LocalServer(io::Endpoint at, RunOptions* run) : at_(std::move(at)), run_(*run) {}

  // Takes the port, and sets RunOptions::view_directory. REQUIRES: the process has no other thread. Errors:
  // kNodeListen.
  Status open();
  // Accepts clients, once the job has its state. Returns the lines that tell them how to log in, or none if it has done
  // so before.
  StatusOr<std::vector<std::string>> start();
  StatusOr<std::unique_ptr<Inspection>> query(const InspectionOrder& order);  // Errors: kViewsAway before start().
  pgwire::Rights rights_of(const std::string& password) const;                // Nobody has any before start().
  const std::string& directory() const { return directory_; }  // It ends with the state, or else with this process.

 private:
  io::Endpoint at_;
  RunOptions& run_;
  std::string directory_, database_, password_, read_password_;
  std::unique_ptr<io::Children> children_;
  std::optional<pgwire::Gateway> gateway_;
};
}  // namespace rs::serve
