// Turns JSON values into those of Parquet columns.
#pragma once
#include <optional>
#include <string_view>

#include "format/data_type.h"
#include "rows/parquet/column_batch.h"
#include "rows/parquet/json_value.h"

namespace rs::codecs {
// A number as digits × 10^exponent, where the digits do not end in a zero.
struct ExactNumber {
  __int128 digits = 0;
  int exponent = 0;
  int length = 0;  // Of `digits`.
  bool operator==(const ExactNumber&) const = default;
};
std::optional<ExactNumber> exact_number(std::string_view text);  // nullopt: no number, or one of more than 38 digits.
bool survives_as_double(std::string_view number);                // It is printed with the same value again.

// The digits that a number needs before and after its point.
struct NumberWidth {
  int whole = 0, places = 0;
};
std::optional<NumberWidth> width_of_number(std::string_view text);  // Of any length. nullopt: no finite number.

// Parquet has no `numeric`, so such a column is a decimal of 38 digits. It has this scale if its values allow that.
constexpr int kNumericScale = 18;

// True for the null of JSON in a column of the type `json` (format/json/json_null.h). REQUIRES: a value with a text
// lies within an object or an array.
bool is_json_null(const JsonValue& value);

// What a text looks like, if it is a time in the form of ISO 8601 or of an access log.
struct TimeSpelling {
  bool has_clock = false, has_zone = false, has_nanos = false;
  bool fits_nanos = false;  // Nanoseconds in 64 bits reach only from 1677 to 2262.
};
std::optional<TimeSpelling> time_spelling(std::string_view text);

// Adds a value that is not null to the batch, in the form that schema_of() gives to the type. It casts as a user
// expects of types=: strings may hold numbers, times may have any known form, and decimals are rounded. Returns false
// if that is not possible. An interval loses what is below a millisecond, and a time with a zone is moved to UTC.
// `numeric` and a union are added as their text.
bool parse_value(const DataType& type, const JsonValue& value, ColumnBatch* batch);

// The same, but it also returns false if the value would be rounded, or would lose its offset. This is the test for a
// final type of the plan, whose values may have any spelling. A float is still rounded.
bool parse_unchanged(const DataType& type, const JsonValue& value, ColumnBatch* batch);

// True if the type holds the value as what it is, without a cast or a loss. `scratch` is overwritten. An inferred type
// also holds the other spellings that its column may have, such as "True", or a Z after a timestamp without a zone.
bool fits_exactly(const DataType& type, const JsonValue& value, ColumnBatch* scratch);
}  // namespace rs::codecs
