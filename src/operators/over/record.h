// The form in which a row reaches the stage (docs/formats/payload.md). Records sort by their bytes.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "operators/over/spec.h"

namespace rs::over {
struct Record {
  std::string_view order;   // The order keys. Peers have the same.
  std::string_view inputs;  // The typed values, each after its length.
  std::string_view line;
};

// No record ends with this byte, which therefore marks the entries that hold the state of a key.
constexpr char kKeyStateMark = '\xff';

// A record has the order keys, the bytes that break ties, the inputs and the line. This ends it with the first two
// sizes.
void end_record(size_t order_bytes, size_t tie_bytes, std::string* record);
std::optional<Record> read_record(std::string_view bytes, const OverSpec& spec);  // nullopt: it is malformed.
}  // namespace rs::over
