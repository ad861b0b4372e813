// Follows the records of a source's or a DURABLE task's log, and tells up to which epoch they reach. Unlike a
// HistoryReader, it keeps no payloads.
#pragma once
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"

namespace rs {
// The position in the records of a source that begins its input anew, after `--restart-input`. No connector sees them.
constexpr std::string_view kForgottenPosition = "rainstorm: no position";

class LogProgress {
 public:
  Status add(std::string_view record);  // Errors: kStateDamaged.
  Epoch last() const { return last_; }
  bool is_final() const { return is_final_; }  // The task has no part in later epochs (E18).

 private:
  Status take_section(uint8_t kind, std::string_view body);

  Epoch last_;
  bool is_final_ = false;
  std::string parts_;  // Of a section that spans records.
};
}  // namespace rs
