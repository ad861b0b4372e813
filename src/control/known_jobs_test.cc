#include "control/known_jobs.h"

#include <gtest/gtest.h>

#include "control/placement.h"

namespace rs {
namespace {
const Uuid kNode = {1, 1};

class KnownJobsTest : public testing::Test {
 protected:
  KnownJobsTest() { assign_processes(&record_, 2, {kNode}, {}); }
  io::MetaEntry entry(uint64_t revision) const {
    return {job_key("j1"), encode_record(record_), io::Revision(revision)};
  }
  void snapshot(uint64_t at, std::vector<io::MetaEntry> entries) {
    jobs_.take(io::MetaSnapshot{std::string(kJobKeys), io::Revision(at), std::move(entries)});
  }
  void change(uint64_t at) { jobs_.take(io::MetaChange{std::string(kJobKeys), io::Revision(at), {entry(at)}, {}}); }
  bool update(uint64_t revision, std::vector<std::string> endpoints) {
    return jobs_.take(JobUpdate{{}, encode_record(record_), io::Revision(revision), std::move(endpoints)});
  }
  void replace(size_t process) { record_.processes[process].incarnation = Incarnation(++record_.minted); }
  const KnownJob& job() const { return *jobs_.find("j1"); }

  JobRecord record_{.id = "j1"};
  KnownJobs jobs_;
};

TEST_F(KnownJobsTest, TheNewerRecordCountsWhicheverWayItCame) {
  const JobRecord first = record_;
  replace(0);
  const JobRecord second = record_;
  snapshot(1, {});
  EXPECT_TRUE(update(5, {"", ""}));
  EXPECT_EQ(job().record, second) << "from the leader";
  record_ = first;
  change(3);
  EXPECT_TRUE(update(4, {"", ""}));
  EXPECT_EQ(job().record, second);
  change(6);
  EXPECT_EQ(job().record, first) << "from the meta store";
}

TEST_F(KnownJobsTest, DashboardsAreRemovedAfterTheRecordOfTheirJob) {
  const std::string key = dashboard_key("j1", "a/b");
  snapshot(3, {entry(1), {key, "{}", io::Revision(2)}});
  EXPECT_EQ(jobs_.dashboards("j1"), (std::map<std::string, std::string>{{"a/b", "{}"}}));
  EXPECT_TRUE(jobs_.dashboards("j").empty());
  EXPECT_TRUE(jobs_.remove_stale_dashboards().empty());
  jobs_.take(io::MetaChange{std::string(kJobKeys), io::Revision(4), {}, {job_key("j1")}});
  const std::vector<io::MetaTransaction> removals = jobs_.remove_stale_dashboards();
  ASSERT_EQ(removals.size(), 1u);
  EXPECT_EQ(removals[0].compares.at(0).key, job_key("j1"));
  EXPECT_EQ(removals[0].writes.at(0).key, key);
  EXPECT_FALSE(removals[0].writes[0].value);
  jobs_.take(io::MetaChange{std::string(kJobKeys), io::Revision(5), {}, {key}});
  EXPECT_TRUE(jobs_.remove_stale_dashboards().empty());
}

TEST_F(KnownJobsTest, AnEndpointBelongsToAnIncarnation) {
  snapshot(1, {entry(1)});
  EXPECT_TRUE(update(1, {"a", ""}));
  EXPECT_TRUE(update(1, {"", "b"}));
  EXPECT_EQ(job().endpoints, (std::vector<std::string>{"a", "b"}));
  replace(0);
  change(2);
  EXPECT_EQ(job().endpoints, (std::vector<std::string>{"", "b"}));
  EXPECT_TRUE(update(1, {"a", ""})) << "late";
  EXPECT_EQ(job().endpoints, (std::vector<std::string>{"", "b"}));
}

TEST_F(KnownJobsTest, ARemovedJobDoesNotComeBackByALateWord) {
  snapshot(1, {entry(1)});
  jobs_.take(io::MetaChange{std::string(kJobKeys), io::Revision(2), {}, {job_key("j1")}});
  EXPECT_TRUE(update(1, {"", ""}));
  EXPECT_EQ(jobs_.find("j1"), nullptr);
  snapshot(3, {entry(3)});
  snapshot(4, {});
  EXPECT_EQ(jobs_.find("j1"), nullptr) << "it went while nothing was heard";
  EXPECT_TRUE(update(5, {"", ""}));
  snapshot(4, {});
  EXPECT_NE(jobs_.find("j1"), nullptr) << "the leader knows more than the watch";
}

TEST_F(KnownJobsTest, ARecordThatCannotBeReadLeavesTheLastOne) {
  snapshot(1, {entry(1)});
  io::MetaEntry strange = entry(2);
  strange.value.front() = 2;
  snapshot(2, {strange});
  EXPECT_EQ(job().record, record_);
  EXPECT_FALSE(jobs_.take(JobUpdate{{}, strange.value, io::Revision(3), {"", ""}}));
  EXPECT_FALSE(update(3, {""})) << "an endpoint is missing";
}

TEST_F(KnownJobsTest, AProcessIsFoundByItsIncarnationWhileTheJobRuns) {
  snapshot(1, {entry(1)});
  ASSERT_NE(jobs_.find("j1", ProcessId(1), Incarnation(2)), nullptr);
  EXPECT_EQ(jobs_.find("j1", ProcessId(1), Incarnation(1)), nullptr);
  EXPECT_EQ(jobs_.find("j1", ProcessId(2), Incarnation(1)), nullptr);
  EXPECT_EQ(jobs_.find("j2", ProcessId(1), Incarnation(2)), nullptr);
  end_job(&record_, JobState::kFinished, "", 1);
  change(2);
  EXPECT_EQ(jobs_.find("j1", ProcessId(1), Incarnation(2)), nullptr);
}

TEST_F(KnownJobsTest, VersionsGrowWithTheRecordAndItsEndpoints) {
  snapshot(1, {entry(1)});
  const JobVersion before = version_of(job());
  update(1, {"a", ""});
  const JobVersion with_endpoint = version_of(job());
  EXPECT_TRUE(older(before, with_endpoint));
  replace(0);
  change(2);
  EXPECT_TRUE(older(with_endpoint, version_of(job())));
  EXPECT_FALSE(older(with_endpoint, with_endpoint));
}
}  // namespace
}  // namespace rs
