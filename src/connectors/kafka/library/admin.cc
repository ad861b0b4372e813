// Requests about topics and groups. They have a client of their own, because a broker answers the requests of a
// connection in order, and a consumer's connection is usually waiting in a fetch.
#include <algorithm>
#include <array>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/kafka/cluster.h"
#include "connectors/kafka/library/handle.h"

namespace rs {
namespace {
using RdEvent = RdPtr<rd_kafka_event_t, rd_kafka_event_destroy>;
using RdPartitions = RdPtr<rd_kafka_topic_partition_list_t, rd_kafka_topic_partition_list_destroy>;
constexpr int kRequestMs = kRdPatienceMs - 500;
constexpr int kNewTopicMs = 3000;  // Within this time, all brokers are expected to know a new topic and its leaders.
constexpr int kNewTopicPauseMs = 10;

class RdAdmin final : public KafkaAdmin {
 public:
  explicit RdAdmin(const Connection& connection) : handle_(connection) {}
  Status open() { return handle_.open({}); }

  StatusOr<std::vector<std::string>> list() override {
    const rd_kafka_metadata_t* answer = nullptr;
    const rd_kafka_resp_err_t code = rd_kafka_metadata(handle_.get(), 1, nullptr, &answer, kRequestMs);
    const RdPtr<const rd_kafka_metadata_t, rd_kafka_metadata_destroy> metadata(answer);
    RS_RETURN_IF_ERROR(handle_.serve());
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return handle_.error(code, "list the topics");
    handle_.forget_trouble();
    std::vector<std::string> names;
    for (int i = 0; i < metadata->topic_cnt; ++i) names.emplace_back(metadata->topics[i].topic);
    return names;
  }

  StatusOr<KafkaTopics> describe(const std::vector<std::string>& topics, KafkaLookup lookup) override {
    if (topics.empty()) return KafkaTopics();
    for (const RdStopwatch asking;;) {
      RS_ASSIGN_OR_RETURN(found, describe_once(topics, lookup.with_rights));
      if (!lookup.is_expected || found.size() == topics.size() || asking.elapsed_ms() > kNewTopicMs)
        return std::move(found);
      RS_RETURN_IF_ERROR(handle_.serve(kNewTopicPauseMs));
    }
  }

  // The broker that is asked may not know a new topic yet.
  StatusOr<KafkaTopicRules> rules(const std::string& topic) override {
    for (const RdStopwatch asking;;) {
      StatusOr<KafkaTopicRules> found = rules_once(topic);
      if (error_id(found.status()) != ErrorId::kServerLacks || asking.elapsed_ms() > kNewTopicMs) return found;
      RS_RETURN_IF_ERROR(handle_.serve(kNewTopicPauseMs));
    }
  }

  Status create(const KafkaNewTopic& topic) override {
    const std::string action = "create topic " + topic.name;
    const auto or_default = [](uint32_t count) { return count == 0 ? -1 : static_cast<int>(count); };
    std::array<char, 256> why = {};
    const RdPtr<rd_kafka_NewTopic_t, rd_kafka_NewTopic_destroy> wanted(rd_kafka_NewTopic_new(
        topic.name.c_str(), or_default(topic.partitions), or_default(topic.replicas), why.data(), why.size()));
    if (!wanted) return handle_.error(RD_KAFKA_RESP_ERR__INVALID_ARG, action, why.data());
    for (const auto& [name, value] : topic.settings)
      rd_kafka_NewTopic_set_config(wanted.get(), name.c_str(), value.c_str());
    RS_ASSIGN_OR_RETURN(event, request(RD_KAFKA_ADMIN_OP_CREATETOPICS, action, [&](auto* options, auto* queue) {
                          rd_kafka_AdminOptions_set_validate_only(options, topic.only_validates ? 1 : 0, nullptr, 0);
                          rd_kafka_NewTopic_t* one = wanted.get();
                          rd_kafka_CreateTopics(handle_.get(), &one, 1, options, queue);
                        }));
    size_t count = 0;
    const auto* const* results = rd_kafka_CreateTopics_result_topics(event.get(), &count);
    return change_status({results, count}, RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS, action);
  }

  Status remove(const std::string& topic) override {
    const std::string action = "delete topic " + topic;
    const RdPtr<rd_kafka_DeleteTopic_t, rd_kafka_DeleteTopic_destroy> doomed(rd_kafka_DeleteTopic_new(topic.c_str()));
    RS_ASSIGN_OR_RETURN(event, request(RD_KAFKA_ADMIN_OP_DELETETOPICS, action, [&](auto* options, auto* queue) {
                          rd_kafka_DeleteTopic_t* one = doomed.get();
                          rd_kafka_DeleteTopics(handle_.get(), &one, 1, options, queue);
                        }));
    size_t count = 0;
    const auto* const* results = rd_kafka_DeleteTopics_result_topics(event.get(), &count);
    return change_status({results, count}, RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART, action);
  }

  // A partition that is new, or whose leader has just changed, cannot answer for a moment.
  StatusOr<KafkaOffsets> offsets(const std::vector<KafkaPartition>& partitions, int64_t at) override {
    for (const RdStopwatch asking;;) {
      StatusOr<KafkaOffsets> found = offsets_once(partitions, at);
      if (error_id(found.status()) != ErrorId::kServerAway || handle_.is_down() || asking.elapsed_ms() > kNewTopicMs)
        return found;
      RS_RETURN_IF_ERROR(handle_.serve(kRdSliceMs));
    }
  }

  Status commit_offsets(const std::string& group, const KafkaOffsets& offsets) override {
    const std::string action = "commit offsets to group " + group;
    const RdPartitions list = partition_list(offsets);
    const RdPtr<rd_kafka_AlterConsumerGroupOffsets_t, rd_kafka_AlterConsumerGroupOffsets_destroy> change(
        rd_kafka_AlterConsumerGroupOffsets_new(group.c_str(), list.get()));
    RS_ASSIGN_OR_RETURN(event,
                        request(RD_KAFKA_ADMIN_OP_ALTERCONSUMERGROUPOFFSETS, action, [&](auto* options, auto* queue) {
                          rd_kafka_AlterConsumerGroupOffsets_t* one = change.get();
                          rd_kafka_AlterConsumerGroupOffsets(handle_.get(), &one, 1, options, queue);
                        }));
    size_t count = 0;
    const auto* const* groups = rd_kafka_AlterConsumerGroupOffsets_result_groups(event.get(), &count);
    for (const rd_kafka_group_result_t* result : std::span(groups, count)) {
      if (const rd_kafka_error_t* error = rd_kafka_group_result_error(result))
        return handle_.error(rd_kafka_error_code(error), action);
      const rd_kafka_topic_partition_list_t* const done = rd_kafka_group_result_partitions(result);
      for (int i = 0; done != nullptr && i < done->cnt; ++i)
        if (done->elems[i].err != RD_KAFKA_RESP_ERR_NO_ERROR) return handle_.error(done->elems[i].err, action);
    }
    return Ok();
  }

 private:
  using Send = std::function<void(rd_kafka_AdminOptions_t*, rd_kafka_queue_t*)>;

  StatusOr<RdEvent> request(rd_kafka_admin_op_t operation, const std::string& action, const Send& send) {
    const RdPtr<rd_kafka_AdminOptions_t, rd_kafka_AdminOptions_destroy> options(
        rd_kafka_AdminOptions_new(handle_.get(), operation));
    rd_kafka_AdminOptions_set_request_timeout(options.get(), kRequestMs, nullptr, 0);
    if (operation == RD_KAFKA_ADMIN_OP_CREATETOPICS || operation == RD_KAFKA_ADMIN_OP_DELETETOPICS)
      rd_kafka_AdminOptions_set_operation_timeout(options.get(), kRequestMs, nullptr, 0);
    const RdQueue queue(rd_kafka_queue_new(handle_.get()));
    send(options.get(), queue.get());
    RdEvent event;
    for (const RdStopwatch waiting; !event && !handle_.is_down() && waiting.elapsed_ms() < kRdPatienceMs;) {
      event.reset(rd_kafka_queue_poll(queue.get(), kRdSliceMs));
      RS_RETURN_IF_ERROR(handle_.serve());
    }
    const rd_kafka_resp_err_t code = event ? rd_kafka_event_error(event.get()) : RD_KAFKA_RESP_ERR__TIMED_OUT;
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return handle_.error(code, action);
    handle_.forget_trouble();
    return event;
  }

  Status topic_status(rd_kafka_resp_err_t code, const std::string& topic, const std::string& action) const {
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return Ok();
    if (code != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) return handle_.error(code, action);
    return kafka_topic_missing(topic);
  }

  Status change_status(std::span<const rd_kafka_topic_result_t* const> results, rd_kafka_resp_err_t harmless,
                       const std::string& action) const {
    if (results.size() != 1) return handle_.error(RD_KAFKA_RESP_ERR__BAD_MSG, action);
    const rd_kafka_resp_err_t code = rd_kafka_topic_result_error(results[0]);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR || code == harmless) return Ok();
    return handle_.error(code, action, rd_kafka_topic_result_error_string(results[0]));
  }

  static RdPartitions partition_list(const KafkaOffsets& offsets) {
    RS_CHECK(!offsets.empty(), "a request names a partition");
    RdPartitions list(rd_kafka_topic_partition_list_new(static_cast<int>(offsets.size())));
    for (const auto& [partition, offset] : offsets)
      rd_kafka_topic_partition_list_add(list.get(), partition.topic.c_str(), static_cast<int32_t>(partition.index))
          ->offset = offset;
    return list;
  }

  // Names the topics of a request for the user.
  static std::string topics_text(const std::string& first, const std::string& last) {
    return first == last ? "topic " + first : "topic " + first + " and others";
  }

  StatusOr<KafkaTopicRules> rules_once(const std::string& topic) {
    const std::string action = "read the settings of topic " + topic;
    const RdPtr<rd_kafka_ConfigResource_t, rd_kafka_ConfigResource_destroy> resource(
        rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str()));
    RS_ASSIGN_OR_RETURN(event, request(RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS, action, [&](auto* options, auto* queue) {
                          rd_kafka_ConfigResource_t* one = resource.get();
                          rd_kafka_DescribeConfigs(handle_.get(), &one, 1, options, queue);
                        }));
    size_t count = 0;
    const auto* const* found = rd_kafka_DescribeConfigs_result_resources(event.get(), &count);
    if (count != 1) return handle_.error(RD_KAFKA_RESP_ERR__BAD_MSG, action);
    RS_RETURN_IF_ERROR(topic_status(rd_kafka_ConfigResource_error(*found), topic, action));
    KafkaTopicRules rules{.compacts = true};  // If the broker does not say, that is the safe assumption.
    const auto* const* entries = rd_kafka_ConfigResource_configs(*found, &count);
    for (const rd_kafka_ConfigEntry_t* entry : std::span(entries, count)) {
      const std::string_view name = rd_kafka_ConfigEntry_name(entry);
      const char* const value = rd_kafka_ConfigEntry_value(entry);
      if (value == nullptr) continue;
      if (name == "max.message.bytes" && !absl::SimpleAtoi(value, &rules.max_message_bytes))
        rules.max_message_bytes = 0;
      if (name == "delete.retention.ms" && !absl::SimpleAtoi(value, &rules.tombstone_ms)) rules.tombstone_ms = 0;
      if (name != "cleanup.policy") continue;
      rules.compacts = absl::StrContains(value, "compact");
      rules.deletes = absl::StrContains(value, "delete");
    }
    return rules;
  }

  // The broker has just described the topic, so a list without that operation is not a real answer.
  static KafkaRights rights_of(const rd_kafka_TopicDescription_t* topic) {
    size_t count = 0;
    const rd_kafka_AclOperation_t* const listed = rd_kafka_TopicDescription_authorized_operations(topic, &count);
    const auto has = [&](rd_kafka_AclOperation_t operation) {
      return std::count(listed, listed + count, operation) > 0;
    };
    if (!has(RD_KAFKA_ACL_OPERATION_DESCRIBE) || has(RD_KAFKA_ACL_OPERATION_ALL)) return {};
    return {has(RD_KAFKA_ACL_OPERATION_READ), has(RD_KAFKA_ACL_OPERATION_WRITE)};
  }

  StatusOr<KafkaTopics> describe_once(const std::vector<std::string>& topics, bool with_rights) {
    const std::string action = "look up " + topics_text(topics.front(), topics.back());
    std::vector<const char*> texts;
    texts.reserve(topics.size());
    for (const std::string& topic : topics) texts.push_back(topic.c_str());
    const RdPtr<rd_kafka_TopicCollection_t, rd_kafka_TopicCollection_destroy> names(
        rd_kafka_TopicCollection_of_topic_names(texts.data(), texts.size()));
    RS_ASSIGN_OR_RETURN(event, request(RD_KAFKA_ADMIN_OP_DESCRIBETOPICS, action, [&](auto* options, auto* queue) {
                          const rd_kafka_error_t* const error =
                              rd_kafka_AdminOptions_set_include_authorized_operations(options, with_rights ? 1 : 0);
                          RS_CHECK(error == nullptr, "this request can list the authorized operations");
                          rd_kafka_DescribeTopics(handle_.get(), names.get(), options, queue);
                        }));
    size_t count = 0;
    const auto* const* descriptions = rd_kafka_DescribeTopics_result_topics(event.get(), &count);
    if (count != topics.size()) return handle_.error(RD_KAFKA_RESP_ERR__BAD_MSG, action);
    KafkaTopics found;
    for (const rd_kafka_TopicDescription_t* description : std::span(descriptions, count)) {
      const std::string name = rd_kafka_TopicDescription_name(description);
      const StatusOr<KafkaTopic> topic = described_topic(description, name, with_rights);
      if (error_id(topic.status()) == ErrorId::kServerLacks) continue;
      RS_RETURN_IF_ERROR(topic.status());
      found[name] = *topic;
    }
    return found;
  }

  StatusOr<KafkaTopic> described_topic(const rd_kafka_TopicDescription_t* description, const std::string& name,
                                       bool with_rights) const {
    const std::string action = "look up topic " + name;
    const rd_kafka_error_t* const error = rd_kafka_TopicDescription_error(description);
    if (error != nullptr) RS_RETURN_IF_ERROR(topic_status(rd_kafka_error_code(error), name, action));
    size_t count = 0;
    rd_kafka_TopicDescription_partitions(description, &count);
    if (count == 0) return handle_.error(RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE, action);
    const char* const id = rd_kafka_Uuid_base64str(rd_kafka_TopicDescription_topic_id(description));
    RS_CHECK(id != nullptr, "an id can be written as text");
    return KafkaTopic{absl::StrReplaceAll(id, {{"+", "-"}, {"/", "_"}}), static_cast<uint32_t>(count),
                      with_rights ? rights_of(description) : KafkaRights{}};
  }

  StatusOr<KafkaOffsets> offsets_once(const std::vector<KafkaPartition>& partitions, int64_t at) {
    static_assert(kOldest == RD_KAFKA_OFFSET_SPEC_EARLIEST && kEnd == RD_KAFKA_OFFSET_SPEC_LATEST);
    KafkaOffsets offsets;
    for (const KafkaPartition& partition : partitions) offsets[partition] = at == kStableEnd ? kEnd : at;
    const RdPartitions list = partition_list(offsets);
    const std::string action =
        "look up the offsets of " + topics_text(partitions.front().topic, partitions.back().topic);
    const auto level = at == kEnd ? RD_KAFKA_ISOLATION_LEVEL_READ_UNCOMMITTED : RD_KAFKA_ISOLATION_LEVEL_READ_COMMITTED;
    RS_ASSIGN_OR_RETURN(event, request(RD_KAFKA_ADMIN_OP_LISTOFFSETS, action, [&](auto* options, auto* queue) {
                          const rd_kafka_error_t* const error =
                              rd_kafka_AdminOptions_set_isolation_level(options, level);
                          RS_CHECK(error == nullptr, "this request has an isolation level");
                          rd_kafka_ListOffsets(handle_.get(), list.get(), options, queue);
                        }));
    size_t count = 0;
    const auto* const* infos = rd_kafka_ListOffsets_result_infos(event.get(), &count);
    if (count != offsets.size()) return handle_.error(RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE, action);
    for (const rd_kafka_ListOffsetsResultInfo_t* info : std::span(infos, count)) {
      const rd_kafka_topic_partition_t& found = *rd_kafka_ListOffsetsResultInfo_topic_partition(info);
      if (found.err != RD_KAFKA_RESP_ERR_NO_ERROR) return handle_.error(found.err, action);
      const auto asked = offsets.find({found.topic, static_cast<uint32_t>(found.partition)});
      if (asked == offsets.end() || (at < 0 && found.offset < 0))
        return handle_.error(RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE, action);
      asked->second = found.offset;
    }
    return offsets;
  }

  RdHandle handle_;
};
}  // namespace

StatusOr<std::unique_ptr<KafkaAdmin>> open_rd_admin(const Connection& connection) {
  auto admin = std::make_unique<RdAdmin>(connection);
  RS_RETURN_IF_ERROR(admin->open());
  return admin;
}
}  // namespace rs
