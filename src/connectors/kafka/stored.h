// What the Kafka connector stores in a job, in the logs of its sources, and in Kafka (docs/internals/formats/kafka.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fields.h"
#include "connectors/kafka/run.h"

namespace rs {
// The planner adds these to the settings of a source and of a sink when a job first starts. Users cannot give them.
constexpr char kKafkaCopy[] = "copy";            // How the job copies values: `lines`, `records` or `json`.
constexpr char kKafkaSeparator[] = "separator";  // The byte between the cells of CSV.
constexpr char kKafkaWidens[] = "widens";        // A sink has it when it is opened, if its source may widen a number.

// The part of a topic that a job reads, fixed when the job first starts.
struct KafkaExtent {
  static constexpr std::string_view kMark = "KFX1";
  std::string topic_id = {};
  bool logs_lines = false;          // The topic may be compacted, so a replay cannot rely on it.
  std::vector<int64_t> begin = {};  // For each partition. Partitions that are added later begin at 0.
  std::vector<int64_t> end = {};    // Empty if the job never ends.
};
template <class Fields>
void fields_of(KafkaExtent& extent, Fields& f) {
  f(extent.topic_id, extent.logs_lines, extent.begin, extent.end);
}

// The same for a list or a pattern: the name and the extent of each topic, ordered by name.
struct KafkaExtents {
  static constexpr std::string_view kMark = "KFX2";
  std::vector<std::pair<std::string, KafkaExtent>> topics = {};
};
template <class Fields>
void fields_of(KafkaExtents& extents, Fields& f) {
  f(extents.topics);
}

// The engine measures splits in bytes, so each partition counts the bytes of the lines that the job has read from it.
struct KafkaCursor {
  uint32_t partition = 0;  // Its number in the source (catalog.h).
  int64_t offset = 0;      // All messages before it have been handed out.
  uint64_t bytes = 0;
};
template <class Fields>
void fields_of(KafkaCursor& cursor, Fields& f) {
  f(cursor.partition, cursor.offset, cursor.bytes);
}

struct KafkaSplit {
  uint64_t begin = 0;   // Split::begin.
  uint64_t digest = 0;  // Of its lines.
  KafkaRun run = {};    // Its lines and jumps are stored only with KafkaExtent::logs_lines.
};
template <class Fields>
void fields_of(KafkaSplit& split, Fields& f) {
  KafkaRun& run = split.run;
  f(run.partition, split.begin, run.first, run.end, run.count, split.digest,
    choice(run.refusal, KafkaRefusal::kBadMessage), run.lines, run.jumps);
  if (run.refusal == KafkaRefusal::kBadMessage) f(run.reason);
}

// In the record of an epoch: where all of the task's partitions stand, and the splits of that epoch.
struct KafkaPosition {
  static constexpr std::string_view kMark = "KFP1";
  std::vector<KafkaCursor> cursors = {};
  std::vector<KafkaSplit> splits = {};
};
template <class Fields>
void fields_of(KafkaPosition& position, Fields& f) {
  f(position.cursors, position.splits);
}

struct KafkaSourceTopic {
  std::string name = {}, id = {};
  bool logs_lines = false;  // See KafkaExtent.
};
template <class Fields>
void fields_of(KafkaSourceTopic& topic, Fields& f) {
  f(topic.name, topic.id, topic.logs_lines);
}

// A partition of a source. The topics are counted through KafkaExtents, and then through KafkaChanges::topics.
struct KafkaPlace {
  uint32_t topic = 0, index = 0;
};
template <class Fields>
void fields_of(KafkaPlace& place, Fields& f) {
  f(place.topic, place.index);
}

// What one source task has found since the job first started.
struct KafkaChanges {
  std::vector<KafkaSourceTopic> topics = {};
  std::vector<KafkaPlace> partitions = {};  // Those that the task reads, in the order of their numbers.
  std::vector<uint32_t> deleted = {};       // The topics that the job has skipped, in ascending order.
};
template <class Fields>
void fields_of(KafkaChanges& changes, Fields& f) {
  f(changes.topics, changes.partitions, changes.deleted);
}

// The position of a list or a pattern.
struct KafkaTopicsPosition {
  static constexpr std::string_view kMark = "KFP2";
  KafkaPosition position = {};
  KafkaChanges changes = {};
};
template <class Fields>
void fields_of(KafkaTopicsPosition& stored, Fields& f) {
  f(stored.position, stored.changes);
}

// The last message before a cursor. If a restart finds another one in its place, the partition has been truncated.
struct KafkaWitness {
  uint32_t partition = 0;  // As in KafkaCursor.
  int64_t offset = 0;
  uint64_t digest = 0;  // Of its key and its value.
  bool operator==(const KafkaWitness&) const = default;
};
template <class Fields>
void fields_of(KafkaWitness& witness, Fields& f) {
  f(witness.partition, witness.offset, witness.digest);
}

// It encloses either position of a source that has met schemas of a registry, or that has witnesses.
struct KafkaSchemasPosition {
  static constexpr std::string_view kMark = "KFP3";
  std::string position = {};
  std::vector<WriterSchema> schemas = {};  // They include all that the splits of this epoch need.
  std::vector<KafkaWitness> witnesses = {};
};
template <class Fields>
void fields_of(KafkaSchemasPosition& stored, Fields& f) {
  f(stored.position, stored.schemas);
  f.tail(stored, &KafkaSchemasPosition::witnesses);
}

// What a sink found or created when the job first started.
struct KafkaOutput {
  static constexpr std::string_view kMark = "KFO1";
  std::string topic_id = {};
  std::string progress_topic = {}, progress_id = {};
  bool is_compacted = false;  // It is also set if the topic's settings could not be read.
};
template <class Fields>
void fields_of(KafkaOutput& output, Fields& f) {
  f(output.topic_id, output.progress_topic, output.progress_id, output.is_compacted);
}

// The value of a message in the progress topic, whose key is the writer. It commits with the results that it covers.
struct KafkaMarker {
  static constexpr std::string_view kMark = "KFM1";
  uint64_t incarnation = 0;
  uint64_t appends = 0;  // How many epochs this incarnation has committed.
  std::string token = {};
  // With replay=partition: the hash of each topic that has got messages, and how many partitions it had last.
  std::vector<std::pair<uint32_t, uint32_t>> partitions = {};
};
template <class Fields>
void fields_of(KafkaMarker& marker, Fields& f) {
  f(marker.incarnation, marker.appends, marker.token);
  f.tail(marker, &KafkaMarker::partitions);
}

template <class Stored>
std::string encode_kafka(Stored value) {
  return std::string(Stored::kMark) + write_fields(std::move(value));
}
template <class Stored>
std::optional<Stored> decode_kafka(std::string_view bytes) {
  Stored value;
  if (!bytes.starts_with(Stored::kMark) || !read_fields(bytes.substr(Stored::kMark.size()), &value))
    return std::nullopt;
  return value;
}
}  // namespace rs
