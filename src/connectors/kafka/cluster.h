// Makes the clients for the cluster of one URL. It blocks, so it belongs to the thread of a call queue.
#pragma once
#include <memory>
#include <string>
#include <utility>

#include "base/error.h"
#include "connectors/external/backoff.h"
#include "connectors/external/external.h"
#include "connectors/kafka/client.h"

namespace rs {
class KafkaCluster {
 public:
  KafkaCluster(Url url, ExternalAccess access) : url_(std::move(url)), access_(std::move(access)) {}
  const std::string& topic() const { return url_.path; }  // That of a source is a KafkaSelection.
  std::string name_of(const std::string& topic) const { return Url{url_.scheme, "", url_.host, topic}.text(); }

  // Calls a method of the administrative client. After an outage, the next call looks the connection up again.
  template <class Method, class... Arguments>
  auto ask(Method method, const Arguments&... arguments)
      -> decltype((std::declval<KafkaAdmin&>().*method)(arguments...)) {
    RS_RETURN_IF_ERROR(connect());
    auto result = (*admin_.*method)(arguments...);
    if (is_outage(status_of(result))) admin_.reset();
    return result;
  }
  // The offset of one partition. `at` is as for KafkaAdmin::offsets().
  StatusOr<int64_t> offset(const KafkaPartition& partition, int64_t at);
  StatusOr<KafkaTopic> describe(const std::string& topic, KafkaLookup lookup);  // kServerLacks if it is missing.
  // Both fail with `loss` if the topic is missing or has another id. check_found() makes no request.
  Status check_topic(const std::string& topic, const std::string& id, ErrorId loss);
  Status check_found(const KafkaTopics& found, const std::string& topic, const std::string& id, ErrorId loss) const;

  StatusOr<std::unique_ptr<KafkaConsumer>> consumer(const KafkaConsumerOptions& options) const;
  StatusOr<std::unique_ptr<KafkaProducer>> producer(const std::string& writer, uint32_t max_message_bytes) const;

 private:
  static const Status& status_of(const Status& status) { return status; }
  template <class Value>
  static const Status& status_of(const StatusOr<Value>& result) {
    return result.status();
  }
  Status connect();

  const Url url_;
  const ExternalAccess access_;
  std::unique_ptr<KafkaAdmin> admin_;
};

Status kafka_topic_missing(const std::string& topic);  // kServerLacks

constexpr int kKafkaPatiencePolls = kServerPatienceNs / kKafkaPollNs;  // So many polls in vain are an outage.
}  // namespace rs
