// Comparisons, and the other operators and functions that test values.
#include <algorithm>

#include "rows/functions/entries.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/short_operands.h"
#include "rows/value/collation.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "rows/vector/word_operators.h"

namespace rs::rows {
namespace {
Value truth_for(unsigned orders, int order) { return Value::of_boolean((orders >> (order + 1) & 1) != 0); }

void refuse_pair(const Call& call, uint32_t row, uint32_t argument, const Value& other) {
  Reason reason = why_unordered(call.arguments[argument][row], other);
  call.faults->push_back({row, argument, std::move(reason.problem), reason.next});
}

// Orders two values that are otherwise unordered. Beside a time, a text such as infinity is a time too.
Order order_as_times(const Value& a, const Value& b, ValueRules rules) {
  const std::optional<int> order = rules.has_infinite_times() ? compare_with_distant_time(a, b) : std::nullopt;
  return order ? order_from(*order) : Order::kUnordered;
}

// In the data, a text such as NA is a missing number. As a constant, it differs from every number that exists.
Order equality_by_rules(const Value& value, const Reading& constant, ValueRules rules) {
  const Order order = equality_with_constant(value, constant);
  if (order != Order::kUnknown || !rules.compares_missing_words() || is_absent(value)) return order;
  return constant.source == Type::kText && is_missing_text(constant.value.text()) ? Order::kGreater : order;
}

class ComparisonKernel final : public Kernel {
 public:
  ComparisonKernel(unsigned orders, std::span<const ArgumentShape> shapes)
      : column_(shapes[0].constant && !shapes[1].constant ? 1 : 0),
        orders_(column_ == 0 ? orders : (orders & kIfEqual) | (orders & kIfLess) << 2 | (orders & kIfGreater) >> 2),
        tests_equality_(orders == kIfEqual || orders == (kIfLess | kIfGreater)),
        rules_(shapes[0].rules) {
    if (shapes[1 - column_].constant) constant_ = read_value(*shapes[1 - column_].constant);
    has_time_ = constant_ && constant_->kind == Reading::Kind::kTime && constant_->form == Ticks::Form::kComplete &&
                constant_->nanos == 0;
    if (!has_time_ || constant_->value.integer % kDayMicros != 0) return;
    Arena arena;
    constant_day_ =
        rank_of_short_date(Value::of_text(to_text(Value::of_time(constant_->value.integer), &arena).substr(0, 10)));
  }

  void run(const Call& call) override {
    RS_CHECK(call.arguments.size() == 2, "a comparison is binary");
    const Argument left = call.arguments[column_], right = call.arguments[1 - column_];
    const Value no = Value::of_boolean(false);
    for (const uint32_t row : call.rows) {
      const Value &a = left[row], &b = right[row];
      int order = (a.integer > b.integer) - (a.integer < b.integer);
      if ((a.type != Type::kInteger || b.type != Type::kInteger) && !order_short(a, b, &order)) {
        call.result[row] = test(a, b, row, call);
        continue;
      }
      // A value that is built in place is several times faster than one that is built and then copied.
      call.result[row] = no;
      call.result[row].integer = orders_ >> (order + 1) & 1;
    }
  }

  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) override {
    return words_.compare(orders_, arguments[column_], arguments[1 - column_], rows);
  }

 private:
  // Two cells are not compared as numbers here, because 007 and 7 are different codes.
  [[gnu::always_inline]] bool order_short(const Value& a, const Value& b, int* order) const {
    if (a.is_number() || b.is_number()) {
      ShortNumber left, right;
      if (!read_short_number(a, &left) || !read_short_number(b, &right)) return false;
      const uint8_t scale = std::max(left.scale, right.scale);
      *order = (left.at_scale(scale) > right.at_scale(scale)) - (left.at_scale(scale) < right.at_scale(scale));
      return true;
    }
    if (share_collation(a, b)) {
      *order = compare_collated(a, b);
      return true;
    }
    if (has_time_ && constant_day_ == 0) {
      int64_t micros = 0;
      if (!read_short_date(a, &micros)) return false;
      *order = (micros > constant_->value.integer) - (micros < constant_->value.integer);
      return true;
    }
    const uint64_t left = rank_of_short_date(a), right = has_time_ ? constant_day_ : rank_of_short_date(b);
    *order = (left > right) - (left < right);
    return left != 0 && right != 0;
  }

  Value test(const Value& a, const Value& b, uint32_t row, const Call& call) const {
    Order order;
    if (constant_)
      order = tests_equality_ ? equality_by_rules(a, *constant_, rules_) : order_with_constant(a, *constant_);
    else
      order = tests_equality_ ? equality_of(read_value(a), read_value(b)) : order_of(read_value(a), read_value(b));
    if (order == Order::kUnordered) order = order_as_times(a, b, rules_);
    if (order <= Order::kGreater) return truth_for(orders_, static_cast<int>(order));
    if (order == Order::kUnordered) refuse_pair(call, row, column_, b);
    return {};
  }

  const uint32_t column_;  // The operands are swapped if only the first is constant.
  const unsigned orders_;
  const bool tests_equality_;
  const ValueRules rules_;
  std::optional<Reading> constant_;
  bool has_time_ = false;      // The constant is a time with a year, in whole microseconds.
  uint64_t constant_day_ = 0;  // Its rank_of_short_date(), if it is a midnight.
  WordOperators words_;
};

template <unsigned kOrders>
std::unique_ptr<Kernel> make_comparison(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  RS_CHECK(shapes.size() == 2, "a comparison is binary");
  for (uint32_t i = 0; i < shapes.size() && kOrders != kIfEqual && kOrders != (kIfLess | kIfGreater); ++i) {
    if (!shapes[i].constant || read_value(*shapes[i].constant).kind <= Reading::Kind::kMissing) continue;
    *problem = problem_with(i, *shapes[i].constant, why_unordered(*shapes[i].constant, *shapes[i].constant));
    return nullptr;
  }
  return std::make_unique<ComparisonKernel>(kOrders, shapes);
}

// Constant words and numbers are searched in sorted lists, so that a long list costs little for each row.
class InKernel final : public Kernel {
 public:
  explicit InKernel(std::span<const ArgumentShape> shapes) : rules_(shapes[0].rules) {
    for (uint32_t i = 1; i < shapes.size(); ++i) {
      if (!shapes[i].constant) {
        columns_.push_back(i);
        continue;
      }
      const Reading constant = read_value(*shapes[i].constant);
      const bool is_word = constant.source == Type::kText && constant.value.size > 0 && !may_equal_other_text(constant);
      (is_word ? words_ : (shapes[i].constant->is_number() ? numbers_ : others_)).push_back(constant);
    }
    std::ranges::sort(words_, {}, text_of);
    std::ranges::sort(numbers_, is_less, &Reading::value);
  }

  void run(const Call& call) override {
    for (const uint32_t row : call.rows) {
      const Value& value = call.arguments[0][row];
      unknown_ = false;
      unordered_ = nullptr;
      bool found = in_words(value) || in_numbers(value) || in_list(value, others_);
      for (const uint32_t i : columns_)
        found =
            found || note(equality_of(read_value(value), read_value(call.arguments[i][row])), call.arguments[i][row]);
      if (!found && unordered_ != nullptr) refuse_pair(call, row, 0, *unordered_);
      call.result[row] = found || !unknown_ ? Value::of_boolean(found) : Value();
    }
  }

 private:
  static constexpr size_t kFewWords = 8;  // Most of these differ from a value in length, which is quick to see.
  static std::string_view text_of(const Reading& word) { return word.value.text(); }
  static bool is_less(const Value& a, const Value& b) { return compare_numbers(a, b) < 0; }

  bool note(Order order, const Value& item) {
    unknown_ = unknown_ || order > Order::kGreater;
    if (order == Order::kUnordered) unordered_ = &item;
    return order == Order::kEqual;
  }
  bool in_list(const Value& value, std::span<const Reading> list) {
    return std::ranges::any_of(
        list, [&](const Reading& item) { return note(equality_by_rules(value, item, rules_), item.value); });
  }
  bool in_words(const Value& value) {
    if (value.type < Type::kText || is_absent(value)) return in_list(value, words_);
    if (words_.size() <= kFewWords)
      return std::ranges::any_of(words_, [&](const Reading& word) { return text_of(word) == value.text(); });
    return std::ranges::binary_search(words_, value.text(), {}, text_of);
  }
  bool in_numbers(const Value& value) {
    if (numbers_.empty()) return false;
    const std::optional<Value> number = as_number(value);
    if (!number || number->is_null()) return in_list(value, numbers_);
    return std::ranges::binary_search(numbers_, *number, is_less, &Reading::value);
  }

  const ValueRules rules_;
  std::vector<Reading> words_, numbers_, others_;
  std::vector<uint32_t> columns_;
  bool unknown_ = false;              // A comparison of the current row has given null.
  const Value* unordered_ = nullptr;  // An item that the value of the current row might equal.
};

std::unique_ptr<Kernel> make_in(std::span<const ArgumentShape> shapes, CallProblem*) {
  RS_CHECK(shapes.size() >= 2, "the list is not empty");
  return std::make_unique<InKernel>(shapes);
}

struct LogicalNot {
  Value operator()(Operands& in) const {
    const std::optional<Value> truth = as_boolean(in[0]);
    if (!truth) return in.refuse(0, why_not(Type::kBoolean, in[0]));
    return truth->is_null() ? Value() : Value::of_boolean(!truth->is_true());
  }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    if (arguments[0].form.type != WordType::kBoolean) return std::nullopt;
    return mapped_words(arguments[0], rows, {WordType::kBoolean}, &words, [](int64_t truth) { return truth ^ 1; });
  }
  std::vector<int64_t> words;
};

struct NullTest {
  Value operator()(Operands& in) const { return Value::of_boolean(is_missing(in[0])); }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) {
    int64_t* const to = room_in(&words, rows.back() + size_t{1});
    for (const uint32_t row : rows) to[row] = arguments[0].has_null_word(row) ? 1 : 0;
    return Vector{.form = {WordType::kBoolean}, .words = to};
  }
  std::vector<int64_t> words;
};

Value test_distinct(Operands& in) {
  if (is_absent(in[0]) || is_absent(in[1])) return Value::of_boolean(is_missing(in[0]) != is_missing(in[1]));
  return Value::of_boolean(!equal(in[0], in[1]));
}

Value null_if_equal(Operands& in) { return !in[1].is_null() && equal(in[0], in[1]) ? Value() : in[0]; }

// Of equal values, the first wins.
template <Order kWinner>
Value extreme_argument(Operands& in) {
  std::optional<size_t> best;
  for (size_t i = 0; i < in.size(); ++i) {
    if (is_missing(in[i])) continue;
    Order order = best ? order_of(read_value(in[i]), read_value(in[*best])) : kWinner;
    if (order == Order::kUnordered) order = order_as_times(in[i], in[*best], in.rules());
    if (order == Order::kUnordered) return in.refuse(*best, why_unordered(in[*best], in[i]));
    // An unknown order means that one of the two is a text such as NA.
    if (order == kWinner ||
        (order == Order::kUnknown && in[*best].type == Type::kText && is_missing_text(in.text(*best))))
      best = i;
  }
  return best ? in[*best] : Value();
}

constexpr Function kComparisonFunctions[] = {
    {"=", 2, 2, {}, Type::kBoolean, make_comparison<kIfEqual>},
    {"!=", 2, 2, {}, Type::kBoolean, make_comparison<kIfLess | kIfGreater>},
    {"<", 2, 2, {}, Type::kBoolean, make_comparison<kIfLess>},
    {"<=", 2, 2, {}, Type::kBoolean, make_comparison<kIfLess | kIfEqual>},
    {">", 2, 2, {}, Type::kBoolean, make_comparison<kIfGreater>},
    {">=", 2, 2, {}, Type::kBoolean, make_comparison<kIfGreater | kIfEqual>},
    {"in", 2, kAnyCount, {}, Type::kBoolean, make_in},
    {"not", 1, 1, {}, Type::kBoolean, with_state<LogicalNot, Need::kAny>},
    {"is_null", 1, 1, {}, Type::kBoolean, with_state<NullTest, Need::kNullable>},
    {"is_distinct_from", 2, 2, {}, Type::kBoolean, by_row<test_distinct, Need::kNullable>},
    original({Topic::kConditions, "nullif(a, b)", "T, T -> T", "null if a equals b, and otherwise a", "nullif(5, 0)"},
             by_row<null_if_equal, Need::kAny, Need::kNullable>),
    original({Topic::kConditions, "greatest(a, ...)", "T, ... -> T", "the greatest value that is not null",
              "greatest(1, 7, NULL)"},
             by_row<extreme_argument<Order::kGreater>, Need::kNullable>),
    original({Topic::kConditions, "least(a, ...)", "T, ... -> T", "the least value that is not null", "least(4, 2)"},
             by_row<extreme_argument<Order::kLess>, Need::kNullable>),
};
}  // namespace

std::span<const Function> comparison_functions() { return kComparisonFunctions; }
}  // namespace rs::rows
