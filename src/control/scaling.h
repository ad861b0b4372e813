// How many tasks a stage should have for its load (docs/internals/design/cluster.md#autoscaling). Pure and without
// memory: whoever asks watches how long the answer stays the same (autoscaler.h).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace rs {
// What a job said at submission about the sizes of its stages; a part of its record.
struct Scaling {
  enum class Policy : uint8_t {
    kMarks,  // a task takes in between `low` and `high` tuples/s
    kBusy,   // a task works most of the time, and could do more
  };
  struct Range {
    uint32_t stage = 0;  // as `rainstorm tasks` numbers it
    uint32_t least = 1, most = 1;
    bool operator==(const Range&) const = default;
  };
  Policy policy = Policy::kBusy;
  uint64_t low = 0, high = 0;
  double rate = 0;       // tuples/s that the job reads if it keeps up; 0: as many as it can
  bool dry_run = false;  // only the log says what would change
  std::vector<Range> ranges;
  bool operator==(const Scaling&) const = default;
};

bool is_sound(const Scaling& scaling);  // else choose_size must not see it

struct StageLoad {  // over the last second or so
  uint32_t tasks = 1;
  double tuples_per_second = 0;  // that the average task takes in
  double busy = 0;               // share of the time in which the average task works
  double wanted = 1;             // how many times as much would come in if the job kept up
};

constexpr int64_t kShortPatienceNs = 2'000'000'000;  // one report may be of a moment alone

struct StageSize {
  uint32_t tasks = 1;
  std::string why;          // for people
  int64_t patience_ns = 0;  // so long the load has to ask for it
};

// nullopt: the stage stays as it is.
std::optional<StageSize> choose_size(const Scaling& scaling, const Scaling::Range& range, const StageLoad& load);
}  // namespace rs
