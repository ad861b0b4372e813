// The part of a line that a FieldSpec names. A field that is not there is empty.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "format/decimal.h"
#include "format/field_spec.h"
#include "format/table/column_reader.h"
#include "format/text/buffer.h"
#include "format/text/json_field.h"

namespace rs {
// awk's $column with the default FS in the C locale: runs of space and tab part the fields.
std::string_view awk_field(std::string_view line, uint32_t column);
std::string_view tsv_field(std::string_view line, uint32_t column);  // tabs part the fields; no quotes

// The fields of one CSV line from left to right, read leniently as Python's csv does: a quote counts only at the
// start of a field, and what follows the closing quote is taken as it stands. A byte order mark before the first
// field and a '\r' at the line's end belong to no field. An empty line has one empty field.
class CsvReader {
 public:
  explicit CsvReader(std::string_view line);  // without '\n'
  // False: there is no further field, or it is broken. The value lies in the line or in *scratch.
  bool next(std::string* scratch, std::string_view* value);
  bool broken() const { return broken_; }  // a quoted field was open at the line's end
  bool rest_is_sound();                    // reads on to the end

 private:
  bool quoted(std::string* scratch, std::string_view* value);
  std::string_view rest_;
  bool more_ = true, broken_ = false;
};

// Appends the value as a CSV field: quoted where it holds a comma, a quote or a line end.
void put_csv(std::string_view value, TextBuffer* out);

class FieldReader {
 public:
  // kWords has nothing to read: use for_each_word. With `lenient`, JSON may hold NaN, Infinity and lone surrogates.
  explicit FieldReader(const FieldSpec& spec, bool lenient = false);
  // False: broken() says why. CSV is broken by a quoted field that is open at the line's end (also behind the field
  // that is asked for: the record goes on in the next line, and half a record must not pass for a whole one). The value
  // lies in the line, or in this reader until the next call.
  bool read(std::string_view line, std::string_view* value);
  Status broken(std::string_view line) const;  // kInvalidArgument, with the beginning of the line
  bool found_container() const { return json_ && json_->found_container(); }  // read() failed only for that reason.
  // A blank line among records of JSON is no record.
  bool skips(std::string_view line) const { return json_ && !spec_.former_rules && is_blank_line(line); }
  // Reads a value of this field as a number. kMissing: it is empty or `-`.
  aggregate::NumberFault number(std::string_view value, aggregate::Decimal* out) const;

 private:
  const FieldSpec spec_;
  std::string scratch_;
  std::optional<JsonField> json_;
  std::optional<ColumnReader> columns_;
};

// Does `part` lie in `whole`, byte by byte?
inline bool lies_in(std::string_view part, std::string_view whole) {
  const std::less_equal<const char*> before;
  return before(whole.data(), part.data()) && before(part.data() + part.size(), whole.data() + whole.size());
}

std::string shown_line(std::string_view line);  // Its beginning, for an error.
Status broken_csv(std::string_view line);
Status broken_json(const JsonField& field, std::string_view line);
}  // namespace rs
