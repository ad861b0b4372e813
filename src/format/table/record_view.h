// Makes one line of each record of a table without moving a byte, so that splits, replays and positions work as for any
// text (docs/internals/design/rows.md#a-record-is-a-line). In CSV a line feed within quotes becomes kCellBreak. In JSON
// a line feed within a record becomes a space, as do the brackets of an array of records, whose commas become line
// feeds.
#pragma once
#include <memory>
#include <span>

#include "format/table/dialect.h"
#include "io/file.h"

namespace rs {
// Rewrites a text piece by piece. It is a value: a copy goes on from the same place.
class RecordScanner {
 public:
  explicit RecordScanner(const RecordLayout& layout) : layout_(layout) {}
  void rewrite(std::span<char> piece);
  uint64_t offset() const { return offset_; }  // Of the next piece.
  bool in_array() const { return in_array_; }  // A JSON array of records has begun and not ended.

 private:
  enum class State : uint8_t {
    kLineStart,
    kCellStart,
    kPlain,
    kQuoted,
    kBehindQuote,
    kEscaped,
    kPlainEscaped,
    kComment
  };
  void rewrite_csv(char* at, char* end);
  void rewrite_csv_byte(char& c);
  void rewrite_json(char& c);

  RecordLayout layout_;
  uint64_t offset_ = 0;
  State state_ = State::kLineStart;
  uint64_t depth_ = 0;  // Of JSON objects and arrays within a record.
  bool in_array_ = false;
  bool behind_object_ = false;  // A record of JSON has ended, and its line has not.
};

// A read at any offset gives the same bytes; for that the view scans what the reader skips.
std::unique_ptr<io::File> record_view(std::unique_ptr<io::File> text, const RecordLayout& layout);
}  // namespace rs
