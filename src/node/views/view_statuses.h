// Keeps the status file (api/status_file.h) of each job whose views are on this node. It asks the leader about them
// once a second. Belongs to the node's loop.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "api/status_file.h"
#include "node/jobs/job_host.h"
#include "node/views/view_places.h"

namespace rs {
class ViewStatuses {
 public:
  ViewStatuses(JobHost* host, const ViewPlaces* places) : host_(*host), places_(*places) {}
  int64_t step();  // Returns when it is due again.

 private:
  struct Job {
    StatusFileWriter file;
    bool is_asking = false;
  };
  void ask(const std::string& id, const std::shared_ptr<Job>& job);

  JobHost& host_;
  const ViewPlaces& places_;
  std::map<std::string, std::shared_ptr<Job>> jobs_;  // An answer may come after its job has gone.
  int64_t due_ns_ = 0;
};
}  // namespace rs
