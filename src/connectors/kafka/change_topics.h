// What a topic must be like so that a source with changes= finds all changes of each key, and finds them in order.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "connectors/kafka/cluster.h"
#include "connectors/kafka/stored.h"

namespace rs {
// The hashes by which the common clients choose the partition of a key.
enum class Partitioner : uint8_t { kMurmur2, kCrc32, kFnv1a };  // Java; librdkafka; Sarama and kafka-go.
uint32_t partition_of_key(Partitioner partitioner, std::string_view key, uint32_t partitions);

Status check_change_settings(const ExternalEnd& source);  // Errors: kBadSource.

// It blocks. Fails if retention has deleted the first changes, or if the oldest keys are not in the partitions to which
// a common client would send them now. from= accepts both. Errors: kSourceVanished, kServerUnfit.
Status check_change_topic(KafkaCluster& cluster, const ExternalEnd& source, const std::string& topic,
                          const KafkaExtent& extent);

// It blocks. Returns a warning if a partition of a compacted topic has an unread message that is older than a tombstone
// must be kept, and else the empty text. `positions` are those of partitions that the job has read before.
StatusOr<std::string> warning_of_tombstones(KafkaCluster& cluster, const KafkaOffsets& positions, int64_t wall_ns);

Status kafka_keys_moved(const std::string& topic);  // kServerUnfit, for a topic that has gained partitions.
}  // namespace rs
