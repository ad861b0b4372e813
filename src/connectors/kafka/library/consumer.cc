// Reads partitions that the job has assigned itself. It uses the interface of librdkafka that knows no consumer groups,
// so reading depends neither on a group coordinator nor on permissions for a group.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/kafka/library/handle.h"
#include "connectors/kafka/topics.h"

namespace rs {
namespace {
constexpr uint32_t kFetchBytes = 4u << 20;

class RdConsumer final : public KafkaConsumer {
 public:
  RdConsumer(const Connection& connection, const KafkaConsumerOptions& options)
      : options_(options), handle_(connection) {}
  ~RdConsumer() override {
    for (const auto& [number, partition] : started_) rd_kafka_consume_stop(partition.first, partition.second);
  }

  // The end of a partition is reported by the fetch after its last message, which the broker holds for the wait time.
  // The library refuses a fetch.max.bytes below message.max.bytes.
  Status open(uint32_t max_message_bytes) {
    const std::string fetch_bytes = absl::StrCat(std::max(kFetchBytes, max_message_bytes));
    RS_RETURN_IF_ERROR(handle_.open({.type = RD_KAFKA_CONSUMER,
                                     .defaults = {{"fetch.wait.max.ms", options_.follows ? "250" : "10"},
                                                  {"fetch.error.backoff.ms", "100"},
                                                  {"fetch.queue.backoff.ms", "2"},
                                                  {"fetch.max.bytes", fetch_bytes},
                                                  {"queued.min.messages", options_.samples ? "1" : "50000"},
                                                  {"queued.max.messages.kbytes", "8192"}},
                                     .forced = {{"isolation.level", "read_committed"},
                                                {"auto.offset.reset", "error"},
                                                {"check.crcs", "true"},
                                                {"enable.partition.eof", "true"},
                                                {"enable.auto.commit", "false"},
                                                {"auto.commit.enable", "false"},
                                                {"enable.auto.offset.store", "false"}}}));
    queue_.reset(rd_kafka_queue_new(handle_.get()));
    return Ok();
  }

  Status start(uint32_t number, const KafkaPartition& address, int64_t offset) override {
    RdTopic& topic = topics_[address.topic];
    if (!topic) topic.reset(rd_kafka_topic_new(handle_.get(), address.topic.c_str(), nullptr));
    if (!topic) return failure(address.topic, rd_kafka_last_error());
    const RdPartition partition{topic.get(), static_cast<int32_t>(address.index)};
    RS_CHECK(offset >= 0 && !started_.contains(number) && !numbers_.contains(partition),
             "a partition is started once, at a real offset");
    if (rd_kafka_consume_start_queue(partition.first, partition.second, offset, queue_.get()) != 0)
      return failure(address.topic, rd_kafka_last_error());
    started_[number] = partition;
    numbers_[partition] = number;
    return Ok();
  }

  void stop(uint32_t number) override {
    const auto stopped = started_.extract(number);
    if (stopped.empty()) return;
    numbers_.erase(stopped.mapped());
    rd_kafka_consume_stop(stopped.mapped().first, stopped.mapped().second);
  }

  Status poll(Events* events) override {
    events_ = events;
    const auto pass = [](rd_kafka_message_t* message, void* self) { static_cast<RdConsumer*>(self)->take(*message); };
    has_event_ = false;
    // Control records are counted but never passed. A long run of them is progress, and must not look like silence.
    for (int served = 1; served > 0 && !has_event_;) {
      served = rd_kafka_consume_callback_queue(queue_.get(), kKafkaPollNs / kMillisecond, pass, this);
      RS_RETURN_IF_ERROR(handle_.serve());
    }
    return failure_;
  }

 private:
  using RdPartition = std::pair<rd_kafka_topic_t*, int32_t>;

  // The topic is empty if the error concerns none in particular.
  Status failure(const std::string& topic, rd_kafka_resp_err_t code, const char* detail = nullptr) const {
    if (topic.empty()) return handle_.error(code, "read messages", detail);
    return with_missing_acl(handle_.error(code, "read topic " + topic, detail), "Read", acl_resource(topic));
  }
  static const char* topic_of(const rd_kafka_message_t& raw) {
    return raw.rkt == nullptr ? "" : rd_kafka_topic_name(raw.rkt);
  }

  // After an error the library may go on with later messages, so none of those is passed.
  void take(const rd_kafka_message_t& raw) {
    has_event_ = true;
    if (!failure_.ok()) return;
    const auto partition = static_cast<uint32_t>(raw.partition);
    const auto number = numbers_.find({raw.rkt, raw.partition});
    const bool is_started = number != numbers_.end();
    if (raw.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      KafkaMessage message{.partition = partition, .offset = raw.offset};
      if (options_.names_topics) message.topic = topic_of(raw);
      if (raw.key != nullptr) message.key.emplace(static_cast<const char*>(raw.key), raw.key_len);
      if (raw.payload != nullptr) message.value.emplace(static_cast<const char*>(raw.payload), raw.len);
      if (options_.details || !message.value || message.value->find('\n') < raw.len - 1 ||
          starts_with_control(*message.value))
        add_details(raw, &message);
      if (failure_.ok() && is_started) events_->message(number->second, message);
      if (events_->is_full()) rd_kafka_yield(handle_.get());
    } else if (raw.err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      if (is_started) events_->reached_end(number->second, raw.offset);
    } else if (absl::StrContains(rd_kafka_message_errstr(&raw), "log truncation detected")) {
      failure_ =
          make_error(ErrorId::kSourceVanished,
                     absl::StrCat("the brokers have lost messages of topic ", topic_of(raw), " partition ", partition),
                     {{"why", rd_kafka_message_errstr(&raw)}, {"next", "start over with --fresh"}});
    } else if (raw.err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET || raw.err == RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE) {
      if (is_started) events_->out_of_range(number->second);
    } else {
      failure_ = failure(topic_of(raw), raw.err, rd_kafka_message_errstr(&raw));
    }
  }

  void add_details(const rd_kafka_message_t& raw, KafkaMessage* message) {
    if (const int64_t ms = rd_kafka_message_timestamp(&raw, nullptr); ms >= 0) message->timestamp_ms = ms;
    rd_kafka_headers_t* list = nullptr;
    const rd_kafka_resp_err_t code = rd_kafka_message_headers(&raw, &list);
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR && code != RD_KAFKA_RESP_ERR__NOENT) failure_ = failure(topic_of(raw), code);
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return;
    headers_.clear();
    const char* name = nullptr;
    const void* value = nullptr;
    size_t size = 0;
    while (rd_kafka_header_get_all(list, headers_.size(), &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR) {
      headers_.push_back({name});
      if (value != nullptr) headers_.back().value.emplace(static_cast<const char*>(value), size);
    }
    message->headers = headers_;
  }

  const KafkaConsumerOptions options_;
  RdHandle handle_;
  std::map<std::string, RdTopic> topics_;
  RdQueue queue_;
  std::map<uint32_t, RdPartition> started_;
  std::map<RdPartition, uint32_t> numbers_;  // The inverse of started_.
  Events* events_ = nullptr;
  bool has_event_ = false;
  Status failure_;
  std::vector<KafkaHeader> headers_;
};
}  // namespace

StatusOr<std::unique_ptr<KafkaConsumer>> open_rd_consumer(const Connection& connection,
                                                          const KafkaConsumerOptions& options) {
  auto consumer = std::make_unique<RdConsumer>(connection, options);
  uint32_t max_message_bytes = 0;
  if (!absl::SimpleAtoi(connection.get("message.max.bytes"), &max_message_bytes)) max_message_bytes = 0;
  RS_RETURN_IF_ERROR(consumer->open(max_message_bytes));
  return consumer;
}
}  // namespace rs
