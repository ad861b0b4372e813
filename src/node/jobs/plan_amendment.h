// Applies the programs, files, variables and options of a request to a job's plan, and stores plans in HyDFS. Belongs
// to the node's loop.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/job_service.h"
#include "control/job_record.h"
#include "control/shipment.h"
#include "control/submitted_job.h"
#include "hydfs/writer.h"
#include "node/files/deps.h"

namespace rs {
// Returns the changes, one line each, or none if `job` is as before. The tasks keep their ids, so the amended plan runs
// on the logs of the original. An added quarantine has no file id yet. `secret` and `random` are as for add_shipment().
StatusOr<std::vector<std::string>> amend_plan(const JobRequest& request, const Shipment& shipment, SubmittedJob* job,
                                              Uuid* secret, io::Random* random);

// Creates the HyDFS file `name` with the id `file`. `done` is called once, unless this is destroyed first.
class SpecWriter {
 public:
  SpecWriter(const files::Deps& files, std::string name, const Uuid& file, const SubmittedJob& job,
             std::function<void(const Status&)> done);

 private:
  std::function<void(const Status&)> done_;  // Null once it was called.
  std::optional<hydfs::Writer> writer_;
};

// Copies the request's retry and retention times into the record, and notes whether older nodes can read `job`.
void apply_options(const JobRequest& request, const SubmittedJob& job, JobRecord* record);
}  // namespace rs
