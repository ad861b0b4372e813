// Writes the messages that describe and carry the rows of a result, plainly or as COPY does. Pure.
#pragma once
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "pgwire/messages.h"
#include "serve/command.h"
#include "serve/value_writer.h"

namespace rs::serve {
void put_row_description(const std::vector<DataType>& columns, const pgwire::Formats& formats, ClientEncoding encoding,
                         std::string* out);

class RowWriter {
 public:
  // The arguments must outlive the writer, and the formats must fit the columns.
  RowWriter(const std::vector<DataType>& columns, const pgwire::Formats& formats,
            const std::optional<CopyOptions>& copy, ValueWriter* values);
  void begin(std::string* out) const;
  Status add(std::span<const rows::Value> row,
             std::string* out);  // After an error it has added nothing. Errors: kViewValue.
  void end(std::string* out) const;

 private:
  bool is_textual_copy() const { return copy_ && copy_->format != CopyOptions::Format::kBinary; }
  bool add_cell(size_t column, const rows::Value& value, std::string* out);
  void escape_cell(size_t begin, std::string* out) const;

  const std::vector<DataType>& columns_;
  const pgwire::Formats& formats_;
  const std::optional<CopyOptions>& copy_;
  ValueWriter& values_;
  std::vector<WireType> types_;
  char delimiter_ = '\t';
  std::string null_;
  std::string head_;  // The signature of a binary COPY, until it has been sent with the first row or the end.
};
}  // namespace rs::serve
