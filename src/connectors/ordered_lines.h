// Reads the text of one remote file from front to back, without blocking. A compressed file is decoded, and offsets
// count the bytes of its text. A last line without a line feed gets one.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/multiline.h"
#include "format/table/record_view.h"
#include "format/table/table_view.h"
#include "io/file.h"

namespace rs {
struct LineRules {
  size_t max_line_bytes = 0;
  const Multiline* records = nullptr;    // If it is set, each record is read as one line.
  std::optional<RecordLayout> csv = {};  // If it is set, a line feed within quotes becomes kCellBreak.
  std::optional<FileLayout> table = {};  // It takes the place of `csv` with Rules::reads_formats_alike.
};

class OrderedLines {
 public:
  // A line or record must start at `offset`.
  OrderedLines(std::unique_ptr<io::File> file, std::string name, uint64_t offset, LineRules rules);

  // The next whole lines, about kReadBytes of them. They stay valid until the next call of peek(). Returns nothing if
  // the task has to wait, and an empty text at the end.
  StatusOr<std::optional<std::string_view>> peek();
  void consume(size_t bytes);  // Of what peek() has returned.
  uint64_t offset() const { return offset_; }
  bool at_end() const { return ended_ && taken_ == held_; }  // It is true as soon as the last line is consumed.

 private:
  StatusOr<bool> fill(size_t wanted);
  Status too_long(size_t at) const;

  const std::string name_;
  const LineRules rules_;
  std::unique_ptr<io::File> text_;
  std::optional<RecordScanner> scanner_;  // It has seen all bytes that have been put into buffer_.
  uint64_t offset_;                       // That of buffer_[taken_].
  std::string buffer_;
  size_t taken_ = 0, whole_ = 0, held_ = 0;  // The bytes of buffer_ that are consumed, are whole lines, and are valid.
  bool ended_ = false;                       // buffer_ has the end of the text.
};
}  // namespace rs
