// What a client of the file system sees (hydfs/caller.h, hydfs/server.h), on small clusters in virtual time.
#include "hydfs/file_system.h"

#include <gtest/gtest.h>

#include <array>

#include "base/error.h"
#include "base/time.h"
#include "hydfs/name.h"
#include "sim/files/file_cluster.h"
#include "sim/files/file_proposals.h"

namespace rs::sim {
namespace {
using hydfs::LogIndex;
using hydfs::Reply;
const std::string kFileName = "a/file";
const hydfs::GroupId kGroup = hydfs::group_of(kFileName);

class FileSystemTest : public testing::Test {
 protected:
  void start(size_t nodes, int64_t hint_ns = 10 * kMillisecond) {
    cluster.emplace(&world, FileLifeOptions(), hint_ns);
    for (size_t node = 0; node < nodes; ++node) cluster->add();
    for (size_t node = 0; node < nodes; ++node) cluster->boot(node);
    run(3 * hint_ns + kSecond);
  }
  void run(int64_t ns) {
    bool ended = false;
    cluster->later(ns, [&ended] { ended = true; });
    while (!ended) world.scheduler.step();
  }
  using Body = decltype(hydfs::Ask::body);
  void begin(size_t node, Body body, std::optional<StatusOr<Reply>>* answer, hydfs::CallOptions options = {}) {
    cluster->life(node).command([=](hydfs::FileSystem& files) {
      files.caller().call({0, kGroup, body}, options, [answer](StatusOr<Reply> reply) { *answer = std::move(reply); });
    });
  }
  StatusOr<Reply> ask(size_t node, Body body, hydfs::CallOptions options = {}) {
    std::optional<StatusOr<Reply>> answer;
    begin(node, std::move(body), &answer, options);
    while (!answer) world.scheduler.step();
    return *answer;
  }
  // A file with one writer.
  void make_file() {
    EXPECT_EQ(ask(0, propose_create(writer.file, kFileName))->kind, Reply::Kind::kDone);
    EXPECT_EQ(ask(0, propose_open(writer))->kind, Reply::Kind::kDone);
  }
  StatusOr<Reply> append(size_t node, const std::string& bytes) {
    ++writer.sequence;
    return ask(node, propose_append(writer, bytes, 1).front());
  }
  hydfs::BytesAsk all(std::optional<LogIndex> token = std::nullopt) {
    return {writer.file, 0, hydfs::kMaxPayloadBytes, token, false};
  }
  hydfs::ViewRecord record() { return cluster->life(living()).files().host().authority().record(kGroup); }
  size_t living() { return cluster->living().front(); }
  size_t primary() {
    for (size_t node = 0; node < cluster->size(); ++node)
      if (cluster->home(node).node == record().primary) return node;
    return cluster->size();
  }

  io::SimWorld world{7};
  std::optional<FileCluster> cluster;
  WriterSession writer{random_uuid(1, 1), random_uuid(2, 2)};
};

TEST_F(FileSystemTest, EveryNodeShowsWhatOneAppended) {
  start(4);
  make_file();
  EXPECT_EQ(append(0, "one ")->offset, 0U);
  EXPECT_EQ(append(0, "two")->offset, 4U);
  for (size_t node = 0; node < 4; ++node) EXPECT_EQ(ask(node, all())->text, "one two");
}

TEST_F(FileSystemTest, AMemberShowsAClientItsOwnAppends) {  // H10
  start(3);
  make_file();
  const LogIndex token = append(0, "mine")->index;
  for (size_t node = 0; node < 3; ++node) {
    const int64_t began_ns = world.clock.now_ns();
    EXPECT_EQ(ask(0, all(token), {.node = cluster->home(node).node})->text, "mine");
    EXPECT_LT(world.clock.now_ns() - began_ns, 55 * kMillisecond);
    // What it can't know of, it does not make up.
    EXPECT_FALSE(ask(0, all(token.next()), {.patience_ns = kSecond, .node = cluster->home(node).node}).ok());
  }
}

TEST_F(FileSystemTest, AppendsUnderWayOutliveThePrimary) {
  start(4);
  make_file();
  const size_t dead = primary(), client = dead == 0 ? 1 : 0;
  std::array<std::optional<StatusOr<Reply>>, 16> answers;
  for (auto& answer : answers) {
    ++writer.sequence;
    begin(client, propose_append(writer, "x", 1).front(), &answer);
  }
  run(kMillisecond);
  cluster->crash(dead);
  run(5 * kSecond);
  for (size_t i = 0; i < answers.size(); ++i) {
    ASSERT_TRUE(answers[i] && answers[i]->ok()) << i;
    EXPECT_EQ((*answers[i])->offset, i);
  }
}

TEST_F(FileSystemTest, ACallSaysWhatItWaitedFor) {
  start(3);
  make_file();
  for (const size_t node : {1, 2}) cluster->crash(node);
  run(5 * kSecond);
  const Status status = append(0, "x").status();
  EXPECT_EQ(error_id(status), ErrorId::kNoQuorum);
  EXPECT_EQ(status.message().substr(0, 44), "waiting for a replica: 1 of 3 replicas alive");
}

TEST_F(FileSystemTest, ASilentMetaStoreIsNamed) {
  start(4);
  cluster->meta().down();
  const Status status = ask(0, propose_create(writer.file, kFileName)).status();
  EXPECT_EQ(error_id(status), ErrorId::kMetaAway);
  EXPECT_EQ(status.message().substr(0, 32), "the meta store has not responded");
}

TEST_F(FileSystemTest, ProposalsDoNotPileUpWhileTheMetaStoreIsAway) {
  start(3);
  make_file();
  cluster->meta().down();
  cluster->crash(2);
  const auto run_for = [this](int64_t ns) {
    bool over = false;
    cluster->later(ns, [&over] { over = true; });
    while (!over) world.scheduler.step();
  };
  run_for(12 * kSecond);
  const uint64_t asks = cluster->meta().counts().asks;
  cluster->meta().up();
  run_for(5 * kSecond);
  EXPECT_EQ(record().members.size(), 2U);
  EXPECT_LE(cluster->meta().counts().asks - asks, 12U);
}

TEST_F(FileSystemTest, TheFirstFileWaitsForANodeThatStartsAMomentLater) {
  cluster.emplace(&world, FileLifeOptions(), 10 * kMillisecond);
  for (size_t node = 0; node < 2; ++node) cluster->boot(cluster->add());
  cluster->later(500 * kMillisecond, [this] { cluster->boot(cluster->add()); });
  make_file();
  EXPECT_EQ(record().members.size(), 3U);
}

TEST_F(FileSystemTest, ANodeThatHasJustStartedListsItsFiles) {
  start(3);
  make_file();
  for (size_t node = 0; node < 3; ++node) {
    cluster->crash(node);
    cluster->boot(node);
    const hydfs::LookAsk list{"", false, "", std::nullopt, true};
    EXPECT_EQ(ask(node, list, {.node = cluster->home(node).node})->files.size(), 1U);
  }
}

TEST_F(FileSystemTest, ADeadNodeIsNotWaitedFor) {
  start(3);
  make_file();
  cluster->crash(2);
  const int64_t began_ns = world.clock.now_ns();
  const hydfs::LookAsk look{"", false, "", std::nullopt, true};
  EXPECT_FALSE(ask(0, look, {.node = cluster->home(2).node}).ok());
  EXPECT_LT(world.clock.now_ns() - began_ns, kSecond);
}

TEST_F(FileSystemTest, AFileThatIsNotThereIsMissingAtOnce) {
  start(3);
  const hydfs::LookAsk look{kFileName, true};
  EXPECT_EQ(ask(1, look)->kind, Reply::Kind::kNoFile);
  EXPECT_EQ(ask(1, propose_remove(writer.file), {.patience_ns = kSecond})->kind, Reply::Kind::kRefused);
}

// It hears of the others late. They are not dead for that, and their primary is followed.
TEST_F(FileSystemTest, AMemberThatRestartsDisturbsNobody) {
  start(3, 10 * kSecond);
  make_file();
  const hydfs::ViewRecord before = record();
  const size_t member = (primary() + 1) % 3;
  cluster->crash(member);
  cluster->boot(member);
  run(kSecond);
  EXPECT_EQ(record(), before);
  EXPECT_TRUE(append(0, "x").ok());
}
}  // namespace
}  // namespace rs::sim
