#include "sim/jobs/workload.h"

namespace rs::sim {
namespace {
const WeatherTable& table() {
  static const WeatherTable kTable = {
      {
          {"nodes", {3, 4}},
          {"jobs", {1, 3}},
          {"inputs", {1, 2}},
          {"lines", {100, 1000}},  // of an input
          {"seconds", {0, 6}},     // that a job lasts at least; 0: it has no rate
          {"epoch_bytes", {300, 4000}},
          {"window_epochs", {2, 8}},
          {"classic", {30, 30}},   // percent of the jobs
          {"programs", {10, 10}},  // percent of the stages
          {"mark", {0, 0}},  // tuples/s for each task, above which a classic job gets more of them; 0: it does not
          {"change_step", {0, 5}},   // of the fault in_change: a ChangeStep
          {"change_fault", {0, 6}},  // and a ChangeFault
          {"weather_s", {4, 8}},
          {"signal_ms", {1, 20}},  // until a SIGKILL takes effect, at most
          {"breaks", {0, 3}},      // of 1,000 pieces of a stream
          {"delay_us", {100, 3000}},
          {"meta_late", {0, 5}},  // percent that arrive long after their time
      },
      {"kill",  "kill_some", "kill_all",    "kill_speaking", "kill_hearing", "kill_finished", "fail",
       "hang",  "replace",   "lag",         "meta_down",     "compact",      "slow_disk",     "late_signals",
       "stop",  "drain",     "rescale",     "cut_off",       "estrange",     "crash",         "crash_leader",
       "split", "storm",     "in_recovery", "in_change"}};
  return kTable;
}
}  // namespace

StatusOr<Weather> parse_jobs_workload(const std::string& name, std::string_view text) {
  return parse_weather(&table(), name, text);
}
}  // namespace rs::sim
