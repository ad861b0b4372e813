// Joins the lines of a record, such as a stack trace, into one line (docs/internals/design/rows.md#a-record-is-a-line).
// The line feeds within a record become kCellBreak, so no byte moves. Whether a line starts a record depends on that
// line alone.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/time.h"
#include "connectors/connector.h"
#include "format/table/table_view.h"
#include "format/text/regex.h"
#include "io/clock.h"
#include "io/file.h"

namespace rs {
Status check_multiline(std::string_view rule);  // Errors: kBadValue.
inline constexpr Setting kMultilineSettings[] = {
    {"multiline", "indent|^REGEX", "join stack traces, or start a record at each matching line", check_multiline}};

class Multiline {
 public:
  static constexpr size_t kHeadBytes = 1024;    // Only so many bytes of a line decide whether it starts a record.
  static constexpr int64_t kQuietNs = kSecond;  // A pause of this length ends the last record of a live input.

  static std::unique_ptr<const Multiline> of(std::string_view rule);  // Null for the empty rule.
  explicit Multiline(std::string_view rule);
  // The rule for the records of a live table (format/table/live_records.h). It serves only readers that start at a
  // record, and that call neither starts_record() nor the views below.
  static std::string rule_of_table(const RecordLayout& layout);

  // `text` starts with the line, and may go on after it.
  bool starts_record(std::string_view text) const;

  // Replaces the line feeds within records. Unless `ended`, more text follows, and a line feed is left alone if too
  // little of the next line is there. Returns the position of that line feed, or the size of the text.
  size_t join(std::span<char> text, bool ended) const;

  // The size of the complete records at the start of `text`, which is not joined. If the input is `quiet`, its last
  // record is complete too, unless an unfinished line seems to continue it.
  size_t complete_bytes(std::string_view text, bool quiet) const;

 private:
  const std::optional<FileLayout> table_;
  const bool indent_;
  const Regex pattern_;  // With indent_ it matches the lines that continue a record, and otherwise the first lines.
};

Status record_too_long(const std::string& place, size_t most);

// Both views borrow `rule`. The first one can be read at any offset, and ends at `size` at the latest.
std::unique_ptr<io::File> joined_file(std::unique_ptr<io::File> text, const Multiline* rule, uint64_t size);
// This one borrows `pipe` too. Without a clock, the last record waits for the next one or for the end of the input.
std::unique_ptr<io::File> joined_pipe(io::File* pipe, const Multiline* rule, io::Clock* clock);
}  // namespace rs
