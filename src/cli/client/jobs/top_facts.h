// How busy the jobs of a cluster are, stage by stage. It comes from the answers that `rainstorm jobs` and `tasks` show
// too, so all three agree. Pure.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/fields.h"

namespace rs {
struct TopLoad {                 // of one task, or of several
  double in = 0, out = 0;        // tuples/s, their sum
  double busy = 0, blocked = 0;  // shares of the time, of the average task
  uint64_t state_bytes = 0;
};

struct TopTask {
  uint64_t number = 0;
  std::string node, state;
  uint64_t pid = 0;
  TopLoad load;
};

struct TopStage {
  uint64_t number = 0;  // the sources are stage 0
  std::string operation;
  TopLoad load;
  bool bottleneck = false;  // The rest of the job waits for it.
  std::vector<TopTask> tasks;
};

struct TopJob {
  std::string id, text, state, reason;
  bool ended = false;
  uint64_t lag_bytes = 0;  // of its input, that the sources have not read yet
  uint64_t restarts = 0;
  TopLoad load;  // in: of its sources; out: of its last stage
  std::vector<TopStage> stages;
  std::string name = {};
  Json event_time = Json::object();  // The fields of the job that describe it, if it has any.
  std::vector<std::string> event_time_lines = {};
  std::string bottleneck = {};  // The sentence of its diagnosis, if that names a bottleneck.
};

std::vector<TopJob> top_jobs(const Json& jobs, const Json& tasks);  // the whole answers, in their order

// Names the stage that limits the job, as `rainstorm why` does. Empty if no stage does.
std::string bottleneck_text(const TopJob& job);

Json top_json(const TopJob& job);
}  // namespace rs
