// The tasks of a job in this process, for an observer on the control thread. Pointers are valid only during the call
// that passes them.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "embedded/output_buffer.h"
#include "engine/graph.h"
#include "engine/metrics.h"
#include "plan/job.h"

namespace rs {
struct RunView {
  struct Segment {  // The tasks between two programs that run as one process each (plan/plan.h).
    const Graph* graph = nullptr;
    std::vector<const TaskCounters*> counters = {};  // By TaskId.
    const std::set<TaskId>* finished = nullptr;
    std::string program = {};  // The stage that reads what its sink writes. Empty in the last segment.
    std::map<TaskId, std::string> outages = {};  // Why each of these tasks waits for a server.
  };
  std::vector<Segment> segments = {};
  const JobSpec* job = nullptr;                     // With what has been recognized of its tables.
  uint64_t input_bytes = 0;                         // Zero if it is not known.
  std::shared_ptr<const OutputBuffer> output = {};  // The observer may keep it after the job has ended.
  bool is_last = false;                             // The job is ending.
  uint64_t start_number = 0;  // It changes when the job has started again, perhaps with another plan.
};
}  // namespace rs
