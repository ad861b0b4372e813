#include "control/job_claim.h"

#include <gtest/gtest.h>

#include "base/broken.h"
#include "base/check.h"
#include "control/job_life.h"
#include "meta/table.h"

namespace rs {
namespace {
class JobClaimTest : public testing::Test {
 protected:
  static JobRecord record(const std::string& id) {
    JobRecord made{.id = id};
    assign_processes(&made, 1, {{1, 1}}, {});
    return made;
  }
  bool commit(const io::MetaTransaction& transaction) {
    const bool committed = table_.transact(transaction).ok();
    jobs_.take(io::MetaSnapshot{std::string(kJobKeys), table_.revision(), table_.below(kJobKeys)});
    return committed;
  }
  JobClaim claim(const std::string& name, const std::string& request = "") { return {jobs_, name, request}; }
  void start_and_stop_nightly() {
    RS_CHECK(commit(claim("nightly").start(record("j1"))), "the name was free");
    JobRecord stopped = record("j1");
    RS_CHECK(stop_job(&stopped, false, 1), "the job was running");
    keep_state(record("j1"), false, &stopped);
    RS_CHECK(commit(swap_record(stopped, jobs_.find("j1")->revision)), "nobody else writes the record");
  }

  io::MetaTable table_;
  KnownJobs jobs_;
};

TEST_F(JobClaimTest, OfTwoClaimsToANameOrARequestIdOneStartsAJob) {
  const JobClaim first = claim("nightly", "a"), same_name = claim("nightly", "b"), same_request = claim("", "a");
  const JobClaim other = claim("weekly", "c");
  EXPECT_TRUE(commit(first.start(record("j1"))));
  EXPECT_FALSE(commit(same_name.start(record("j2"))));
  EXPECT_FALSE(commit(same_request.start(record("j3"))));
  EXPECT_TRUE(commit(other.start(record("j4"))));
  EXPECT_EQ(jobs_.resolve("nightly"), jobs_.find("j1"));
  EXPECT_EQ(jobs_.all().size(), 2U);
}

TEST_F(JobClaimTest, TheVariantWithoutComparisonsStartsBoth) {
  const ScopedVariant broken(Variant::kStartsUnclaimed);
  const JobClaim first = claim("nightly"), second = claim("nightly");
  EXPECT_TRUE(commit(first.start(record("j1"))));
  EXPECT_TRUE(commit(second.start(record("j2"))));
}

TEST_F(JobClaimTest, AReplacedJobBecomesFinalAndLosesItsName) {
  start_and_stop_nightly();
  EXPECT_TRUE(commit(claim("nightly").start(record("j2"))));
  EXPECT_FALSE(is_resumable(jobs_.find("j1")->record));
  EXPECT_EQ(jobs_.names(), (std::map<std::string, std::string>{{"j2", "nightly"}}));
}

TEST_F(JobClaimTest, AJobThatWasResumedMeanwhileIsNotReplaced) {
  start_and_stop_nightly();
  const JobClaim late = claim("nightly");
  JobRecord resumed = jobs_.find("j1")->record;
  resume_job(&resumed, std::nullopt, {{1, 1}}, {});
  ASSERT_TRUE(commit(swap_record(resumed, jobs_.find("j1")->revision)));
  EXPECT_FALSE(commit(late.prepare()));
  EXPECT_FALSE(commit(late.start(record("j2"))));
}

TEST_F(JobClaimTest, WhoeverPreparedLastMayStart) {
  start_and_stop_nightly();
  std::vector<JobClaim> claims;
  for (int i = 0; i < 2; ++i) {
    claims.push_back(claim("nightly"));
    ASSERT_TRUE(commit(claims.back().prepare()));
    claims.back().prepared(table_.revision());
    EXPECT_FALSE(is_resumable(jobs_.find("j1")->record)) << "its output is about to be deleted";
  }
  EXPECT_FALSE(commit(claims[0].start(record("j2"))));
  EXPECT_TRUE(commit(claims[1].start(record("j3"))));
}

TEST_F(JobClaimTest, AliasesGoAfterTheirRecord) {
  ASSERT_TRUE(commit(claim("nightly", "a").start(record("j1"))));
  EXPECT_TRUE(remove_stale_aliases(jobs_).empty());
  ASSERT_TRUE(commit({{}, {{job_key("j1"), std::nullopt, {}}}}));
  const std::vector<io::MetaTransaction> removals = remove_stale_aliases(jobs_);
  ASSERT_TRUE(commit(claim("nightly").start(record("j2"))));
  for (const io::MetaTransaction& removal : removals) commit(removal);
  EXPECT_EQ(jobs_.aliases().size(), 1U);
  EXPECT_EQ(jobs_.resolve("nightly"), jobs_.find("j2")) << "a name that was taken again stays";
}
}  // namespace
}  // namespace rs
