#include "meta/guard.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"
#include "base/variants.h"
#include "meta/sim_meta.h"

namespace rs::io {
namespace {
// A node with one client, which watches the keys below data/.
struct GuardedNode final : Loop {
  GuardedNode(SimMeta* meta, uint64_t number, const std::string& needs) : process(meta->world().boot()) {
    const auto wake = [this] { process.runner->wake(this); };
    const auto unknown_to = [needs](const MetaKeys& keys) { return keys.contains(needs) ? "" : needs; };
    const std::string name = absl::StrCat("n", number);
    const Uuid node{8, number};
    Clock* clock = &meta->world().clock;
    copy = MetaCopy::open("/" + name, {process.directory.get(), process.runner.get(), nullptr, wake}).value();
    guard.emplace(MetaUser{node, name, "data/", {}, unknown_to},
                  MetaGuard::Deps{copy.get(), clock, &process.random, wake});
    guard->use(meta->line(process.id, node, wake), "simulated");
    client.emplace(MetaClientOptions{.client = node}, guard->client_line(), clock, &process.random);
    client->watch("data/");
    process.runner->start(this, name);
  }
  Wake step() override {
    const int64_t next_ns = client->step();
    for (const MetaEvent& event : client->take()) {
      if (const auto* snapshot = std::get_if<MetaSnapshot>(&event)) see(snapshot->at, snapshot->entries);
      if (const auto* change = std::get_if<MetaChange>(&event)) see(change->at, change->set);
      if (const auto* committed = std::get_if<MetaCommitted>(&event)) outcome = committed->revision.status();
    }
    return {Wake::Kind::kAt, next_ns};
  }
  void see(Revision revision, const std::vector<MetaEntry>& entries) {
    EXPECT_GE(revision, at);
    at = revision;
    for (const MetaEntry& entry : entries) seen[entry.key] = entry;
  }

  SimProcess process;
  std::unique_ptr<MetaCopy> copy;
  std::optional<MetaGuard> guard;
  std::optional<MetaClient> client;
  MetaKeys seen;
  Revision at;
  std::optional<Status> outcome;
};

class Guard : public testing::Test {
 protected:
  Guard() {
    for (const char* folder : {"/n1", "/n2", "/n3"}) world.disk.put(absl::StrCat(folder, "/made"), "");
  }
  ~Guard() override { world.processes.kill_all(); }
  void start(const std::vector<uint64_t>& numbers, const std::string& needs = "") {
    for (const uint64_t number : numbers) nodes[number] = std::make_unique<GuardedNode>(&meta, number, needs);
    pass();
  }
  void stop(const std::vector<uint64_t>& numbers) {
    for (const uint64_t number : numbers) {
      world.crash(nodes.at(number)->process.id);
      nodes.erase(number);
    }
  }
  void pass() {
    const int64_t end_ns = world.clock.now_ns() + 3 * kSecond;
    world.scheduler.post(end_ns, [] {});
    while (world.clock.now_ns() < end_ns) world.scheduler.step();
  }
  Status commit(uint64_t number, MetaTransaction transaction) {
    GuardedNode& node = *nodes.at(number);
    node.outcome.reset();
    node.client->commit(std::move(transaction));
    node.process.runner->wake(&node);
    while (!node.outcome) world.scheduler.step();
    return *node.outcome;
  }
  void put(uint64_t number, const std::string& key, const std::optional<std::string>& value) {
    EXPECT_EQ(commit(number, {{}, {{key, value, {}}}}), Ok());
    pass();
  }
  MetaTable replace(MetaTable table) {
    MetaTable old = meta.replace(std::move(table));
    pass();
    return old;
  }
  void recover(uint64_t number, const std::vector<std::string>& without) {
    EXPECT_EQ(nodes.at(number)->guard->recover(without), Ok());
    pass();
  }
  std::string stored(const std::string& key) { return meta.table().find(key).value_or(MetaEntry()).value; }
  Status health(uint64_t number) { return nodes.at(number)->guard->health(); }
  testing::AssertionResult says(uint64_t number, const std::string& words) {
    return testing::AssertionResult(absl::StrContains(health(number).message(), words)) << health(number);
  }
  MetaTable backup_of_three() {
    start({1, 2, 3});
    put(1, "data/a", "old");
    return meta.table();
  }

  SimWorld world{1};
  SimMeta meta{&world};
  std::map<uint64_t, std::unique_ptr<GuardedNode>> nodes;
};

TEST_F(Guard, WritesNothingToAnEmptyStore) {
  backup_of_three();
  const std::string id = uuid_text(decode_meta_identity(stored(kMetaIdKey))->id);
  const MetaTable right = replace(MetaTable());
  EXPECT_EQ(error_id(health(2)), ErrorId::kMetaRefused);
  EXPECT_TRUE(says(2, "expected store " + id + ", found an empty store"));
  EXPECT_TRUE(absl::IsAborted(commit(2, {{}, {{"data/a", "new", {}}}})));
  EXPECT_EQ(meta.table().revision(), Revision());
  replace(right);
  put(2, "data/a", "new");
}

TEST_F(Guard, NeverOverwritesAnotherClustersStore) {
  start({1});
  put(1, "data/a", "ours");
  EXPECT_EQ(error_id(nodes[1]->guard->recover({})), ErrorId::kMetaRecover);
  replace(MetaTable());
  start({2});
  put(2, "data/a", "theirs");
  EXPECT_TRUE(says(1, "found store " + uuid_text(decode_meta_identity(stored(kMetaIdKey))->id)));
  EXPECT_EQ(error_id(nodes[1]->guard->recover({})), ErrorId::kMetaRecover);
  EXPECT_EQ(nodes[1]->seen["data/a"].value, "ours");
}

TEST_F(Guard, RefillsARestoredStoreFromTheNewestCopy) {
  MetaTable backup = backup_of_three();
  put(2, "data/a", std::nullopt);
  stop({1, 2});
  for (int i = 0; i < 100; ++i) put(3, absl::StrCat("data/", i), std::string(i < 20 ? 60'000 : 1, 'x'));
  stop({3});
  // Other users of an etcd raise its revision, which therefore proves nothing.
  for (int i = 0; i < 500; ++i) ASSERT_TRUE(backup.transact({{}, {{"session/other", "", {}}}}).ok());
  replace(backup);
  start({1, 2});
  EXPECT_TRUE(says(1, "waiting for n3"));
  EXPECT_TRUE(nodes[1]->seen.empty());
  start({3});
  EXPECT_EQ(health(1), Ok());
  EXPECT_EQ(nodes[1]->seen.size(), 100u);
  EXPECT_EQ(stored("data/a"), "");
}

TEST_F(Guard, ARevisionOfAnEarlierEraNeverCompares) {
  const MetaTable backup = backup_of_three();
  const MetaCompare before = key_unchanged(nodes[1]->seen, "data/a");
  put(2, "data/b", "new");
  replace(backup);
  EXPECT_EQ(stored("data/b"), "new");
  EXPECT_TRUE(absl::IsFailedPrecondition(commit(1, {{before}, {}})));
  EXPECT_EQ(commit(1, {{key_unchanged(nodes[1]->seen, "data/a")}, {}}), Ok());
}

TEST_F(Guard, ANodeWhoseChangesWereDroppedStaysOut) {
  backup_of_three();
  stop({1, 2});
  put(3, "data/a", "dropped");
  stop({3});
  replace(MetaTable());
  start({1});
  EXPECT_EQ(error_id(nodes[1]->guard->recover({"n9"})), ErrorId::kMetaRecover);
  recover(1, {"n2"});
  recover(1, {"n3"});
  start({2, 3});
  EXPECT_EQ(stored("data/a"), "old");
  EXPECT_EQ(health(2), Ok());
  EXPECT_TRUE(says(3, "recovered without this node"));
  EXPECT_EQ(error_id(nodes[3]->guard->recover({})), ErrorId::kMetaRecover);
}

TEST_F(Guard, ANodeThatWasGivenUpIsNotAwaitedUntilItReturns) {
  const MetaTable backup = backup_of_three();
  stop({3});
  replace(MetaTable());
  recover(1, {"n3"});
  replace(backup);
  EXPECT_EQ(health(1), Ok());
  start({3});
  stop({3});
  replace(backup);
  EXPECT_TRUE(says(1, "waiting for n3"));
}

TEST_F(Guard, AnOperatorChoosesBetweenTwoHistories) {
  const MetaTable backup = backup_of_three();
  stop({3});
  put(1, "data/a", "first");
  stop({1, 2});
  replace(backup);
  start({3});
  put(3, "data/a", "second");
  start({1, 2});
  EXPECT_TRUE(says(1, "lacks some that are known to n3"));
  stop({3});
  recover(1, {"n3"});
  EXPECT_EQ(stored("data/a"), "first");
}

TEST_F(Guard, AdoptsAStoreOfAnOlderVersionIfItKnowsTheDisk) {
  start({1}, "data/a");
  EXPECT_TRUE(says(1, "expected a store that records data/a"));
  MetaTable released;
  ASSERT_TRUE(released.transact({{}, {{"data/a", "old", {}}}}).ok());
  replace(released);
  EXPECT_EQ(nodes[1]->seen["data/a"], released.find("data/a"));
}

TEST_F(Guard, ANodeWithoutFilesChangesItsStore) {
  start({1, 2});
  for (int i = 0; i < 9; ++i) put(1, "other", "x");
  replace(MetaTable());
  put(1, "data/a", "new");
  EXPECT_EQ(nodes[2]->seen["data/a"].value, "new");
}

TEST_F(Guard, AChangeIsDurableBeforeItIsShown) {
  start({1});
  world.disk.latency().factor = 100;
  const auto durable_when_shown = [&] {
    EXPECT_EQ(commit(1, {{}, {{"data/a", "x", {}}}}), Ok());
    return nodes[1]->copy->durable() == nodes[1]->copy->applied();
  };
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(durable_when_shown());
  broken_variant = Variant::kMetaUsedUnsaved;
  bool caught = false;
  for (int i = 0; i < 20; ++i) caught |= !durable_when_shown();
  broken_variant = Variant::kNone;
  EXPECT_TRUE(caught);
}

TEST_F(Guard, StartsOnAFullDiskAndWithADamagedCopy) {
  backup_of_three();
  stop({1, 2});
  world.disk.set_capacity(world.disk.used_bytes("/n1"), "/n1");
  world.disk.flip("/n2/meta-copy", 10, 1);
  start({1, 2});
  put(1, "data/a", "new");
  EXPECT_EQ(nodes[2]->seen["data/a"].value, "new");
  EXPECT_FALSE(nodes[1]->copy->health().ok());
  world.disk.empty();
  pass();
  stop({1});
  meta.down();
  start({1});
  EXPECT_EQ(nodes[1]->copy->keys().at("data/a").value, "new");
}

TEST_F(Guard, SaysThatTheStoreIsFull) {
  replace(MetaTable({.bytes = 1000}));
  start({1});
  EXPECT_TRUE(absl::IsResourceExhausted(commit(1, {{}, {{"data/a", std::string(1000, 'x'), {}}}})));
  EXPECT_TRUE(says(1, "the meta store (simulated) is full"));
}

TEST(MetaIdentityKeys, AreReadAsWrittenAndNoPartIsTakenForTheWhole) {
  SimRandom random(1, "identity");
  const auto id = [&] { return random_uuid(1, random.next()); };
  for (uint16_t era = 0; era < 200; ++era) {
    MetaIdentity identity{id(), era, id(), random.coin(), {}};
    MetaReport report{id(), id(), era, {}};
    for (uint64_t left = random.below(5); left > 0; --left) {
      identity.without.insert(id());
      report.version[{id(), random.coin()}] = random.next();
    }
    const std::string a = encode(identity), b = encode(report);
    EXPECT_EQ(decode_meta_identity(a), identity);
    EXPECT_EQ(decode_meta_report(b), report);
    EXPECT_NE(decode_meta_identity(a.substr(0, random.below(a.size()))), identity);
    EXPECT_NE(decode_meta_report(b.substr(0, random.below(b.size()))), report);
  }
}
}  // namespace
}  // namespace rs::io
