// The spellings that Debezium's JSON has for some values.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/json/scanner.h"

namespace rs::weighted {
// Decimals are Base64, and dates and times are numbers. Only the schema beside a row says which columns those are.
class DebeziumTypes {
 public:
  // Replaces *out with the row, in which such values are numbers and ISO 8601 texts. Errors: kBadChange.
  Status decode(std::string_view schema, std::string_view row, std::string* out);

 private:
  struct Column {
    enum class Kind : uint8_t { kDecimal, kScaledDecimal, kDate, kMillis, kMicros, kNanos };
    std::string key;  // Its name as JSON spells it.
    Kind kind = Kind::kDecimal;
    int64_t scale = 0;
  };

  void read_schema(std::string_view schema);
  static bool put_value(const Column& column, std::string_view value, std::string* out);

  std::string schema_;  // The one that columns_ describes.
  std::vector<Column> columns_;
  JsonScanner scanner_{{}};
  std::vector<JsonSpan> members_;
};

// Replaces *line with `next`. Both are typed lines whose first value is a row of JSON. A large value that Debezium has
// omitted because it did not change is copied from the old row. Errors: kBadChange if that lacks it too.
Status replace_debezium_row(std::string_view next, std::string* line);
}  // namespace rs::weighted
