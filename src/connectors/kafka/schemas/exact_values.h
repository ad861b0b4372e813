// Codecs round a value to a floating-point or time field, and take a number in a string. That is right for a type that
// somebody has declared, but a type that a sink has guessed must not change a value.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "codecs/infer_types.h"
#include "format/data_type.h"
#include "rows/parquet/parse_value.h"

namespace rs {
class ExactValues {
 public:
  // The columns of types= are not checked, and a field with the final type of the plan is never widened.
  ExactValues(const DataType& row_type, const codecs::TypeHints& hints);
  Status check(std::string_view row);  // Errors: as those of MessageSchema. REQUIRES: the row has been encoded.
  // Returns false if neither new members nor wider numbers can make the row fit. It notes the digits of decimals.
  bool could_fit(std::string_view row);
  // Gives those members of *observed that have a decimal field the digits that could_fit() has noted.
  void set_decimals(DataType* observed) const { set_decimals(row_, observed); }

 private:
  struct Field {
    DataType type, needed;  // They have no children, and differ only in the digits of a decimal.
    bool is_planned = false, is_final = false;
    std::vector<Field> children = {};
    std::map<std::string, size_t, std::less<>> positions = {};  // Of the members of a struct among its children.
  };
  static Field field_of(const DataType& type, const DataType* planned, bool has_final_types);
  static void set_decimals(const Field& field, DataType* observed);
  bool keeps(Field* field, const codecs::JsonValue& value, size_t depth, bool may_widen);
  bool keeps_scalar(const Field& field, const codecs::JsonValue& value);
  bool can_widen(Field* field, const codecs::JsonValue& value);

  Field row_;
  codecs::JsonLevels json_;
  codecs::ColumnBatch scratch_;
  std::string text_, column_;  // The second is the column that keeps() has refused.
};
}  // namespace rs
