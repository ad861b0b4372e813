// Reads the messages of recorded splits again. It blocks.
#pragma once
#include <vector>

#include "connectors/kafka/fetcher.h"

namespace rs {
// For each of `wanted`, which are ordered by partition and offset, returns what its range of offsets holds now. That
// may be less than it was, so the caller compares. Errors: kSourceVanished, and those of the clients.
StatusOr<std::vector<KafkaRun>> replay_kafka_runs(KafkaCluster& cluster, const KafkaReading& reading,
                                                  const std::vector<KafkaRun>& wanted);
}  // namespace rs
