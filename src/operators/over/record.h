// The form in which a row reaches the stage (docs/internals/formats/payload.md). Records sort by their bytes.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/task/chunk.h"
#include "operators/over/spec.h"
#include "rows/program/runner.h"

namespace rs::over {
struct Record {
  std::string_view order;   // The order keys. Peers have the same.
  std::string_view inputs;  // The typed values, each after its length.
  std::string_view line;
};

// No record ends with this byte, which therefore marks the entries that hold the state of a key.
constexpr char kKeyStateMark = '\xff';

// A record has the order keys, the bytes that break ties, the inputs, the line, and the sizes of the first two.
class RecordWriter {
 public:
  explicit RecordWriter(const OverSpec& spec) : spec_(spec) {}
  void begin(Epoch epoch, const Origin& origin);  // See Combiner.
  void put(const rows::RowBatch& batch, uint32_t row, std::string* out);

 private:
  const OverSpec& spec_;
  // The place of the next row in the input, as in stats::Position.
  std::string piece_;
  uint64_t row_number_ = 0;
  std::string typed_;
};

std::optional<Record> read_record(std::string_view bytes, const OverSpec& spec);  // nullopt: it is malformed.
}  // namespace rs::over
