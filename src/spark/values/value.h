// A PySpark Column expression together with its type. In the embedded engine each value carries its own type, whereas a
// column of Spark has only one. Text from the input therefore stays a string until an operation needs something else.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "format/table/dialect.h"
#include "rows/value/value.h"

namespace rs::spark {
enum class Type : uint8_t {
  kNull,
  kBoolean,
  kInteger,   // BIGINT.
  kDecimal,   // DECIMAL. See Value::places.
  kFloat,     // DOUBLE.
  kDate,      // DATE.
  kTime,      // TIMESTAMP. The time zone of the session is UTC.
  kDuration,  // INTERVAL DAY TO SECOND.
  kText,      // STRING.
  kCell,      // STRING from a format without types, such as CSV. An empty cell is null.
  kNumber,    // STRING that spells a computed number, with as many decimal places as the embedded engine prints.
  kJson,      // VARIANT: any value of JSON. A JSON null is an SQL null.
};

struct Value {
  Type type = Type::kNull;
  std::string code = "F.lit(None)";  // Python that evaluates to a Column.
  bool is_operation = false;         // `code` needs parentheses where it is an operand.
  // Of kDecimal: a Column with the number of decimal places to print. It is empty if the scale of the type is right.
  std::string places = {};
  DecimalMark mark = DecimalMark::kPlain;    // Of kCell, and of a kText that was one.
  std::string name = {};                     // What the job calls it, for error messages.
  std::optional<std::string> column = {};    // Set if it is nothing but this column of the DataFrame.
  std::optional<std::string> constant = {};  // Set if it is a constant, in the form of rows::put_typed().
  // It may be a time of syslog, which has no year. A kTime then lies in the year 2000, and is printed without it.
  bool may_lack_year = false;
  bool may_be_duration = false;  // Of kCell: it is a difference, which is a duration if the operands were times.
  // Of kText and kJson. It applies only between values that have the same one.
  rows::Collation collation = rows::Collation::kByValue;
  bool holds_floats = false;  // Of kCell and kNumber: the numbers in it are floats, and are rounded as such.
  // What the planner's check of an aggregate's argument lets through. See checks_argument().
  enum class Accepts : uint8_t { kAnything, kQuantities, kNumbers } accepts = Accepts::kAnything;

  bool is_collated() const { return collation != rows::Collation::kByValue; }
  std::string operand() const { return is_operation ? "(" + code + ")" : code; }
  std::string argument() const;  // For a function that also accepts the name of a column: "city", or else `code`.
};

Value column_value(const std::string& column, Type type);  // `column` is any text; it is quoted as needed.
Value computed(Type type, std::string code);               // `code` is a call, which needs no parentheses.
Value call(Type type, std::string_view function, const std::vector<std::string>& arguments);
Value text_constant(std::string_view text);
Value integer_constant(int64_t integer);
// The content of a constant. The first gives the text of any constant but null, and the second needs a whole number.
std::optional<std::string> constant_text(const Value& value);
std::optional<int64_t> constant_integer(const Value& value);
// The value in a form that fits into one column: a kDecimal with `places` becomes a kNumber.
Value storable(const Value& value);
// Refers to `column`, which holds `value`. The value must be storable.
Value stored_in(const Value& value, const std::string& column);

// Conversions. Null stays null. A value that cannot be converted stops the job, with an error that names it.
// Those that return a status fail with kNotInSpark or kValueType if no value of that type can be converted.
Value as_text(const Value& value);       // kText, as the embedded engine prints the value in a line or in CSV.
Value as_json_text(const Value& value);  // kText, as it writes the value in JSON. Null becomes the text null.
// A value that Spark's to_json() writes as the embedded engine would, or nullopt if as_json_text() is needed.
std::optional<Value> as_json_member(const Value& value);
StatusOr<Value> as_boolean(const Value& value);
StatusOr<Value> as_integer(const Value& value);
// kInteger or kDecimal. A kFloat stays what it is. A text must have at most 20 digits before the point and 18 after it.
StatusOr<Value> as_exact(const Value& value);
StatusOr<Value> as_float(const Value& value);
StatusOr<Value> as_time(const Value& value);        // kTime. A time without a year is accepted only if `may_lack_year`.
StatusOr<Value> as_dated_time(const Value& value);  // The same, but a time without a year always stops the job.
StatusOr<Value> as_duration(const Value& value);
StatusOr<Value> as_json(const Value& value);  // kJson. A text is parsed.

// A Column that Spark can sort, and whose order is that of `sort` and `top`. It is null if the value is missing.
// It may be a struct, so only `code` has a meaning.
Value order_key(const Value& value);
// Columns that are equal if `join` and `lookup` match the two values, and null if a value matches nothing.
std::pair<Value, Value> join_keys(const Value& left, const Value& right);
}  // namespace rs::spark
