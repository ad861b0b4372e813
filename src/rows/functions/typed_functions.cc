// The functions with which SQL applies its types (docs/internals/design/rows.md#types). They are not in the reference.
// A type is a constant in the notation of format/data_type.h.
#include <algorithm>
#include <cmath>

#include "base/rules.h"
#include "rows/formats/format.h"
#include "rows/functions/conversion.h"
#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/word_casts.h"
#include "rows/value/distant_times.h"
#include "rows/value/interval.h"
#include "rows/value/numbers.h"
#include "rows/value/short_number.h"
#include "rows/value/times.h"
#include "rows/vector/word_operators.h"

namespace rs::rows {
namespace {
// What becomes of a value that does not fit.
enum class Misfit : uint8_t { kRefused, kNull, kKept };

class ConversionKernel final : public Kernel {
 public:
  ConversionKernel(DataType type, Conversion conversion, Misfit misfit, ValueRules rules, bool ignores_zone)
      : type_(std::move(type)), conversion_(conversion), misfit_(misfit), rules_(rules), ignores_zone_(ignores_zone) {}

  void run(const Call& call) override {
    using enum DataType::Kind;
    if (type_.kind == kText) return run_with(call, take_text);
    if (type_.kind == kInt64) return run_with(call, take_integer<INT64_MAX>);
    if (type_.kind == kInt32) return run_with(call, take_integer<INT32_MAX>);
    if (type_.kind == kDouble) return run_with(call, take_double);
    if (type_.is_timestamp() && conversion_ != Conversion::kLossless) return run_with(call, take_unix_time);
    for (const uint32_t row : call.rows) call.result[row] = convert(call, row);
  }

  bool reads_numbers() const override {
    return type_.kind == DataType::Kind::kInt64 || type_.kind == DataType::Kind::kInt32;
  }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) override {
    using enum DataType::Kind;
    const Vector& from = arguments[0];
    const size_t size = rows.back() + size_t{1};
    const bool is_lossless = conversion_ == Conversion::kLossless;
    if (type_.kind == kDouble && from.has_doubles() && rules_.keeps_exact_floats())
      return from.read_as({WordType::kFloat});
    if (type_.kind == kDouble && from.form.type == WordType::kFloat && is_lossless) {
      remove_sign_of_zeros(from.words, {room_in(&buffer_, size), size});
      return Vector{.form = from.form, .words = buffer_.data(), .nulls = from.nulls};
    }
    if (type_.kind == kDouble && from.has_numbers()) return words_.to_floats(from, rows);
    if ((type_.kind == kInt64 || type_.kind == kInt32) && from.form.type == WordType::kExact && from.form.scale == 0 &&
        magnitude_bits({from.words, size}) < (type_.kind == kInt64 ? 63 : 31))
      return from.read_as({WordType::kExact});
    if (type_.is_timestamp() && from.has_times()) return from.read_as({WordType::kTime});
    if (type_.kind != kDate || !from.has_times() || is_lossless) return std::nullopt;
    return dates_of_times(from, rows, &buffer_);
  }

 private:
  // Each of these converts the usual values of a type, and returns false for the others.
  static bool take_text(const Value& value, Value* result) {
    *result = value;
    if (value.type == Type::kCell && value.size > 0) result->type = Type::kText;
    return result->type == Type::kText;
  }
  template <int64_t kLimit>
  static bool take_integer(const Value& value, Value* result) {
    if (value.type == Type::kInteger) set_exact(value.integer, 0, {}, result);
    const bool is_read = value.type == Type::kInteger ||
                         (value.type == Type::kCell && parse_short_number(value.text(), value.mark, result));
    return is_read && result->scale == 0 && result->integer <= kLimit && result->integer >= -kLimit;
  }
  static bool take_double(const Value& value, Value* result) {
    if (value.type != Type::kDecimal || value.scale == 0 || (value.mantissa == 0 && value.text().starts_with('-')))
      return false;
    const double real = to_double(value);
    set_exact(0, 0, {}, result);
    result->type = Type::kFloat;
    result->real = real;
    return true;
  }
  // No date is written with 10 or 13 digits.
  static bool take_unix_time(const Value& value, Value* result) {
    constexpr int64_t kSeconds = 1'000'000'000, kMillis = 1000 * kSeconds;
    const int64_t number = value.type == Type::kInteger ? value.integer : 0;
    const bool is_seconds = number >= kSeconds && number < 10 * kSeconds;
    if (!is_seconds && (number < kMillis || number >= 10 * kMillis)) return false;
    set_exact(number * (is_seconds ? kSecondMicros : 1000), 0, {}, result);
    result->type = Type::kTime;
    return true;
  }

  template <class Take>
  [[gnu::always_inline]] void run_with(const Call& call, Take take) const {
    const Argument values = call.arguments[0];
    for (const uint32_t row : call.rows)
      if (!take(values[row], &call.result[row])) call.result[row] = convert(call, row);
  }

  // Returns the time that a clock in the zone of this text shows. Any other value is returned as it is.
  static Value on_own_clock(const Value& value) {
    const bool has_clock = value.type >= Type::kText && value.size > std::string_view("2026-03-01").size();
    const std::optional<Ticks> time = has_clock ? parse_time(value.text()) : std::nullopt;
    if (!time || time->form != Ticks::Form::kComplete) return value;
    return Value::of_time(time->micros + time->offset_minutes * kMinuteMicros);
  }

  Value convert(const Call& call, uint32_t row) const {
    const Value& value = call.arguments[0][row];
    if (const std::optional<Value> result =
            converted(ignores_zone_ ? on_own_clock(value) : value, type_, conversion_, call.arena, rules_))
      return *result;
    if (misfit_ == Misfit::kRefused) {
      Reason reason = why_not_converted(value, type_);
      call.faults->push_back({row, 0, std::move(reason.problem), reason.next});
    }
    return misfit_ == Misfit::kKept ? value : Value();
  }

  const DataType type_;
  const Conversion conversion_;
  const Misfit misfit_;
  const ValueRules rules_;
  const bool ignores_zone_;
  WordOperators words_;
  std::vector<int64_t> buffer_;
};

std::string_view constant_text(const ArgumentShape& shape) {
  return shape.constant && shape.constant->type == Type::kText ? shape.constant->text() : std::string_view();
}

// The third argument is optional. With 'key', a zero loses its sign, and with 'local', the zone of a text is ignored.
template <Conversion kConversion, Misfit kMisfit>
std::unique_ptr<Kernel> make_conversion(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  StatusOr<DataType> type = parse_data_type(constant_text(shapes[1]));
  const std::string_view option = shapes.size() > 2 ? constant_text(shapes[2]) : "";
  ValueRules rules = shapes[0].rules;
  if (option == "key") rules.bits &= ~ValueRules::kExactFloats;
  if (type.ok())
    return std::make_unique<ConversionKernel>(*std::move(type), kConversion, kMisfit, rules, option == "local");
  *problem = {1, "expected a type in quotes", "write cast(VALUE as TYPE)"};
  return nullptr;
}

// Values that are neither text nor JSON pass unchanged.
class CollateKernel final : public Kernel {
 public:
  static std::unique_ptr<Kernel> make(std::span<const ArgumentShape> shapes, CallProblem* problem) {
    if (shapes.size() == 1) return std::make_unique<CollateKernel>(0);
    constexpr std::string_view kNames[] = {"bytes", "versions", "base64"};
    const auto* name = std::ranges::find(kNames, constant_text(shapes[1]));
    if (name != std::end(kNames)) return std::make_unique<CollateKernel>(static_cast<uint8_t>(name - kNames + 1));
    *problem = {1, "expected a collation", "write 'bytes', 'versions' or 'base64'"};
    return nullptr;
  }
  explicit CollateKernel(uint8_t collation) : collation_(collation) {}

  void run(const Call& call) override {
    for (const uint32_t row : call.rows) {
      Value& result = call.result[row];
      result = call.arguments[0][row];
      if (result.type == Type::kCell) result.type = result.size > 0 ? Type::kText : Type::kNull;
      if (result.type >= Type::kText) result.scale = collation_;
    }
  }

 private:
  const uint8_t collation_;
};

// The size before each value keeps ('ab', 'c') apart from ('a', 'bc'), and the result reads as nothing but text.
Value key_of_spellings(Operands& in) {
  std::string& key = in.empty_buffer();
  for (size_t i = 0; i < in.size(); ++i) {
    const std::string_view text = to_text(in[i], in.arena());
    key.append("(").append(is_absent(in[i]) ? "" : std::to_string(text.size()) + ":").append(text).append(")");
  }
  return Value::of_text(in.arena()->copy(key));
}

Value checked_interval(Operands& in, const CalendarInterval& interval) {
  const std::optional<Value> value = interval_value(interval, in.arena());
  return value ? *value : in.refuse(0, {"gives an interval that is out of range", {}});
}

// The first argument is a time or an interval. Months are added first, then days, and then microseconds.
Value add_calendar_interval(Operands& in) {
  const std::optional<CalendarInterval> step = as_calendar_interval(in[1]);
  if (!step || !interval_value(*step, in.arena())) return in.refuse(1, why_not(Type::kDuration, in[1]));
  if (const std::optional<Value> time = as_time(in[0], in.rules())) {
    if (time->is_null()) return {};
    if (is_infinite_time(*time)) return *time;
    const __int128 micros =
        __int128{moved_by_months(time->integer, step->months)} + __int128{step->days} * kDayMicros + step->micros;
    if (micros != static_cast<int64_t>(micros) || !is_in_calendar(static_cast<int64_t>(micros), in.rules()))
      return in.refuse(0, why_not_in_calendar(in.rules()));
    return derived_time(*time, Value::of_time(static_cast<int64_t>(micros)), in.arena());
  }
  std::optional<CalendarInterval> sum = as_calendar_interval(in[0]);
  if (!sum) return in.refuse(0, why_not(Type::kTime, in[0]));
  if (__builtin_add_overflow(sum->months, step->months, &sum->months) ||
      __builtin_add_overflow(sum->days, step->days, &sum->days) ||
      __builtin_add_overflow(sum->micros, step->micros, &sum->micros))
    return in.refuse(0, {"gives an interval that is out of range", {}});
  return checked_interval(in, *sum);
}

// As in PostgreSQL, a fraction of a month becomes days, and a fraction of a day becomes microseconds.
Value scale_calendar_interval(Operands& in) {
  const std::optional<CalendarInterval> interval = as_calendar_interval(in[0]);
  if (!interval) return in.refuse(0, why_not(Type::kDuration, in[0]));
  const double months = static_cast<double>(interval->months) * to_double(in[1]);
  const double days = static_cast<double>(interval->days) * to_double(in[1]) + (months - std::trunc(months)) * 30;
  const std::optional<int64_t> micros = scale_to_micros(in[1], interval->micros);
  constexpr double kMostDays = 1e8;
  if (!micros || !(std::abs(months) < kMostDays && std::abs(days) < kMostDays) || std::abs(*micros / 2) > INT64_MAX / 4)
    return in.refuse(0, {"gives an interval that is out of range", {}});
  return checked_interval(in, {static_cast<int64_t>(months), static_cast<int64_t>(days),
                               *micros + std::llround((days - std::trunc(days)) * kDayMicros)});
}

class ConcatenateLists {
 public:
  Value operator()(Operands& in) {
    std::string& out = in.empty_buffer().append("[");
    for (size_t i = 0; i < in.size(); ++i) {
      elements_.clear();
      if (!reader_.elements(in[i], in.arena(), &elements_))
        return in.refuse(i, {"is not an array", "write [VALUE] for an array of one value"});
      const std::string_view text = in.text(i);
      const size_t begin = text.find('[') + 1;
      if (!elements_.empty()) out.append(out.size() > 1 ? "," : "").append(text.substr(begin, text.rfind(']') - begin));
    }
    out += ']';
    return in.buffered(Type::kJson);
  }

 private:
  JsonReader reader_;
  std::vector<Value> elements_;
};

// It is true if the list has a null element, and with kOnly no other.
template <bool kOnly>
class HasNulls {
 public:
  Value operator()(Operands& in) {
    elements_.clear();
    reader_.elements(in[0], in.arena(), &elements_);
    const auto nulls = std::ranges::count_if(elements_, &Value::is_null);
    return Value::of_boolean(nulls > 0 && (!kOnly || nulls == std::ssize(elements_)));
  }

 private:
  JsonReader reader_;
  std::vector<Value> elements_;
};

// Strings are compared by their bytes, as those of a typed list are.
class ContainsText {
 public:
  Value operator()(Operands& in) {
    elements_.clear();
    if (!reader_.elements(in[0], in.arena(), &elements_)) return in.refuse(0, {"is not an array", {}});
    const auto is_wanted = [&in](const Value& element) {
      return !element.is_null() && to_text(element, in.arena()) == in.text(1);
    };
    return Value::of_boolean(std::ranges::any_of(elements_, is_wanted));
  }

 private:
  JsonReader reader_;
  std::vector<Value> elements_;
};

// The mean of `count` numbers with this sum. It is rounded once, like that of `stats`.
Value mean_of_sum(Operands& in) {
  constexpr int kQuotientBits = 55;  // Those of a double, and two that decide its rounding.
  const int64_t count = in.integer(1);
  if (count <= 0) return {};
  if (in[0].type == Type::kFloat || in[0].scale > kMostWordScale)
    return Value::of_float(to_double(in[0]) / static_cast<double>(count));
  const aggregate::Decimal sum = to_decimal(in[0]);
  const auto size = static_cast<unsigned __int128>(sum.mantissa < 0 ? -sum.mantissa : sum.mantissa);
  const auto divisor = static_cast<unsigned __int128>(count * power_of_ten(sum.scale));
  unsigned __int128 quotient = size / divisor, rest = size % divisor;
  int exponent = 0;
  for (; size != 0 && quotient >> kQuotientBits == 0; --exponent) {
    const bool fits = (rest *= 2) >= divisor;
    quotient = 2 * quotient + (fits ? 1 : 0);
    rest -= fits ? divisor : 0;
  }
  const double mean = std::ldexp(static_cast<double>(quotient | (rest != 0 ? 1 : 0)), exponent);
  return Value::of_float(sum.mantissa < 0 ? -mean : mean);
}

Value unchanged_value(Operands& in) { return in[0]; }

constexpr Function kTypedFunctions[] = {
    internal_function("cast_to", 2, 3, make_conversion<Conversion::kCast, Misfit::kRefused>),
    internal_function("try_cast_to", 2, 3, make_conversion<Conversion::kCast, Misfit::kNull>),
    internal_function("constrain", 2, 2, make_conversion<Conversion::kConstraint, Misfit::kRefused>),
    internal_function("conform", 2, 3, make_conversion<Conversion::kLossless, Misfit::kKept>),
    internal_function("collate", 2, 2, CollateKernel::make),
    internal_function("uncollate", 1, 1, CollateKernel::make),
    internal_function("spelling_key", 1, kAnyCount, by_row<key_of_spellings, Need::kNullable>),
    internal_function("exact_mean", 2, 2, by_row<mean_of_sum, Need::kNumber, Need::kInteger>),
    internal_function("add_interval", 2, 2, by_row<add_calendar_interval, Need::kAny>),
    internal_function("scale_interval", 2, 2, by_row<scale_calendar_interval, Need::kAny, Need::kNumber>),
    internal_function("concat_lists", 2, 2, with_state<ConcatenateLists, Need::kAny>),
    internal_function("has_only_nulls", 1, 1, with_state<HasNulls<true>, Need::kAny>),
    internal_function("has_nulls", 1, 1, with_state<HasNulls<false>, Need::kAny>),
    internal_function("list_contains_text", 2, 2, with_state<ContainsText, Need::kAny, Need::kText>),
    // The binder replaces these two by their first argument, so no plan calls them. See Scope::untrimmed.
    internal_function("as_type", 2, 2, by_row<unchanged_value, Need::kNullable>),
    internal_function("untrimmed", 1, 1, by_row<unchanged_value, Need::kNullable>),
};
}  // namespace

std::span<const Function> typed_functions() { return kTypedFunctions; }
}  // namespace rs::rows
