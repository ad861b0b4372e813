// The sources of a job in event time: partitions, their order, and several inputs (T1, T5).
#include "connectors/partitions.h"

#include <map>
#include <random>

#include "connectors/source_rig.h"
#include "connectors/stream/stream_partitions.h"

namespace rs {
namespace {
class Partitions : public SourceRig {
 protected:
  Partitions() {
    graph_.tasks.push_back({.kind = TaskKind::kSource, .outputs = {{.clock = ClockSpec{.idle_micros = 1'000'000}}}});
    graph_.sources = {TaskId(0)};
  }
  void open(const SourceAddress& address) {
    ASSERT_TRUE(resolve(address).ok());
    ASSERT_TRUE(start().ok());
  }
  void ship(const std::string& label, const std::string& log, std::string_view text) {
    TestStorage::Object& web = storage_.append(Kind::kStream, "web", text);
    web.runs.push_back({web.text.size(), label, log});
  }
  void report(storage::ShipperInfo::State state, int64_t age_ns) {
    storage_.objects[{Kind::kStream, "web"}].shippers = {{"host", state, age_ns}};
    EXPECT_EQ(rest(), "");
  }
  std::map<std::string, PartitionState> states() {
    std::map<std::string, PartitionState> all;
    source_->partitions([&](const PartitionInfo& partition) { all[std::string(partition.name)] = partition.state; });
    return all;
  }
  // Makes the input that was resolved last the second one, and then resolves the first.
  void join_with(const SourceAddress& first) {
    graph_.joined.push_back({graph_.source, std::exchange(graph_.files, {})});
    graph_.tasks[0].outputs = {{}, {.input = 1}};
    open(first);
  }
};

TEST_F(Partitions, TheFileWithTheLowestWatermarkIsReadFirst) {
  storage_.append(Kind::kFile, "in/a", "1\n2\n8\n9\n");
  storage_.append(Kind::kFile, "in/b", "3\n4\n5\n");
  for (const double rate : {0.0, 1.0}) {
    graph_.policy.rate = rate;
    records_.clear();
    open({"hydfs", {{"in/"}}});
    std::map<uint64_t, int64_t> times;
    const auto watermark_of = [&](uint32_t, uint64_t id) { return times.contains(id) ? times[id] : kNoWatermark; };
    std::string order;
    while (const auto line = next({.bytes = 2, .lines = 1, .watermark_of = watermark_of}).value()) {
      times[source_->partition_of(split_of(records_.back()))] = std::stoi(*line);
      order += line->front();
    }
    EXPECT_EQ(order, "1328459") << rate;
  }
}

TEST_F(Partitions, ManyFilesRestartExactlyFromSmallRecords) {
  constexpr int kFiles = 300;
  for (int file = 0; file < kFiles; ++file) storage_.append(Kind::kFile, "in/" + std::to_string(file), "one\ntwo\nsix");
  open({"hydfs", {{"in/"}}});
  std::mt19937_64 random(1);
  std::map<uint32_t, std::string> texts;
  size_t position_bytes = 0;
  while (const auto lines = next({.bytes = 1 + random() % 6, .lines = 1}).value()) {
    texts[split_of(records_.back()).file] += *lines;
    position_bytes += records_.back().record.position.size();
    if (random() % 100 != 0) continue;
    acknowledge_all();
    graph_.policy.rate = static_cast<double>(random() % 2);
    ASSERT_TRUE(start().ok());
  }
  EXPECT_EQ(texts.size(), size_t{kFiles});
  for (const auto& [file, text] : texts) EXPECT_EQ(text, "one\ntwo\nsix\n") << file;
  EXPECT_LT(position_bytes / first_reads_.size(), 40u);
}

TEST_F(Partitions, AFileStaysWithOneReader) {
  graph_.sources.push_back(TaskId(0));
  storage_.append(Kind::kFile, "in/a", "a\na\n");
  storage_.append(Kind::kFile, "in/b", "b\nb\n");
  open({"hydfs", {{"in/"}}});
  EXPECT_EQ(rest({.bytes = 2, .reader = 1}), "b\nb\n");
  EXPECT_FALSE(ended_);
  EXPECT_EQ(rest({.bytes = 2, .reader = 0}), "a\na\n");
  EXPECT_TRUE(ended_);
}

TEST_F(Partitions, EachWriterAndLogOfAStreamIsKnownBeforeItIsRead) {
  ship("host", "a", "1\n");
  ship("host", "a", "2\n");
  ship("host", "b", "3\n");
  ship("http", "", "4\n");
  open({"stream", {{"web"}}});
  EXPECT_EQ(next().value(), "1\n2\n");
  using enum PartitionState;
  EXPECT_EQ(states(), (decltype(states()){{"host:a", kCaughtUp}, {"host:b", kBehind}, {"http", kBehind}}));
  const Split first = split_of(records_[0]);
  const uint64_t id = source_->partition_of(first);
  ship("host", "a", "5\n");
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(read(first).value(), first_reads_[0]);
  EXPECT_EQ(rest(), "3\n4\n5\n");
  ASSERT_EQ(records_.size(), 4u);
  EXPECT_NE(source_->partition_of(split_of(records_[1])), id);
  EXPECT_EQ(source_->partition_of(split_of(records_[3])), id);
}

TEST_F(Partitions, ADisconnectedShipperHoldsTimeBackUpToTheLimit) {
  using State = storage::ShipperInfo::State;
  ship("host", "a", "1\n");
  open({"stream", {{"web"}}});
  rest();
  for (const auto& [state, age_s, expected] : {std::tuple(State::kBehind, 0, PartitionState::kBehind),
                                               {State::kCaughtUp, 0, PartitionState::kCaughtUp},
                                               {State::kCaughtUp, 4, PartitionState::kDisconnected},
                                               {State::kBehind, kOutageIdles - 1, PartitionState::kDisconnected},
                                               {State::kBehind, kOutageIdles, PartitionState::kCaughtUp},
                                               {State::kEnded, 4, PartitionState::kCaughtUp}}) {
    report(state, age_s * kSecond);
    EXPECT_EQ(states()["host:a"], expected) << age_s;
  }
}

TEST_F(Partitions, AShipperIsRememberedWhenTheOwnerHasForgottenIt) {
  ship("host", "a", "");
  storage_.objects[{Kind::kStream, "web"}].runs.clear();
  open({"stream", {{"web"}}});
  report(storage::ShipperInfo::State::kCaughtUp, 0);
  ship("host", "a", "1\n");
  EXPECT_EQ(rest(), "1\n");
  storage_.objects[{Kind::kStream, "web"}].shippers.clear();
  ASSERT_TRUE(start().ok());
  rest();
  EXPECT_EQ(states()["host:a"], PartitionState::kBehind);
  for (int second = 0; second < 4; ++second) rest();
  EXPECT_EQ(states()["host:a"], PartitionState::kDisconnected);
}

TEST_F(Partitions, AShipperHasCaughtUpWhenItsLinesAreAcknowledged) {
  storage_.append(Kind::kFile, "log", "1\n");
  TestStorage::Object& web = storage_.append(Kind::kStream, "web", "");
  SinkSpecPhysical sink{.mode = SinkMode::kToken, .path = "web", .connector = "stream"};
  put_uuid(&sink.config, web.id);
  graph_.tasks.push_back({.kind = TaskKind::kSink, .sink = sink});
  open({"tail:hydfs", {{"log"}}});
  for (int second = 0; second < 3; ++second) rest();
  EXPECT_EQ(web.shippers.at(0).state, storage::ShipperInfo::State::kBehind);
  acknowledge_all();
  for (int second = 0; second < 2; ++second) rest();
  EXPECT_EQ(web.shippers.at(0).state, storage::ShipperInfo::State::kCaughtUp);
}

TEST_F(Partitions, TheSmallerOfTwoFiniteInputsIsReadFirst) {
  storage_.append(Kind::kFile, "large", "a\nb\nc\n");
  storage_.append(Kind::kFile, "small", "1\n2\n");
  ASSERT_TRUE(resolve({"hydfs", {{"small"}}}).ok());
  graph_.tasks.back().right_from = 1;  // The job has a join.
  join_with({"hydfs", {{"large"}}});
  std::string text;
  while (const auto line = next({.bytes = 2}).value()) {
    text += *line + source_->name(split_of(records_.back()).file)[0];
    EXPECT_EQ(source_->is_input_done(1), text.size() >= 6);
    acknowledge_all();
    ASSERT_TRUE(start().ok());
  }
  EXPECT_EQ(text, "1\ns2\nsa\nlb\nlc\nl");
  EXPECT_TRUE(ended_);
}

TEST_F(Partitions, FollowedFilesAndAStreamRestartTogether) {
  ship("host", "a", "s0\n");
  ASSERT_TRUE(resolve({"stream", {{"web"}}}).ok());
  join_with({"tail:hydfs", {{"logs/"}}});
  EXPECT_TRUE(source_->traits().sequential);
  EXPECT_EQ(rest(), "s0\n");
  std::mt19937_64 random(1);
  for (int round = 1; round < 60; ++round) {
    const std::string line = std::to_string(round) + "\n";
    if (random() % 2 == 0)
      ship("host", "a", line);
    else
      storage_.append(Kind::kFile, "logs/" + std::to_string(random() % 9), line);
    ASSERT_EQ(rest(), line);
    if (random() % 5 != 0) continue;
    acknowledge_all();
    EXPECT_LT(records_.size(), 12u);
    ASSERT_TRUE(start().ok());
  }
}

TEST_F(Partitions, AJobBetweenStreamsAnnouncesAllLogsBeforeItsFirstLineUnlessTheOwnerIsOlder) {
  ship("host", "a", "1\n");
  ship("host", "b", "2\n");
  TestStorage::Object& out = storage_.append(Kind::kStream, "out", "");
  SinkSpecPhysical sink{.mode = SinkMode::kToken, .path = "out", .connector = "stream"};
  put_uuid(&sink.config, out.id);
  graph_.revision = 1;
  graph_.tasks = {{.kind = TaskKind::kSource,
                   .outputs = {{.channels = {ChannelId(0)}, .carries_partitions = true, .later_clock = ClockSpec()}}},
                  {.kind = TaskKind::kSink, .sink = sink, .in = {ChannelId(0)}}};
  graph_.channels = {{TaskId(0), TaskId(1)}};
  open({"stream", {{"web"}}});
  EXPECT_EQ(next().value(), "1\n");
  EXPECT_EQ(out.new_logs, (std::vector<std::string>{"host:a", "host:b"}));
  out.has_older_owner = storage_.objects[{Kind::kStream, "web"}].has_older_owner = true;
  ASSERT_TRUE(start().ok());
  EXPECT_EQ(rest(), "2\n");
  EXPECT_TRUE(out.new_logs.empty());
}

TEST(StreamPartitions, TheReportedCeilingOfResultsCountsOnlyAfterTheirLines) {
  StreamPartitions partitions({}, std::nullopt);
  ASSERT_TRUE(partitions.take({.range = {0, 4},
                               .names = {"j1", std::string(kResultsName)},
                               .runs = {{2, 0, 0, 1}, {2, 90 * kSecond, 0, 1}},
                               .shippers = {{"j1"}},
                               .watermarks_ns = {{0, 10'000}, {1, 20'000}},
                               .results = {{"j1", {30, false}}}},
                              0, 0));
  std::vector<std::pair<std::optional<int64_t>, bool>> ceilings;
  for (const uint64_t offset : {0, 2, 4}) {
    partitions.seek(offset);
    partitions.list(0, false,
                    [&](const PartitionInfo& each) { ceilings.emplace_back(each.ceiling, each.keeps_ceiling); });
  }
  EXPECT_EQ(ceilings, (decltype(ceilings){{kNoWatermark, true}, {10, true}, {30, false}}));
}
}  // namespace
}  // namespace rs
