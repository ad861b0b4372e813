// What the Kafka connector asks of the cluster when a job first starts, and for `check --connect`. Both functions
// block.
#pragma once
#include <string>

#include "connectors/external/external.h"

namespace rs {
StatusOr<ExternalInput> resolve_kafka_source(const ExternalRequest& request);  // See encode_kafka_extents().
StatusOr<std::string> resolve_kafka_sink(const ExternalRequest& request);      // It returns a KafkaOutput.
}  // namespace rs
