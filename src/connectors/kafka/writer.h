// The blocking half of a sink. Each method is one step of its protocol, which kafka_sink.h puts in order. After an
// error, the next step is fence().
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/kafka/cluster.h"
#include "connectors/kafka/hanging_check.h"
#include "connectors/kafka/message_maker.h"
#include "connectors/kafka/stored.h"
#include "connectors/kafka/table_topics.h"
#include "engine/sink.h"

namespace rs {
class KafkaWriter {
 public:
  // `maker` may be null if no lines are sent. Unless `tables` is null, it makes the messages instead.
  KafkaWriter(KafkaCluster cluster, KafkaOutput output, std::string name, std::unique_ptr<KafkaMessageMaker> maker,
              std::unique_ptr<TableTopics> tables = nullptr);

  Status check_topics();  // Fails with kDataLoss if the output or the progress topic is not the original one.
  Status fence();         // Replaces the producer, which ends the transactions of all earlier ones with this name.
  // The writer's last committed marker. It has incarnation 0 if there is none.
  StatusOr<KafkaMarker> find_marker();
  Status send(std::string_view lines);
  Status try_send(std::string_view lines);  // See TryLines. The next step after a search is fence().
  std::vector<std::string> key() const { return maker_->key(); }
  KafkaMessageMaker& maker() { return *maker_; }
  Status send_marker(const KafkaMarker& marker);
  StatusOr<KafkaProducer::Committed> commit();
  // From now on, the first topic with several partitions that gets a message causes a note about replay=.
  void warn_of_partitions() { warns_of_partitions_ = true; }
  // From now on, a topic that gains partitions after it got a message causes a note, because its keys move.
  void watch_partitions() { watches_partitions_ = true; }
  // From now on, markers hold those numbers, so that a successor notices partitions that were added before its start.
  void mark_partitions() { marks_partitions_ = true; }
  std::vector<std::string> take_notes() { return std::exchange(notes_, {}); }

 private:
  bool has_one_topic() const { return cluster_.topic().find('*') == std::string::npos; }
  Status prepare_topic(const std::string& topic);  // Creates the topic of a table, unless it exists.
  using Produce = decltype(&KafkaProducer::produce);
  Status send_tables(std::string_view lines, Produce produce);
  Status send_messages(const std::string& topic, std::span<const KafkaMessage> messages, Produce produce);
  Status examine_partitions(const std::string& topic);
  Status recount_partitions();
  void take_partition_count(const std::string& topic, uint32_t count);

  KafkaCluster cluster_;
  const KafkaOutput output_;
  const std::string name_;
  const std::unique_ptr<KafkaMessageMaker> maker_;
  const std::unique_ptr<TableTopics> tables_;
  std::set<std::string> prepared_;
  std::map<std::string, uint32_t> partitions_;      // Their number in each topic that was examined.
  std::map<uint32_t, uint32_t> marked_partitions_;  // See KafkaMarker::partitions.
  std::string recounted_;                           // The topic whose partitions were counted last.
  std::vector<std::string> notes_;
  bool warns_of_partitions_ = false, watches_partitions_ = false, marks_partitions_ = false;
  std::unique_ptr<KafkaProducer> producer_;
  HangingCheck hanging_;
  bool needs_keys_ = false;  // The topic is known to be compacted.
};

Status fence_kafka_writer(const FenceRequest& request);  // See ExternalSink::fence.
}  // namespace rs
