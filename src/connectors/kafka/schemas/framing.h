// Confluent's wire format, in which a message names its schema before its value or in a header.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/kafka/client.h"

namespace rs {
constexpr std::string_view kSchemaIdHeader = "__value_schema_id", kKeySchemaIdHeader = "__key_schema_id";
constexpr size_t kSchemaIdBytes = 5, kSchemaGuidBytes = 17;

struct FramedValue {
  std::string_view id;  // The byte 0 and a number in big-endian order, or the byte 1 and a GUID.
  std::string_view payload;
};
// Returns nothing if the message names no schema. The result may point into *scratch. REQUIRES: it has a value.
std::optional<FramedValue> unframe(const KafkaMessage& message, std::string* scratch);
inline bool has_schema_prefix(std::string_view value) { return value.size() >= kSchemaIdBytes && value[0] == '\0'; }

std::string schema_prefix(uint32_t id);
std::string schema_id_text(std::string_view id);

// Names the format of a value and the way to read it, in a phrase that follows "is". The result is empty for text. Only
// the beginning of the value is examined.
std::string describe_binary_value(std::string_view value);
}  // namespace rs
