// Keeps the schema id in the keys of a sink the same for the life of its job, because the id is among the bytes that
// choose a key's partition and that its tombstone must repeat (docs/internals/design/connectors.md#schema-registries).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/external/external.h"
#include "connectors/kafka/stored.h"

namespace rs {
// The configuration of a sink whose keys had a schema in the registry when the job first started.
struct KafkaKeyedOutput {
  static constexpr std::string_view kMark = "KFO2";
  KafkaOutput output = {};
  uint32_t key_schema_id = 0;
};
template <class Fields>
void fields_of(KafkaKeyedOutput& stored, Fields& f) {
  f(stored.output, stored.key_schema_id);
}

// Reads either form of a sink's configuration.
inline std::optional<KafkaOutput> decode_kafka_output(std::string_view config) {
  if (const std::optional<KafkaKeyedOutput> keyed = decode_kafka<KafkaKeyedOutput>(config)) return keyed->output;
  return decode_kafka<KafkaOutput>(config);
}

// Returns the id of the latest version of the keys' subject. It is 0 if the sink needs none, or if there is none yet.
StatusOr<uint32_t> latest_key_schema_id(const ExternalEnd& end, const SinkContent& content,
                                        const ExternalAccess& access);

// For SchemaRegistry::by_id(), this stands for the oldest version that the subject still has.
constexpr std::string_view kOldestSchemaId = "oldest";
}  // namespace rs
