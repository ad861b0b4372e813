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

// What a text looks like, if it is a time in the form of ISO 8601 or of an access log.
struct TimeSpelling {
  bool has_clock = false, has_zone = false, has_nanos = false;
  bool fits_nanos = false;  // Nanoseconds in 64 bits reach only from 1677 to 2262.
};
std::optional<TimeSpelling> time_spelling(std::string_view text);

// Adds a value that is not null to the batch, in the form that schema_of() gives to the type. It casts as a user
// expects of types=: strings may hold numbers, times may have any known form, and decimals are rounded. Returns false
// if that is not possible.
bool parse_value(const DataType& type, const JsonValue& value, ColumnBatch* batch);

// True if the type holds the value as what it is, without a cast or a loss. `scratch` is overwritten.
bool fits_exactly(const DataType& type, const JsonValue& value, ColumnBatch* scratch);
}  // namespace rs::codecs
