#include "connectors/kafka/change_topics.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/time.h"
#include "connectors/changes.h"
#include "connectors/kafka/line_format.h"

namespace rs {
namespace {
constexpr uint32_t kExaminedPartitions = 8, kExaminedKeys = 100;  // The keys are those of each partition.

uint32_t murmur2_of(std::string_view key) {
  constexpr uint32_t kSeed = 0x9747b28c, kFactor = 0x5bd1e995;
  const auto word = [](std::string_view bytes) {
    uint32_t value = 0;
    for (size_t i = 0; i < bytes.size(); ++i) value |= uint32_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
    return value;
  };
  uint32_t hash = kSeed ^ static_cast<uint32_t>(key.size());
  for (; key.size() >= 4; key.remove_prefix(4)) {
    const uint32_t mixed = word(key.substr(0, 4)) * kFactor;
    hash = (hash * kFactor) ^ ((mixed ^ (mixed >> 24)) * kFactor);
  }
  if (!key.empty()) hash = (hash ^ word(key)) * kFactor;
  hash = (hash ^ (hash >> 13)) * kFactor;
  return (hash ^ (hash >> 15)) & INT32_MAX;
}

uint32_t crc32_of(std::string_view key) {
  uint32_t crc = UINT32_MAX;
  for (const char byte : key) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0xedb88320 : 0);
  }
  return ~crc;
}

// The clients take the absolute value of the signed hash.
uint32_t fnv1a_of(std::string_view key) {
  uint32_t hash = 0x811c9dc5;
  for (const char byte : key) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x01000193;
  return hash > INT32_MAX ? 0 - hash : hash;
}

// Reads the oldest messages of the first partitions, and keeps the partitioners that agree with all of them.
class PlacementCheck final : KafkaConsumer::Events {
 public:
  explicit PlacementCheck(const KafkaExtent& extent) : extent_(extent) {}

  StatusOr<bool> run(KafkaCluster& cluster, const std::string& topic) {
    RS_ASSIGN_OR_RETURN(consumer, cluster.consumer({.samples = true}));
    for (uint32_t index = 0; index < std::min(partitions(), kExaminedPartitions); ++index) {
      if (extent_.begin[index] >= extent_.end[index]) continue;
      RS_RETURN_IF_ERROR(consumer->start(index, {topic, index}, extent_.begin[index]));
      wanted_[index] = kExaminedKeys;
    }
    for (int polls = 0; !wanted_.empty() && !fitting_.empty(); ++polls) {
      if (polls == kKafkaPatiencePolls)
        return make_error(ErrorId::kServerAway, "no messages arrive from " + cluster.name_of(topic));
      RS_RETURN_IF_ERROR(consumer->poll(this));
      for (const uint32_t index : std::exchange(examined_, {})) consumer->stop(index);
    }
    return !fitting_.empty();
  }

 private:
  uint32_t partitions() const { return static_cast<uint32_t>(extent_.begin.size()); }
  void message(uint32_t index, const KafkaMessage& message) override {
    const auto wanted = wanted_.find(index);
    if (wanted == wanted_.end()) return;
    std::erase_if(fitting_, [&](Partitioner partitioner) {
      return !message.key || partition_of_key(partitioner, *message.key, partitions()) != index;
    });
    if (--wanted->second == 0 || message.offset + 1 >= extent_.end[index]) finish(index);
  }
  void reached_end(uint32_t index, int64_t) override { finish(index); }
  void out_of_range(uint32_t index) override { finish(index); }  // The job itself reports the loss.
  void finish(uint32_t index) {
    if (wanted_.erase(index) > 0) examined_.push_back(index);
  }

  const KafkaExtent& extent_;
  std::vector<Partitioner> fitting_ = {Partitioner::kMurmur2, Partitioner::kCrc32, Partitioner::kFnv1a};
  std::map<uint32_t, uint32_t> wanted_;  // By partition: how many more messages are examined.
  std::vector<uint32_t> examined_;       // The partitions that the consumer can stop reading.
};

// Compaction keeps the last change of each key, whereas retention may delete it.
Status check_changes_remain(KafkaCluster& cluster, const std::string& topic, const KafkaExtent& extent) {
  if (std::ranges::max(extent.begin) == 0) return Ok();
  const StatusOr<KafkaTopicRules> rules = cluster.ask(&KafkaAdmin::rules, topic);
  if (is_outage(rules.status())) return rules.status();
  if (rules.ok() && !rules->deletes) return Ok();
  return make_error(ErrorId::kSourceVanished, "the first changes have been deleted from " + cluster.name_of(topic),
                    {{"why", "rows that have not changed since then would be missing"},
                     {"next", "add from=oldest after the source to accept that, or read a compacted topic"}});
}
}  // namespace

uint32_t partition_of_key(Partitioner partitioner, std::string_view key, uint32_t partitions) {
  RS_CHECK(partitions > 0, "a topic has a partition");
  const auto hash = partitioner == Partitioner::kMurmur2 ? murmur2_of
                    : partitioner == Partitioner::kCrc32 ? crc32_of
                                                         : fnv1a_of;
  return hash(key) % partitions;
}

Status check_change_settings(const ExternalEnd& source) {
  const KafkaLineFormat format = kafka_line_format(source.settings);
  if (!format.has_changes) return Ok();
  const std::string setting = "changes=" + source.settings.at("changes");
  if (format.envelope)
    return make_error(ErrorId::kBadSource, setting + " cannot be used with format=envelope",
                      {{"next", "remove one of the two"}});
  if (source.is_json) return Ok();
  return make_error(ErrorId::kBadSource, setting + " needs messages whose values are JSON, Avro or Protobuf",
                    {{"next", "write json:, avro: or protobuf: before the URL"}});
}

Status check_change_topic(KafkaCluster& cluster, const ExternalEnd& source, const std::string& topic,
                          const KafkaExtent& extent) {
  RS_CHECK(!extent.begin.empty() && extent.end.size() == extent.begin.size(), "the extent has the present ends");
  if (change_format_of(source.settings) == ChangeFormat::kNone || source.settings.contains("from")) return Ok();
  RS_RETURN_IF_ERROR(check_changes_remain(cluster, topic, extent));
  if (!kafka_line_format(source.settings).has_changes || extent.begin.size() == 1) return Ok();
  RS_ASSIGN_OR_RETURN(fits, PlacementCheck(extent).run(cluster, topic));
  if (fits) return Ok();
  return make_error(
      ErrorId::kServerUnfit, "the changes of one key may lie in several partitions of " + cluster.name_of(topic),
      {{"why", "its oldest messages are not in the partitions of their keys, as after partitions have been added"},
       {"next", "write the table to a new topic; if its producer has a partitioner of its own, add from=oldest"}});
}

StatusOr<std::string> warning_of_tombstones(KafkaCluster& cluster, const KafkaOffsets& positions, int64_t wall_ns) {
  std::map<std::string, std::vector<KafkaPartition>> topics;
  for (const auto& [partition, offset] : positions) topics[partition.topic].push_back(partition);
  for (const auto& [topic, partitions] : topics) {
    const StatusOr<KafkaTopicRules> rules = cluster.ask(&KafkaAdmin::rules, topic);
    if (is_outage(rules.status())) return rules.status();
    const int64_t since_ms = rules.ok() && rules->compacts ? wall_ns / kMillisecond - rules->tombstone_ms : 0;
    if (since_ms <= 0 || rules->tombstone_ms == 0) continue;
    RS_ASSIGN_OR_RETURN(ends, cluster.ask(&KafkaAdmin::offsets, partitions, KafkaAdmin::kStableEnd));
    RS_ASSIGN_OR_RETURN(recent, cluster.ask(&KafkaAdmin::offsets, partitions, since_ms));
    for (const auto& [partition, offset] : recent) {
      if (positions.at(partition) >= (offset < 0 ? ends.at(partition) : offset)) continue;
      return cluster.name_of(topic) +
             " has unread changes that are older than its delete.retention.ms, so compaction may have removed "
             "tombstones, whose rows the job then keeps; to be sure of the result, start over with --fresh";
    }
  }
  return std::string();
}

Status kafka_keys_moved(const std::string& topic) {
  return make_error(ErrorId::kServerUnfit, "partitions have been added to " + topic,
                    {{"why", "keys have moved to other partitions, so the order of their changes is no longer known"},
                     {"next", "write the table to a new topic, and start over with --fresh on that topic"}});
}
}  // namespace rs
