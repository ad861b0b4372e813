// Bare librdkafka loops, without transactions or state.
//   kafka load ADDRESS TOPIC FILE                         produces a message for each line KEY<tab>VALUE of the file
//   kafka copy ADDRESS FROM PARTITIONS TO WORD WAIT_MS    copies the values that contain the word, until it is killed
// WAIT_MS is how long the producer waits to fill a batch.
#include <librdkafka/rdkafka.h>
#include <malloc.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

using Settings = std::initializer_list<std::pair<const char*, const char*>>;

void require(bool holds, const char* failure) {
  if (holds) return;
  fprintf(stderr, "kafka: %s\n", failure);
  exit(1);
}

void check_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void*) {
  require(message->err == RD_KAFKA_RESP_ERR_NO_ERROR, rd_kafka_err2str(message->err));
}

rd_kafka_t* make_client(rd_kafka_type_t type, Settings settings) {
  char error[512] = "";
  rd_kafka_conf_t* configuration = rd_kafka_conf_new();
  for (const auto& [name, value] : settings)
    require(rd_kafka_conf_set(configuration, name, value, error, sizeof error) == RD_KAFKA_CONF_OK, error);
  require(rd_kafka_conf_set(configuration, "socket.nagle.disable", "true", error, sizeof error) == RD_KAFKA_CONF_OK,
          error);
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_dr_msg_cb(configuration, check_delivery);
  rd_kafka_t* client = rd_kafka_new(type, configuration, error, sizeof error);
  require(client != nullptr, error);
  return client;
}

class Producer {
 public:
  Producer(const char* address, const char* topic, const char* linger_ms)
      : client_(make_client(RD_KAFKA_PRODUCER, {{"bootstrap.servers", address},
                                                {"enable.idempotence", "true"},
                                                {"delivery.report.only.error", "true"},
                                                {"partitioner", "murmur2_random"},
                                                {"linger.ms", linger_ms}})),
        topic_(rd_kafka_topic_new(client_, topic, nullptr)) {}

  void send(std::string_view key, std::string_view value) {
    while (rd_kafka_produce(topic_, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, const_cast<char*>(value.data()),
                            value.size(), key.data(), key.size(), nullptr) != 0) {
      require(rd_kafka_last_error() == RD_KAFKA_RESP_ERR__QUEUE_FULL, rd_kafka_err2str(rd_kafka_last_error()));
      rd_kafka_poll(client_, 1);
    }
  }
  // Leaves the batch empty. Messages that find the queue full are sent again.
  void send_all(std::vector<rd_kafka_message_t>* batch) {
    while (!batch->empty()) {
      rd_kafka_produce_batch(topic_, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY, batch->data(),
                             static_cast<int>(batch->size()));
      std::erase_if(*batch,
                    [](const rd_kafka_message_t& message) { return message.err == RD_KAFKA_RESP_ERR_NO_ERROR; });
      rd_kafka_poll(client_, batch->empty() ? 0 : 1);
    }
  }
  void flush() {
    require(rd_kafka_flush(client_, 60'000) == RD_KAFKA_RESP_ERR_NO_ERROR, "messages were not delivered");
  }

 private:
  rd_kafka_t* const client_;
  rd_kafka_topic_t* const topic_;
};

void load(const char* address, const char* topic, const char* path) {
  Producer producer(address, topic, "10");
  std::ifstream file(path);
  require(file.is_open(), "cannot open the file");
  for (std::string line; std::getline(file, line);) {
    const std::string_view text = line;
    const size_t tab = text.find('\t');
    producer.send(text.substr(0, tab), text.substr(tab + 1));
  }
  producer.flush();
}

struct Matches {
  std::string_view word;
  std::string values = {};
  std::vector<size_t> sizes = {};
};

void keep_if_matching(rd_kafka_message_t* message, void* context) {
  Matches& matches = *static_cast<Matches*>(context);
  require(message->err == RD_KAFKA_RESP_ERR_NO_ERROR, "a message could not be consumed");
  if (memmem(message->payload, message->len, matches.word.data(), matches.word.size()) == nullptr) return;
  matches.values.append(static_cast<const char*>(message->payload), message->len);
  matches.sizes.push_back(message->len);
}

[[noreturn]] void copy(const char* address, const char* from, int partitions, const char* to, std::string_view word,
                       const char* wait_ms) {
  Producer producer(address, to, wait_ms);
  // Fetches and the queue are as large as RainStorm's. By default, fetching would pause for a second when the queue is
  // full.
  rd_kafka_t* consumer = make_client(RD_KAFKA_CONSUMER, {{"bootstrap.servers", address},
                                                         {"isolation.level", "read_committed"},
                                                         {"check.crcs", "true"},
                                                         {"enable.auto.commit", "false"},
                                                         {"enable.auto.offset.store", "false"},
                                                         {"fetch.wait.max.ms", "20"},
                                                         {"fetch.max.bytes", "4194304"},
                                                         {"queued.min.messages", "50000"},
                                                         {"queued.max.messages.kbytes", "8192"},
                                                         {"fetch.queue.backoff.ms", "1"}});
  rd_kafka_topic_t* topic = rd_kafka_topic_new(consumer, from, nullptr);
  rd_kafka_queue_t* queue = rd_kafka_queue_new(consumer);
  for (int partition = 0; partition < partitions; ++partition)
    require(rd_kafka_consume_start_queue(topic, partition, 0, queue) == 0, "cannot start to consume");
  Matches matches{.word = word};
  std::vector<rd_kafka_message_t> batch;
  while (true) {
    rd_kafka_consume_callback_queue(queue, 100, keep_if_matching, &matches);
    char* next = matches.values.data();
    for (const size_t size : matches.sizes) {
      batch.push_back({.payload = next, .len = size});
      next += size;
    }
    producer.send_all(&batch);
    matches.values.clear();
    matches.sizes.clear();
  }
}

}  // namespace

int main(int argc, char** argv) {
  // The buffers of fetches are reused, instead of being returned to the kernel and faulted in again.
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  mallopt(M_TRIM_THRESHOLD, 1 << 30);
  if (argc == 8 && strcmp(argv[1], "copy") == 0) copy(argv[2], argv[3], atoi(argv[4]), argv[5], argv[6], argv[7]);
  require(argc == 5 && strcmp(argv[1], "load") == 0, "wrong arguments; see the top of bench/bounds/kafka.cc");
  load(argv[2], argv[3], argv[4]);
}
