// Checks the programs, files and variables of a request, and finds the ids of the HyDFS files that it names. Belongs
// to the node's loop.
#pragma once
#include <functional>

#include "api/job_service.h"
#include "control/shipment.h"
#include "node/files/deps.h"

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
  void finish(StatusOr<Shipment> result);

  files::Calls calls_;
  Shipment shipment_;
  Done done_;        // Null before start() and after the result.
  size_t next_ = 0;  // Counts the programs, and then the files.
};
}  // namespace rs
