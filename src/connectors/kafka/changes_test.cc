// Changes from and to topics. test/connectors/changes tests them against a real broker.
#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_cat.h"
#include "base/released/revision.h"
#include "connectors/kafka/change_topics.h"
#include "connectors/kafka/fake_kafka.h"
#include "connectors/kafka/line_maker.h"
#include "connectors/kafka/message_maker.h"
#include "io/sim/random.h"

namespace rs {
namespace {
const ExternalEnd kChangeSource{.settings = {{"changes", "on"}}, .is_json = true};

std::string change_line_of(const KafkaMessage& message) {
  KafkaLineMaker maker(kafka_line_format(kChangeSource, current_rules()), {}, nullptr);
  MessageLines made;
  EXPECT_EQ(maker.make(message, &made), Ok());
  return made.refusal == KafkaRefusal::kNone ? std::string(made.text) : "refused";
}

TEST(KafkaChanges, AMessageBecomesOneLineOrIsRefused) {
  EXPECT_EQ(change_line_of({"a", "{\r\n \"v\": 1\n}\n"}), R"({"key":"a","value":{   "v": 1 }})");
  EXPECT_EQ(change_line_of({.key = "%\"\xff"}), R"({"key":"%25%22%FF","value":null})");
  EXPECT_EQ(change_line_of({.value = "{}"}), R"({"key":null,"value":{}})");
  EXPECT_EQ(change_line_of({.key = "", .value = "null", .topic = "t"}), R"({"key":"t/","value":null})");
  for (const char* value : {"", "1", "[{}]", "{}{}", R"({},"key":"b")", "{\"v\":\"\n\"}"})
    EXPECT_EQ(change_line_of({"a", value}), "refused") << value;
}

TEST(KafkaChanges, DifferentKeysGiveDifferentLinesOfJson) {
  const std::vector<std::string> pieces = {"%", "25", "0A", "\n", "\"", "\\", std::string(1, '\0'), "\xc3", "\xa9"};
  io::SimRandom random(1, "keys");
  std::map<std::string, std::string> keys;  // By their lines.
  JsonScanner scanner({});
  for (int round = 0; round < 3000; ++round) {
    std::string key;
    for (uint64_t left = random.below(4); left > 0; --left) key += random.pick(pieces);
    const std::string line = change_line_of({.key = key});
    ASSERT_TRUE(scanner.scan(line)) << line;
    ASSERT_EQ(keys.emplace(line, key).first->second, key);
  }
}

StatusOr<std::string> signed_messages(const Settings& settings, std::vector<std::string> key, std::string_view lines) {
  const SinkContent content{.format = SinkContent::Format::kJson,
                            .table_shape = encode_table_shape({.key = std::move(key), .has_signs = true})};
  RS_ASSIGN_OR_RETURN(maker, KafkaMessageMaker::for_sink(settings, content, false));
  RS_ASSIGN_OR_RETURN(messages, maker->make(lines));
  std::string text;
  for (const KafkaMessage& message : messages)
    text.append(message.key.value()).append("=").append(message.value.value_or("null")).append(" ");
  return text;
}

TEST(KafkaChanges, ADeletionIsATombstoneWithTheWholeKey) {
  EXPECT_EQ(signed_messages({}, {"window_start", "a.b"}, "-{\"window_start\":1,\"a.b\":2}\n").value(), "1\t2=null ");
  EXPECT_EQ(signed_messages({}, {"k"}, "-{\"k\":null}\n-{\"k\":\"\\\"\\\"\"}\n+{\"k\":1}\n").value(),
            R"(""=null """"""=null 1={"k":1} )");
  EXPECT_EQ(signed_messages({}, {}, "+{}\n-{}\n").value(), "row={} row=null ");
  for (const Settings& settings : {Settings{{"key", "none"}}, Settings{{"format", "envelope"}}})
    EXPECT_EQ(error_id(signed_messages(settings, {"k"}, "").status()), ErrorId::kBadSink);
}

// The hashes are those in the tests of Kafka's own client, and the usual check values of the other two.
TEST(KafkaChanges, ThePartitionersAreThoseOfTheClients) {
  EXPECT_EQ(partition_of_key(Partitioner::kMurmur2, "21", UINT32_MAX), uint32_t{-973932308 & INT32_MAX});
  EXPECT_EQ(partition_of_key(Partitioner::kMurmur2, "foobar", UINT32_MAX), uint32_t{-790332482 & INT32_MAX});
  EXPECT_EQ(partition_of_key(Partitioner::kMurmur2, "abc", UINT32_MAX), 479470107U);
  EXPECT_EQ(partition_of_key(Partitioner::kCrc32, "123456789", UINT32_MAX), 0xcbf43926);
  EXPECT_EQ(partition_of_key(Partitioner::kFnv1a, "foobar", UINT32_MAX), 0U - 0xbf9cf968);
}

TEST(KafkaChanges, ATopicIsRefusedIfItsKeysHaveMovedOrItsBeginningIsGone) {
  FakeKafka server;
  FakeKafka::Topic& topic = server.create("in", 2);
  for (int number = 0; number < 40; ++number) {
    const uint32_t index = partition_of_key(Partitioner::kCrc32, absl::StrCat(number), 2);
    server.append("in", index, "{}");
    topic.partitions[index].records.back().key = absl::StrCat(number);
  }
  const auto check = [&](const ExternalEnd& source) {
    KafkaExtent extent;
    for (const FakeKafka::Partition& partition : topic.partitions) {
      extent.begin.push_back(partition.oldest);
      extent.end.push_back(partition.end);
    }
    KafkaCluster cluster({.scheme = "kafka", .host = "fake", .path = "in"}, server.access(nullptr));
    return error_id(check_change_topic(cluster, source, "in", extent));
  };
  EXPECT_EQ(check(kChangeSource), std::nullopt);
  server.delete_before("in", 1, 1);
  EXPECT_EQ(check(kChangeSource), ErrorId::kSourceVanished);
  topic.compacts = true;
  EXPECT_EQ(check(kChangeSource), std::nullopt);
  topic.partitions.resize(4);
  EXPECT_EQ(check(kChangeSource), ErrorId::kServerUnfit);
  EXPECT_EQ(check({.settings = {{"changes", "on"}, {"from", "oldest"}}}), std::nullopt);
}
}  // namespace
}  // namespace rs
