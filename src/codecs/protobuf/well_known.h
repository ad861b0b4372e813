// Translates the well-known types of times between their fields and their text.
#pragma once
#include <array>
#include <optional>

#include "codecs/json_input.h"
#include "codecs/protobuf/schema.h"

namespace rs::codecs::protobuf {
using TimeFields = std::array<int64_t, 4>;  // In the order of their numbers.

// REQUIRES for both: the field's message has a shape from kTimestamp on.
// Writes a JSON string. Returns null if the fields are out of range, as those of a date without a year are.
char* spell_time(const Field& field, const TimeFields& parts, char* to);
std::optional<TimeFields> time_fields(const Field& field, const JsonValue& json, JsonInput* in);
}  // namespace rs::codecs::protobuf
