// A test of values that the encoders of Avro and Protobuf share.
#pragma once
#include "codecs/json_input.h"
#include "rows/parquet/clock_text.h"
#include "rows/value/interval.h"

namespace rs::codecs {
// Some types are stored as their text. Returns false if the kind is one of those, and the value is not of it.
inline bool is_spelling_of(DataType::Kind kind, const JsonValue& value, JsonInput* in) {
  if (DataType{kind}.is_interval()) return rows::parse_calendar_interval(in->text(value)).has_value();
  if (kind == DataType::Kind::kTimeUtc || kind == DataType::Kind::kTimeNanos)
    return parse_clock(in->text(value)).has_value();
  return true;
}
}  // namespace rs::codecs
