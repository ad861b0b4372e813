// Describes the bytes that stand before a rejected row in its line, so that errors and the quarantine can show the row
// alone (E21).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"

namespace rs {
struct RowFraming {
  uint32_t place_bytes = 0;           // These come first, and name the row's table.
  bool has_sign = false;              // A + or a - follows them.
  std::vector<std::string> key = {};  // It takes the place of Sink::key().
};

// `why` is the error of a RejectedRow.
Status with_framing(Status why, RowFraming framing);
std::optional<RowFraming> framing_of(const Status& why);

// In a quarantine, the reason for a row with a sign begins with one of these.
constexpr char kRejectedUpsert[] = "upsert: ", kRejectedDeletion[] = "deletion: ";
}  // namespace rs
