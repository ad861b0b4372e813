// Consecutive messages of one partition, as the lines that a job reads.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "connectors/kafka/line_format.h"

namespace rs {
struct KafkaRun {
  uint32_t partition = 0;      // Its number in the source (catalog.h).
  int64_t first = 0, end = 0;  // The offset of the first line's message, and the offset after that of the last.
  uint32_t count = 0;
  KafkaRefusal refusal = KafkaRefusal::kNone;  // A refused message has a run of its own, whose line is its envelope.
  std::string lines = {};
  // The number and the offset of each line whose offset does not follow that of the line before.
  std::vector<std::pair<uint32_t, int64_t>> jumps = {};

  void add(const KafkaMessage& message, bool as_envelope);
  int64_t offset_of(uint32_t line) const;  // Lines are numbered from 0.
  KafkaRun take_first(uint32_t taken);     // Removes and returns so many lines, which must be fewer than `count`.
  KafkaRun without_lines() const { return {partition, first, end, count, refusal}; }
};
}  // namespace rs
