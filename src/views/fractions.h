// Counts the fractions in the columns of a view that have a type of whole numbers. Such a column arises when its type
// was inferred from the first rows of a source, and clients cannot be sent its fractions.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "format/data_type.h"
#include "rows/formats/format.h"

namespace rs::views {
class Fractions {
 public:
  explicit Fractions(std::span<const DataType> columns);

  // Returns true if the row has such a fraction, so that message() may have changed.
  bool count(std::string_view row, int64_t weight);
  void take_counts(const Fractions& former);  // Its columns differ at most in their names.
  std::string message() const;                // It is empty if no fraction remains.

 private:
  struct Column {
    explicit Column(const std::string& column) : name(column), reader(JsonPath{{column}}) {}
    std::string name;
    rows::JsonReader reader;
    int64_t fractions = 0;
  };

  static bool count_value(const rows::Value& value, int64_t weight, Column* column);

  std::map<size_t, Column> columns_;  // Those of whole numbers, by their places.
  rows::Arena arena_;
};
}  // namespace rs::views
