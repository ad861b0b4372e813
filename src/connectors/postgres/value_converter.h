// Turns JSON values into the text from which the server parses the values of a column.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "connectors/postgres/table.h"
#include "format/json/scanner.h"

namespace rs::postgres {
using Field = std::optional<std::string_view>;  // Nothing stands for null.

std::string json_string_content(const JsonSpan& string, std::string_view json);

// Appends an element of an array literal.
void put_array_element(Field element, std::string* out);

// A result refers to `json` or to the converter, and is valid until the next call. Errors: kRowRejected.
class ValueConverter {
 public:
  // With `types_are_guessed`, a value is rejected if its column would drop a part of it, as a date drops the time.
  explicit ValueConverter(bool types_are_guessed) : types_are_guessed_(types_are_guessed) {}

  Status convert(const JsonSpan& value, std::string_view json, const TableColumn& column, Field* field);
  // Also rejects a value that would become null or lose a part, because another key might then become the same.
  Status convert_key(const JsonSpan& value, std::string_view json, const TableColumn& column, Field* field);

 private:
  struct Misfit {
    const char *problem = nullptr, *next = nullptr;
  };

  Status convert_value(const JsonSpan& value, std::string_view json, const TableColumn& column, Field* field);
  Field convert_scalar(const JsonSpan& value, std::string_view json, const TableColumn& column);
  Field convert_json(const JsonSpan& value, std::string_view json, const TableColumn& column);
  std::string_view convert_money(std::string_view text, const TableColumn& column);
  std::string_view convert_time(std::string_view text, const TableColumn& column);
  std::string_view text_of(const JsonSpan& value, std::string_view json);
  bool put_array(std::string_view json, const TableColumn& column, size_t depth);

  const bool types_are_guessed_;
  Misfit misfit_;  // Of the value that is being converted, or of one of its elements.
  JsonScanner scanner_{{}};
  std::string text_, converted_, array_;
  std::vector<size_t> lengths_;  // One for each dimension of the array.
  size_t dimensions_ = 0;        // It is zero until the first element has been found.
};
}  // namespace rs::postgres
