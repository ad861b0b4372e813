#include "connectors/s3/ordered_source.h"

#include <gtest/gtest.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/external/guards.h"
#include "connectors/s3/fake_server.h"
#include "connectors/s3/find_input.h"
#include "format/pack.h"
#include "io/sim/call_threads.h"

namespace rs::s3 {
namespace {
// Drives a followed prefix as the pacer does, with one split for each epoch.
class S3FollowTest : public testing::Test {
 protected:
  void start(const Settings& settings = {}) {
    ExternalEnd end{.url = {.scheme = "s3", .host = "bucket", .path = "in/"}, .settings = settings};
    end.settings["every"] = "10ms";
    if (config_.empty()) config_ = find_followed({end, server_.access(nullptr), server_.now_ns}).value().config;
    const SourceContext context{.graph = graph_,
                                .clock = &world_.clock,
                                .counters = &counters_,
                                .woken = [] {},
                                .note = [this](const std::string& text) { notes_ += text; }};
    source_.emplace(context, end, server_.access(threads_.get()), decode_config(config_));
    ASSERT_TRUE(source_->restore(records_).ok());
  }
  void pass_time() {
    world_.scheduler.post(world_.clock.now_ns() + kMillisecond, [] {});
    while (world_.scheduler.step()) continue;
  }

  // Reads up to this many splits, until nothing has come for a while.
  std::string read(size_t splits = SIZE_MAX) {
    std::string text;
    for (int idle = 0; idle < 25 && splits > 0; ++idle, pass_time()) {
      EXPECT_TRUE(source_->discover().ok());
      const StatusOr<Offer> offer = source_->poll({});
      error_ = offer.status();
      if (!offer.ok() || offer->kind != Offer::Kind::kSplit) continue;
      text += offer->lines;
      texts_.emplace_back(offer->lines);
      const Split split{texts_.size() - 1, offer->file, offer->begin, offer->end};
      records_.push_back({{.shares = {{{split}}}, .position = source_->position()}});
      idle = 0;
      --splits;
    }
    return text;
  }
  static Split split_of(const LoggedSource& logged) { return logged.record.shares[0].splits[0]; }
  std::string replay(const Split& split) {
    while (!source_->fetch(split)) pass_time();
    std::string text;
    error_ = source_->read(split, Source::Purpose::kProcess, [&text](uint64_t, std::string_view lines) {
      text += lines;
      return Ok();
    });
    source_->release(split);
    return text;
  }
  std::vector<std::pair<uint64_t, PartitionState>> partitions() {
    std::vector<std::pair<uint64_t, PartitionState>> all;
    source_->partitions([&all](const PartitionInfo& each) { all.emplace_back(each.id, each.state); });
    return all;
  }

  io::SimWorld world_{1};
  io::SimProcess process_ = world_.boot();
  FakeServer server_;
  const std::unique_ptr<io::CallThreads> threads_ = io::sim_call_threads(&world_, process_.id);
  Graph graph_;
  TaskCounters counters_;
  std::string config_, notes_;
  std::vector<LoggedSource> records_;
  std::vector<std::string> texts_;  // By the number of the split.
  Status error_;
  std::optional<OrderedSource> source_;
};

// There are enough keys that most positions hold only changes. A trimmed log may start with some of those.
TEST_F(S3FollowTest, EachObjectIsReadOnceAcrossRestartsTrimsAndDeletions) {
  io::SimRandom random(1, "follow");
  std::map<std::string, std::string> unread;  // The key of each text.
  size_t acknowledged = 0, changes = 0;
  start();
  for (int round = 0, serial = 0; round < 30 || !unread.empty(); ++round) {
    for (uint64_t left = round == 0 ? 800 : round < 30 ? random.below(4) : 0; left > 0; --left, ++serial) {
      const std::string key = absl::StrCat("in/", random.below(1000), "-", serial), text = absl::StrCat(serial, "\n");
      server_.put(key, serial % 50 == 0 ? gzipped(text) : text);
      unread[text] = key;
    }
    const size_t before = texts_.size();
    read(round == 0 ? 770 : random.between(1, 8));
    ASSERT_TRUE(error_.ok() && round < 1000) << error_;
    for (size_t i = before; i < texts_.size(); ++i) ASSERT_EQ(unread.erase(texts_[i]), 1u) << "read twice";
    for (; acknowledged + 3 < texts_.size(); ++acknowledged) {
      source_->acknowledge({.file = static_cast<uint32_t>(acknowledged)});
      const auto has_text = [&](const auto& object) { return object.second.content == texts_[acknowledged]; };
      if (random.below(10) == 0) std::erase_if(server_.objects, has_text);
    }
    size_t first = records_.size() - 3;
    while (!source_->is_complete(records_[first].record.position) && first > 0) --first, ++changes;
    records_.erase(records_.begin(),
                   records_.begin() + static_cast<ptrdiff_t>(first - std::min(first, random.below(3))));
    if (round % 5 == 0) world_.clock.spend(3600 * kSecond);
    if (random.coin()) continue;
    start();
    for (const LoggedSource& logged : std::span(records_).last(3))
      ASSERT_EQ(replay(split_of(logged)), texts_[split_of(logged).number]) << error_;
  }
  EXPECT_EQ(read(), "");
  EXPECT_GT(changes, 5u);
}

TEST_F(S3FollowTest, AnObjectThatHasBeenReadMayBeDeletedOrReplaced) {
  server_.put("in/a", std::string(kReadBytes - 1, 'a') + "\n");
  server_.put("in/b", "b");
  start();
  EXPECT_EQ(read(1).size(), kReadBytes);
  server_.objects.erase("in/a");
  start();
  EXPECT_EQ(read(), "b\n") << error_;
  server_.put("in/b", "other\n");
  server_.put("in/a", "again\n");
  EXPECT_EQ(read(), "again\n");
  EXPECT_EQ(notes_, "s3://bucket/in/b was replaced after it had been read, and is not read again");
}

TEST_F(S3FollowTest, AKeyIsForgottenOnlyAfterItHasBeenMissingForAnHour) {
  server_.put("in/a", "a\n");
  start();
  EXPECT_EQ(read(), "a\n");
  for (const int64_t minutes : {59, 61}) {
    const auto objects = std::exchange(server_.objects, {});
    read();
    world_.clock.spend(minutes * 60 * kSecond);
    read();
    server_.objects = objects;
    EXPECT_EQ(read(), minutes < 60 ? "" : "a\n");
  }
}

TEST_F(S3FollowTest, AnUnreadObjectThatVanishesStopsTheJobUnlessItSkips) {
  for (const char* name : {"a", "b", "c"}) server_.put(absl::StrCat("in/", name), name);
  start();
  EXPECT_EQ(read(1), "a\n");
  server_.objects.erase("in/b");
  start();
  EXPECT_EQ(read(), "");
  EXPECT_EQ(error_id(error_), ErrorId::kSourceVanished);
  graph_.source.skip_missing = true;
  start();
  EXPECT_EQ(read(), "c\n");
  EXPECT_EQ(notes_, "skipped lines of s3://bucket/in/b, which was deleted, replaced or archived");
}

TEST_F(S3FollowTest, FromLatestTellsObjectsOfTheSameSecondApart) {
  server_.put("in/old", "old\n");
  server_.now_ns += kSecond;
  server_.put("in/last", "last\n");
  start({{"from", "latest"}});
  server_.put("in/first", "first\n");
  EXPECT_EQ(read(), "first\n");
}

TEST_F(S3FollowTest, AnUploadThatEndsAfterTheStartIsReadAlthoughItBeganBefore) {
  for (const char* from : {"latest", "10m"}) {
    server_.objects.clear();
    records_.clear();
    config_.clear();
    const int64_t began_ns = server_.now_ns;
    server_.put("in/old", "old\n");
    server_.now_ns += kSecond;
    server_.put("in/last", "last\n");
    server_.now_ns += 3600 * kSecond;
    start({{"from", from}, {kGuardsData, ""}});
    server_.put("in/large", "large\n");
    server_.objects.at("in/large").modified_ns = began_ns;
    EXPECT_EQ(read(), "large\n") << from;
    start();
    server_.put("in/old", "replaced\n");
    EXPECT_EQ(read(), "replaced\n") << from;
  }
}

TEST_F(S3FollowTest, UnreadObjectsHoldTimeBack) {
  using Listed = std::vector<std::pair<uint64_t, PartitionState>>;
  for (const char* name : {"a", "b", "c"}) server_.put(absl::StrCat("in/", name), name);
  start();
  read(1);
  EXPECT_EQ(partitions(), (Listed{{1, PartitionState::kBehind}, {2, PartitionState::kBehind}}));
  read();
  EXPECT_EQ(partitions(), (Listed{{2, PartitionState::kCaughtUp}}));
}

TEST_F(S3FollowTest, RecordsAreJoinedAcrossBlocksAndReplayedAlike) {
  graph_.source.multiline = "indent";
  std::string text, joined;
  for (int i = 0; i < 30'000; ++i) {
    absl::StrAppend(&text, i, " failed\n  at f\n");
    absl::StrAppend(&joined, i, " failed\v  at f\n");
  }
  server_.put("in/a", zstd_streamed(text));
  start();
  std::string lines = read(1);
  start();
  EXPECT_TRUE(lines + read() == joined);
  ASSERT_GT(records_.size(), 2u);
  for (const LoggedSource& logged : records_) EXPECT_TRUE(replay(split_of(logged)) == texts_[split_of(logged).number]);
}
}  // namespace
}  // namespace rs::s3
