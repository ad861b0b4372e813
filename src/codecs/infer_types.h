// Chooses the types of the columns from all rows, before any is written. Each type holds all values of its column.
#pragma once
#include <memory>
#include <string_view>

#include "base/status.h"
#include "format/data_type.h"
#include "rows/parquet/json_value.h"

namespace rs::codecs {
constexpr size_t kMaxColumns = 10'000;             // Of a row, and also of all structs within it together.
constexpr size_t kMaxStructMembers = 1000;         // Objects with more distinct keys are kept as JSON.
constexpr size_t kMaxNameBytes = size_t{1} << 20;  // Of all columns and members together.
// The columns beyond these limits are kept in one column of JSON with this name, as the members of an object.
constexpr std::string_view kMoreColumns = "_more_columns";

// Each of these is a kStruct of columns.
struct TypeHints {
  DataType fixed{DataType::Kind::kStruct};      // Used whatever the values are.
  DataType preferred{DataType::Kind::kStruct};  // Used if all values fit exactly.
  bool continues = false;  // `preferred` is that of an earlier file: its order stays, and its text takes any value.
  // The types of the plan. A final one is used whatever the values are, but a struct may gain members. An inferred one
  // is preferred, unless `preferred` has another.
  DataType planned{DataType::Kind::kStruct};
  bool has_numeric = true;  // Otherwise such a column becomes a decimal. See kNumericScale.
};

class TypeInference {
 public:
  explicit TypeInference(TypeHints hints);
  ~TypeInference();
  Status add_row(std::string_view line);  // Errors: kInvalidArgument.
  void add_parsed_row(std::span<const JsonValue> members);
  // True if a row can change the columns only by having another one.
  bool is_settled() const;
  DataType columns() const;  // There is at least one, and none is marked as inferred.

 private:
  class Rows;
  const std::unique_ptr<Rows> rows_;
};
}  // namespace rs::codecs
