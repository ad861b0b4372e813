// Consecutive messages of one partition, as the lines that a job reads.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "connectors/kafka/line_format.h"
#include "connectors/kafka/schemas/writer_schema.h"

namespace rs {
// What one message becomes. It borrows all of its parts.
struct MessageLines {
  std::string_view text = {};  // The last line feed may be missing.
  uint32_t count = 1;
  KafkaRefusal refusal = KafkaRefusal::kNone;
  std::string_view reason = {};
  const WriterSchemaPtr* schema = nullptr;  // If it was decoded. See ValueDecoder::schema().
  const WriterSchemaPtr* key_schema = nullptr;
};

struct KafkaRun {
  uint32_t partition = 0;      // Its number in the source (catalog.h).
  int64_t first = 0, end = 0;  // The offset of the first line's message, and the offset after that of the last.
  uint32_t count = 0;
  KafkaRefusal refusal = KafkaRefusal::kNone;  // A refused message has a run of its own, whose line is its envelope.
  std::string lines = {};
  // The number and the offset of each line whose offset does not follow that of the line before.
  std::vector<std::pair<uint32_t, int64_t>> jumps = {};
  std::string reason = {};     // The message of the error, with kBadMessage.
  WriterSchemas schemas = {};  // They include all that its messages name.

  void add(int64_t offset, const MessageLines& made);
  int64_t offset_of(uint32_t line) const;  // Lines are numbered from 0.
  // The fewest lines, but at least `wanted` if there are so many, after which a message ends.
  uint32_t whole_messages(uint64_t wanted) const;
  KafkaRun take_first(uint32_t taken);  // Removes and returns so many lines, which must be fewer than `count`.
  KafkaRun without_lines() const { return {partition, first, end, count, refusal, {}, {}, reason}; }
};
}  // namespace rs
