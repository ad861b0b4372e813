// A node that starts from a copy of its directory (rule H19). Where a rule has a broken variant, the same steps must
// fail with it. The workload copied_nodes mixes this fault with others.
#include <gtest/gtest.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "base/broken.h"
#include "hydfs/name.h"
#include "sim/nodes/test_nodes.h"

namespace rs::sim {
namespace {
class CopiedNodeTest : public NodesTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(run([this] { return all_see_all(); }));
    pass(2 * kSecond);
  }
  hydfs::Host& host(size_t node) { return cluster[node].core().file_deps().fs.host(); }
  hydfs::Replica* replica(size_t node) { return host(node).replica(hydfs::group_of("file")); }
  size_t primary() {
    size_t node = 0;
    while (!replica(node)->leads()) ++node;
    return node;
  }
  std::vector<std::string> copy_all() {
    std::vector<std::string> copies;
    for (size_t node = 0; node < kNodes; ++node) copies.push_back(cluster.copy_directory(node));
    return copies;
  }
  void crash_all() {
    for (size_t node = 0; node < kNodes; ++node) cluster.crash(node);
  }
  // Whether the file is in the table of a replica that serves, after enough time for a failover.
  bool serves_file() {
    pass(10 * kSecond);
    for (size_t node = 0; node < kNodes; ++node)
      if (cluster.lives(node) && replica(node) != nullptr && replica(node)->serves())
        return replica(node)->table().find_name("file", replica(node)->commit()) != nullptr;
    return false;
  }
};

TEST_F(CopiedNodeTest, TwoCopiesWaitForTheThirdNode) {
  const std::vector<std::string> copies = copy_all();
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  crash_all();
  for (const size_t node : {0, 1}) cluster.boot_copy(node, copies[node], 0);
  pass(20 * kSecond);
  EXPECT_FALSE(replica(0)->leads() || replica(1)->leads());
  cluster.boot(2);
  EXPECT_EQ(read(0, "file"), "acknowledged\n");
}

TEST_F(CopiedNodeTest, AWholeClusterCanBeMoved) {
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  crash_all();
  const std::vector<std::string> copies = copy_all();
  for (size_t node = 0; node < kNodes; ++node) cluster.boot_copy(node, copies[node], 0);
  EXPECT_TRUE(serves_file());
}

TEST_F(CopiedNodeTest, AnOperatorCanVouchForMovedDirectories) {
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  crash_all();
  const std::vector<std::string> copies = copy_all();
  for (const size_t node : {0, 1}) cluster.boot_copy(node, copies[node], 0);
  ASSERT_FALSE(serves_file());
  for (const size_t node : {0, 1}) {
    cluster.crash(node);
    cluster.trust_moved(node);
    cluster.boot(node);
  }
  EXPECT_TRUE(serves_file());
}

TEST_F(CopiedNodeTest, ARestartKeepsTheDoubt) {
  const std::vector<std::string> copies = copy_all();
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  crash_all();
  cluster.boot_copy(0, copies[0], 0);
  pass(5 * kSecond);
  cluster.crash(0);
  cluster.boot(0);
  pass(5 * kSecond);
  EXPECT_FALSE(replica(0)->sound());
}

// A watch and a transaction travel separately, so the original may reach the store before it hears of the copy.
TEST_F(CopiedNodeTest, AnOriginalThatHasNotHeardOfTheCopyWritesNoView) {
  const Uuid node = cluster[0].uuid();
  cluster.meta().cut_off(node);
  cluster.meta().mend(node);
  cluster.boot_copy(0, cluster.copy_directory(0), 3 * kSecond);
  pass(2 * kSecond);
  cluster.meta().admits = [node](const Uuid& client) { return client != node; };
  pass(2 * kSecond);
  const hydfs::GroupId group = hydfs::group_of("file");
  const uint64_t fenced = cluster.meta().counts().fenced;
  for (int attempt = 0; attempt < 5; ++attempt, pass(200 * kMillisecond)) {
    ASSERT_NE(cluster.original(0), nullptr);
    cluster.original(0)->order([group](NodeCore& core) { core.file_deps().fs.host().found_group(group); });
  }
  ASSERT_GT(cluster.meta().counts().fenced, fenced) << "the original has tried";
  EXPECT_FALSE(cluster.meta().table().find(absl::StrCat(hydfs::kGroupPrefix, group.value)));
}

class CopiedNodeRuleTest : public CopiedNodeTest, public testing::WithParamInterface<bool> {
 protected:
  bool holds() const { return GetParam(); }
  Variant unless_it_holds(Variant variant) const { return holds() ? Variant::kNone : variant; }
};
INSTANTIATE_TEST_SUITE_P(, CopiedNodeRuleTest, testing::Bool(),
                         [](const auto& rule) { return rule.param ? "Kept" : "Broken"; });

// The copy is older than the file's placement group, so it has no replica that could be marked.
TEST_P(CopiedNodeRuleTest, ACopyOfThePrimaryLosesNothing) {
  const ScopedVariant variant(unless_it_holds(Variant::kHydfsCopyTrusted));
  const std::vector<std::string> copies = copy_all();
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  const size_t copied = primary();
  crash_all();
  for (size_t node = 0; node < kNodes; ++node)
    node == copied ? cluster.boot_copy(node, copies[node], 0) : cluster.boot(node);
  EXPECT_EQ(serves_file(), holds());
}

TEST_P(CopiedNodeRuleTest, TheOriginalStopsWhenItWakes) {
  const ScopedVariant variant(unless_it_holds(Variant::kHydfsOriginalContinues));
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  const size_t copied = primary();
  cluster.boot_copy(copied, cluster.copy_directory(copied), kSecond);
  pass(2 * kSecond);
  ASSERT_EQ(cluster.original(copied) == nullptr, holds());
  if (!holds()) return;
  EXPECT_TRUE(write(copied, "later", "more\n"));
  EXPECT_EQ(read(copied, "file"), "acknowledged\n");
}

// A job runs, a copy has taken over one of its nodes, and the original has woken up without its watch of HyDFS.
class UninformedOriginalTest : public CopiedNodeRuleTest, public TaskObserver {
 protected:
  void boots(const TaskLife& life, const SubmittedJob&) override {
    started_twice |= !started.insert(life.incarnation()).second;
    started_on_copied += life.host() == cluster.home(copied).host ? 1 : 0;
  }
  void TearDown() override { cluster.tasks().observers.clear(); }
  void start_job() {
    std::string input;
    for (int i = 0; i < 500; ++i) absl::StrAppend(&input, "line ", i, "\n");
    ASSERT_TRUE(begin_jobs(input));
    const JobRequest request{.text = "hydfs:in | 4x grep line > hydfs:out", .rate = 5};
    std::unique_ptr<JobOperation> submission;
    ASSERT_TRUE(eventually(0, [&](NodeCore& core) {
      if (!submission) submission = api(core).begin({.kind = JobOrder::Kind::kSubmit, .request = request});
      return submission->poll().has_value();
    }));
    pass(2 * kSecond);
  }
  void replace_node(bool watches_jobs) {
    cluster.tasks().observers.push_back(this);
    ASSERT_NO_FATAL_FAILURE(start_job());
    copied = (cluster.leader().value() + 1) % kNodes;
    std::set<Uuid> blind = {cluster[copied].uuid()};
    if (!watches_jobs) blind.insert(cluster[copied].jobs_client());
    for (const Uuid& client : blind) {
      cluster.meta().cut_off(client);
      cluster.meta().mend(client);
    }
    cluster.boot_copy(copied, cluster.copy_directory(copied), 3 * kSecond);
    pass(2 * kSecond);
    cluster.meta().admits = [blind](const Uuid& client) { return !blind.contains(client); };
    pass(2 * kSecond);
    ASSERT_NE(cluster.original(copied), nullptr);
    started_on_copied = 0;
  }

  size_t copied = 0;
  std::set<Incarnation> started;
  bool started_twice = false;
  int started_on_copied = 0;
};
INSTANTIATE_TEST_SUITE_P(, UninformedOriginalTest, testing::Bool(),
                         [](const auto& rule) { return rule.param ? "Kept" : "Broken"; });

TEST_P(UninformedOriginalTest, OnlyTheCopyStartsANewIncarnation) {
  const ScopedVariant variant(unless_it_holds(Variant::kHydfsOriginalContinues));
  ASSERT_NO_FATAL_FAILURE(replace_node(true));
  for (int kills = 0; kills < 10 && started_on_copied == 0; ++kills, pass(3 * kSecond)) {
    ASSERT_TRUE(run([this] { return !cluster.tasks().living().empty(); }));
    cluster.tasks().end(*cluster.tasks().living().front(), 9);
  }
  ASSERT_GT(started_on_copied, 0);
  pass(3 * kSecond);
  EXPECT_EQ(started_twice, !holds());
}

// The leader's connection to the node may still end at the original.
TEST_P(UninformedOriginalTest, ItTakesNoRecordThatIsMeantForTheCopy) {
  const ScopedVariant variant(unless_it_holds(Variant::kHydfsOriginalContinues));
  ASSERT_NO_FATAL_FAILURE(replace_node(false));
  const io::MetaEntry entry = cluster.meta().table().find(job_key("j1")).value();
  const JobUpdate update{.record = entry.value,
                         .revision = entry.modified.next(),
                         .endpoints = std::vector<std::string>(decode_record(entry.value)->processes.size()),
                         .home = cluster.home(copied).folder};
  cluster.original(copied)->order([&](NodeCore& core) {
    constexpr uint16_t kUpdateFrameType = io::kFirstFrameType + 81;
    io::Accepted accepted{};
    accepted.connection = io::ConnectionId(1'000'000);
    core.jobs().handle(accepted);
    core.jobs().handle(io::Received{accepted.connection, {kUpdateFrameType, encode(update)}});
  });
  pass(2 * kSecond);
  EXPECT_EQ(cluster.original(copied)->core().jobs().jobs().find("j1")->revision == update.revision, !holds());
}

TEST_P(CopiedNodeRuleTest, ACopyBecomesClearOnlyInALaterView) {
  const ScopedVariant variant(unless_it_holds(Variant::kHydfsCopyClearedEarly));
  ASSERT_TRUE(write(0, "file", "acknowledged\n"));
  const size_t copied = (primary() + 1) % kNodes;
  const hydfs::ViewNumber view = replica(copied)->row().view;
  cluster.boot_copy(copied, cluster.copy_directory(copied), 60 * kSecond);
  ASSERT_TRUE(run([&] { return replica(copied) != nullptr && replica(copied)->member() && replica(copied)->sound(); }));
  EXPECT_EQ(replica(copied)->row().view > view, holds());
}
}  // namespace
}  // namespace rs::sim
