// Runs the local Parquet sinks of a simulated job with an encoder that copies its input. The files that a reader has
// seen in a directory are shown, in order, as one file of the simulated disk.
#pragma once
#include <map>
#include <string>

#include "io/sim/world.h"
#include "sim/invariants.h"
#include "sim/shape.h"

namespace rs::sim {
void plan_parquet_sink(bool is_directory, io::SimRandom* random, SinkSpecPhysical* sink);
// Once the job has its channels and outputs: the senders of a directory put the partition before each line.
void connect_parquet_sinks(Job* job);

class SimParquet {
 public:
  SimParquet(const Job& job, io::SimDisk* disk, Verdict* verdict);  // Installs the encoder until it is destroyed.
  ~SimParquet();
  void look();      // After every event.
  void finished();  // After the power loss that follows FINISHED.

 private:
  struct Reader {
    std::string directory, shown_as;
    std::map<std::string, std::string> seen = {};  // The content of each file, by its path.
  };
  void look_at(Reader* reader);

  io::SimDisk& disk_;
  Verdict& verdict_;
  std::vector<Reader> readers_;
  bool is_used_ = false;
};
}  // namespace rs::sim
