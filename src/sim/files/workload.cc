#include "sim/files/workload.h"

namespace rs::sim {
namespace {
const WeatherTable& file_weather_table() {
  static const WeatherTable kTable = {
      {
          {"nodes", {3, 6}},
          {"copies", {3, 3}},
          {"files", {1, 4}},
          {"clients", {1, 4}},
          {"window", {1, 16}},        // appends of a client under way
          {"most_bytes", {1, 2000}},  // of an append
          {"pause_ms", {2, 100}},     // between two operations of a client, at most
          {"weather_s", {4, 12}},
          {"hint_ms", {100, 2500}},  // until the others hear who lives, at most
          {"breaks", {0, 3}},        // of 1,000 pieces of a stream
          {"delay_us", {100, 3000}},
          {"meta_lost", {0, 5}},  // percent of questions to the meta store, and of answers, that
                                  // are lost
          {"meta_late", {0, 5}},  // percent that arrive long after their time
          {"read", {5, 30}},      // percent of the operations
          {"remove", {0, 2}},
          {"reopen", {0, 4}},   // a writer's next epoch takes over
          {"near", {0, 50}},    // percent of the reads: at any member, with a token
          {"staged", {0, 30}},  // percent of the appends, and of the new files
          {"drift", {0, 3}},    // percent by which clocks go wrong
          {"segment_kb", {16, 256}},
          {"copy_kb", {50, 100'000}},  // a second, to learners
      },
      {"crash",      "crash_at",      "crash_all",  "power_loss",  "pause",       "split",         "one_way",
       "cut_meta",   "meta_down",     "compact",    "slow_disk",   "rumour",      "join",          "clock",
       "sync_error", "new_disk",      "flip",       "flip_live",   "flip_both",   "torn",          "truncate",
       "die_synced", "die_committed", "die_two",    "die_staging", "die_copying", "power_copying", "learner_disk",
       "full_disk",  "flip_many",     "meta_other", "meta_empty",  "meta_gone",   "meta_restored"}};
  return kTable;
}
}  // namespace

StatusOr<FilesWorkload> parse_files_workload(const std::string& name, std::string_view text) {
  return parse_weather(&file_weather_table(), name, text);
}
}  // namespace rs::sim
