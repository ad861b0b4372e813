// The type of a column or an expression, from the source to the sink, and its notation:
// id:bigint,price:decimal(10,2),user:struct(tags:list(text)). See docs/concepts/types.md.
#pragma once
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs {
constexpr size_t kTypeDepthLimit = 64;  // Of types within each other.
constexpr int kDecimalTypeDigits = 38;

struct DataType {
  enum class Kind : uint8_t {
    kAny,  // Each value has its own type (docs/concepts/values.md). A sink guesses the type of such a column.
    kBoolean,
    kInt8,
    kInt16,
    kInt32,
    kInt64,
    kUint8,
    kUint16,
    kUint32,
    kUint64,
    kFloat,
    kDouble,
    kDecimal,  // With the precision 0, it is `numeric`: each value has its own scale.
    kText,
    kJson,
    kBlob,
    kUuid,
    kDate,
    kTime,       // Of the day, in microseconds.
    kTimestamp,  // Microseconds, without a zone.
    kTimestampUtc,
    kTimestampNanos,
    kTimestampNanosUtc,
    kTimeUtc,
    kTimeNanos,
    kInterval,  // Months, days and microseconds, which are kept apart.
    kDuration,  // An interval that has only microseconds, such as the difference of two timestamps.
    kInt128,    // Only expressions have this type and the next. See stored_type().
    kNull,
    kList,  // Its child is the type of the elements.
    kMap,   // Its children are the types of the keys and of the values.
    kStruct,
    kUnion,  // Its children are the branches, named by their tags.
  };
  // How the values of a text are ordered.
  enum class Collation : uint8_t {
    kBytes,
    kVersions,        // 1.9 precedes 1.10.
    kAmbiguousDates,  // By bytes, but values such as 01/02/2026 are refused if they are compared with a date.
  };
  // Whether equal values have the same text, as keys must. The notation omits it.
  enum class Spelling : uint8_t {
    kCanonical,
    kOfSource,  // They do, but the same values from elsewhere may have another.
    kVarious,
  };

  Kind kind = Kind::kAny;
  std::string name = {};         // Of a column, of a member of a struct, or of a branch of a union.
  int precision = 0, scale = 0;  // Of a decimal. The compiler of SQL also marks types by the scale (sql/dialect.h).
  std::vector<DataType> children = {};
  // The type comes from a sample, so a later value may not fit it. Such a value keeps its own type, and a sink may
  // widen the column. Any other type is final. In the notation, a question mark follows: id:bigint?
  bool is_inferred = false;
  Collation collation = Collation::kBytes;
  Spelling spelling = Spelling::kCanonical;

  static DataType decimal(int precision, int scale) { return {Kind::kDecimal, "", precision, scale}; }
  static DataType list(DataType element) { return {Kind::kList, "", 0, 0, {std::move(element).named("")}}; }
  DataType named(std::string new_name) const {
    DataType copy = *this;
    copy.name = std::move(new_name);
    return copy;
  }

  bool is_integer() const { return (kind >= Kind::kInt8 && kind <= Kind::kUint64) || kind == Kind::kInt128; }
  bool is_floating() const { return kind == Kind::kFloat || kind == Kind::kDouble; }
  bool is_number() const { return is_integer() || is_floating() || kind == Kind::kDecimal; }
  bool is_numeric() const { return kind == Kind::kDecimal && precision == 0; }
  bool is_timestamp() const { return kind >= Kind::kTimestamp && kind <= Kind::kTimestampNanosUtc; }
  bool is_time_of_day() const { return kind == Kind::kTime || kind == Kind::kTimeUtc || kind == Kind::kTimeNanos; }
  bool is_interval() const { return kind == Kind::kInterval || kind == Kind::kDuration; }
  bool has_zone() const {
    return kind == Kind::kTimestampUtc || kind == Kind::kTimestampNanosUtc || kind == Kind::kTimeUtc;
  }
  bool is_nested() const { return kind >= Kind::kList; }
  bool is_final() const { return kind != Kind::kAny && !is_inferred; }  // Its children may still not be.

  const DataType* member(std::string_view member_name) const;  // Of a struct or a union. Null if there is none.
  bool operator==(const DataType&) const = default;
  std::strong_ordering operator<=>(const DataType& other) const;  // An arbitrary order, for maps.
};

// Returns the type as a sink gets it: kInt128 is decimal(38,0), kNull is kAny, and texts have no collation.
DataType stored_type(DataType type);

// Returns a kStruct with the columns. A name that is not a plain word stands in backquotes. Errors: kBadValue.
StatusOr<DataType> parse_schema(std::string_view text);
StatusOr<DataType> parse_data_type(std::string_view text);
std::string schema_text(const DataType& columns);
std::string data_type_text(const DataType& type);
std::string sql_type_name(const DataType& type);  // As DESCRIBE shows it, such as DECIMAL(10,2) or INTEGER[].
}  // namespace rs
