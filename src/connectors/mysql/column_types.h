// The types of MySQL's columns, and the type that each has in a job. The shared code of the sources knows a type by the
// OID that PostgreSQL has for it. Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/capture/source_table.h"

namespace rs::mysql {
using postgres::SourceColumn;

// The numbers are those of the protocol. The log has the types that end in 2 where a result has the older ones.
enum class Field : uint8_t {
  kTiny = 1,
  kShort = 2,
  kLong = 3,
  kFloat = 4,
  kDouble = 5,
  kTimestamp = 7,
  kLongLong = 8,
  kInt24 = 9,
  kDate = 10,
  kTime = 11,
  kDatetime = 12,
  kYear = 13,
  kVarchar = 15,
  kBit = 16,
  kTimestamp2 = 17,
  kDatetime2 = 18,
  kTime2 = 19,
  kVector = 242,
  kJson = 245,
  kDecimal = 246,
  kEnum = 247,
  kSet = 248,
  kBlob = 252,
  kString = 254,
  kGeometry = 255,
};

constexpr uint32_t kBoolType = 16, kBytesType = 17, kInt64Type = 20, kInt16Type = 21, kInt32Type = 23, kTextType = 25,
                   kFloatType = 700, kDoubleType = 701, kFloatListType = 1021, kDateType = 1082, kTimestampType = 1114,
                   kTimestampUtcType = 1184, kIntervalType = 1186, kBitsType = 1560, kDecimalType = 1700,
                   kJsonType = 3802;
constexpr uint32_t kBinaryCollation = 63;

struct NativeType {
  Field field = Field::kVarchar;
  bool is_unsigned = false;
  bool is_binary = false;  // It has no character set.
  uint32_t precision = 0;  // The digits of a decimal, or the bits of a bit field.
  uint32_t scale = 0;      // The digits after the point of a decimal or a time.
};

SourceColumn column_of(std::string name, const NativeType& type);
// Takes a DATA_TYPE of information_schema. The result has only `field` and `is_binary`.
std::optional<NativeType> type_named(std::string_view name);
}  // namespace rs::mysql
