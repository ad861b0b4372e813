// The folds by key. Each is commutative and associative, and `merge` with a new slot takes the other value as it is.
#pragma once
#include <charconv>
#include <cstdint>
#include <memory>
#include <string_view>

#include "base/check.h"
#include "format/decimal.h"
#include "operators/aggregate/aggregate.h"
#include "operators/aggregate/payload.h"

namespace rs::aggregate {
// Lines without a number are counted under a key that no line can have, so the count is as exact through crashes as the
// result. Its value is a count, whatever the fold.
constexpr std::string_view kMissingKey = "\n";

struct CountFold {
  using Value = uint64_t;
  static constexpr Value kOne = 1;  // of each tuple, whatever stands in it
  static bool merge(bool, const Value& other, Value* value) { return !__builtin_add_overflow(*value, other, value); }
  static char* put(const Value& value, char* to) { return put_varint(value, to); }
  static const char* get(const char* at, const char* end, Value* value) {
    at = get_varint(at, end, value);
    return at == nullptr || *value == 0 ? nullptr : at;  // nobody counts a key that was not there
  }
  static size_t print(const Value& value, char* to) {
    return static_cast<size_t>(std::to_chars(to, to + kMaxDecimalText, value).ptr - to);
  }
};

struct SetFold {  // the keys are all there is
  struct Value {};
  static constexpr Value kOne = {};
  static bool merge(bool, Value, Value*) { return true; }
  static char* put(Value, char* to) { return put_varint(1, to); }
  static const char* get(const char* at, const char* end, Value*) { return at != end && *at == 1 ? at + 1 : nullptr; }
};

struct DecimalFold {
  using Value = Decimal;
  static Value of(const Decimal& number) { return number; }
  static char* put(const Value& value, char* to) { return put_decimal(value, to); }
  static const char* get(const char* at, const char* end, Value* value) { return get_decimal(at, end, value); }
  static size_t print(const Value& value, char* to) { return print_decimal(value, to); }
};

struct SumFold : DecimalFold {
  static bool merge(bool, const Value& other, Value* value) { return add_decimal(value, other); }
};

struct AverageFold {
  struct Value {
    Decimal sum;
    uint64_t count = 0;
  };
  static Value of(const Decimal& number) { return {number, 1}; }
  static bool merge(bool, const Value& other, Value* value) {
    return add_decimal(&value->sum, other.sum) && !__builtin_add_overflow(value->count, other.count, &value->count);
  }
  static char* put(const Value& value, char* to) { return put_decimal(value.sum, put_inner(value.count, to)); }
  static const char* get(const char* at, const char* end, Value* value) {
    at = get_inner(at, end, &value->count);
    return at == nullptr || value->count == 0 ? nullptr : get_decimal(at, end, &value->sum);
  }
  static size_t print(const Value& value, char* to) { return print_decimal(quotient(value.sum, value.count), to); }
};

template <int kSign>  // < 0: the least wins; > 0: the greatest
struct ExtremeFold : DecimalFold {
  static bool merge(bool is_new, const Value& other, Value* value) {
    const int order = is_new ? kSign : compare_value(other, *value);
    if (order * kSign > 0 || (order == 0 && other.scale > value->scale)) *value = other;
    return true;
  }
};
using MinFold = ExtremeFold<-1>;
using MaxFold = ExtremeFold<1>;

template <class Base, template <class> class Kind>
std::unique_ptr<Base> make_for_fold(const AggregateSpec& spec) {
  switch (spec.fold) {
    case AggregateSpec::Fold::kCount:
      return std::make_unique<Kind<CountFold>>(spec);
    case AggregateSpec::Fold::kDistinct:
      return std::make_unique<Kind<SetFold>>(spec);
    case AggregateSpec::Fold::kSum:
      return std::make_unique<Kind<SumFold>>(spec);
    case AggregateSpec::Fold::kAverage:
      return std::make_unique<Kind<AverageFold>>(spec);
    case AggregateSpec::Fold::kMin:
      return std::make_unique<Kind<MinFold>>(spec);
    case AggregateSpec::Fold::kMax:
      return std::make_unique<Kind<MaxFold>>(spec);
    case AggregateSpec::Fold::kTop:
      break;
  }
  RS_CHECK(false, "top has no key");
}
}  // namespace rs::aggregate
