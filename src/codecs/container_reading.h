// How a job decodes its container files. Offsets into their text depend on this, so it is stored with the plan. It
// travels as a word without quotes, and the empty word stands for the rules of release 0.4.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/fields.h"
#include "codecs/message_codec.h"

namespace rs {
struct ContainerReading {
  SchemaOptions options = {};
  std::string reader = {};  // The text of the reader's schema, or empty if each file is read with its own.
};
template <class Fields>
void fields_of(ContainerReading& reading, Fields& f) {
  f(reading.options, reading.reader);
}

inline std::string encode_container_reading(ContainerReading reading) {
  return absl::WebSafeBase64Escape(write_fields(std::move(reading)));
}

inline std::optional<ContainerReading> decode_container_reading(const std::string& word) {
  ContainerReading reading;
  std::string bytes;
  if (word.empty() || (absl::WebSafeBase64Unescape(word, &bytes) && read_fields(bytes, &reading))) return reading;
  return std::nullopt;
}
}  // namespace rs
