// What operators see: a view of lines in one buffer, never one tuple at a time.
//
// A batch is text (complete lines, each ended by '\n'; any other bytes) and the runs of it that count. A filter
// emits the same text with fewer runs (a selection, no copy). Nobody cuts lines before they must: kernels search
// whole runs and look for line ends around hits. Keys are implicit (the line itself) unless `keys` is set.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "format/partition_clock.h"

namespace rs {
class TypedRows;

struct Run {  // text[begin, end): one or more complete lines
  uint32_t begin = 0, end = 0;
  bool operator==(const Run&) const = default;
};

// Borrowed: valid until the call it was passed to returns. text.size() < 2^31.
struct Batch {
  std::string_view text;
  std::span<const Run> runs;  // ascending, not empty, not overlapping
  bool keyed = false;
  std::span<const std::string_view> keys = {};  // if keyed: one for each line of the runs, in order
  // These three are set only for the first operator of a source.
  uint32_t file = 0;                // The partition that the text comes from.
  bool starts_file = false;         // The text begins with the first line of that partition.
  std::string_view file_name = {};  // The path or URL of that partition.
  // If it is set, the lines are empty and stand for these rows. Only operators with a RowInput get such a batch.
  const TypedRows* typed = nullptr;
};

class Emitter {
 public:
  virtual ~Emitter() = default;
  virtual Status emit(const Batch& batch) = 0;  // may be called 0..n times for each input batch
  // Reports a line that cannot be processed, or a late row (kLateRow). If the result is OK, the line has been set aside
  // and the batch continues without it. Otherwise the job fails.
  virtual Status refuse(std::string_view /*line*/, const Status& why) { return why; }
  // The clock of the partition from which the lines at hand come, or null if the task has none.
  virtual PartitionClock* clock() { return nullptr; }
};

// A TRANSPARENT operator (design.md E3): pure, per line, no memory of earlier batches. One object serves one
// task; it may keep scratch buffers. At most one virtual call for each batch, no allocation for each line.
class Operator {
 public:
  virtual ~Operator() = default;
  virtual Status process(const Batch& in, Emitter& out) = 0;
};
}  // namespace rs
