// The narrow, blocking interface to a Kafka cluster. library/ implements it with librdkafka, and fake_kafka.h in
// memory. Each object is used by one thread at a time, and connects in its first call.
//
// Any call may fail with kServerAway, after which its outcome is unknown and the object should be replaced. Other
// errors are final: kServerDenied, kServerCertificate, kServerLacks, kServerRefused and kServerUnfit.
#pragma once
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/external/connection.h"

namespace rs {
struct KafkaHeader {
  std::string_view name;
  std::optional<std::string_view> value = {};
};

// It borrows all of its bytes. A null key or value differs from an empty one.
struct KafkaMessage {
  std::optional<std::string_view> key = {}, value = {};
  std::span<const KafkaHeader> headers = {};
  std::optional<int64_t> timestamp_ms = {};  // A producer uses the present time if there is none.
  uint32_t partition = 0;                    // This and the next two are ignored by a producer.
  int64_t offset = 0;
  std::string_view topic = {};  // It is empty without KafkaConsumerOptions::names_topics.
  // The partition to which a producer sends it, instead of that of its key.
  std::optional<uint32_t> destination = {};
};
constexpr uint32_t kAllPartitions = UINT32_MAX;  // A KafkaWriter replaces this destination by each partition.

// Such a value may be refused as binary, so a consumer always passes the headers and the timestamp of its message.
inline bool starts_with_control(std::string_view value) {
  return !value.empty() && static_cast<uint8_t>(value[0]) < ' ';
}

// What the user may do with a topic. Everything counts as allowed if the broker does not say.
struct KafkaRights {
  bool read = true, write = true;
};

struct KafkaTopic {
  static constexpr std::string_view kNoId = "AAAAAAAAAAAAAAAAAAAAAA";  // From brokers that have no topic ids.
  std::string id = {};                                                 // It changes when the topic is created again.
  uint32_t partitions = 0;
  KafkaRights rights = {};  // See KafkaLookup::with_rights.
};
using KafkaTopics = std::map<std::string, KafkaTopic>;  // By name.

// An upgrade of the brokers gives ids to existing topics, and during it only some brokers report them.
inline bool is_same_topic(std::string_view id, std::string_view other_id) {
  return id == other_id || id == KafkaTopic::kNoId || other_id == KafkaTopic::kNoId;
}

struct KafkaLookup {
  bool is_expected = false;  // A broker may not know a new topic yet, so it counts as missing only after a while.
  bool with_rights = false;  // The broker has to evaluate each of them.
};

struct KafkaNewTopic {
  std::string name;
  uint32_t partitions = 0, replicas = 0;  // Zero is the broker's default.
  std::map<std::string, std::string> settings = {};
  bool only_validates = false;  // The broker says whether it would create the topic, and creates nothing.
};

struct KafkaTopicRules {
  bool compacts = false, deletes = false;  // Its cleanup.policy.
  uint32_t max_message_bytes = 0;
  int64_t tombstone_ms = 0;  // Its delete.retention.ms.
};

struct KafkaPartition {
  std::string topic;
  uint32_t index = 0;
  auto operator<=>(const KafkaPartition&) const = default;
};
using KafkaOffsets = std::map<KafkaPartition, int64_t>;

class KafkaAdmin {
 public:
  // Besides these, offsets() accepts a time in milliseconds since 1970.
  static constexpr int64_t kOldest = -2;
  static constexpr int64_t kEnd = -1;        // It includes open transactions.
  static constexpr int64_t kStableEnd = -9;  // The first offset of the oldest open transaction, or else the end.
  virtual ~KafkaAdmin() = default;

  virtual StatusOr<std::vector<std::string>> list() = 0;  // The names of all topics that the user may describe.
  // Leaves out the topics that do not exist. The names must differ. Without any, it makes no request.
  virtual StatusOr<KafkaTopics> describe(const std::vector<std::string>& topics, KafkaLookup lookup) = 0;
  virtual StatusOr<KafkaTopicRules> rules(const std::string& topic) = 0;
  // It succeeds if the topic exists. Too few brokers for the replicas yield kServerUnfit, and a setting that is invalid
  // or against the cluster's policy yields kServerRefused.
  virtual Status create(const KafkaNewTopic& topic) = 0;
  virtual Status remove(const std::string& topic) = 0;  // It succeeds if the topic does not exist.
  // For a time: the first offset at or after it, or -1 if there is none.
  virtual StatusOr<KafkaOffsets> offsets(const std::vector<KafkaPartition>& partitions, int64_t at) = 0;
  virtual Status commit_offsets(const std::string& group, const KafkaOffsets& offsets) = 0;
};

// Reads the committed messages of chosen partitions, each under a number that the caller gives it. It belongs to no
// group.
class KafkaConsumer {
 public:
  class Events {
   public:
    virtual ~Events() = default;
    virtual void message(uint32_t number, const KafkaMessage& message) = 0;  // It is valid during the call.
    // All messages before this offset have been passed, and no later one is readable yet.
    virtual void reached_end(uint32_t number, int64_t offset) = 0;
    virtual void out_of_range(uint32_t number) = 0;  // The partition yields nothing more until it is started again.
    virtual bool is_full() const { return false; }   // If true, the poll should leave further events for the next.
  };
  virtual ~KafkaConsumer() = default;

  // Neither the number nor the partition may be started already.
  virtual Status start(uint32_t number, const KafkaPartition& partition, int64_t offset) = 0;
  virtual void stop(uint32_t number) = 0;
  // Passes a bounded amount of what has arrived, after waiting up to kKafkaPollNs for the first event.
  virtual Status poll(Events* events) = 0;
};
constexpr int64_t kKafkaPollNs = 100'000'000;

// After any error the object must be replaced. A transaction that was fenced or aborted yields kServerAway, one that
// outlasted its timeout kKafkaTransactionTime, and a message that can never be written kKafkaRejected.
class KafkaProducer {
 public:
  enum class Committed { kOnce, kAfterRetry };  // kAfterRetry: an earlier EndTxn request may still arrive.
  virtual ~KafkaProducer() = default;           // It tries to abort an open transaction.

  // Fences all earlier producers with the same transactional id, and ends their transaction.
  virtual Status init(const std::vector<std::string>& topics) = 0;
  // Adds messages to the open transaction, or begins one. They are copied.
  virtual Status produce(const std::string& topic, std::span<const KafkaMessage> messages) = 0;
  // Like produce(), but waits until the brokers have answered. After kKafkaRejected it aborts the transaction, and the
  // object can try further messages. A producer that has used this function must not commit.
  virtual Status try_produce(const std::string& topic, std::span<const KafkaMessage> messages) = 0;
  virtual StatusOr<Committed> commit() = 0;
  // For each partition that has taken messages since the last call, the offset after the last of them.
  virtual KafkaOffsets take_delivered_ends() = 0;
};

struct KafkaConsumerOptions {
  bool details = false;  // Messages need their headers and timestamps even if their value is a line.
  bool follows = false;  // It waits for new messages, so a prompt reached_end() matters less than few requests.
  bool names_topics = false;
  bool samples = false;  // Only the first messages are needed, so it should fetch few.
};

// Any thread may call it. Errors: kConnectionsFile.
class KafkaLibrary {
 public:
  virtual ~KafkaLibrary() = default;
  virtual StatusOr<std::unique_ptr<KafkaAdmin>> admin(const Connection& connection) = 0;
  virtual StatusOr<std::unique_ptr<KafkaConsumer>> consumer(const Connection& connection,
                                                            const KafkaConsumerOptions& options) = 0;
  // `max_message_bytes` is zero if the topic's limit is not known.
  virtual StatusOr<std::unique_ptr<KafkaProducer>> producer(const Connection& connection,
                                                            const std::string& transactional_id,
                                                            uint32_t max_message_bytes) = 0;
};
}  // namespace rs
