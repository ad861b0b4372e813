// The check of a versioned job accepts every right output and rejects each kind of wrong one.
#include "sim/jobs/versioned_job.h"

#include <gtest/gtest.h>

#include "engine/errors/quarantine_row.h"

namespace rs::sim {
namespace {
using Coverage = VersionedResult::Coverage;
using Fold = VersionedJob::Fold;

// Version 1 keeps the second line, and version 2 drops it.
VersionedJob job_with(Fold fold) {
  return {.lines = {"a 1 a:V", "skip 2 skip2:V", "a 3 a:V"},
          .versions = {{.program_tasks = 1}, {.filters = true, .program_tasks = 1}},
          .fold = fold};
}

bool accepts(Fold fold, const VersionedResult& result) { return wrong_result(job_with(fold), result).empty(); }

TEST(VersionedJob, TheBoundaryMayBeAnywhere) {
  for (const char* output :
       {"a 1 a:v2t2\na 3 a:v2t2\n", "a 3 a:v2t2\na 1 a:v1t1\n", "a 1 a:v1t1\nskip 2 skip2:v1t1\na 3 a:v2t2\n",
        "a 1 a:v1t1\nskip 2 skip2:v1t1\na 3 a:v1t1\n"})
    EXPECT_TRUE(accepts(Fold::kNone, {.output = output})) << output;
}

TEST(VersionedJob, LostRepeatedAndMixedLinesAreWrong) {
  for (const char* output : {"a 1 a:v1t1\n", "a 1 a:v1t1\na 1 a:v2t2\na 3 a:v2t2\n", "a 1 a:v1t2\na 3 a:v2t2\n",
                             "a 1 a:v2t2\na 3 a:v1t1\n", "a 1 a:v1t1\na 3 a:v1t1\n"})
    EXPECT_FALSE(accepts(Fold::kNone, {.output = output})) << output;
}

TEST(VersionedJob, AnUpdateThatWasLostIsWrong) {
  EXPECT_FALSE(accepts(Fold::kNone, {.output = "a 1 a:v1t1\nskip 2 skip2:v1t1\na 3 a:v1t1\n", .last_version = 2}));
}

TEST(VersionedJob, ADrainedJobHasNoGapAndAStoppedOneNoDuplicate) {
  EXPECT_TRUE(accepts(Fold::kNone, {.output = "a 1 a:v1t1\n", .coverage = Coverage::kPrefix}));
  EXPECT_FALSE(accepts(Fold::kNone, {.output = "a 3 a:v1t1\n", .coverage = Coverage::kPrefix}));
  EXPECT_TRUE(accepts(Fold::kNone, {.output = "a 3 a:v1t1\n", .coverage = Coverage::kSome}));
  EXPECT_FALSE(accepts(Fold::kNone, {.output = "a 3 a:v1t1\na 3 a:v1t1\n", .coverage = Coverage::kSome}));
}

TEST(VersionedJob, CountsOfEarlierVersionsAreKept) {
  EXPECT_TRUE(accepts(Fold::kCount, {.output = "a:v1t1\t1\na:v2t2\t1\n"}));
  EXPECT_FALSE(accepts(Fold::kCount, {.output = "a:v2t2\t1\n"}));
  EXPECT_FALSE(accepts(Fold::kCount, {.output = "a:v1t1\t1\na:v2t2\t2\n"}));
}

TEST(VersionedJob, AnOperatorKeepsItsStateAndItsTimers) {
  const std::string lines = "a 1 a:v1t1 #1\na 3 a:v2t2 #2\n";
  EXPECT_TRUE(accepts(Fold::kOperator, {.output = lines + "timer a 2\nend a 2\n"}));
  EXPECT_FALSE(accepts(Fold::kOperator, {.output = "a 1 a:v1t1 #1\na 3 a:v2t2 #1\ntimer a 2\nend a 2\n"}));
  for (const char* rest :
       {"end a 2\n", "timer a 2\n", "timer a 2\ntimer a 0\nend a 2\n", "timer a 2\nend a 2\nend a 2\n"})
    EXPECT_FALSE(accepts(Fold::kOperator, {.output = lines + rest})) << rest;
}

TEST(VersionedJob, OnlyBadLinesAreQuarantinedAndOnlyOnce) {
  VersionedJob job = job_with(Fold::kNone);
  job.lines = {"bad 1 bad1:V", "a 2 a:V"};
  const auto row = [](const char* line) {
    return quarantine_text({.place = "in", .code = 3107, .stage = 2, .reason = "exit 1", .line = line});
  };
  const std::string bad = row("bad 1 bad1:v1"), good = "a 2 a:v1t1\n";
  EXPECT_EQ(wrong_result(job, {.output = good, .quarantine = bad}), "");
  EXPECT_NE(wrong_result(job, {.output = good, .quarantine = bad + bad}), "");
  EXPECT_NE(wrong_result(job, {.output = good + "bad 1 bad1:v1t1\n", .quarantine = bad}), "");
  EXPECT_NE(wrong_result(job, {.quarantine = bad + row("a 2 a:v1")}), "");
}
}  // namespace
}  // namespace rs::sim
