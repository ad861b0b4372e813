// Values in the text form of PostgreSQL, as its clients get them and as its casts to and from text have them. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "rows/formats/format.h"
#include "rows/time/postgres_zone.h"

namespace rs::rows {
struct PostgresForm {
  DataType::Kind kind = DataType::Kind::kText;  // Of the value, or of the elements of an array.
  bool is_array = false, is_jsonb = false;
  // A decimal has at least so many places. If it is not zero, a double keeps the digits of a short exact number.
  int scale = 0;
};

class PostgresText {
 public:
  // Appends a value that is not SQL's null. Returns false if the type cannot hold it, and may have appended a part.
  bool put(const PostgresForm& form, const Value& value, const ZoneOffsets& zone, std::string* out);

 private:
  bool put_scalar(const PostgresForm& form, const Value& value, const ZoneOffsets& zone, std::string* out);
  bool put_array(const PostgresForm& form, const Value& array, const ZoneOffsets& zone, std::string* out);

  Arena arena_;
  JsonReader json_;
};

std::optional<Value> postgres_number(const Value& value);  // NaN and the infinities may be texts in any case.
double signed_double(const Value& number);      // Only its spelling has the sign of a zero that was read from JSON.
std::string bytes_of_blob(const Value& value);  // A text that is not Base64 stands for itself.

// Reads {a,"b c",NULL}. Returns nothing unless that is an array of one dimension.
using ArrayElements = std::vector<std::optional<std::string>>;
std::optional<ArrayElements> read_postgres_array(std::string_view text);

// Returns the text of a date or a time in a form that parse_time() reads. With `drops_zone`, it loses any offset, which
// is how PostgreSQL reads a value of a type without a zone.
std::string readable_time_text(std::string_view text, bool drops_zone);
}  // namespace rs::rows
