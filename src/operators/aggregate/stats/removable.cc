#include "operators/aggregate/stats/removable.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "rows/value/numbers.h"

namespace rs::stats {
namespace {
using rows::Value;

// The class of an exact number is its scale.
constexpr uint8_t kFloatTerms = aggregate::kMaxDigits + 1, kNanTerms = kFloatTerms + 1, kInfiniteTerms = kNanTerms + 1;

uint8_t class_of_term(const Value& number) {
  if (number.type != rows::Type::kFloat) return rows::to_decimal(number).scale;
  if (std::isfinite(number.real)) return kFloatTerms;
  return std::isnan(number.real) ? kNanTerms : kInfiniteTerms + (number.real < 0 ? 1 : 0);
}

Value negated_term(const Value& number) {
  if (number.type == rows::Type::kFloat) return Value::of_float(-number.real);
  const aggregate::Decimal exact = rows::to_decimal(number);
  return rows::exact_value({-exact.mantissa, exact.scale});
}

// Adds the number or its square so many times, by doubling it.
void add_copies(const Value& number, bool is_squared, uint64_t times, ExactSum* sum) {
  RS_CHECK(times > 0 && number.is_number(), "a number is added at least once");
  ExactSum power;
  ExactSum& first = times == 1 ? *sum : power;
  is_squared ? first.add_square(number) : first.add(number);
  if (times == 1) return;
  for (std::string bytes; times > 0; times >>= 1) {
    bytes.clear();
    power.write(&bytes);
    for (ExactSum* const to : {(times & 1) != 0 ? sum : nullptr, &power}) {
      ByteReader in(bytes);
      RS_CHECK(to == nullptr || to->merge(in, 2 * aggregate::kMaxDigits), "the sum has just been written");
    }
  }
}
}  // namespace

Value UnitCounts::count(const Value& value, int64_t times) {
  if (value.type == rows::Type::kDuration) {
    durations_ += static_cast<uint64_t>(times);
    return Value::of_integer(value.integer);
  }
  if (!value.is_number()) return {};
  const bool is_zero = value.type == rows::Type::kFloat ? value.real == 0 : rows::to_decimal(value).mantissa == 0;
  numbers_ += is_zero ? 0 : static_cast<uint64_t>(times);
  return value;
}

std::optional<Value> UnitCounts::apply(const Value& number) const {
  Units units;
  if (durations_ > 0) units.note(Value::of_duration(1));
  if (numbers_ > 0) units.note(Value::of_integer(1));
  return units.apply(number);
}

void UnitCounts::write(std::string* out) const {
  put_varint(out, durations_);
  put_varint(out, numbers_);
}

void UnitCounts::read(ByteReader& in) {
  durations_ = in.varint();
  numbers_ = in.varint();
}

void RemovableSum::Terms::write(std::string* out) const {
  put_fixed(out, id);
  put_varint(out, count);
  for (const ExactSum* each : {&sum, &squares, &removed_squares}) each->write(out);
}

bool RemovableSum::Terms::merge(ByteReader& in) {
  id = in.fixed<uint8_t>();
  count += in.varint();
  return sum.merge(in, aggregate::kMaxDigits) && squares.merge(in, 2 * sum.scale()) &&
         removed_squares.merge(in, squares.scale());
}

bool RemovableSum::add(const Value& value, int64_t times) {
  const Value number = units_.count(value, times);
  if (number.is_null()) return true;
  const uint64_t copies = times < 0 ? 0 - static_cast<uint64_t>(times) : static_cast<uint64_t>(times);
  auto terms = std::ranges::find(classes_, class_of_term(number), &Terms::id);
  if (times < 0 && (terms == classes_.end() || terms->count < copies)) return false;
  if (terms == classes_.end()) terms = classes_.insert(terms, Terms{.id = class_of_term(number)});
  terms->count += static_cast<uint64_t>(times);
  if (terms->count == 0) {
    classes_.erase(terms);
  } else if (times > 0 || terms->id <= kFloatTerms) {
    add_copies(times > 0 ? number : negated_term(number), false, copies, &terms->sum);
    if (has_squares()) add_copies(number, true, copies, times > 0 ? &terms->squares : &terms->removed_squares);
  }
  return true;
}

std::optional<Value> RemovableSum::result() const {
  if (classes_.empty()) return Value();
  if (classes_.size() == 1) return result_of(classes_[0]);
  std::string bytes;
  for (const Terms& terms : classes_) terms.write(&bytes);
  Terms all;
  for (ByteReader in(bytes); !in.done();) RS_CHECK(all.merge(in), "the sums have just been written");
  return result_of(all);
}

void RemovableSum::write(std::string* out) const {
  units_.write(out);
  put_varint(out, classes_.size());
  for (const Terms& terms : classes_) terms.write(out);
}

void RemovableSum::write_signature(std::string* out) const {
  if (kind_ != Aggregation::Kind::kSum) return write(out);
  for (const bool has_unit : {units_.has_durations(), units_.has_numbers()}) put_varint(out, has_unit ? 1 : 0);
  put_varint(out, classes_.size());
  for (const Terms& terms : classes_) terms.sum.write(out);
}

bool RemovableSum::read(ByteReader& in) {
  units_.read(in);
  classes_.clear();
  for (uint64_t left = in.varint(); left > 0; --left)
    if (!classes_.emplace_back().merge(in) || classes_.back().count == 0) return false;
  return in.ok();
}

std::optional<Value> RemovableSum::result_of(const Terms& terms) const {
  RS_CHECK(terms.count > 0, "an empty class has been removed");
  if (!has_squares()) return units_.apply(sum_result(kind_, terms.sum, terms.count));
  if (!has_spread(kind_, terms.count)) return Value();
  if (!terms.sum.is_finite() || !terms.squares.is_finite())
    return Value::of_float(std::numeric_limits<double>::quiet_NaN());
  const int scale = terms.squares.scale();
  const BigNumber removed = terms.removed_squares.numerator().times_power_of_ten(scale - terms.removed_squares.scale());
  BigNumber squares = terms.squares.numerator();
  squares.add(removed.times(BigNumber(-1)));
  return units_.apply(spread_result(kind_, terms.sum, squares, scale, terms.count));
}
}  // namespace rs::stats
