// One line of a quarantine: PLACE<tab>WHY<tab>LINE (docs/formats/quarantine.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rs {
struct QuarantineRow {
  std::string place;            // Holds no tab and no newline.
  int code = 0;                 // of the error
  uint32_t stage = 0;           // Of a program that failed, from 1. 0: a verb refused the line.
  std::string reason;           // The error's title, or how the program ended.
  std::string last_words = {};  // The end of the program's stderr.
  std::string line;             // Any bytes but a newline.
  bool operator==(const QuarantineRow&) const = default;
};

std::string quarantine_text(const QuarantineRow& row);                     // Ends with a newline.
std::optional<QuarantineRow> parse_quarantine_row(std::string_view text);  // Takes it without that newline.
}  // namespace rs
