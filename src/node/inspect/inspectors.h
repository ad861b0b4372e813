// Runs `rainstorm inspector` for each inspection, and limits the number, memory and time of these processes. Belongs
// to the node's loop, and must outlive its inspections.
#pragma once
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "api/inspection_service.h"
#include "control/known_jobs.h"
#include "io/child.h"
#include "io/clock.h"

namespace rs {
class Inspectors final : public InspectionService {
 public:
  static constexpr size_t kMaxRunning = 8;  // Of each: followed taps, and all other kinds together.
  static constexpr size_t kMaxPreviews = 2;
  static constexpr int64_t kMaxSeconds = 60;  // A followed tap has no limit, nor has a change that waits for a fill.
  static constexpr uint64_t kMaxMemoryBytes = uint64_t{512} << 20;

  struct Options {
    std::string own_path;  // Of this executable.
    std::string cluster, node, key_file;
  };
  Inspectors(Options options, const KnownJobs* jobs, io::Children* children, io::Clock* clock);

  StatusOr<std::unique_ptr<Inspection>> begin(const InspectionOrder& order) override;
  // The output of a child does not wake the loop. This is when it should be read again, or kNever.
  int64_t next_poll_ns() const;

 private:
  class Process;
  Status check_room(InspectionOrder::Kind kind) const;

  const Options options_;
  const KnownJobs& jobs_;
  io::Children& children_;
  io::Clock& clock_;
  std::multiset<InspectionOrder::Kind> running_;
};
}  // namespace rs
