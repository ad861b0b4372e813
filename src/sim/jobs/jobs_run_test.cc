// Jobs on whole nodes: the same seed twice is the same run, and a fault that is asked for happens.
#include "sim/jobs/jobs_run.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "sim/jobs/job_faults.h"

namespace rs::sim {
namespace {
Weather small_weather(const std::string& more) {
  return parse_jobs_workload("small", "knob jobs = 1\nknob weather_s = 3\nknob seconds = 3\nknob lines = 100\n" + more)
      .value();
}

TEST(JobsRun, TheSameSeedIsTheSameRun) {
  const Weather workload = small_weather("fault kill = 2\nfault crash = 1\nfault replace = 1\n");
  EXPECT_EQ(run_jobs(workload, 7).trace_hash, run_jobs(workload, 7).trace_hash);
  EXPECT_NE(run_jobs(workload, 7).trace_hash, run_jobs(workload, 8).trace_hash);
}

TEST(JobsRun, EachFaultHappensAndTheJobEnds) {
  for (const std::string& name : small_weather("").table->faults) {
    uint64_t happened = 0;
    for (uint64_t seed = 1; seed <= 5 && happened == 0; ++seed) {
      Outcome outcome = run_jobs(small_weather(absl::StrCat("fault ", name, " = 2\n")), seed);
      EXPECT_TRUE(outcome.finished) << name << ", seed " << seed << ": " << outcome.breach->detail;
      happened = outcome.counts["fault " + name];
    }
    EXPECT_GT(happened, 0u) << name;
  }
}

// Runs seeds from *seed on until one has counted `what`, and stays at that one.
void expect_survived(const Weather& workload, const std::string& what, uint64_t* seed) {
  for (const uint64_t end = *seed + 40; *seed < end; ++*seed) {
    Outcome outcome = run_jobs(workload, *seed);
    ASSERT_TRUE(outcome.finished) << what << ", seed " << *seed << ": " << outcome.breach->detail;
    if (outcome.counts[what] > 0) return;
  }
  ADD_FAILURE() << "never happened: " << what;
}

TEST(JobsRun, EachFaultHitsEachStepOfAChange) {
  uint64_t seed = 1;
  for (size_t step = 0; step < kChangeSteps.size(); ++step)
    for (size_t fault = 0; fault < kChangeFaults.size(); ++fault)
      expect_survived(small_weather(absl::StrCat("fault in_change = 2\nknob change_step = ", step,
                                                 "\nknob change_fault = ", fault, "\n")),
                      absl::StrCat("fault ", kChangeFaults[fault], " at ", kChangeSteps[step]), &seed);
}

TEST(JobsRun, TheLeaderDiesAndPausesAtEachStepOfAJob) {
  uint64_t seed = 1;
  for (size_t step = 0; step < kJobSteps.size(); ++step)
    for (const char* what : {"dies", "pauses"})
      expect_survived(small_weather(absl::StrCat("fault leader_at_step = 1\nknob job_step = ", step, "\n")),
                      absl::StrCat("fault leader ", what, " at ", kJobSteps[step]), &seed);
}

TEST(JobsRun, RetentionOvertakesSomeJobsThatNeverEnd) {
  uint64_t seed = 1;
  expect_survived(small_weather("knob live = 100\nfault hang = 3\n"), "jobs that retention overtook", &seed);
}

TEST(JobsRun, AWindowedJobThatIsDrainedEarlyHasTheResultOfWhatItRead) {
  uint64_t seed = 1;
  expect_survived(small_weather("knob timed = 1\nfault drain = 2\n"), "jobs that were drained early", &seed);
}

TEST(JobsRun, StormsMeetOtherChangesSeveralSourcesAndTheEndOfTheInput) {
  const Weather storms =
      parse_jobs_workload("storms",
                          "fault storm = 3\nknob jobs = 1\nknob seconds = 0\nknob epoch_bytes = 60\nknob lines = 300\n")
          .value();
  uint64_t seed = 1;
  for (const char* what :
       {"changes asked for during a change", "changes with several sources", "inputs that ended during a change"})
    expect_survived(storms, what, &seed);
}
}  // namespace
}  // namespace rs::sim
