// Runs as a whole: the same seed twice is the same run, a fault that is asked for happens, a broken rule is seen.
#include "sim/run.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/variants.h"

namespace rs::sim {
namespace {
Workload chain(const std::string& more) {
  return *parse_workload("chain",
                         "stage s = source identity x2\nstage t = lines grep\nstage f = fold count x2\n"
                         "stage k = sink final\nedge = s t\nedge = t f\nedge = f k\nknob bytes = 300 600\n" +
                             more);
}

uint64_t happened(const Workload& workload, const std::string& what) {
  uint64_t n = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Outcome outcome = run_seed(workload, seed);
    EXPECT_FALSE(outcome.breach) << "seed " << seed << ": " << outcome.breach->detail;
    n += outcome.counts[what];
  }
  return n;
}

TEST(Run, TheSameSeedIsTheSameRun) {
  Workload workload = chain("fault task_crash = 3\nfault break = 3\nfault power_loss = 1\n");
  EXPECT_EQ(run_seed(workload, 7).trace_hash, run_seed(workload, 7).trace_hash);
  EXPECT_NE(run_seed(workload, 7).trace_hash, run_seed(workload, 8).trace_hash);
}

TEST(Run, WithoutFaultsAJobFinishes) {
  Outcome outcome = run_seed(chain(""), 1);
  EXPECT_TRUE(outcome.finished);
  EXPECT_FALSE(outcome.breach);
}

TEST(Run, FaultsHappen) {
  EXPECT_GT(happened(chain("fault task_crash = 3\n"), "task deaths"), 0u);
  EXPECT_GT(happened(chain("fault zombie = 3\n"), "zombies"), 0u);
  EXPECT_GT(happened(chain("fault process_crash = 2\n"), "fault process_crash"), 0u);
  EXPECT_GT(happened(chain("fault crash_in_disk = 3\n"), "crashes inside a disk operation"), 0u);
  EXPECT_GT(happened(chain("fault power_loss = 3\n"), "pages lost"), 0u);
  EXPECT_GT(happened(chain("fault sync_error = 3\n"), "sync errors"), 0u);
  EXPECT_GT(happened(chain("fault full_disk = 3\n"), "writes without room"), 0u);
  EXPECT_GT(happened(chain("fault flip = 2\n"), "bits flipped"), 0u);
  EXPECT_GT(happened(chain("fault read_error = 3\n"), "read errors"), 0u);
  EXPECT_GT(happened(chain("fault drain = 3\n"), "drained"), 0u);
  EXPECT_GT(happened(chain("fault break = 9\n"), "messages lost"), 0u);
  EXPECT_GT(happened(chain("fault ack_late = 1\n"), "acks repeated"), 0u);
}

Workload straight(const std::string& sink, const std::string& more) {
  return *parse_workload("straight", absl::StrCat("stage s = source identity\nstage k = sink ", sink,
                                                  "\nedge = s k\nknob bytes = 300 600\n", more));
}

TEST(Run, ATailGrowsUntilAllOfItIsThere) {
  const Workload tail = straight("append", "input = tail\nfault grow = 2 5\n");
  EXPECT_GT(happened(tail, "fault grow"), 0u);
  EXPECT_EQ(happened(tail, "drained"), 20u) << "it has no end of its own";
}

TEST(Run, AnotherStreamStopsTheJobOrIsAllOfIt) {
  const Workload stream = straight("append", "input = stream\nfault input = 1\n");
  size_t stopped = 0, finished = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    const Outcome outcome = run_seed(stream, seed);
    EXPECT_FALSE(outcome.breach) << "seed " << seed << ": " << outcome.breach->detail;
    stopped += !outcome.stopped.empty();
    finished += outcome.finished;
  }
  EXPECT_GT(stopped, 0u);
  EXPECT_GT(finished, 0u);
}

TEST(Run, WithoutAStateEachStartBeginsAnew) {
  EXPECT_GT(happened(straight("temporary", "fault process_crash = 2\n"), "fault process_crash"), 0u);
  EXPECT_GT(happened(straight("stream", "fault process_crash = 2\n"), "fault process_crash"), 0u);
}

// With this seed, a zombie of g keeps dialling a source that is dead, while a sink waits for its server.
TEST(Run, AZombiePausesBetweenItsDials) {
  const Workload workload = *parse_workload("kafka_sink", R"(
stage s = source identity x2
stage f = fold changes
stage k = sink kafka
stage g = lines grep
stage l = sink kafka
edge = s f
edge = f k
edge = s g
edge = g l
knob epoch_bytes = 8 60
knob window_epochs = 1 4
knob horizon_ms = 20 200
fault task_crash = 0 6
fault zombie = 0 8
fault process_crash = 0 2
fault power_loss = 0 1
fault break = 0 3
fault pause = 0 3
fault server_crash = 0 2
fault server_break = 0 6
)");
  Outcome outcome = run_seed(workload, 2860);
  EXPECT_TRUE(outcome.finished);
  EXPECT_GT(outcome.counts["zombies"], 0u);
  EXPECT_LT(outcome.counts["dials in vain"], 1'000u);
}

// The restored state had the timer of an event that had been released, so the join kept old versions.
TEST(Run, ARestartedTemporalJoinStillExpiresVersions) {
  const Outcome outcome = run_seed(*parse_workload("versions", R"(
query = left_asof left_before
input = logs
knob files = 1
knob rows = 10 40
knob horizon_ms = 50 300
fault grow = 5 30
fault task_crash = 0 6
fault zombie = 0 1
fault process_crash = 0 3
fault crash_in_disk = 0 1
fault power_loss = 0 1
fault break = 0 3
fault pause = 0 2
fault drain = 0 1
fault rescale = 0 2
)"),
                                   437);
  EXPECT_FALSE(outcome.breach) << outcome.breach->detail;
}

TEST(Run, ABrokenRuleIsSeen) {
  Workload workload = chain("fault process_crash = 2\nfault task_crash = 3\n");
  broken_variant = Variant::kTrimBeforeAck;
  bool seen = false;
  for (uint64_t seed = 1; seed <= 300 && !seen; ++seed) seen = run_seed(workload, seed).breach.has_value();
  broken_variant = Variant::kNone;
  EXPECT_TRUE(seen);
}
}  // namespace
}  // namespace rs::sim
