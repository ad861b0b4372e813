#include "connectors/mysql/column_types.h"

#include <utility>

namespace rs::mysql {
namespace {
constexpr uint32_t kDigitsOfUint64 = 20;

// Returns the type and its modifier. An unsigned integer gets the next wider type, which every sink has.
std::pair<uint32_t, int32_t> job_type(const NativeType& type) {
  const auto decimal = [](uint32_t digits, uint32_t scale) {
    return std::pair(kDecimalType, static_cast<int32_t>((digits << 16 | scale) + 4));
  };
  switch (type.field) {
    using enum Field;
    case kTiny:
      return {kInt16Type, -1};
    case kShort:
      return {type.is_unsigned ? kInt32Type : kInt16Type, -1};
    case kInt24:
    case kYear:
      return {kInt32Type, -1};
    case kLong:
      return {type.is_unsigned ? kInt64Type : kInt32Type, -1};
    case kLongLong:
      return type.is_unsigned ? decimal(kDigitsOfUint64, 0) : std::pair(kInt64Type, -1);
    case kDecimal:
      return decimal(type.precision, type.scale);
    case kFloat:
      return {kFloatType, -1};
    case kDouble:
      return {kDoubleType, -1};
    case kBit:
      return type.precision == 1 ? std::pair(kBoolType, -1)
                                 : std::pair(kBitsType, static_cast<int32_t>(type.precision));
    case kDate:
      return {kDateType, -1};
    case kTime:
    case kTime2:
      return {kIntervalType, -1};  // It may be negative, or exceed a day.
    case kDatetime:
    case kDatetime2:
      return {kTimestampType, type.scale};
    case kTimestamp:
    case kTimestamp2:
      return {kTimestampUtcType, type.scale};
    case kJson:
      return {kJsonType, -1};
    case kVector:
      return {kFloatListType, -1};
    default:
      return {type.is_binary || type.field == kGeometry ? kBytesType : kTextType, -1};
  }
}
}  // namespace

SourceColumn column_of(std::string name, const NativeType& type) {
  const auto [oid, modifier] = job_type(type);
  return {.name = std::move(name),
          .base_type = oid,
          .modifier = modifier,
          .type = oid,
          .element_type = oid == kFloatListType ? kFloatType : 0};
}

std::optional<NativeType> type_named(std::string_view name) {
  using enum Field;
  constexpr std::pair<std::string_view, Field> kNames[] = {
      {"tinyint", kTiny}, {"smallint", kShort},    {"mediumint", kInt24},     {"int", kLong},  {"bigint", kLongLong},
      {"float", kFloat},  {"double", kDouble},     {"decimal", kDecimal},     {"bit", kBit},   {"year", kYear},
      {"date", kDate},    {"datetime", kDatetime}, {"timestamp", kTimestamp}, {"time", kTime}, {"json", kJson},
      {"enum", kEnum},    {"set", kSet},           {"vector", kVector}};
  for (const auto& [known, field] : kNames)
    if (known == name) return NativeType{field};
  if (name.ends_with("char") || name.ends_with("text")) return NativeType{kVarchar};
  if (name.ends_with("binary") || name.ends_with("blob")) return NativeType{.field = kVarchar, .is_binary = true};
  if (name.starts_with("geom") || name.ends_with("point") || name.ends_with("linestring") || name.ends_with("polygon"))
    return NativeType{kGeometry};
  return std::nullopt;
}
}  // namespace rs::mysql
