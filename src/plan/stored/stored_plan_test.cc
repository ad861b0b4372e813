// Seeded random jobs with branches are written as text and as stored plans, and read back.
#include "plan/stored/stored_plan.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "plan/lowering/cluster_check.h"
#include "plan/plan.h"
#include "plan/stored/check_definition.h"
#include "plan/stored/definition.h"
#include "plan/stored/identity.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
// Each stage follows " | ". *names counts the names that were given to sinks and results.
std::string random_branches(std::mt19937* random, int depth, int* names) {
  std::string text;
  for (auto left = (*random)() % 4; left > 0; --left) {
    const std::string name = absl::StrCat("n", ++*names);
    const auto choice = (*random)() % (depth < 2 ? 7 : 3);
    const std::string inner = choice < 3 ? "" : random_branches(random, depth + 1, names);
    const std::string stages[] = {
        "where (a != 'x | (y')",
        "2x dedup a",
        "window 1m on t delay=1s | by a | stats t=max(t)",
        absl::StrCat("tee (identity", inner, " > json:hydfs:", name, ")"),
        absl::StrCat("union (hydfs:", name, " | parse json", inner, ")"),
        absl::StrCat("tee (> result:", name, ") | union (result:", name, inner, ")"),
        absl::StrCat("tee (> result:", name, ") | join (result:", name, inner, ") as ", name, " on a | select a, t")};
    absl::StrAppend(&text, " | ", stages[choice]);
  }
  return text;
}

JobSpec random_branching_job(uint32_t seed) {
  std::mt19937 random(seed);
  int names = 0;
  JobSpec job = parse_job("hydfs:in | parse json" + random_branches(&random, 0, &names) + " > hydfs:out").value();
  fix_parallelism(nullptr, 2, &job);
  return job;
}

std::string stored_bytes_of(JobSpec job) {
  job.describes_outputs = true;
  const std::vector<ResolvedInput> inputs(job.inputs(), {.files = {{.path = "in"}}});
  const StatusOr<JobPlan> plan = plan_job(job, inputs, {.cores = 2, .late_rows = "late", .cluster = OnCluster{"out"}});
  EXPECT_TRUE(plan.ok()) << one_line(job) << ": " << plan.status();
  return plan.ok() ? encode_plan({plan->segments[0], tappable_stages(job, *plan)}) : "";
}

TEST(StoredPlan, AJobKeepsItsIdentityAsALineAndAsAFile) {
  const auto identity_text = [](JobSpec job) {
    fix_parallelism(nullptr, 2, &job);
    return identity_of(job, "/").text();
  };
  for (uint32_t seed = 0; seed < 300; ++seed) {
    const JobSpec job = random_branching_job(seed);
    const JobIdentity identity = identity_of(job, "/");
    EXPECT_EQ(parse_identity(identity.text()).value(), identity) << identity.text();
    EXPECT_EQ(identity_text(parse_job(one_line(job)).value()), identity.text());
    EXPECT_EQ(identity_text(parse_job_file("job.yaml", job_file_text(job, {}).value()).job), identity.text());
  }
}

TEST(StoredPlan, APrintedJobIsTheOneThatItsTextGives) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    JobSpec job = parse_job(one_line(random_branching_job(seed))).value();
    for (size_t input = 0; input < job.inputs(); ++input) job.source_of(input).paths = {{"an upload"}};
    const JobSpec printed = as_printed(job);
    EXPECT_EQ(encode_definition(printed), encode_definition(parse_job(printed.text).value())) << printed.text;
    EXPECT_TRUE(check_definition(printed).ok()) << printed.text;
  }
}

// Whatever passes the check must be printed and bound without a crash.
TEST(StoredPlan, AChangedByteOfADefinitionIsRefusedOrPlanned) {
  size_t accepted = 0, refused = 0;
  for (uint32_t seed = 0; seed < 20'000; ++seed) {
    std::mt19937 random(seed);
    std::string bytes = encode_definition(random_branching_job(seed / 200));
    bytes[random() % bytes.size()] = static_cast<char>(random() % 4 > 0 ? random() % 5 : random());
    const StatusOr<JobSpec> job = decode_definition(bytes);
    if (!job.ok()) continue;
    const bool is_sound = check_definition(*job).ok();
    ++(is_sound ? accepted : refused);
    if (is_sound) check_cluster_job(as_printed(*job), false, false).IgnoreError();
  }
  EXPECT_GT(accepted, 100U);
  EXPECT_GT(refused, 100U);
}

TEST(StoredPlan, AChangedCharacterOfAJobIsAcceptedOrLocated) {
  for (uint32_t seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    std::string text = one_line(random_branching_job(seed / 10));
    text[random() % text.size()] = "()|> ':"[random() % 7];
    const Status status = parse_job(text).status();
    EXPECT_TRUE(status.ok() || report_of(status).row->exit_code == 2) << text;
  }
}

TEST(StoredPlan, IsReadBackAndSurvivesDamage) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    const std::string bytes = stored_bytes_of(random_branching_job(seed));
    ASSERT_EQ(encode_plan(decode_plan(bytes).value()), bytes) << seed;
    std::mt19937 random(seed);
    for (int attempt = 0; attempt < 20; ++attempt) {
      std::string damaged = bytes;
      damaged[random() % damaged.size()] = static_cast<char>(random());
      const Status status = decode_plan(damaged).status();
      EXPECT_TRUE(status.ok() || error_id(status) == ErrorId::kStateDamaged ||
                  error_id(status) == ErrorId::kJournalFormat)
          << status;
    }
  }
}

TEST(StoredPlan, AnUnknownFieldAsksForTheNewerVersion) {
  const std::string bytes = stored_bytes_of(random_branching_job(1));
  const std::string unknown_field = "\xf8\x07\x01", policy_field = "\x32\x03";  // Field 127 has the value 1.
  for (const std::string& more : {unknown_field, policy_field + unknown_field})
    EXPECT_EQ(error_id(decode_plan(bytes + more).status()), ErrorId::kJournalFormat);
}

TEST(StoredPlan, AStateRunsItsStoredTasksWithTheLimitsOfThisStart) {
  const auto graph_of = [](const std::string& text, uint64_t max_line_bytes) {
    const PlanOptions options{.state = true, .max_line_bytes = max_line_bytes};
    return plan_job(parse_job(text).value(), {{.files = {{.path = "/in"}}}}, options).value().segments.at(0);
  };
  const Graph stored = graph_of("file:in | 3x count > file:out", 1000);
  Graph later = graph_of("file:in | grep x | 1x count > file:out", 2000);
  use_stored_tasks(decode_plan(encode_plan({stored})).value().graph, &later);
  EXPECT_EQ(later.tasks.size(), stored.tasks.size());
  EXPECT_TRUE(later.tasks[0].chain.empty());
  EXPECT_EQ(later.max_line_bytes, 2000U);
}
}  // namespace
}  // namespace rs
