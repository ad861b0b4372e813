// The parts of the connector that need no broker. test/connectors/kafka/source_and_sink tests the rest against a real
// one, and the simulator's workloads kafka_* test the protocols under faults.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "connectors/external/test_external.h"
#include "connectors/kafka/envelope.h"
#include "connectors/kafka/fake_kafka.h"
#include "connectors/kafka/kafka_sink.h"
#include "connectors/kafka/properties.h"
#include "connectors/kafka/resolve.h"
#include "connectors/kafka/topics.h"
#include "connectors/source_rig.h"
#include "connectors/table_shape.h"
#include "format/json/text.h"
#include "io/sim/random.h"

namespace rs {
namespace {
std::optional<std::string> random_bytes(io::SimRandom* random) {
  static const std::vector<std::string> kPieces = {"a",
                                                   "\"",
                                                   "\\",
                                                   "\n",
                                                   std::string(1, '\0'),
                                                   "\x1f",
                                                   "\x7f",
                                                   "\xc3\xa9",
                                                   "\xf0\x9f\x8c\xa7",
                                                   "\xff",
                                                   "\xc3",
                                                   "\xed\xa0\x80",
                                                   "\xe0\x80\x80",
                                                   "\xf4\x90\x80\x80",
                                                   "null"};
  if (random->below(6) == 0) return std::nullopt;
  std::string bytes;
  for (uint64_t left = random->below(5); left > 0; --left) bytes += random->pick(kPieces);
  return bytes;
}

TEST(KafkaEnvelope, AnyMessageSurvivesAsOneLineOfStrictJson) {
  io::SimRandom random(1, "envelopes");
  EnvelopeReader reader;
  for (int round = 0; round < 3000; ++round) {
    const auto key = random_bytes(&random), value = random_bytes(&random), header = random_bytes(&random);
    const std::string name = random_bytes(&random).value_or("");
    const std::vector<KafkaHeader> headers(random.below(3), KafkaHeader{name, header});
    KafkaMessage message{key, value, headers};
    if (random.below(4) > 0) message.timestamp_ms = static_cast<int64_t>(random.below(uint64_t{1} << random.below(63)));
    std::string line, strict;
    put_envelope(message, &line);
    put_strict_json(line, &strict);
    ASSERT_EQ(strict, line);
    MessageStore store;
    const StatusOr<KafkaMessage> read = reader.read(line, &store);
    ASSERT_TRUE(read.ok()) << line << read.status();
    ASSERT_TRUE(read->key == message.key && read->value == message.value) << line;
    ASSERT_EQ(read->timestamp_ms, message.timestamp_ms) << line;
    ASSERT_EQ(read->headers.size(), headers.size()) << line;
    for (const KafkaHeader& each : read->headers) ASSERT_TRUE(each.name == name && each.value == headers[0].value);
  }
}

TEST(KafkaEnvelope, OtherJsonValuesAreWrittenAsTheyStand) {
  MessageStore store;
  const KafkaMessage message = EnvelopeReader().read(R"({"key":7,"value":{"a":[1]},"timestamp":5})", &store).value();
  EXPECT_EQ(message.key, "7");
  EXPECT_EQ(message.value, R"({"a":[1]})");
  EXPECT_EQ(message.timestamp_ms, 5);
}

TEST(KafkaEnvelope, AnInvalidOneIsRejected) {
  for (const char* line : {"", "[1]", "{}", R"({"value_base64":"?"})", R"({"value":1,"timestamp":-1})",
                           R"({"value":1,"timestamp":"soon"})", R"({"value":1,"headers":{}})",
                           R"({"value":1,"headers":[1]})", R"({"value":1,"headers":[{"value":"v"}]})"}) {
    MessageStore store;
    EXPECT_EQ(error_id(EnvelopeReader().read(line, &store).status()), ErrorId::kKafkaRejected) << line;
  }
}

std::string key_of_line(const SinkContent& content, const std::vector<std::string>& columns, const std::string& line) {
  const auto maker = KafkaMessageMaker::create(content, false, columns).value();
  const std::string lines = line + "\n";
  const std::span<const KafkaMessage> messages = maker->make(lines).value();
  EXPECT_EQ(messages[0].value, line);
  return std::string(messages[0].key.value_or("(null)"));
}

TEST(KafkaKey, ItIsMadeOfColumns) {
  const SinkContent json{.format = SinkContent::Format::kJson}, csv{SinkContent::Format::kCsv, "a,\"b,\"\n"};
  EXPECT_EQ(key_of_line(json, {"a.b"}, R"({"a":{"b":"x\ny"}})"), "x\ny");
  EXPECT_EQ(key_of_line(json, {"a"}, R"({"a":null})"), "(null)");
  EXPECT_EQ(key_of_line(json, {"b", "c", "a"}, R"({"a":1,"b":"x"})"), "x\t\"\"\t1");
  EXPECT_EQ(key_of_line(csv, {"b,", "1"}, R"(1,"x""y")"), "x\"y\t1");
  EXPECT_EQ(key_of_line({}, {"2"}, "a b\tc d"), "c d");
  EXPECT_EQ(key_of_line({}, {}, "a"), "(null)");
  EXPECT_EQ(error_id(KafkaMessageMaker::create({}, false, {"page"}).status()), ErrorId::kNoColumn);
}

TEST(KafkaKey, ByDefaultTheWindowBelongsToItOnlyInACompactedTopic) {
  const SinkContent content{.format = SinkContent::Format::kJson,
                            .table_shape = encode_table_shape({.key = {"window_start", "page"}})};
  const std::string line = R"({"window_start":1,"page":"a"})" + std::string("\n");
  EXPECT_EQ(KafkaMessageMaker::for_sink({}, content, false).value()->make(line).value()[0].key, "a");
  EXPECT_EQ(KafkaMessageMaker::for_sink({}, content, true).value()->make(line).value()[0].key, "1\ta");
  const auto maker = KafkaMessageMaker::for_sink({}, content, false).value();
  ASSERT_TRUE(maker->omits_window());
  maker->include_window();
  EXPECT_FALSE(maker->omits_window());
  EXPECT_EQ(maker->make(line).value()[0].key, "1\ta");
}

TEST(KafkaKey, DifferentValuesGiveDifferentKeys) {
  const std::vector<std::string> pieces = {"\\t", "\\\"", "a", "\\\\", "\\n", "null"};
  io::SimRandom random(1, "keys");
  const auto random_value = [&] {
    std::string text = "\"";
    for (uint64_t left = random.below(4); left > 0; --left) text += random.pick(pieces);
    return random.below(6) == 0 ? "null" : text + "\"";
  };
  std::map<std::string, std::string> rows;  // By their keys.
  for (int round = 0; round < 5000; ++round) {
    const std::string first = random_value(), row = absl::StrCat(R"({"a":)", first, R"(,"b":)", random_value(), "}");
    const std::string key = key_of_line({.format = SinkContent::Format::kJson}, {"a", "b"}, row);
    ASSERT_EQ(rows.emplace(key, row).first->second, row);
  }
}

TEST(KafkaCopy, AValueIsKeptWholeOrRefused) {
  const auto passes = [](const Settings& settings, std::string_view value) {
    return refusal_of({.value = value}, kafka_line_format(settings)) == KafkaRefusal::kNone;
  };
  const Settings whole = {{kKafkaCopy, "lines"}, {"newline", "refuse"}}, filter = {{kKafkaCopy, "lines"}};
  EXPECT_TRUE(passes({}, "\x01\n") && passes(filter, "text\r\n") && passes(whole, "\xff\r") && passes(whole, ""));
  EXPECT_FALSE(passes(whole, "text\n") || passes(filter, "\x01\n") || passes(filter, "\xff\n") || passes({}, "a\nb"));
  const Settings records = {{kKafkaCopy, "records"}}, json = {{kKafkaCopy, "json"}};
  for (const char* value : {"", " ", "{}\r", "\xef\xbb\xbf{}", "{\"a\":\"\xff\"}", "{}{}"})
    EXPECT_FALSE(passes(records, value) || passes(json, value)) << value;
  for (const char* value : {" {}", "{} ", "{\t}", R"({"a":NaN})", R"({"a":"\ud800"})"})
    EXPECT_TRUE(passes(records, value) && !passes(json, value)) << value;
  for (const char* value : {"{}\n", "{}\r\n", R"({"a": "NaN \u00e9 }{"})", "{broken"})
    EXPECT_TRUE(passes(json, value)) << value;
}

// Returns the progress topic that is created in a cluster whose brokers and policy are given.
KafkaNewTopic accepted_progress_topic(uint32_t brokers, const std::function<bool(const KafkaNewTopic&)>& allows) {
  FakeKafka server;
  KafkaNewTopic accepted;
  server.create_policy = [&](const KafkaNewTopic& topic) {
    if (topic.replicas > brokers) return make_error(ErrorId::kServerUnfit, "too few brokers");
    if (!allows(topic)) return make_error(ErrorId::kServerRefused, "against the policy");
    accepted = topic;
    return Ok();
  };
  KafkaCluster cluster({.scheme = "kafka", .host = "fake", .path = "out"}, server.access(nullptr));
  const Status created = create_progress_topic(cluster, "progress", false);
  EXPECT_EQ(created.ok(), !accepted.name.empty());
  return accepted;
}

TEST(KafkaProgressTopic, ItGetsTheReplicasAndSettingsThatTheClusterAccepts) {
  const auto anything = [](const KafkaNewTopic&) { return true; };
  EXPECT_EQ(accepted_progress_topic(5, anything).replicas, 3u);
  EXPECT_EQ(accepted_progress_topic(3, anything).settings.at("min.insync.replicas"), "2");
  EXPECT_EQ(accepted_progress_topic(2, anything).replicas, 2u);
  EXPECT_FALSE(accepted_progress_topic(2, anything).settings.contains("min.insync.replicas"));
  EXPECT_EQ(accepted_progress_topic(1, anything).replicas, 0u);
  const KafkaNewTopic untuned =
      accepted_progress_topic(3, [](const auto& topic) { return !topic.settings.contains("segment.bytes"); });
  EXPECT_EQ(untuned.settings, (Settings{{"cleanup.policy", "compact"}, {"min.insync.replicas", "2"}}));
  const KafkaNewTopic bare = accepted_progress_topic(3, [](const auto& topic) { return topic.settings.size() == 1; });
  EXPECT_EQ(bare.replicas, 3u);
  EXPECT_EQ(bare.settings.at("cleanup.policy"), "compact");
  EXPECT_EQ(accepted_progress_topic(5, [](const auto& topic) { return topic.replicas == 0; }).name, "progress");
  EXPECT_EQ(accepted_progress_topic(3, [](const auto&) { return false; }).name, "");
}

TEST(KafkaRun, ItKnowsTheOffsetOfEachLineWhereverItIsCut) {
  io::SimRandom random(1, "runs");
  for (int round = 0; round < 300; ++round) {
    KafkaRun run;
    std::vector<int64_t> offsets;
    for (int64_t offset = 5; offsets.size() < 10; offset += random.coin() ? 1 : 3) {
      offsets.push_back(offset);
      run.add(offset, {absl::StrCat(offset, random.coin() ? "\n" : "")});
    }
    const auto taken = static_cast<uint32_t>(random.between(1, 9));
    const KafkaRun front = run.take_first(taken);
    EXPECT_EQ(front.lines + run.lines, absl::StrJoin(offsets, "\n") + "\n");
    EXPECT_EQ(front.end, offsets[taken - 1] + 1);
    for (uint32_t line = 0; line < 10; ++line)
      ASSERT_EQ(line < taken ? front.offset_of(line) : run.offset_of(line - taken), offsets[line]);
  }
}

TEST(KafkaProperties, ThoseOfJavaAreTranslated) {
  const KafkaProperties given = {
      {"sasl.jaas.config", R"(org.apache.kafka.common.security.plain.PlainLoginModule required username = me )"
                           R"(password="a \"b\";=\\" ;)"},
      {"ssl.truststore.type", "pem"},
      {"ssl.truststore.location", "/ca"},
      {"ssl.keystore.type", "PEM"},
      {"ssl.keystore.location", "/own"},
      {"ssl.endpoint.identification.algorithm", ""},
      {"acks", "0"},
      {"enable.auto.commit", "true"},
      {"value.serializer", "x"},
      {"linger.ms", "3"}};
  const KafkaProperties expected = {{"sasl.username", "me"},
                                    {"sasl.password", R"(a "b";=\)"},
                                    {"ssl.ca.location", "/ca"},
                                    {"ssl.key.location", "/own"},
                                    {"ssl.certificate.location", "/own"},
                                    {"ssl.endpoint.identification.algorithm", "none"},
                                    {"linger.ms", "3"}};
  EXPECT_EQ(translate_kafka_properties(given).value(), expected);
}

TEST(KafkaProperties, WhatCannotBeTranslatedIsRefusedWithoutItsSecret) {
  for (const KafkaProperties& given :
       {KafkaProperties{{"sasl.jaas.config", "com.sun.Krb5LoginModule required username=a password=hunter2;"}},
        KafkaProperties{{"sasl.jaas.config", "a.ScramLoginModule required username=a password=\"hunter2;"}},
        KafkaProperties{{"ssl.truststore.location", "/trust.jks"}, {"ssl.truststore.password", "hunter2"}},
        KafkaProperties{{"ssl.keystore.location", "/own.jks"}, {"ssl.keystore.type", "JKS"}}}) {
    const Status status = translate_kafka_properties(given).status();
    EXPECT_EQ(error_id(status), ErrorId::kConnectionsFile);
    EXPECT_EQ(status.ToString().find("hunter2"), std::string::npos);
  }
}

TEST(KafkaFormats, TheStoredBytesNeverChange) {
  using namespace std::string_literals;
  EXPECT_EQ(encode_kafka(KafkaExtent{"i", true, {1}, {2}}), "KFX1\1i\1\1\2\1\4");
  EXPECT_EQ(encode_kafka(KafkaOutput{"i", "p", "j", true}), "KFO1\1i\1p\1j\1");
  EXPECT_EQ(encode_kafka(KafkaMarker{1, 2, "t"}), "KFM1\1\2\1t");
  const KafkaRun run{1, 2, 5, 2, KafkaRefusal::kNone, "\n\n", {{1, 4}}};
  EXPECT_EQ(encode_kafka(KafkaPosition{{{1, 5, 7}}, {{5, 6, run}}}), "KFP1\1\1\12\7\1\1\5\4\12\2\6\0\2\n\n\1\1\10"s);
}

class KafkaSourceTest : public SourceRig {
 protected:
  KafkaSourceTest() { graph_.revision = kCurrentRevision; }
  ~KafkaSourceTest() override { source_.reset(); }
  void open() {
    external_ = server_.access(&threads_);
    ASSERT_EQ(resolve({"kafka", {{"//fake/in"}}}), Ok());
    ASSERT_EQ(start(), Ok());
  }
  PartitionInfo only_partition() {
    PartitionInfo found;
    source_->partitions([&found](const PartitionInfo& each) { found = each; });
    return found;
  }

  FakeKafka server_;
  FakeKafka::Topic& topic_ = server_.create("in", 1);
};

TEST_F(KafkaSourceTest, RetentionMayDeleteControlRecordsThatTheJobHasPassed) {
  open();
  server_.append("in", 0, "aborted", FakeKafka::Outcome::kAborted);
  EXPECT_EQ(rest(), "");
  ASSERT_TRUE(source_->has_moved());
  records_.push_back({{.epoch = Epoch(1), .shares = {{}}, .position = source_->position()}});
  EXPECT_FALSE(source_->has_moved());
  server_.delete_before("in", 0, 2);
  server_.append("in", 0, "next");
  ASSERT_EQ(start(), Ok());
  EXPECT_EQ(rest(), "next\n");
  EXPECT_EQ(error_, Ok());
}

TEST_F(KafkaSourceTest, NoTimePassesInAnOutageOrBehindAnOpenTransaction) {
  open();
  rest();
  ASSERT_EQ(only_partition().state, PartitionState::kCaughtUp);
  server_.is_down = true;
  const int64_t outage_ns = world_.clock.now_ns();
  rest();
  EXPECT_LE(only_partition().caught_up_ns, outage_ns);
  server_.is_down = false;
  server_.append("in", 0, "pending", FakeKafka::Outcome::kOpen);
  for (int second = 0; second < 4; ++second) EXPECT_EQ(rest(), "");
  EXPECT_EQ(only_partition().state, PartitionState::kBehind);
}

TEST_F(KafkaSourceTest, AReplayNamesWhatHasVanishedOrSkipsIt) {
  for (const char* value : {"a", "b", "c"}) server_.append("in", 0, value);
  open();
  EXPECT_EQ(rest(), "a\nb\nc\n");
  server_.delete_before("in", 0, 2);
  ASSERT_EQ(start(), Ok());
  const Status lost = read(split_of(records_[0])).status();
  EXPECT_EQ(error_id(lost), ErrorId::kSourceVanished);
  EXPECT_TRUE(report_of(lost).message.ends_with("kafka://fake/in partition 0, offsets 0 to 1")) << lost;
  graph_.source.skip_missing = true;
  ASSERT_EQ(start(), Ok());
  EXPECT_EQ(read(split_of(records_[0])).value(), (Blocks{{0, "c\n"}}));
  EXPECT_EQ(notes_.size(), 1u);
}

TEST_F(KafkaSourceTest, AdjacentSplitsAreFetchedAndCountedAsOne) {
  server_.poll_messages = 1;
  for (const char* value : {"a", "b"}) server_.append("in", 0, value);
  open();
  EXPECT_EQ(rest(), "a\nb\n");
  ASSERT_EQ(start(), Ok());
  const Split both{.end = split_of(records_.at(1)).end};
  while (!source_->fetch(both)) threads_.answer();
  EXPECT_TRUE(source_->fetch(split_of(records_[1])));
  std::string counted;
  const auto count = [&counted](uint64_t, std::string_view lines) {
    counted += lines;
    return Ok();
  };
  EXPECT_EQ(source_->read(both, Source::Purpose::kCount, count), Ok());
  EXPECT_EQ(counted, "\n\n");
}

TEST_F(KafkaSourceTest, ATopicThatGetsAnIdInAnUpgradeIsTheSameTopic) {
  topic_.id = KafkaTopic::kNoId;
  open();
  topic_.id = "given by the upgrade";
  server_.append("in", 0, "a");
  EXPECT_EQ(rest(), "a\n");
  EXPECT_EQ(error_, Ok());
}

TEST_F(KafkaSourceTest, ATruncatedPartitionStopsTheJob) {
  server_.append("in", 0, "a");
  open();
  EXPECT_EQ(rest(), "a\n");
  topic_.partitions[0] = {};
  rest();
  EXPECT_EQ(error_id(error_), ErrorId::kSourceVanished);
}

TEST_F(KafkaSourceTest, ARestartNoticesATruncationAfterWhichThePartitionHasGrown) {
  for (const char* value : {"a", "b"}) server_.append("in", 0, value, FakeKafka::Outcome::kCommitted);
  open();
  EXPECT_EQ(rest(), "a\nb\n");
  const FakeKafka::Partition original = topic_.partitions[0];
  for (const int64_t end : {1, 2, 3}) {
    for (const int added : {0, 5}) {
      topic_.partitions[0] = original;
      std::erase_if(topic_.partitions[0].records, [end](const auto& record) { return record.offset >= end; });
      topic_.partitions[0].end = end;
      for (int i = 0; i < added; ++i) server_.append("in", 0, "new");
      ASSERT_EQ(start(), Ok());
      EXPECT_EQ(rest(), "");
      EXPECT_EQ(error_id(error_), ErrorId::kSourceVanished) << end << " " << added;
    }
  }
}

TEST_F(KafkaSourceTest, TheLastMessageThatWasReadMayBeCompactedOrExpire) {
  server_.append("in", 0, "first");
  open();
  EXPECT_EQ(rest(), "first\n");
  const std::function<void()> changes[] = {[] {}, [this] { topic_.partitions[0].records.pop_back(); },
                                           [this] { server_.delete_before("in", 0, topic_.partitions[0].end); }};
  for (const auto& change : changes) {
    change();
    server_.append("in", 0, "next");
    ASSERT_EQ(start(), Ok());
    EXPECT_EQ(rest(), "next\n");
    EXPECT_EQ(error_, Ok());
  }
}

class KafkaSinkTest : public testing::Test {
 protected:
  KafkaSinkTest() { end_.config = resolve_kafka_sink({end_, server_.access(nullptr)}).value(); }
  std::unique_ptr<Sink> open(uint64_t incarnation) {
    auto sink = std::make_unique<KafkaSink>(ExternalSinkContext{.end = end_,
                                                                .access = server_.access(&threads_),
                                                                .writer = "w",
                                                                .incarnation = incarnation,
                                                                .clock = &world_.clock,
                                                                .last_token = &token_});
    settle(sink.get());
    return sink;
  }
  void settle(Sink* sink, int calls = 30) {
    for (sink->step(); calls > 0 && threads_.answer(); --calls) sink->step();
  }
  void append(Sink* sink, const std::string& text, int calls = 30) {
    sink->append(text, {std::make_shared<const std::string>(text + "\n")});
    settle(sink, calls);
  }
  Status fence(uint64_t incarnation, FenceRequest::Ending ending) {
    return fence_kafka_writer({end_, server_.access(nullptr), "w", incarnation, ending});
  }

  io::SimWorld world_{1};
  FakeKafka server_;
  TestCallThreads threads_;
  ExternalEnd end_{.url = {.scheme = "kafka", .host = "fake", .path = "out"}};
  std::string token_;
};

TEST_F(KafkaSinkTest, FencingAbortsTheOpenTransactionAndKeepsTheToken) {
  const std::unique_ptr<Sink> zombie = open(1);
  append(zombie.get(), "one");
  append(zombie.get(), "two", 1);
  const FakeKafka::Partition& output = server_.topics.at("out").partitions[0];
  ASSERT_LT(output.stable_end(), output.end);
  ASSERT_EQ(fence(2, FenceRequest::Ending::kPaused), Ok());
  EXPECT_EQ(output.stable_end(), output.end);
  settle(zombie.get());
  EXPECT_EQ(error_id(zombie->status()), ErrorId::kWriterFenced);
  const std::unique_ptr<Sink> resumed = open(3);
  EXPECT_EQ(token_, "one");
  ASSERT_EQ(fence(2, FenceRequest::Ending::kPaused), Ok()) << "it may arrive after the resume";
  append(resumed.get(), "two");
  EXPECT_EQ(server_.committed_lines("out"), "one\ntwo\n");
  ASSERT_EQ(fence(4, FenceRequest::Ending::kJobDone), Ok());
  EXPECT_EQ(server_.topics.size(), 1u);
  append(resumed.get(), "three");
  EXPECT_EQ(error_id(resumed->status()), ErrorId::kDataLoss);
}

TEST_F(KafkaSinkTest, AbortedResultsThatHangAreNeverCommitted) {
  std::unique_ptr<Sink> sink = open(1);
  std::string expected;
  for (const bool restarts : {false, true}) {
    append(sink.get(), "result", 1);
    server_.missing_control_records = {{"out", 0}};
    server_.time_out_transactions();
    server_.missing_control_records.clear();
    if (restarts) {
      sink = open(2);
      append(sink.get(), "result");
    }
    settle(sink.get());
    EXPECT_EQ(server_.committed_lines("out"), expected);
    server_.abort_hanging();
    settle(sink.get());
    expected += "result\n";
    EXPECT_EQ(server_.committed_lines("out"), expected);
  }
}

TEST_F(KafkaSinkTest, CommittedResultsThatHangJoinTheNextCommit) {
  const std::unique_ptr<Sink> sink = open(1);
  server_.missing_control_records = {{"out", 0}};
  append(sink.get(), "one");
  server_.missing_control_records.clear();
  ASSERT_EQ(server_.committed_lines("out"), "");
  server_.lost_requests = 1;
  append(sink.get(), "two");
  EXPECT_EQ(server_.committed_lines("out"), "one\ntwo\n");
}

TEST_F(KafkaSinkTest, OnlyARestartWaitsForOtherWritersAndOnlyForTheirOpenTransactions) {
  const std::unique_ptr<KafkaProducer> other = server_.producer({}, "other", 0).value();
  const KafkaMessage message{.value = "other"};
  ASSERT_TRUE(other->init({}).ok() && other->produce("out", {&message, 1}).ok());
  append(open(1).get(), "one");
  const std::unique_ptr<Sink> sink = open(2);
  append(sink.get(), "two");
  EXPECT_EQ(server_.committed_lines("out"), "one\n");
  ASSERT_TRUE(other->commit().ok() && other->produce("out", {&message, 1}).ok());
  settle(sink.get());
  EXPECT_EQ(server_.committed_lines("out"), "other\none\ntwo\n");
}

std::string advice_of(const Status& error) { return report_of(error).details.back().second; }

TEST_F(KafkaSinkTest, LostTransactionsAreWrittenAgainBeforeTheSinkStops) {
  const std::unique_ptr<Sink> sink = open(1);
  for (const char* text : {"one", "two", "three"}) append(sink.get(), text);
  server_.lose_commits(2);
  server_.lost_commit_responses = 1;
  append(sink.get(), "four");
  EXPECT_EQ(error_id(sink->status()), ErrorId::kDataLoss);
  EXPECT_EQ(advice_of(sink->status()), "resume the job");
  EXPECT_EQ(server_.committed_lines("out"), "one\ntwo\nthree\nfour\n");
  EXPECT_EQ(open(2)->status(), Ok());
  EXPECT_EQ(token_, "four");
}

TEST_F(KafkaSinkTest, LostTransactionsMayIncludeTheOneThatOpenedIt) {
  append(open(1).get(), "one");
  const std::unique_ptr<Sink> sink = open(2);
  append(sink.get(), "two");
  server_.lose_commits(2);
  append(sink.get(), "three");
  EXPECT_EQ(advice_of(sink->status()), "resume the job");
  EXPECT_EQ(server_.committed_lines("out"), "one\ntwo\nthree\n");
}

TEST_F(KafkaSinkTest, LostTransactionsThatItNoLongerHoldsNeedSkipping) {
  const std::unique_ptr<Sink> sink = open(1);
  for (int epoch = 0; epoch < 70; ++epoch) append(sink.get(), absl::StrCat(epoch));
  server_.lose_commits(69);
  append(sink.get(), "more");
  EXPECT_EQ(error_id(sink->status()), ErrorId::kDataLoss);
  EXPECT_TRUE(advice_of(sink->status()).starts_with("continue with --skip-missing"));
  EXPECT_EQ(server_.committed_lines("out"), "0\n");
}

TEST_F(KafkaSourceTest, SkippingIsAdvisedOnlyWhereItGetsAReplayGoing) {
  for (const char* value : {"a", "b"}) server_.append("in", 0, value);
  open();
  EXPECT_EQ(rest(), "a\nb\n");
  const FakeKafka::Partition original = topic_.partitions[0];
  const std::function<void(FakeKafka::Partition*)> faults[] = {
      [](auto* compacted) { compacted->records.erase(compacted->records.begin()); },
      [](auto* rewritten) { rewritten->records[0].value = "c"; }, [](auto* truncated) { *truncated = {}; }};
  for (const auto& fault : faults) {
    topic_.partitions[0] = original;
    fault(topic_.partitions.data());
    const auto replay = [this](bool skips) {
      graph_.source.skip_missing = skips;
      EXPECT_EQ(start(), Ok());
      return read(split_of(records_[0])).status();
    };
    const Status lost = replay(false);
    ASSERT_EQ(error_id(lost), ErrorId::kSourceVanished);
    EXPECT_NE(advice_of(lost).find(replay(true).ok() ? "--skip-missing" : "--fresh"), std::string::npos) << lost;
  }
}
}  // namespace
}  // namespace rs
