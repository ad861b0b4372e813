// Runs the S3 source and the S3 sinks of a simulated job against a fake server on another machine. The objects of each
// sink are shown, in order, as one file of the simulated disk.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "connectors/job_connectors.h"
#include "connectors/s3/fake_server.h"
#include "io/sim/world.h"
#include "sim/shape.h"

namespace rs::sim {
class SimS3 {
 public:
  SimS3(io::SimWorld* world, Job* job);  // Uploads the job's objects, and resolves its ends in S3.
  void run_in(io::ProcessId process);    // The tasks that start from now on belong to this process.
  JobConnectors* connectors() { return connectors_ ? &*connectors_ : nullptr; }  // Null unless the job uses S3.

  void crash(int64_t down_ns);
  void break_connection() { ++(random_.coin() ? server_.lost_requests : server_.lost_responses); }
  bool replace_input();  // Overwrites an object with other text of the same length. False if there is none.

 private:
  void bind_source();
  void bind_sink(SinkSpecPhysical* sink);
  void show_outputs();

  io::SimWorld& world_;
  Job& job_;
  io::SimRandom random_;
  bool is_used_ = false;
  s3::FakeServer server_;
  std::unique_ptr<io::CallThreads> threads_;
  std::optional<JobConnectors> connectors_;
};
}  // namespace rs::sim
