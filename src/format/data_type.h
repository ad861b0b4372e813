// The types of the columns of binary formats, and their notation:
// id:bigint,price:decimal(10,2),user:struct(tags:list(text)).
#pragma once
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
    kAny,  // Nothing is known yet. A column that holds only nulls is written as text.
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
    kDecimal,
    kText,
    kJson,
    kBlob,
    kUuid,
    kDate,
    kTime,
    kTimestamp,  // Microseconds, without a zone.
    kTimestampUtc,
    kTimestampNanos,
    kTimestampNanosUtc,
    kList,  // Its child is the type of the elements.
    kMap,   // Its children are the types of the keys and of the values.
    kStruct,
  };
  Kind kind = Kind::kAny;
  std::string name = {};  // Of a column, or of a member of a struct.
  int precision = 0, scale = 0;
  std::vector<DataType> children = {};

  bool is_nested() const { return kind >= Kind::kList; }
  const DataType* member(std::string_view member_name) const;  // Null if there is none.
  bool operator==(const DataType&) const = default;
};

// Returns a kStruct with the columns. A name that is not a plain word stands in backquotes. Errors: kBadValue.
StatusOr<DataType> parse_schema(std::string_view text);
std::string schema_text(const DataType& columns);
std::string data_type_text(const DataType& type);
}  // namespace rs
