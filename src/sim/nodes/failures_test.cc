// What a running job does, and says, while one thing around it fails. The workloads in sim/cluster_jobs mix the same
// faults at random, and check the output. Where a rule has a broken variant, the same steps must fail with it.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "base/error.h"
#include "sim/nodes/test_nodes.h"

namespace rs::sim {
namespace {
class FailuresTest : public NodesTest {
 protected:
  // A source, four filters and a sink: two processes on each node. Five lines come each second.
  void start_job(int seconds) {
    for (int i = 0; i < 5 * seconds; ++i) absl::StrAppend(&input, "line ", i, "\n");
    ASSERT_TRUE(begin_jobs(input));
    pass(2 * kSecond);
    const JobRequest request{.text = "hydfs:in | 4x grep line > hydfs:out", .rate = 5};
    ASSERT_TRUE(ask({.kind = JobOrder::Kind::kSubmit, .request = request}).ok());
    ASSERT_TRUE(flows_within(2 * kSecond));
    leader = cluster.leader().value();
    asked = (leader + 1) % kNodes;
    other = (leader + 2) % kNodes;
  }
  StatusOr<JobAnswer> ask(const JobOrder& order) {
    std::unique_ptr<JobOperation> operation;
    std::optional<StatusOr<JobAnswer>> answer;
    eventually(asked, [&](NodeCore& core) {
      if (!operation) operation = api(core).begin(order);
      answer = operation->poll();
      return answer.has_value();
    });
    return answer.value();
  }
  Status drain(size_t node, bool drained = true) {
    return ask({.kind = JobOrder::Kind::kDrain, .drain = drained, .node = cluster.home(node).name}).status();
  }
  std::string waits_for() { return ask({.job = "j1"}).value().jobs.at(0).reason; }
  JobRecord record() { return decode_record(cluster.meta().table().find(job_key("j1")).value().value).value(); }
  int64_t tasks_on(size_t node) {
    return std::ranges::count(record().processes, cluster[node].uuid(), &Assignment::node);
  }
  void kill_task_on(size_t node) {
    const std::vector<const TaskLife*> tasks = cluster.tasks().living();
    cluster.tasks().end(**std::ranges::find(tasks, cluster.home(node).host, &TaskLife::host), 9);
  }
  void depose_leader() {
    for (const auto& [lease, ttl_ms] : std::map(cluster.meta().table().leases())) cluster.meta().end_lease(lease);
  }
  void restart(size_t node) {
    cluster.leave(node);
    pass(kSecond);
    cluster.crash(node);
    cluster.boot(node);
    pass(2 * kSecond);
  }
  // More is committed than the one line that may have been under way.
  bool flows_within(int64_t ns) {
    const int64_t end_ns = world.clock.now_ns() + ns;
    const size_t before = read(asked, "out").size();
    pass(end_ns - world.clock.now_ns());
    return read(asked, "out").size() > before + 10;
  }
  void expect_exact_end() {
    ASSERT_TRUE(run([this] { return has_ended(record().state); })) << waits_for();
    EXPECT_EQ(record().reason, "");
    EXPECT_EQ(read(asked, "out"), input);
  }

  std::string input;
  size_t leader = 0, asked = 0, other = 0;
};

TEST_F(FailuresTest, TheDeathOfTheLeadersNodeCostsLessThanItsLease) {
  start_job(8);
  cluster.crash(leader);
  EXPECT_TRUE(flows_within(2 * kSecond));
  expect_exact_end();
}

TEST_F(FailuresTest, OutputGoesOnWhileNobodyLeads) {
  start_job(15);
  cluster.meta().faults.full = true;
  depose_leader();
  for (int second = 0; second < 10; ++second) EXPECT_TRUE(flows_within(kSecond)) << second;
  EXPECT_FALSE(cluster.leader());
  EXPECT_EQ(waits_for(), "a new leader (the meta store is out of space); running tasks continue meanwhile");
  EXPECT_EQ(ask({.kind = JobOrder::Kind::kTasks}).value().tasks.size(), 6u);
  EXPECT_EQ(error_id(ask({.kind = JobOrder::Kind::kStop, .job = "j1"}).status()), ErrorId::kNoRoomToDecide);
  cluster.meta().faults.full = false;
  expect_exact_end();
}

TEST_F(FailuresTest, ARollingRestartChangesNothing) {
  start_job(20);
  for (size_t node = 0; node < kNodes; ++node) {
    ASSERT_TRUE(drain(node).ok());
    EXPECT_TRUE(flows_within(kSecond));
    EXPECT_EQ(tasks_on(node), 0);
    const uint64_t minted = record().minted;
    restart(node);
    EXPECT_EQ(record().minted, minted) << "no task noticed it";
  }
  expect_exact_end();
}

TEST_F(FailuresTest, TheLastNodeIsNotDrainedAndADrainedOneStandsInForIt) {
  start_job(10);
  ASSERT_TRUE(drain(leader).ok() && drain(asked).ok());
  pass(kSecond);
  EXPECT_EQ(error_id(drain(other)), ErrorId::kCannotDrain);
  EXPECT_EQ(error_id(ask({.kind = JobOrder::Kind::kDrain, .node = "n9"}).status()), ErrorId::kNoNode);
  cluster.crash(other);
  expect_exact_end();
}

TEST_F(FailuresTest, NodesThatReturnGetTheirShareAgain) {
  start_job(40);
  cluster.crash(other);
  pass(3 * kSecond);
  cluster.boot(other);
  pass(5 * kSecond);
  EXPECT_EQ(tasks_on(other), 0) << "it has to stay up for a while";
  pass(8 * kSecond);
  EXPECT_EQ(tasks_on(other), 2);
  ASSERT_TRUE(drain(other).ok());
  pass(kSecond);
  ASSERT_TRUE(drain(other, false).ok());
  pass(12 * kSecond);
  EXPECT_EQ(tasks_on(other), 2);
  expect_exact_end();
}

TEST_F(FailuresTest, ALivingNodeThatDoesNotReachTheLeaderIsNamed) {
  const ScopedVariant no_relay(Variant::kNeverRelayed);  // As if the third node ran an older release.
  start_job(5);
  cluster.cut(other, leader);
  pass(12 * kSecond);
  EXPECT_TRUE(waits_for().starts_with("a report from " + cluster.home(other).name)) << waits_for();
  cluster.crash(other);
  expect_exact_end();
}

TEST_F(FailuresTest, TheLastNodeNamesThoseThatAreDown) {
  start_job(10);
  for (const size_t node : {leader, other}) cluster.crash(node);
  pass(8 * kSecond);
  EXPECT_TRUE(waits_for().starts_with("more nodes; down or unreachable: n")) << waits_for();
  for (const size_t node : {leader, other}) cluster.boot(node);
  expect_exact_end();
}

TEST_F(FailuresTest, SlowDisksAreNamed) {
  start_job(10);
  world.disk.latency().sync_ns = 6 * kSecond;
  std::string reason;
  for (int second = 0; second < 90 && !reason.starts_with("the slow disk of n"); ++second) {
    pass(kSecond);
    reason = waits_for();
  }
  EXPECT_TRUE(reason.starts_with("the slow disk of n")) << reason;
  world.disk.latency() = {};
  expect_exact_end();
}

class FailureRuleTest : public FailuresTest, public testing::WithParamInterface<bool> {
 protected:
  bool holds() const { return GetParam(); }
  Variant unless_it_holds(Variant variant) const { return holds() ? Variant::kNone : variant; }
};
INSTANTIATE_TEST_SUITE_P(, FailureRuleTest, testing::Bool(),
                         [](const auto& rule) { return rule.param ? "Kept" : "Broken"; });

TEST_P(FailureRuleTest, AJobEndsThoughTheLeaderIsCutOffFromALivingNode) {
  const ScopedVariant variant(unless_it_holds(Variant::kNeverRelayed));
  start_job(10);
  cluster.cut(other, leader);
  pass(30 * kSecond);
  ASSERT_EQ(has_ended(record().state), holds()) << waits_for();
  if (holds()) expect_exact_end();
}

// Without the rule, tasks on both ends wait for each other until one of them is replaced.
TEST_P(FailureRuleTest, ANewJobAvoidsACutLink) {
  const ScopedVariant variant(unless_it_holds(Variant::kTasksAcrossCut));
  start_job(1);
  cluster.cut(other, leader);
  pass(20 * kSecond);
  const JobRequest request{.text = "hydfs:in | 4x grep line | 4x count > hydfs:counts"};
  ASSERT_TRUE(ask({.kind = JobOrder::Kind::kSubmit, .request = request}).ok());
  pass(5 * kSecond);
  const JobInfo job = ask({.job = "j2"}).value().jobs.at(0);
  EXPECT_EQ(job.state == "FINISHED" && job.restarts == 0, holds()) << job.state << " " << job.reason;
}

TEST_F(FailuresTest, OneEndOfACutLinkRunsNoTasksUntilItIsRepaired) {
  start_job(60);
  cluster.cut(other, leader);
  pass(20 * kSecond);
  EXPECT_TRUE(tasks_on(other) == 0 || tasks_on(leader) == 0);
  EXPECT_TRUE(flows_within(kSecond));
  EXPECT_TRUE(cluster[asked].core().jobs().warnings().at(0).ends_with("runs no tasks"));
  cluster.wire().heal();
  pass(16 * kSecond);
  EXPECT_TRUE(cluster[asked].core().jobs().warnings().empty());
  for (size_t node = 0; node < kNodes; ++node) EXPECT_EQ(tasks_on(node), 2);
  expect_exact_end();
}

// Every node fault changes most placement groups, and the meta store takes 40 ms for a transaction.
TEST_P(FailureRuleTest, SubmissionsKeepUpWithANodeFaultEvery14Seconds) {
  const ScopedVariant variant(unless_it_holds(Variant::kHydfsNoBatches));
  ASSERT_TRUE(begin_jobs("line\n"));
  for (int i = 0; i < 2; ++i) cluster.boot(cluster.add());
  pass(3 * kSecond);
  cluster[0].order([](NodeCore& core) {
    for (uint16_t group = 0; group < hydfs::kGroups; ++group)
      core.file_deps().fs.host().found_group(hydfs::GroupId(group));
  });
  pass(3 * kSecond);
  cluster.meta().faults = {.least_ns = 15 * kMillisecond, .most_ns = 25 * kMillisecond};
  int64_t longest_ns = 0;
  for (const size_t node : {1, 2}) {
    const int64_t crashed_ns = world.clock.now_ns();
    cluster.crash(node);
    while (world.clock.now_ns() < crashed_ns + 14 * kSecond) {
      if (!cluster.lives(node) && world.clock.now_ns() > crashed_ns + 4 * kSecond) cluster.boot(node);
      const int64_t begun_ns = world.clock.now_ns();
      const JobRequest request{.text = absl::StrCat("hydfs:in > hydfs:out", begun_ns)};
      ASSERT_TRUE(ask({.kind = JobOrder::Kind::kSubmit, .request = request}).ok() || !holds());
      longest_ns = std::max(longest_ns, world.clock.now_ns() - begun_ns);
      pass(kSecond);
    }
  }
  EXPECT_EQ(longest_ns < 2 * kSecond, holds()) << longest_ns / kMillisecond << " ms";
  RecordProperty("longest_ms", static_cast<int>(longest_ns / kMillisecond));
}

TEST_P(FailureRuleTest, ADrainedNodeRunsNoTask) {
  const ScopedVariant variant(unless_it_holds(Variant::kDrainedTakesTasks));
  start_job(10);
  ASSERT_TRUE(drain(other).ok());
  pass(kSecond);
  kill_task_on(asked);
  pass(kSecond);
  EXPECT_EQ(tasks_on(other) == 0, holds());
}

TEST_P(FailureRuleTest, ARestartEndsADrain) {
  const ScopedVariant variant(unless_it_holds(Variant::kDrainOutlivesRestart));
  start_job(10);
  ASSERT_TRUE(drain(other).ok());
  restart(other);
  kill_task_on(asked);
  pass(kSecond);
  EXPECT_EQ(tasks_on(other) > 0, holds());
}

TEST_P(FailureRuleTest, NeitherATaskThatDiesNorANewLeaderMovesOthers) {
  const ScopedVariant variant(unless_it_holds(Variant::kAlwaysBalanced));
  start_job(30);
  kill_task_on(other);
  pass(10 * kSecond);
  depose_leader();
  pass(12 * kSecond);
  EXPECT_EQ(record().minted == 7, holds());
}

TEST_P(FailureRuleTest, DataFlowsWhileTheMetaStoreIsAwayForFiveMinutes) {
  const ScopedVariant variant(unless_it_holds(Variant::kLogInNewGroup));
  cluster.log_segment_bytes = 1'000;
  for (size_t node = 0; node < kNodes; ++node) restart(node);
  start_job(320);
  cluster.meta().down();
  int seconds = 0;
  while (seconds < 300 && flows_within(2 * kSecond)) seconds += 2;
  EXPECT_EQ(seconds == 300, holds()) << seconds;
  if (!holds()) return;
  EXPECT_EQ(waits_for(), "");
  kill_task_on(other);
  pass(3 * kSecond);
  EXPECT_TRUE(waits_for().starts_with("the meta store, to replace a task (the meta store has not responded"))
      << waits_for();
  EXPECT_EQ(error_id(drain(other)), ErrorId::kPerhapsDecided);
  cluster.meta().compact();
  cluster.meta().up();
  expect_exact_end();
}

TEST_P(FailureRuleTest, AJobWaitsForFullDisksAndNamesThem) {
  const ScopedVariant variant(unless_it_holds(Variant::kFullDiskCounts));
  start_job(10);
  cluster.fill_disk(1);
  pass(6 * kSecond);
  EXPECT_EQ(waits_for(), "space on the disk of n2 (100 % full)");
  for (const size_t node : {0, 2}) cluster.fill_disk(node);
  kill_task_on(other);
  pass(10 * kSecond);
  EXPECT_EQ(record().state == JobState::kRunning, holds());
  world.disk.empty();
  if (holds()) expect_exact_end();
}
}  // namespace
}  // namespace rs::sim
