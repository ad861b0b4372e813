// One line of a quarantine: PLACE<tab>WHY<tab>LINE (docs/internals/formats/quarantine.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
struct QuarantineRow {
  std::string place;            // Holds no tab and no newline.
  int code = 0;                 // of the error
  uint32_t stage = 0;           // Of a program that failed, from 1. It is 0 for a verb or the sink.
  std::string reason;           // The error's title, how the program ended, or what the sink's server said.
  std::string last_words = {};  // The end of the program's stderr.
  std::string line;             // Any bytes but a newline.
  // Set if the sink rejected the line. It lists the columns of the key, as for key=, and is empty if there is no key.
  std::optional<std::vector<std::string>> sink_key = {};
  bool operator==(const QuarantineRow&) const = default;
};

std::string quarantine_text(const QuarantineRow& row);                     // Ends with a newline.
std::optional<QuarantineRow> parse_quarantine_row(std::string_view text);  // Takes it without that newline.
}  // namespace rs
