// Codecs round a value to a floating-point or time field, and take a number in a string. That is right for a type that
// somebody has declared, but a type that a sink has guessed must not change a value.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "rows/parquet/parse_value.h"

namespace rs {
class ExactValues {
 public:
  ExactValues(const DataType& row_type, const DataType& declared);  // The declared columns are not checked.
  Status check(std::string_view row);  // Errors: as those of MessageSchema. REQUIRES: the row has been encoded.

 private:
  struct Field {
    DataType::Kind kind = DataType::Kind::kAny;
    std::vector<Field> children = {};
    std::map<std::string, size_t, std::less<>> positions = {};  // Of the members of a struct among its children.
  };
  static Field field_of(const DataType& type);
  bool keeps(const Field& field, const codecs::JsonValue& value, size_t depth);
  bool keeps_scalar(DataType::Kind kind, const codecs::JsonValue& value);

  Field row_;
  codecs::JsonLevels json_;
  codecs::ColumnBatch scratch_;
  std::string text_, column_;  // The second is the column that keeps() has refused.
};
}  // namespace rs
