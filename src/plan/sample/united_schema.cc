#include "plan/sample/united_schema.h"

#include <algorithm>
#include <cfloat>
#include <map>

#include "base/check.h"
#include "codecs/widening.h"

namespace rs {
namespace {
// Returns the digits before the point of an integer or a decimal.
int whole_digits(const DataType& type) {
  constexpr int kOfIntegers[] = {3, 5, 10, 19, 3, 5, 10, 20};
  if (type.kind == DataType::Kind::kDecimal) return type.precision - type.scale;
  RS_CHECK(type.kind >= DataType::Kind::kInt8 && type.kind <= DataType::Kind::kUint64, "the type is exact");
  return kOfIntegers[static_cast<int>(type.kind) - static_cast<int>(DataType::Kind::kInt8)];
}

DataType wider_type(const DataType& low, const DataType& high) {
  using enum DataType::Kind;
  RS_CHECK(low.kind <= high.kind, "the types are in the order of their kinds");
  if (low.kind == kAny) return high;
  if ((low.kind == kTimestamp && high.kind == kTimestampNanos) ||
      (low.kind == kTimestampUtc && high.kind == kTimestampNanosUtc))
    return {.kind = high.kind, .is_inferred = true};  // Nanoseconds have fewer years.
  if (low.kind == high.kind && low.kind != kDecimal) return {low.kind};
  if (low.kind == kTime && high.kind == kTimeNanos) return high;
  if (low.kind == kInterval && high.kind == kDuration) return low;
  if (low.kind < kInt8 || high.kind > kDecimal) return {};
  if (high.kind <= kInt64 || (low.kind >= kUint8 && high.kind <= kUint64)) return high;
  if (high.kind < kUint64) return {kInt64};
  if (low.is_floating() && high.is_floating()) return high;
  // Where the result cannot hold every value of both types, it is marked as inferred, so that a sink may widen it.
  if (low.is_floating() || high.is_floating()) return {.kind = kDouble, .is_inferred = true};
  if (low.is_numeric() || high.is_numeric()) return {kDecimal};
  const int scale = std::max(low.scale, high.scale), digits = std::max(whole_digits(low), whole_digits(high)) + scale;
  return {kDecimal, "", std::min(digits, kDecimalTypeDigits), scale, {}, digits > kDecimalTypeDigits};
}

bool fits_in_double(const DataType& type) {
  return type.is_floating() || (type.is_number() && !type.is_numeric() && whole_digits(type) + type.scale <= DBL_DIG);
}

// Gives both types the names and the kinds on which a conversion can make them agree.
void align_types(DataType* other, DataType* all) {
  using enum DataType::Kind;
  other->name = all->name;
  if (other->kind == all->kind && all->kind == kStruct) {
    const std::vector<std::optional<size_t>> places = codecs::match_members(*other, *all);
    for (size_t i = 0; i < places.size(); ++i)
      if (places[i]) align_types(&other->children[i], &all->children[*places[i]]);
  } else if (other->kind == all->kind && (all->kind == kList || all->kind == kMap)) {
    for (size_t i = 0; i < all->children.size(); ++i) align_types(&other->children.at(i), &all->children[i]);
  }
  for (const auto& [narrow, wide] : {std::pair(other, all), std::pair(all, other)}) {
    if (wide->kind == kDouble && fits_in_double(*narrow) && narrow->kind != kDouble) *narrow = {kDouble, narrow->name};
    if (wide->kind == kFloat && narrow->is_number() && !narrow->is_floating())
      *narrow = {.kind = kFloat, .name = narrow->name, .is_inferred = true};
    if (wide->kind == kBlob && narrow->kind == kText) narrow->kind = kBlob;
    if (!wide->is_timestamp()) continue;
    if (narrow->kind == kDate) narrow->kind = kTimestamp;
    if (narrow->kind == kTimestamp && wide->has_zone()) narrow->kind = kTimestampUtc;
    if (narrow->kind == kTimestampNanos && wide->has_zone()) narrow->kind = kTimestampNanosUtc;
  }
}
}  // namespace

void widen_types(DataType other, DataType* all, std::vector<std::string>* conflicts) {
  align_types(&other, all);
  unite_types(other, all, conflicts);
}

void unite_types(const DataType& other, DataType* all, std::vector<std::string>* conflicts) {
  if (other == *all || (all->kind == DataType::Kind::kAny && std::ranges::count(*conflicts, all->name) > 0)) return;
  if (other.kind != all->kind || !other.is_nested()) {
    const bool is_inferred = other.is_inferred || all->is_inferred;
    *all = other.kind < all->kind ? wider_type(other, *all) : wider_type(*all, other);
    all->is_inferred = all->kind != DataType::Kind::kAny && (all->is_inferred || is_inferred);
    all->name = other.name;
    if (all->kind == DataType::Kind::kAny) conflicts->push_back(all->name);
    return;
  }
  std::map<std::string, size_t> positions;
  for (size_t i = 0; i < all->children.size(); ++i) positions.emplace(all->children[i].name, i);
  for (size_t i = 0; i < other.children.size(); ++i) {
    const auto found = positions.find(other.children[i].name);
    if (other.kind == DataType::Kind::kList || other.kind == DataType::Kind::kMap)
      unite_types(other.children[i], &all->children.at(i), conflicts);
    else if (found != positions.end())
      unite_types(other.children[i], &all->children[found->second], conflicts);
    else
      all->children.push_back(other.children[i]);
  }
}

std::vector<std::string> member_paths(const DataType& columns) {
  RS_CHECK(columns.kind == DataType::Kind::kStruct, "only a struct has members");
  std::vector<std::string> paths;
  for (const DataType& column : columns.children) {
    paths.push_back(column.name);
    if (column.kind != DataType::Kind::kStruct) continue;
    for (const std::string& path : member_paths(column)) paths.push_back(column.name + "." + path);
  }
  return paths;
}

bool lists_all_names(const DataType& type) {
  if (type.kind == DataType::Kind::kStruct) return std::ranges::all_of(type.children, lists_all_names);
  return type.kind != DataType::Kind::kMap && type.kind != DataType::Kind::kJson && type.kind != DataType::Kind::kUnion;
}
}  // namespace rs
