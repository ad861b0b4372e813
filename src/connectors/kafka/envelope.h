// format=envelope: a whole Kafka message as one line of JSON (docs/connectors/kafka.md).
#pragma once
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/kafka/client.h"
#include "format/json/scanner.h"

namespace rs {
bool is_unicode_text(std::string_view text);  // True if it is well-formed UTF-8.
// The JSON that stands for parts of a message. A part that is empty here is written as its bytes, or is left out.
struct DecodedParts {
  std::string_view key = {}, value = {}, record = {};
};
void put_envelope(const KafkaMessage& message, std::string* out,
                  const DecodedParts& decoded = {});  // It adds no line end.
// Writes a change (connectors/changes.h) without a line end. `value` is valid JSON, and may have several lines.
void put_change(const KafkaMessage& message, std::string_view value, std::string* out);

// Owns the bytes of messages that do not lie in their lines.
struct MessageStore {
  std::deque<std::string> texts;
  std::deque<std::vector<KafkaHeader>> headers;
};

// A JSON string without its quotes and escapes, any other value as it is written, and nothing for null.
std::optional<std::string_view> json_value_bytes(const JsonSpan& span, std::string_view text, MessageStore* store);

class EnvelopeReader {
 public:
  EnvelopeReader();
  // The message borrows from the line and from the store. Errors: kKafkaRejected.
  StatusOr<KafkaMessage> read(std::string_view line, MessageStore* store);

 private:
  Status read_headers(std::string_view array, MessageStore* store);

  JsonScanner envelope_, header_;
  std::vector<JsonSpan> elements_;
};
}  // namespace rs
