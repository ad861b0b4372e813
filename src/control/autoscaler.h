// Watches the load of jobs that scale by themselves, while its node leads, and says when a stage should get another
// number of tasks. It remembers only since when a load asks for that: a new leader begins anew.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control/known_jobs.h"
#include "control/leader.h"

namespace rs {
struct ScaleOrder {
  struct Stage {
    uint32_t stage = 0, before = 1, tasks = 1;
    std::string why;
  };
  std::string job;
  std::vector<Stage> stages;
  bool dry_run = false;  // it is to be logged, not done
};

class Autoscaler {
 public:
  std::vector<ScaleOrder> step(const KnownJobs& jobs, const Leader& leader, int64_t now_ns);

 private:
  struct Demand {  // of the load of a stage, without a break
    bool more = false;
    int64_t since_ns = 0;
    uint32_t told = 0;  // the size that a dry run has told
  };
  struct Shrinking {
    int64_t last_ns = 0;
    uint32_t undone = 0;  // how often the stage had to grow again soon
  };
  // The input rate of one process. A program gets a whole batch at once, and then nothing while it works on it.
  struct Intake {
    Incarnation incarnation;
    Leader::Pace::Sums seen;  // The latest report that was considered.
    int64_t since_ns = 0;     // The last report at which the process had new input or time to spare.
    double rate = 0;
    bool in_batches = false;  // `rate` covers more than the last second.
    void observe(const Leader::Pace& pace);
  };
  struct Measured;
  struct Job {
    uint32_t layout = 0;
    int64_t hold_ns = 0;  // it keeps its layout until then
    std::map<uint32_t, Demand> demands;
    std::map<uint32_t, Shrinking> shrinking;
    std::vector<Intake> intakes;  // By process.
  };
  static std::map<uint32_t, Measured> measure(const JobRecord& record, const Leader& leader, Job* job);
  static double wanted(const Scaling& scaling, const std::map<uint32_t, Measured>& stages, uint32_t number);
  static int64_t patience_ns(const StageSize& size, bool more, const Shrinking& shrinking);
  ScaleOrder look(const JobRecord& record, const Leader& leader, int64_t now_ns);

  std::map<std::string, Job> jobs_;
};
}  // namespace rs
