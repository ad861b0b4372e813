// cast() and try_cast(), with one function for each type. A result loses the spelling of its input.
#include "rows/functions/conversion.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/word_casts.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"
#include "rows/value/times.h"

namespace rs::rows {
namespace {
std::optional<Value> to_integer(Operands& in) { return rounded_to_integer(in[0]); }

std::optional<Value> to_float(Operands& in) {
  static const DataType kDouble{DataType::Kind::kDouble};
  return converted(in[0], kDouble, Conversion::kCast, in.arena(), in.rules());
}

std::optional<Value> to_fixed_point(Operands& in) {
  const auto digits = [&in](size_t i) { return i < in.size() ? static_cast<int>(in.integer(i)) : 0; };
  return rounded_to_decimal(in[0], digits(1), digits(2));
}

std::optional<Value> to_boolean(Operands& in) { return as_boolean(in[0]); }
std::optional<Value> to_time(Operands& in) { return as_time(in[0], in.rules()); }
std::optional<Value> to_duration(Operands& in) { return as_duration(in[0]); }

template <std::optional<Value> (*kConvert)(Operands&), Type kType, bool kRefuses>
Value cast_value(Operands& in) {
  if (const std::optional<Value> value = kConvert(in))
    return derived_time(*value, without_spelling(*value), in.arena());
  if (!kRefuses) return {};
  const bool overflows = kType == Type::kDecimal && as_number(in[0]).has_value();
  return in.refuse(0, overflows ? Reason{"is out of range for the type", "cast it to double, or use try_cast"}
                                : why_not(kType, in[0]));
}

template <bool kRefuses>
class DecimalCast {
 public:
  static constexpr bool kReadsNumbers = true;
  Value operator()(Operands& in) const { return cast_value<to_fixed_point, Type::kDecimal, kRefuses>(in); }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    if (arguments.size() != 3 || !arguments[1].is_constant || !arguments[2].is_constant) return std::nullopt;
    return words_.cast(arguments[0], rows, arguments[1].values->integer, arguments[2].values->integer);
  }

 private:
  DecimalWords words_;
};

template <bool kRefuses>
std::unique_ptr<Kernel> make_decimal_cast(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  int64_t most = aggregate::kMaxDigits;
  for (uint32_t i = 1; i < shapes.size(); ++i) {
    const std::optional<Value>& digits = shapes[i].constant;
    if (!digits || digits->type != Type::kInteger || digits->integer < (i == 1 ? 1 : 0) || digits->integer > most) {
      *problem = {i, "a decimal has 1 to 38 digits, and at most as many places", "write decimal(18, 2)"};
      return nullptr;
    }
    most = digits->integer;
  }
  return with_state<DecimalCast<kRefuses>, Need::kAny, Need::kInteger>(shapes, problem);
}

template <bool kRefuses>
class DateCast {
 public:
  Value operator()(Operands& in) const {
    const Value time = cast_value<to_time, Type::kTime, kRefuses>(in);
    return time.is_null() ? time : date_of_time(time, in.arena());
  }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    return arguments[0].has_times() ? std::optional(dates_of_times(arguments[0], rows, &words_)) : std::nullopt;
  }

 private:
  std::vector<int64_t> words_;
};

Value first_argument(Operands& in) { return in[0]; }

Value name_of_type(Operands& in) {
  return Value::of_text(type_name(in[0].type == Type::kCell ? recognize(in[0]).type : in[0].type));
}

template <std::optional<Value> (*kConvert)(Operands&), Type kType, bool kRefuses>
constexpr auto kMakeCast = by_row<cast_value<kConvert, kType, kRefuses>, Need::kAny>;

constexpr Function kCastFunctions[] = {
    {"cast_integer", 1, 1, {}, {}, kMakeCast<to_integer, Type::kDecimal, true>},
    {"try_cast_integer", 1, 1, {}, {}, kMakeCast<to_integer, Type::kDecimal, false>},
    {"cast_float", 1, 1, {}, Type::kFloat, kMakeCast<to_float, Type::kDecimal, true>},
    {"try_cast_float", 1, 1, {}, Type::kFloat, kMakeCast<to_float, Type::kDecimal, false>},
    {"cast_decimal", 1, 3, {}, {}, make_decimal_cast<true>},
    {"try_cast_decimal", 1, 3, {}, {}, make_decimal_cast<false>},
    {"cast_boolean", 1, 1, {}, Type::kBoolean, kMakeCast<to_boolean, Type::kBoolean, true>},
    {"try_cast_boolean", 1, 1, {}, Type::kBoolean, kMakeCast<to_boolean, Type::kBoolean, false>},
    {"cast_time", 1, 1, {}, Type::kTime, kMakeCast<to_time, Type::kTime, true>},
    {"try_cast_time", 1, 1, {}, Type::kTime, kMakeCast<to_time, Type::kTime, false>},
    {"cast_duration", 1, 1, {}, Type::kDuration, kMakeCast<to_duration, Type::kDuration, true>},
    {"try_cast_duration", 1, 1, {}, Type::kDuration, kMakeCast<to_duration, Type::kDuration, false>},
    {"cast_date", 1, 1, {}, Type::kTime, with_state<DateCast<true>, Need::kAny>},
    {"try_cast_date", 1, 1, {}, Type::kTime, with_state<DateCast<false>, Need::kAny>},
    original({Topic::kDates, "date(time)", "timestamp -> date", "the date of a time, such as 2026-03-01",
              "date(TIMESTAMP '2026-03-02 10:30:15')"},
             with_state<DateCast<true>, Need::kAny>, Type::kTime),
    {"cast_text", 1, 1, {}, Type::kText, by_row<first_argument, Need::kText>},
    {"try_cast_text", 1, 1, {}, Type::kText, by_row<first_argument, Need::kText>},
    original({Topic::kOther, "typeof(x)", "any -> text", "the name of the value's type", "typeof(1.5)"},
             by_row<name_of_type, Need::kNullable>),
};
}  // namespace

std::span<const Function> cast_functions() { return kCastFunctions; }
}  // namespace rs::rows
