// The blocking half of a source: it reads one task's partitions and turns their messages into lines. Nothing is
// returned before the ids of the topics have been checked after reading them.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "connectors/kafka/catalog.h"
#include "connectors/kafka/cluster.h"
#include "connectors/kafka/line_maker.h"
#include "connectors/kafka/run.h"
#include "connectors/kafka/stored.h"

namespace rs {
struct KafkaReading {
  KafkaCatalog catalog;
  KafkaLineFormat format = {};
  bool skips_missing = false;    // See SourceBinding::skip_missing.
  bool keeps_witnesses = false;  // See KafkaWitness.

  bool skips_deleted_topics() const { return skips_missing && catalog.is_several(); }
  KafkaConsumerOptions consumer_options(bool follows) const {
    return {.details = format.needs_details(), .follows = follows, .names_topics = catalog.is_several()};
  }
};

using OffsetsByNumber = std::map<uint32_t, int64_t>;  // See KafkaCatalog for the numbers of partitions.

struct KafkaFetched {
  std::vector<KafkaRun> runs = {};           // In order within each partition.
  OffsetsByNumber offsets = {};              // Where the partitions stand that are new or have advanced.
  std::set<uint32_t> exhausted = {};         // Partitions that had no further readable message.
  std::vector<std::string> skipped = {};     // For the user: the ranges and the topics that were missing.
  std::optional<KafkaChanges> changes = {};  // All changes of the catalog, if there are new ones.
  std::string warning = {};                  // For the user, as when binary messages are read as text.
  std::vector<KafkaWitness> witnesses = {};  // For the partitions that have had messages.
};

// Errors: kSourceVanished, and those of the clients. After kServerAway a call can be repeated.
class KafkaFetcher final : KafkaConsumer::Events {
 public:
  KafkaFetcher(const ExternalEnd& end, const ExternalAccess& access, KafkaReading reading, OffsetsByNumber offsets,
               const WriterSchemas& known);
  // The first fetch then warns if the job is so far behind that it may have missed tombstones.
  void check_tombstones_at(int64_t wall_ns) { start_wall_ns_ = wall_ns; }
  // The first fetches then read this message again, and fail if it has been replaced.
  void verify(const KafkaWitness& witness) { unverified_[witness.partition] = witness; }
  StatusOr<KafkaFetched> fetch(bool seeks_topics);  // Returns what has arrived, or nothing after a short wait.

 private:
  struct Partition {
    int64_t next = 0, end = INT64_MAX;
    size_t run = SIZE_MAX;  // The index of the run in fetched_ that may take further lines.
    bool started = false, out_of_range = false;
    std::optional<KafkaWitness> witness = {};  // The last message of this fetch.
  };
  using TopicIndexes = std::map<std::string, uint32_t>;  // The topics of the catalog that are not deleted, by name.
  struct NewTopic {
    KafkaSourceTopic topic;
    uint32_t partitions = 0;
  };
  void message(uint32_t number, const KafkaMessage& message) override;
  void reached_end(uint32_t number, int64_t offset) override;
  void out_of_range(uint32_t number) override;
  bool is_full() const override;
  void compare_with_witness(uint32_t number, const KafkaMessage& message);
  Status check_witnesses() const;
  void warn_if_binary(uint32_t number, const KafkaMessage& message, const MessageLines& made);
  void forget_reading();
  Status read(bool seeks_topics);
  Status explain_failed_poll(const Status& failure);
  void check_tombstones();
  Status start_partitions();
  Status check_topics(bool seeks_topics);
  void skip_topic(uint32_t topic);
  StatusOr<std::vector<NewTopic>> find_new_topics(const TopicIndexes& known);
  Status add_partitions(uint32_t topic, uint32_t count);
  Status explain_out_of_range(uint32_t number, Partition* partition);

  KafkaCluster cluster_;
  KafkaReading reading_;
  KafkaLineMaker maker_;
  OffsetsByNumber returned_;  // Where the partitions stand after the calls that succeeded.
  std::map<uint32_t, Partition> partitions_;
  std::map<uint32_t, KafkaWitness> unverified_;  // The consumer has not come past these yet.
  OffsetsByNumber replaced_;                     // Where it has found a message that the job has never read.
  std::unique_ptr<KafkaConsumer> consumer_;
  KafkaFetched fetched_;
  size_t fetched_bytes_ = 0;
  Status failure_;  // Why a message of this poll could not be handled.
  uint64_t text_messages_ = 0;
  bool warns_;  // The job reads text, and no warning has been returned yet.
  int polls_until_check_ = 0;
  std::optional<int64_t> start_wall_ns_;  // Set until a fetch has checked for missed tombstones.
};

// Names the messages of a partition from `first` to before `end` for the user.
std::string kafka_range_text(const std::string& partition_name, int64_t first, int64_t end);
Status kafka_range_deleted(const std::string& range_text);    // kSourceVanished
Status kafka_range_truncated(const std::string& range_text);  // The same.
}  // namespace rs
