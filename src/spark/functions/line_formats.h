// Translates the formats combined, syslog, logfmt and regex of `parse`.
#pragma once
#include <string>

#include "base/status.h"
#include "rows/formats/format.h"
#include "spark/values/value.h"

namespace rs::spark {
struct ParsedText {
  // A Column with the parts of the text, which the caller stores once. It is null if the text is null or blank, and
  // stops the job if the text does not fit the format.
  std::string code;
  bool skips_blank = false;  // A blank text is no row, so the caller must remove it.
};

// `whole_line` is true if `text` is the input line instead of a column. Errors: kNotInSpark.
StatusOr<ParsedText> parse_text(const rows::InputFormat& format, const Value& text, bool whole_line);

// `parsed` refers to the column that holds ParsedText::code. In logfmt, an empty path is the whole record as JSON text.
StatusOr<Value> parsed_column(const rows::InputFormat& format, const Value& parsed, const rows::ParsedColumn& column);
}  // namespace rs::spark
