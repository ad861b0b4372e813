#include "sql/bind/result_types.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "sql/algebra/relation.h"
#include "sql/dialect.h"

namespace rs::sql {
namespace {
using Spelling = DataType::Spelling;

constexpr int kDigitsOfShortDecimal = 18;

bool is_unsigned(const DataType& integer) {
  return integer.kind >= TypeKind::kUint8 && integer.kind <= TypeKind::kUint64;
}

int bits_of_integer(const DataType& integer) {
  if (integer.kind == TypeKind::kInt128) return 128;
  return 8 << (static_cast<int>(integer.kind) -
               static_cast<int>(is_unsigned(integer) ? TypeKind::kUint8 : TypeKind::kInt8));
}

DataType common_integer(const DataType& a, const DataType& b) {
  const DataType& wider = bits_of_integer(a) >= bits_of_integer(b) ? a : b;
  const DataType& other = &wider == &a ? b : a;
  if (is_unsigned(a) == is_unsigned(b) || (is_unsigned(other) && bits_of_integer(other) < bits_of_integer(wider)))
    return {wider.kind};
  return {bits_of_integer(wider) >= 64 ? TypeKind::kInt128 : TypeKind::kInt64};
}

DataType as_decimal(const DataType& exact) {
  if (exact.kind == TypeKind::kDecimal) return exact;
  const int bits = bits_of_integer(exact);
  const int digits = bits == 8            ? 3
                     : bits == 16         ? 5
                     : bits == 32         ? 10
                     : bits == 128        ? kDecimalTypeDigits
                     : is_unsigned(exact) ? 20
                                          : 19;
  return DataType::decimal(digits, 0);
}

// `extra_digits` make room for a carry.
DataType common_number(const DataType& a, const DataType& b, int extra_digits = 0) {
  if (a.kind == TypeKind::kFloat && b.kind == TypeKind::kFloat) return {a.kind};
  if (a.is_floating() || b.is_floating()) return types::kDouble;
  if (a.is_integer() && b.is_integer()) return common_integer(a, b);
  if (a.is_numeric() || b.is_numeric()) return types::kNumeric;
  const DataType left = as_decimal(a), right = as_decimal(b);
  const int scale = std::max(left.scale, right.scale);
  const int whole = std::max(left.precision - left.scale, right.precision - right.scale) + extra_digits;
  return DataType::decimal(std::min(whole + scale, kDecimalTypeDigits), scale);
}

// Like DuckDB, it stays with 18 digits where both factors do.
DataType product_type(const DataType& left, const DataType& right) {
  const int scale = left.scale + right.scale;
  if (scale > kDecimalTypeDigits) return types::kNumeric;
  const bool is_short =
      std::max(left.precision, right.precision) <= kDigitsOfShortDecimal && scale < kDigitsOfShortDecimal;
  return DataType::decimal(
      std::min(left.precision + right.precision, is_short ? kDigitsOfShortDecimal : kDecimalTypeDigits), scale);
}

// An integer literal takes the type of the integer that it meets, if it fits.
DataType adapted_type(const Expr& value, const DataType& other) {
  const std::optional<int64_t> number = integer_of(value);
  if (!number || !other.is_integer()) return value.type;
  const __int128 limit = __int128{1} << std::min(bits_of_integer(other) - (is_unsigned(other) ? 0 : 1), 64);
  return *number < limit && *number >= (is_unsigned(other) ? 0 : -limit) ? DataType{other.kind} : value.type;
}

DataType common_of_two(const DataType& a, const DataType& b);

// The members of a struct are matched by name. A sample may have missed some.
DataType common_struct(const DataType& a, const DataType& b) {
  DataType result{TypeKind::kStruct};
  for (const DataType& member : a.children) {
    const DataType* other = b.member(member.name);
    result.children.push_back(other != nullptr ? common_of_two(member, *other).named(member.name) : member);
  }
  for (const DataType& member : b.children)
    if (a.member(member.name) == nullptr) result.children.push_back(member);
  return result;
}

DataType common_nested(const DataType& a, const DataType& b) {
  if (a.kind == TypeKind::kStruct && b.kind == TypeKind::kStruct) return common_struct(a, b);
  if (a.kind != b.kind || !std::ranges::equal(a.children, b.children, {}, &DataType::name, &DataType::name))
    return types::kAny;
  DataType result{a.kind};
  for (size_t i = 0; i < a.children.size(); ++i)
    result.children.push_back(common_of_two(a.children[i], b.children[i]).named(a.children[i].name));
  return result;
}

DataType common_kind(const DataType& a, const DataType& b) {
  if (a.is_number() && b.is_number()) return common_number(a, b);
  if (a.is_nested() || b.is_nested()) return common_nested(a, b);
  if (a.kind == b.kind)
    return {.kind = a.kind,
            .scale = is_jsonb(a) || is_jsonb(b) ? 1 : 0,
            .collation = a.collation == b.collation ? a.collation : DataType::Collation::kBytes};
  if (a.is_interval() && b.is_interval()) return types::kInterval;
  if (a.is_time_of_day() && b.is_time_of_day())
    return a.has_zone() || b.has_zone() ? types::kAny : DataType{TypeKind::kTimeNanos};
  if (!is_dated(a) || !is_dated(b)) return types::kAny;
  const bool has_zone = a.has_zone() || b.has_zone();
  if (std::max(a.kind, b.kind) >= TypeKind::kTimestampNanos)
    return {has_zone ? TypeKind::kTimestampNanosUtc : TypeKind::kTimestampNanos};
  return has_zone ? types::kTimestampUtc : types::kTimestamp;
}

DataType common_of_two(const DataType& a, const DataType& b) {
  if (a.kind == TypeKind::kNull || b.kind == TypeKind::kNull) return (a.kind == TypeKind::kNull ? b : a).named("");
  DataType result = common_kind(a, b);
  if (result.kind == TypeKind::kAny) return result;
  result.is_inferred = a.is_inferred || b.is_inferred;
  const bool is_converted = !result.is_inferred && !result.is_nested();  // See unify().
  const bool has_other_forms = !is_converted && (a.kind != b.kind || result.is_number());
  if (a.spelling != Spelling::kCanonical || b.spelling != Spelling::kCanonical || has_other_forms)
    result.spelling = Spelling::kVarious;
  return result;
}

}  // namespace

std::optional<int64_t> integer_of(const Expr& value) {
  const bool is_negative = value.is_call("negate") && value.arguments.size() == 1;
  const Expr& digits = is_negative ? value.arguments[0] : value;
  int64_t number = 0;
  if (!digits.is_literal() || !digits.type.is_integer() || !absl::SimpleAtoi(digits.text, &number) || number >> 60 != 0)
    return std::nullopt;
  return is_negative ? -number : number;
}

DataType derived_from(DataType result, std::span<const Expr> arguments) {
  if (result.kind == TypeKind::kAny) return result;
  result.is_inferred |= std::ranges::any_of(arguments, [](const Expr& argument) { return !argument.type.is_final(); });
  if (result.is_inferred && result.is_number()) result.spelling = Spelling::kVarious;
  return result;
}

DataType common_type(std::span<const Expr> values) {
  DataType type = types::kNull;
  for (const bool takes_literals : {false, true}) {
    for (const Expr& value : values) {
      if ((value.is_literal() || integer_of(value).has_value()) != takes_literals) continue;
      DataType own = adapted_type(value, type);
      if (value.is_literal() && own.kind == TypeKind::kText) own.collation = type.collation;
      type = common_of_two(type, own);
    }
  }
  return type;
}

DataType arithmetic_type(const std::string& sign, const Expr& left, const Expr& right) {
  const DataType a = integer_of(right) ? left.type : adapted_type(left, right.type);
  const DataType b = integer_of(left) ? right.type : adapted_type(right, left.type);
  DataType result = common_number(a, b, sign == "%" ? 0 : 1);
  if (sign == "/" || result.is_floating() || (sign == "//" && !result.is_integer())) {
    result = types::kDouble;
  } else if (sign == "*" && result.kind == TypeKind::kDecimal && !result.is_numeric()) {
    result = product_type(as_decimal(a), as_decimal(b));
  }
  result.is_inferred = a.is_inferred || b.is_inferred;
  if (result.is_inferred || a.spelling != Spelling::kCanonical || b.spelling != Spelling::kCanonical)
    result.spelling = Spelling::kVarious;
  return result;
}

DataType element_type(const DataType& list) {
  return list.kind == TypeKind::kList && list.children.at(0).kind != TypeKind::kNull ? list.children[0].named("")
                                                                                     : types::kAny;
}

DataType member_type(const DataType& object, const std::string& name) {
  if (object.kind == TypeKind::kMap) return object.children.at(1).named("");
  const DataType* member = object.kind == TypeKind::kStruct ? object.member(name) : nullptr;
  return member != nullptr ? member->named("") : types::kAny;
}

Expr element_of(Expr container, Expr key) {
  const DataType& whole = container.type;
  const bool is_known = key.is_literal() || whole.kind == TypeKind::kMap;
  DataType type = whole.kind == TypeKind::kList ? element_type(whole)
                  : is_known                    ? member_type(whole, key.text)
                                                : types::kAny;
  return in_form_of_type(call_expr("list_extract", std::move(type), {std::move(container), std::move(key)}), false);
}
}  // namespace rs::sql
