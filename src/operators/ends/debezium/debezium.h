// The spellings that Debezium's JSON has for some values.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/debezium_types.h"
#include "format/json/scanner.h"

namespace rs::weighted {
// Decimals are Base64, and dates and times are numbers. Only the schema beside a row says which columns those are.
class DebeziumTypes {
 public:
  // Without `has_all_types`, as in release 0.4.0, times of day stay numbers, and nanoseconds are dropped.
  explicit DebeziumTypes(bool has_all_types = true) : has_all_types_(has_all_types) {}
  // Replaces *out with the row, in which such values are numbers and ISO 8601 texts. Errors: kBadChange.
  Status decode(std::string_view schema, std::string_view row, std::string* out);

 private:
  struct Column {
    std::string key;  // Its name as JSON spells it.
    DebeziumType type;
    int64_t scale = 0;
  };

  void read_schema(std::string_view schema);
  bool put_value(const Column& column, std::string_view value, std::string* out) const;
  bool put_time(const DebeziumType& type, int64_t ticks, std::string* out) const;

  const bool has_all_types_;
  std::string schema_;  // The one that columns_ describes.
  std::vector<Column> columns_;
  JsonScanner scanner_{{}};
  std::vector<JsonSpan> members_;
};

bool has_omitted_value(std::string_view row);  // The row may be JSON or binary.
// Replaces *line with `next`. Both are typed lines whose first value is a row of JSON. A large value that Debezium has
// omitted because it did not change is copied from the old row. Errors: kBadChange if that lacks it too.
Status replace_debezium_row(std::string_view next, std::string* line);
}  // namespace rs::weighted
