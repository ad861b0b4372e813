// One client of librdkafka, and the translation of its errors. It belongs to one thread, on which its callbacks run,
// except the one that renews a token.
#pragma once
#include <librdkafka/rdkafka.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "connectors/external/external.h"
#include "connectors/kafka/client.h"
#include "connectors/kafka/properties.h"

namespace rs {
template <auto destroy>
struct RdDeleter {
  template <class Object>
  void operator()(Object* object) const {
    destroy(object);
  }
};
template <class Object, auto destroy>
using RdPtr = std::unique_ptr<Object, RdDeleter<destroy>>;
using RdTopic = RdPtr<rd_kafka_topic_t, rd_kafka_topic_destroy>;
using RdQueue = RdPtr<rd_kafka_queue_t, rd_kafka_queue_destroy>;

constexpr int kRdSliceMs = 50;  // A call that waits looks this often for errors, and whether it has been abandoned.
constexpr int kRdPatienceMs = kServerPatienceNs / kMillisecond;

class RdStopwatch {
 public:
  int64_t elapsed_ms() const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - start_).count();
  }

 private:
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

class RdHandle {
 public:
  struct Options {
    rd_kafka_type_t type = RD_KAFKA_PRODUCER;
    KafkaProperties defaults = {};  // The connection may override these,
    KafkaProperties forced = {};    // but not these.
    std::function<void(rd_kafka_conf_t*)> prepare = nullptr;
  };
  explicit RdHandle(Connection connection) : connection_(std::move(connection)) {}
  RdHandle(const RdHandle&) = delete;
  RdHandle& operator=(const RdHandle&) = delete;

  Status open(const Options& options);
  rd_kafka_t* get() const { return client_.get(); }
  std::string property(const char* name) const;
  // Runs the callbacks that are due, after waiting so long for one. Fails if a broker has refused the login or its
  // certificate was not accepted, and with kServerAway if the call has been abandoned.
  Status serve(int wait_ms = 0);
  // The error for a request that failed. `action` completes "could not".
  Status error(rd_kafka_resp_err_t code, const std::string& action, const char* detail = nullptr) const;
  void forget_trouble();  // Call it when a request has succeeded.
  // True if every broker has failed, and time has passed to try their other addresses.
  bool is_down() const { return down_ && down_->elapsed_ms() > kRdPatienceMs / 4; }

 private:
  static void on_error(rd_kafka_t* client, int code, const char* reason, void* handle);
  static void renew_token(rd_kafka_t* client, const char* config, void* handle);

  const Connection connection_;
  Status refusal_;       // A final error of a connection.
  std::string trouble_;  // The last other one, which explains a timeout.
  std::optional<RdStopwatch> down_;
  std::optional<BearerToken> first_token_;  // open() fetches it, so that a wrong setting fails at once.
  std::chrono::system_clock::time_point first_expiry_;
  RdPtr<rd_kafka_t, rd_kafka_destroy> client_;
};

StatusOr<std::unique_ptr<KafkaAdmin>> open_rd_admin(const Connection& connection);
StatusOr<std::unique_ptr<KafkaConsumer>> open_rd_consumer(const Connection& connection,
                                                          const KafkaConsumerOptions& options);
StatusOr<std::unique_ptr<KafkaProducer>> open_rd_producer(const Connection& connection,
                                                          const std::string& transactional_id,
                                                          uint32_t max_message_bytes);
}  // namespace rs
