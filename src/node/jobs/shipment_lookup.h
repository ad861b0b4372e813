// Checks the programs, files and variables of a request, finds the ids of the HyDFS files that it names, and reads
// the tables of its lookups. Belongs to the node's loop.
#pragma once
#include <functional>
#include <list>

#include "api/job_service.h"
#include "control/shipment.h"
#include "node/files/deps.h"
#include "node/jobs/job_files.h"

namespace rs {
class ShipmentLookup {
 public:
  using Done = std::function<void(StatusOr<Shipment>)>;
  ShipmentLookup(const files::Deps& files, const JobRequest& request);

  // Calls `done` once, possibly before it returns, unless this object is destroyed first. `done` must not destroy it.
  void start(Done done);

 private:
  void look_up_more();
  void look_up(const std::string& name, Uuid* id);
  void read_next_table();
  void finish(StatusOr<Shipment> result);

  const files::Deps& files_;
  std::list<WholeFile> readers_;  // One for each table. None is destroyed during its own callback.
  files::Calls calls_;
  Shipment shipment_;
  Done done_;  // Null before start() and after the result.
  size_t table_bytes_ = 0;
  size_t next_ = 0;  // Counts the programs, and then the files.
};
}  // namespace rs
