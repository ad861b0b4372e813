#include "connectors/kafka/cluster.h"

#include "base/check.h"
#include "connectors/kafka/selection.h"

namespace rs {
Status kafka_topic_missing(const std::string& topic) {
  return make_error(ErrorId::kServerLacks, "the Kafka topic " + topic + " does not exist",
                    {{"next", "check its name and the cluster, or create it"}});
}

Status KafkaCluster::connect() {
  RS_CHECK(access_.libraries.kafka != nullptr, "a connector is used only if its library is linked");
  if (admin_) return Ok();
  RS_ASSIGN_OR_RETURN(connection, access_.connections->find(url_));
  RS_ASSIGN_OR_RETURN(admin, access_.libraries.kafka->admin(connection));
  admin_ = std::move(admin);
  return Ok();
}

StatusOr<int64_t> KafkaCluster::offset(const KafkaPartition& partition, int64_t at) {
  RS_ASSIGN_OR_RETURN(offsets, ask(&KafkaAdmin::offsets, std::vector{partition}, at));
  RS_CHECK(offsets.contains(partition), "a client answers for each partition, or fails");
  return offsets.at(partition);
}

StatusOr<KafkaTopic> KafkaCluster::describe(const std::string& topic, KafkaLookup lookup) {
  RS_ASSIGN_OR_RETURN(found, ask(&KafkaAdmin::describe, std::vector{topic}, lookup));
  if (!found.contains(topic)) return kafka_topic_missing(topic);
  return found.at(topic);
}

Status KafkaCluster::check_topic(const std::string& topic, const std::string& id, ErrorId loss) {
  RS_ASSIGN_OR_RETURN(found, ask(&KafkaAdmin::describe, std::vector{topic}, KafkaLookup{.is_expected = true}));
  return check_found(found, topic, id, loss);
}

Status KafkaCluster::check_found(const KafkaTopics& found, const std::string& topic, const std::string& id,
                                 ErrorId loss) const {
  const bool exists = found.contains(topic);
  if (exists && is_same_topic(id, found.at(topic).id)) return Ok();
  const std::string remedy = KafkaSelection(url_.path).is_several()
                                 ? "continue without its unread messages with --skip-missing"
                                 : "start over with --fresh";
  return make_error(loss, name_of(topic) + (exists ? " was deleted and created again" : " was deleted"),
                    {{"why", "its id was " + id + " when the job first used it" +
                                 (exists ? ", and is now " + found.at(topic).id : "")},
                     {"next", "check that the connection leads to the same cluster; otherwise " + remedy}});
}

StatusOr<std::unique_ptr<KafkaConsumer>> KafkaCluster::consumer(const KafkaConsumerOptions& options) const {
  RS_ASSIGN_OR_RETURN(connection, access_.connections->find(url_));
  return access_.libraries.kafka->consumer(connection, options);
}

StatusOr<std::unique_ptr<KafkaProducer>> KafkaCluster::producer(const std::string& writer,
                                                                uint32_t max_message_bytes) const {
  RS_CHECK(!writer.empty(), "a writer has a name");
  RS_ASSIGN_OR_RETURN(connection, access_.connections->find(url_));
  return access_.libraries.kafka->producer(connection, "rainstorm-" + writer, max_message_bytes);
}
}  // namespace rs
