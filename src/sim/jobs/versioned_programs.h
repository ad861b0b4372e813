// The programs of a versioned job (versioned_job.h). The last argument of each is the content of the job's file
// `rules`: with kStrictRules, it fails on the lines that have kBadKey.
//
//   tag VERSION RULES   appends "tVERSION" to each line
//   tally RULES         an operator (docs/internals/formats/operator.md) that appends " #COUNT" to each line, by key.
//   Some time
//                       after a line, a timer writes "timer KEY N" for the N lines since the last one. Its last call
//                       writes "end KEY COUNT" for each key.
#pragma once
#include <cstdint>
#include <string_view>

#include "io/sim/world.h"

namespace rs::sim {
constexpr std::string_view kStrictRules = "strict", kLenientRules = "lenient";

// A service without which both programs fail.
struct Database {
  int64_t away_until_ns = 0;
  bool needed_at_start = false;  // Otherwise the programs need it only for a line.
};

void add_versioned_programs(io::SimWorld* world, const Database* database);  // The database is borrowed.
}  // namespace rs::sim
