#include "connectors/external/libraries.h"
#include "connectors/kafka/library/handle.h"

namespace rs {
namespace {
class RdLibrary final : public KafkaLibrary {
 public:
  StatusOr<std::unique_ptr<KafkaAdmin>> admin(const Connection& connection) override {
    return open_rd_admin(connection);
  }
  StatusOr<std::unique_ptr<KafkaConsumer>> consumer(const Connection& connection,
                                                    const KafkaConsumerOptions& options) override {
    return open_rd_consumer(connection, options);
  }
  StatusOr<std::unique_ptr<KafkaProducer>> producer(const Connection& connection, const std::string& transactional_id,
                                                    uint32_t max_message_bytes) override {
    return open_rd_producer(connection, transactional_id, max_message_bytes);
  }
};
}  // namespace

KafkaLibrary* linked_kafka() {
  static auto* const library = new RdLibrary;
  return library;
}
}  // namespace rs
