// Sources that read a list or a pattern of topics. The simulator's workloads kafka_pattern and kafka_topics run whole
// jobs with them.
#include "connectors/kafka/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "connectors/kafka/fake_kafka.h"
#include "connectors/kafka/selection.h"
#include "connectors/registry.h"
#include "connectors/source_rig.h"
#include "io/sim/random.h"

namespace rs {
namespace {
using TopicLines = std::vector<std::string>;

TopicLines sorted_topic_lines(const std::string& text) {
  TopicLines lines = absl::StrSplit(text, '\n', absl::SkipEmpty());
  std::ranges::sort(lines);
  return lines;
}

TEST(KafkaSelection, APatternMatchesWholeNamesButNoInternalTopic) {
  const KafkaSelection selection("a*b*b,x.*,__named");
  for (const char* topic : {"abb", "a-b-b", "abbb", "x.", "x.y", "__named"})
    EXPECT_TRUE(selection.selects(topic)) << topic;
  for (const char* topic : {"ab", "abbc", "cabb", "xy", "__named2"}) EXPECT_FALSE(selection.selects(topic)) << topic;
  EXPECT_TRUE(KafkaSelection("*").selects("_schemas"));
  EXPECT_FALSE(KafkaSelection("*").selects("__consumer_offsets"));
  EXPECT_FALSE(KafkaSelection("rainstorm-*").selects("rainstorm-progress-1"));
  EXPECT_FALSE(KafkaSelection("ab*ba").selects("aba"));
  for (const char* path : {"", "a,", ",a", "a,,b", "a?", "a[12]*", "a,..", "a/*"})
    EXPECT_FALSE(KafkaSelection(path).is_valid()) << path;
}

TEST(KafkaSelection, AJobMayNotSelectWhatItWrites) {
  const auto feeds_back = [](const char* path, const Settings& settings, const SinkAddress& sink) {
    return error_id(check_no_feedback({"kafka", {{path}}, settings}, sink)) == ErrorId::kOutputIsInput;
  };
  const Settings finite = {{"until", "end"}};
  EXPECT_TRUE(feeds_back("//k/a-*", {}, {"kafka", "//k/a-out"}));
  EXPECT_TRUE(feeds_back("//k/a,b", finite, {"kafka", "//k/b"}));
  EXPECT_TRUE(feeds_back("//k/a-*", {}, {"kafka", "//k/out", {{"progress", "a-markers"}}}));
  EXPECT_TRUE(feeds_back("//k/a", {}, {"kafka", "//k/a"}));
  EXPECT_FALSE(feeds_back("//k/a", finite, {"kafka", "//k/a"}));
  EXPECT_FALSE(feeds_back("//k/a-*", {}, {"kafka", "//other/a-out"}));
  EXPECT_FALSE(feeds_back("//k/a-*", {}, {"kafka", "//k/out"}));
}

TEST(KafkaFormats, TheStoredBytesOfSeveralTopicsNeverChange) {
  EXPECT_EQ(encode_kafka(KafkaExtents{{{"t", {"i", true, {1}, {2}}}}}), "KFX2\1\1t\1i\1\1\2\1\4");
  const KafkaTopicsPosition stored{{.cursors = {{1, 5, 7}}}, {{{"t", "i", true}}, {{2, 3}}, {4}}};
  EXPECT_EQ(encode_kafka(stored), std::string("KFP2\1\1\12\7\0\1\1t\1i\1\1\2\3\1\4", 20));
}

KafkaCatalog catalog_of(const std::string& path, const KafkaExtents& extents, uint32_t reader, uint32_t readers) {
  const Url url{.scheme = "kafka", .host = "k", .path = path};
  return {url, encode_kafka_extents(url, extents), reader, readers};
}

TEST(KafkaCatalog, EachPartitionHasOneReaderInWhateverOrderTheTasksFindIt) {
  io::SimRandom random(1, "catalogs");
  const KafkaExtents extents{{{"a", {"1", false, {0, 0}}}, {"b", {"2", false, {0}}}}};
  for (uint32_t readers = 1; readers <= 7; ++readers) {
    std::set<KafkaPartition> addresses;
    std::set<uint32_t> numbers;
    for (uint32_t reader = 0; reader < readers; ++reader) {
      KafkaCatalog catalog = catalog_of("*", extents, reader, readers);
      for (const char* name : random.coin() ? std::array{"c", "d"} : std::array{"d", "c"})
        catalog.add_topic({name, name});
      for (int round = 0; round < 8; ++round) {
        const auto topic = static_cast<uint32_t>(round < 4 ? random.below(4) : round - 4);
        ASSERT_EQ(catalog.add_partitions(topic, round < 4 ? random.below(5) : 5).status(), Ok());
        KafkaCatalog restarted = catalog_of("*", extents, reader, readers);
        ASSERT_TRUE(restarted.restore_position(catalog.encode_position({})).has_value());
        for (const auto& [number, partition] : catalog.partitions())
          ASSERT_EQ(restarted.name_of(number), catalog.name_of(number));
        catalog = restarted;
      }
      for (const auto& [number, partition] : catalog.partitions())
        ASSERT_TRUE(numbers.insert(number).second && addresses.insert(catalog.address_of(number)).second);
    }
    EXPECT_EQ(addresses.size(), 20u);
  }
}

TEST(KafkaCatalog, ASingleTopicKeepsItsFormatsAndTheNumbersOfItsPartitions) {
  const KafkaExtent extent{"1", false, {0, 0}};
  EXPECT_EQ(encode_kafka_extents({.path = "a"}, {{{"a", extent}}}), encode_kafka(extent));
  KafkaCatalog catalog = catalog_of("a", {{{"a", extent}}}, 2, 3);
  const KafkaPosition position{.cursors = {{2, 1, 1}, {5, 1, 1}}};
  ASSERT_TRUE(catalog.restore_position(encode_kafka(position)).has_value());
  EXPECT_EQ(catalog.encode_position(position), encode_kafka(position));
  EXPECT_EQ(catalog.add_partitions(0, 10).value(), std::vector<uint32_t>{8});
  EXPECT_EQ(catalog.name_of(8), "kafka://k/a partition 8");
}

TEST(KafkaCatalog, ADamagedPositionIsRefusedAndNumbersAreLimited) {
  const KafkaExtents extents{{{"a", {"1", false, {0}}}}};
  for (const KafkaTopicsPosition& stored :
       {KafkaTopicsPosition{.position = {.cursors = {{1}}}}, KafkaTopicsPosition{.changes = {.partitions = {{1, 0}}}},
        KafkaTopicsPosition{.changes = {.partitions = {{0, 0}}}}, KafkaTopicsPosition{.changes = {.deleted = {1}}}})
    EXPECT_FALSE(catalog_of("*", extents, 0, 1).restore_position(encode_kafka(stored)).has_value());
  EXPECT_FALSE(catalog_of("*", extents, 0, 1).restore_position(encode_kafka(KafkaPosition{})).has_value());
  EXPECT_EQ(error_id(catalog_of("*", extents, 0, kKafkaPartitionNumbers).add_partitions(0, 1 << 27).status()),
            ErrorId::kBadSource);
}

class KafkaTopicsTest : public SourceRig {
 protected:
  KafkaTopicsTest() { external_ = server_.access(&threads_); }
  ~KafkaTopicsTest() override { source_.reset(); }
  void open(const std::string& path, const Settings& settings = {}) {
    ASSERT_EQ(resolve({"kafka", {{"//fake/" + path}}, settings}), Ok());
    ASSERT_EQ(start(), Ok());
  }
  // Each partition gets one message that names it.
  FakeKafka::Topic& fill(const std::string& topic, uint32_t partitions, const std::string& suffix = "") {
    FakeKafka::Topic& created = server_.create(topic, partitions);
    for (uint32_t index = 0; index < partitions; ++index)
      server_.append(topic, index, absl::StrCat(topic, index, suffix));
    return created;
  }
  // It waits long enough for new topics to be found.
  TopicLines available() {
    std::string text;
    for (int second = 0; second < 3 && error_.ok(); ++second) text += rest();
    return sorted_topic_lines(text);
  }
  void restart() {
    error_ = Ok();
    ASSERT_EQ(start(), Ok());
  }

  FakeKafka server_;
};

TEST_F(KafkaTopicsTest, AFiniteSourceReadsEachSelectedTopicOnceAsItWasAtTheStart) {
  for (const char* topic : {"a-x", "a-y", "b", "c"}) fill(topic, 2);
  open("b,a-*,a-x,b", {{"until", "end"}, {"group", "g"}});
  fill("a-z", 1);
  server_.append("b", 0, "after the end");
  EXPECT_EQ(available(), (TopicLines{"a-x0", "a-x1", "a-y0", "a-y1", "b0", "b1"}));
  EXPECT_TRUE(ended_);
  acknowledge_all();
  while (source_->discover().ok() && source_->is_acknowledging()) threads_.answer();
  EXPECT_EQ(
      server_.groups.at("g"),
      (KafkaOffsets{{{"a-x", 0}, 1}, {{"a-x", 1}, 1}, {{"a-y", 0}, 1}, {{"a-y", 1}, 1}, {{"b", 0}, 1}, {{"b", 1}, 1}}));
}

TEST_F(KafkaTopicsTest, AMissingTopicAndAPatternWithoutAMatchAreNamed) {
  fill("a", 1);
  EXPECT_EQ(report_of(resolve({"kafka", {{"//fake/a,b"}}})).message, "the Kafka topic b does not exist");
  EXPECT_EQ(report_of(resolve({"kafka", {{"//fake/b*"}}})).message, "no Kafka topic matches b*");
}

TEST_F(KafkaTopicsTest, AnEnvelopeAndAPlaceNameTheTopic) {
  fill("a", 1);
  server_.create("b", 2);
  open("a,b", {{"format", "envelope"}});
  EXPECT_TRUE(rest().ends_with(R"("topic":"a","partition":0,"offset":0})" + std::string("\n")));
  server_.append("b", 1, "v");
  const std::string line = rest();
  EXPECT_TRUE(line.ends_with(R"("topic":"b","partition":1,"offset":0})" + std::string("\n"))) << line;
  restart();
  const Split split = split_of(records_.back());
  EXPECT_EQ(source_->place(split, {}), "kafka://fake/b partition 1, offset 0");
  EXPECT_EQ(read(split).value(), (Blocks{{0, line}}));
}

TEST_F(KafkaTopicsTest, LaterTopicsAreReadFromTheirBeginningAndTheLinesOfCompactedOnesAreKept) {
  fill("a-x", 1);
  open("a-*", {{"from", "latest"}});
  fill("b", 1);
  fill("a-y", 2).compacts = true;
  EXPECT_EQ(available(), (TopicLines{"a-y0", "a-y1"}));
  for (FakeKafka::Partition& partition : server_.topics.at("a-y").partitions) partition.records.clear();
  restart();
  for (size_t i = 0; i < records_.size(); ++i) EXPECT_EQ(read(split_of(records_[i])).value(), first_reads_[i]);
  EXPECT_EQ(available(), TopicLines{});
}

// A topic that sorts before the known ones appears during each crash, and the last record may have been lost.
TEST_F(KafkaTopicsTest, EachMessageIsReadOnceWhereverTheSourceCrashes) {
  constexpr size_t kMessages = 9;
  for (size_t crash = 0; crash < 2 * kMessages; ++crash) {
    source_.reset();
    server_.topics.clear();
    records_.clear();
    first_reads_.clear();
    fill("t-m", 2);
    open("t-*");
    fill("t-y", 3);
    fill("t-z", 1);
    for (int second = 0; records_.size() <= crash / 2 && second < 12; ++second) ASSERT_EQ(next().status(), Ok());
    if (crash % 2 == 1) records_.pop_back();
    fill("t-a", 2);
    server_.topics.at("t-m").partitions.emplace_back();
    server_.append("t-m", 2, "t-m2");
    server_.lost_requests = crash % 3;
    restart();
    std::string text;
    for (const LoggedSource& logged : records_) text += read(split_of(logged)).value().at(0).second;
    for (const std::string& line : available()) text += line + "\n";
    ASSERT_EQ(sorted_topic_lines(text),
              (TopicLines{"t-a0", "t-a1", "t-m0", "t-m1", "t-m2", "t-y0", "t-y1", "t-y2", "t-z0"}))
        << crash;
  }
}

TEST_F(KafkaTopicsTest, ADeletedTopicStopsTheJobUnlessItIsSkipped) {
  fill("a-x", 1);
  open("a-*");
  fill("a-y", 1);
  EXPECT_EQ(available(), (TopicLines{"a-x0", "a-y0"}));
  const Split unacknowledged = split_of(records_.back());
  fill("a-y", 2, " anew");
  server_.append("a-y", 0, "second");
  server_.append("a-x", 0, "more");
  EXPECT_EQ(available(), TopicLines{});
  EXPECT_EQ(report_of(error_).message, "kafka://fake/a-y was deleted and created again");
  restart();
  EXPECT_EQ(error_id(read(unacknowledged).status()), ErrorId::kSourceVanished);

  graph_.source.skip_missing = true;
  restart();
  EXPECT_EQ(read(unacknowledged).value(), Blocks{});
  EXPECT_EQ(available(), (TopicLines{"a-y0 anew", "a-y1 anew", "more", "second"}));
  EXPECT_EQ(notes_.size(), 2u);
  size_t finished = 0;
  source_->partitions([&finished](const PartitionInfo& each) { finished += each.state == PartitionState::kFinished; });
  EXPECT_EQ(finished, 1u);

  graph_.source.skip_missing = false;
  restart();
  server_.append("a-y", 0, "last");
  EXPECT_EQ(available(), TopicLines{"last"});
  EXPECT_EQ(error_, Ok());
}

TEST_F(KafkaTopicsTest, AFiniteSourceEndsWithoutATopicThatItSkips) {
  for (const char* topic : {"a", "b"}) fill(topic, 1);
  ASSERT_EQ(resolve({"kafka", {{"//fake/a,b"}}, {{"until", "end"}}}), Ok());
  server_.topics.erase("a");
  graph_.source.skip_missing = true;
  restart();
  EXPECT_EQ(available(), TopicLines{"b0"});
  EXPECT_TRUE(ended_);
}

TEST_F(KafkaTopicsTest, ATopicThatOnlySeemedDeletedIsNotReadTwice) {
  fill("a-x", 1);
  ASSERT_EQ(resolve({"kafka", {{"//fake/a-*"}}}), Ok());
  graph_.source.skip_missing = true;
  restart();
  EXPECT_EQ(available(), TopicLines{"a-x0"});
  auto hidden = server_.topics.extract("a-x");
  EXPECT_EQ(available(), TopicLines{});
  ASSERT_EQ(notes_.size(), 1u);
  server_.topics.insert(std::move(hidden));
  server_.append("a-x", 0, "next");
  EXPECT_EQ(available(), TopicLines{"next"});
}
}  // namespace
}  // namespace rs
