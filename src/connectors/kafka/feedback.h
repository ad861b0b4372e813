// Finds a job that would read its own output in Kafka, although its URLs name the cluster differently.
#pragma once
#include "connectors/external/external.h"

namespace rs {
// It blocks, but makes requests only if both ends are in Kafka and their topics overlap. A cluster that cannot be asked
// counts as another one. Errors: kOutputIsInput.
Status check_kafka_feedback(const SourceAddress& source, const SinkAddress& sink, const ExternalAccess& access);
}  // namespace rs
