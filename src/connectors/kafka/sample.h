// Finds out which columns a topic has, for the planner. It blocks.
#pragma once
#include "connectors/external/external.h"
#include "connectors/kafka/schemas/reader_schemas.h"
#include "connectors/kafka/stored.h"

namespace rs {
// Checks that the schema file or the registry of a source can be used. If the request wants a sample, it also sets
// ExternalInput::sample and ExternalInput::schema. The extents must have their ends. It fills
// *schemas, except for its extents.
Status sample_kafka_source(const ExternalRequest& request, const KafkaExtents& extents, ExternalInput* input,
                           ReaderSchemas* schemas);
}  // namespace rs
