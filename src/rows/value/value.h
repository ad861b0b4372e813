// One value of a row, and a column of them. A column has a DataType. Every value also carries the form in which it is
// held, because in a column of the type `any`, or of an inferred one, a number may be followed by a text.
#pragma once
#include <bit>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "format/decimal.h"
#include "format/table/dialect.h"

namespace rs::rows {
// The numbers of these types are stored in plans and logs, so new ones go to the end.
enum class Type : uint8_t {
  kNull,
  kBoolean,
  kInteger,
  kDecimal,   // Exact, with at most 38 digits.
  kFloat,     // A number that no decimal holds, or the result of an inexact operation.
  kTime,      // Microseconds since 1970, in UTC.
  kDuration,  // Microseconds.
  kText,
  kCell,  // Text from a format without types, such as CSV. It is a number or a time wherever it reads as one.
  kJson,  // The text of an object or an array.
};

// How a kText or a kJson is compared with another one of the same collation. The numbers are stored too.
enum class Collation : uint8_t {
  kByValue,  // As what it spells (docs/concepts/values.md).
  kBytes,    // For JSON, this means element by element, and its strings by bytes.
  kVersions,
  kBase64,  // By the bytes that it encodes.
};

// A value does not own its text, which lies in the input, in the program or in the Arena of the current batch.
struct Value {
  Type type = Type::kNull;
  uint8_t scale = 0;                       // Of kDecimal: the digits after the point. See also collation().
  DecimalMark mark = DecimalMark::kPlain;  // Of kCell, and of a kText that was one: how its column writes numbers.
  uint32_t size = 0;
  // The content of kText, kCell and kJson. For other types it is the spelling in the input, which is written out
  // unchanged, or null if the value was computed.
  const char* data = nullptr;
  union {
    __int128 mantissa = 0;  // Of kDecimal.
    int64_t integer;        // Of kBoolean, kInteger, kTime and kDuration.
    double real;            // Of kFloat.
  };

  bool is_null() const { return type == Type::kNull; }
  bool is_number() const { return type >= Type::kInteger && type <= Type::kFloat; }
  bool is_true() const { return type == Type::kBoolean && integer != 0; }
  std::string_view text() const { return {data, size}; }
  Collation collation() const { return type >= Type::kText ? static_cast<Collation>(scale) : Collation::kByValue; }
  aggregate::Decimal decimal() const { return {mantissa, scale}; }

  Value spelled(std::string_view spelling) const {
    Value value = *this;
    value.data = spelling.data() != nullptr ? spelling.data() : "";
    value.size = static_cast<uint32_t>(spelling.size());
    return value;
  }
  // It sets the whole union, whose first bytes are `integer` on a little-endian machine. If only that member were set,
  // GCC would assemble the value on the stack, and the processor would stall when it copies it from there.
  static Value of(Type type, int64_t integer) {
    Value value;
    value.type = type;
    value.mantissa = static_cast<uint64_t>(integer);
    return value;
  }
  static Value of_boolean(bool truth) { return of(Type::kBoolean, truth ? 1 : 0); }
  static Value of_integer(int64_t integer) { return of(Type::kInteger, integer); }
  static Value of_time(int64_t micros) { return of(Type::kTime, micros); }
  static Value of_duration(int64_t micros) { return of(Type::kDuration, micros); }
  static Value of_decimal(const aggregate::Decimal& number) {
    Value value;
    value.type = Type::kDecimal;
    value.scale = number.scale;
    value.mantissa = number.mantissa;
    return value;
  }
  static Value of_float(double real) { return of(Type::kFloat, std::bit_cast<int64_t>(real)); }
  static Value of_text(std::string_view text) { return of(Type::kText, 0).spelled(text); }
  static Value of_json(std::string_view text) { return of(Type::kJson, 0).spelled(text); }
  static Value of_cell(std::string_view text, DecimalMark mark = DecimalMark::kPlain) {
    Value value = of(Type::kCell, 0).spelled(text);
    value.mark = mark;
    return value;
  }
};
static_assert(sizeof(Value) == 32);

// One value for each row of a batch. Only those of selected rows have a meaning.
using Column = std::vector<Value>;
// Indexes of rows, ascending.
using Selected = std::span<const uint32_t>;
// The index of a column in a batch.
using Slot = uint32_t;
}  // namespace rs::rows
