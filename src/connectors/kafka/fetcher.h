// The blocking half of a source: it reads one task's partitions and turns their messages into lines. Nothing is
// returned before the topic's id has been checked after reading it.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "connectors/kafka/cluster.h"
#include "connectors/kafka/run.h"
#include "connectors/kafka/stored.h"

namespace rs {
struct KafkaReading {
  KafkaExtent extent;
  KafkaLineFormat format = {};
  uint32_t reader = 0, readers = 1;  // The task reads the partitions whose number leaves this remainder.
  bool skips_missing = false;        // See SourceBinding::skip_missing.
};

struct KafkaFetched {
  std::vector<KafkaRun> runs = {};        // In order within each partition.
  KafkaOffsets offsets = {};              // Where the partitions stand that are new or have advanced.
  std::set<uint32_t> exhausted = {};      // Partitions that had no further readable message.
  std::vector<std::string> skipped = {};  // For the user: the ranges that were missing.
};

// Errors: kSourceVanished, and those of the clients. After kServerAway a call can be repeated.
class KafkaFetcher final : KafkaConsumer::Events {
 public:
  KafkaFetcher(KafkaCluster cluster, KafkaReading reading, KafkaOffsets offsets);
  StatusOr<KafkaFetched> fetch();  // Returns what has arrived, or nothing after a short wait.

 private:
  struct Partition {
    int64_t next = 0, end = INT64_MAX;
    size_t run = SIZE_MAX;  // The index of the run in fetched_ that may take further lines.
    bool started = false, out_of_range = false;
  };
  void message(const KafkaMessage& message) override;
  void reached_end(uint32_t partition, int64_t offset) override;
  void out_of_range(uint32_t partition) override;
  Status read();
  Status start_partitions();
  Status add_partitions(uint32_t count);
  Status explain_out_of_range(uint32_t number, Partition* partition);

  KafkaCluster cluster_;
  const KafkaReading reading_;
  KafkaOffsets returned_;  // Where the partitions stand after the calls that succeeded.
  std::map<uint32_t, Partition> partitions_;
  std::unique_ptr<KafkaConsumer> consumer_;
  KafkaFetched fetched_;
  int polls_until_check_ = 0;
};

// Names the messages of a partition from `first` to before `end` for the user.
std::string kafka_range_text(const std::string& topic_name, uint32_t partition, int64_t first, int64_t end);
Status kafka_range_deleted(const std::string& range_text);  // kSourceVanished
}  // namespace rs
