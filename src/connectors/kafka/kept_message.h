// The line that stands for a valid message of Avro or Protobuf until its split is read, so that it can be decoded
// straight into vectors (docs/internals/design/connectors.md#schema-registries). Digests and logs hold such lines.
#pragma once
#include <string>
#include <string_view>

#include "rows/value/arena.h"

namespace rs {
struct KeptMessage {
  std::string_view id, topic;  // They name its schema. The id is empty for that of a file.
  std::string_view payload;    // What follows the id. PaddedText::kPadding bytes after it can be read.
};

constexpr char kKeptMessageMark = '\x01';  // The first byte of the line. All other lines of such a source are JSON.
void put_kept_message(const KeptMessage& message, std::string* line);
// The result lies in the arena. The line has no line feed.
KeptMessage read_kept_message(std::string_view line, rows::Arena* arena);
}  // namespace rs
