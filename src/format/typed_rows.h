// A block of rows that a columnar source or a changing table passes to row programs without turning them into text. In
// the block's text, an empty line stands for each row, so the index of a row is the offset of its line.
#pragma once
#include <cstddef>
#include <string>

#include "base/status.h"
#include "format/field_spec.h"

namespace rs {
namespace rows {
struct Vector;
}

class TypedRows {
 public:
  virtual ~TypedRows() = default;
  virtual const char* first_line() const = 0;
  virtual const rows::Vector& column(const JsonPath& path) const = 0;  // REQUIRES: the program parses this path.
  // If it is not null, each row stands for a typed line with two values, which are its JSON and its weight.
  virtual const rows::Vector* weights() const { return nullptr; }
  virtual std::string json(size_t row) const = 0;  // For people: an object with the columns that have been read.
  // For a quarantine: reads the other columns too, and returns the row's text without a line feed.
  virtual StatusOr<std::string> whole_row(size_t row) const = 0;
};
}  // namespace rs
