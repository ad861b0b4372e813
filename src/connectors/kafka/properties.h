// Translates the properties of a connection, which may be written for Kafka's Java clients, into those of librdkafka.
#pragma once
#include <map>
#include <string>

#include "base/status.h"

namespace rs {
using KafkaProperties = std::map<std::string, std::string>;

// Leaves out what only concerns Java, and what exactly-once delivery does not allow to be changed. Other names pass
// unchecked. Errors: kConnectionsFile, which never quotes a secret.
StatusOr<KafkaProperties> translate_kafka_properties(const KafkaProperties& given);

// Adds the settings of OAuth and MSK that the Java client keeps elsewhere, under the names that a connection has.
KafkaProperties oauth_properties(KafkaProperties properties);
}  // namespace rs
