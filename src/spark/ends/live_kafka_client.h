// Translates a Kafka connection for the Java client that Spark uses.
#pragma once
#include <string>

#include "connectors/kafka/properties.h"
#include "io/file.h"

namespace rs::spark {
// Returns the text of a property file, which may hold secrets. PEM files are read and included, so that executors do
// not need them. Properties that only tune librdkafka are left out. No error quotes a value.
StatusOr<std::string> java_kafka_properties(const KafkaProperties& connection, io::Directory& files);
}  // namespace rs::spark
