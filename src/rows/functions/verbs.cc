// Functions that the planner calls on behalf of verbs. They are not in the reference.
#include "absl/strings/escaping.h"
#include "base/fields.h"
#include "base/rules.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"
#include "rows/functions/short_condition.h"
#include "rows/time/windows.h"
#include "rows/value/distant_times.h"
#include "rows/value/numbers.h"
#include "rows/value/reading.h"
#include "rows/value/short_number.h"
#include "rows/value/times.h"
#include "rows/vector/word_operators.h"

namespace rs::rows {
namespace {
// What an aggregate accepts besides numbers.
enum class Besides { kNothing, kDurations, kOrderedValues };

Value refuse_for_aggregate(const Call& call, uint32_t row, const Reading& reading, Besides besides) {
  const Value& value = call.arguments[0][row];
  const bool is_date = besides == Besides::kOrderedValues && reading.kind == Reading::Kind::kAmbiguousDate;
  Reason reason = why_not(is_date ? Type::kTime : Type::kDecimal, value);
  if (besides == Besides::kOrderedValues &&
      (reading.kind == Reading::Kind::kWord || reading.kind == Reading::Kind::kVersion))
    reason.next = "filter out such rows (where COLUMN!=TEXT), or compare texts with stats max(COLUMN)";
  call.faults->push_back({row, 0, std::move(reason.problem), reason.next, ErrorId::kNotANumber});
  return {};
}

// An exact number loses its spelling, so that the result does not depend on which of several equal numbers came first.
class AggregateInput final : public Kernel {
 public:
  explicit AggregateInput(Besides besides) : besides_(besides) {}

  void run(const Call& call) override {
    RS_CHECK(call.arguments.size() == 1, "an aggregate's input is one column");
    for (const uint32_t row : call.rows) {
      const Value& value = call.arguments[0][row];
      Value& result = call.result[row];
      if (value.type == Type::kCell && parse_short_number(value.text(), value.mark, &result)) continue;
      if (value.type == Type::kInteger) {
        set_exact(value.integer, 0, {}, &result);
        continue;
      }
      if (value.type == Type::kDecimal) {
        set_exact(0, value.scale, {}, &result);
        result.type = Type::kDecimal;
        result.mantissa = value.mantissa;
        continue;
      }
      const bool is_text = value.type == Type::kText || value.type == Type::kCell;
      if (value.is_number() || value.is_null()) {
        result = value;
      } else if (!is_text || parse_number(value, &result) != aggregate::NumberFault::kNone) {
        result = other_value(call, row, is_text);
        continue;
      }
      if (result.type != Type::kFloat) result = without_spelling(result);
    }
  }

  bool reads_numbers() const override { return true; }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected) override {
    const Vector& from = arguments[0];
    if (from.form.type == WordType::kExact) return from.read_as({WordType::kExact, from.form.scale});
    if (from.form.type == WordType::kFloat) return from;
    if (!from.has_times() || besides_ != Besides::kOrderedValues) return std::nullopt;
    return from.read_as({WordType::kTime, 0, from.form.spell});
  }

 private:
  Value other_value(const Call& call, uint32_t row, bool is_text) const {
    using enum Reading::Kind;
    const Value& value = call.arguments[0][row];
    if (is_text && is_missing_text(value.text())) return {};
    const Reading reading = read_value(value);
    if (besides_ == Besides::kDurations && reading.form == Ticks::Form::kShortClock) {
      call.faults->push_back(
          {row, 0, "is ambiguous: it may be hours and minutes, or minutes and seconds",
           "write cast(COLUMN as interval) for the first, or '0:' || lpad(COLUMN, 5, '0') for the second",
           ErrorId::kNotANumber});
      return {};
    }
    if (besides_ >= Besides::kDurations && reading.kind == kDuration) return reading.value;
    if (besides_ == Besides::kOrderedValues && reading.kind == kTime) return reading.value;
    if (besides_ == Besides::kOrderedValues && reading.kind == kNumber) return value;  // An amount keeps its unit.
    return refuse_for_aggregate(call, row, reading, besides_);
  }

  const Besides besides_;
};

template <Besides kBesides>
std::unique_ptr<Kernel> make_aggregate_input(std::span<const ArgumentShape>, CallProblem*) {
  return std::make_unique<AggregateInput>(kBesides);
}

// Refuses what has no certain place in an order. A cell that is the usual spelling of a number becomes that number, so
// that it is read only once.
class SortableInput final : public Kernel {
 public:
  void run(const Call& call) override {
    for (const uint32_t row : call.rows) {
      const Value& value = call.arguments[0][row];
      Value& result = call.result[row];
      if (value.type != Type::kText && value.type != Type::kCell) {
        result = value;
      } else if (value.type == Type::kCell && value.size > 0 && value.data[0] > '0' &&
                 parse_short_number(value.text(), value.mark, &result)) {
        continue;
      } else {
        const Reading::Kind kind = is_absent(value) ? Reading::Kind::kMissing : read_value(value).kind;
        result = kind >= Reading::Kind::kMissing ? Value() : value;
        if (kind <= Reading::Kind::kMissing) continue;
        Reason reason = why_unordered(value, value);
        call.faults->push_back({row, 0, std::move(reason.problem), reason.next, ErrorId::kValueType});
      }
    }
  }

  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected) override { return arguments[0]; }
};

std::unique_ptr<Kernel> make_sortable_input(std::span<const ArgumentShape>, CallProblem*) {
  return std::make_unique<SortableInput>();
}

// The key in hexadecimal, which keeps its order and fits into a line.
Value printable_order_key(Operands& in) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string& key = in.empty_buffer();
  put_order_key(in[0], in[1].is_true(), &key);
  char* to = in.arena()->reserve(2 * key.size());
  for (const char byte : key) {
    *to++ = kHex[static_cast<unsigned char>(byte) >> 4];
    *to++ = kHex[byte & 15];
  }
  return Value::of_text(in.arena()->commit(to));
}

// The arguments are a value that `lookup` adds, and the member of the record that it would replace.
Value unless_replacing(Operands& in) {
  if (in[1].is_null() || (!in[0].is_null() && to_text(in[0], in.arena()) == to_text(in[1], in.arena()))) return in[0];
  return in.refuse(1, {"would be replaced by the column of that name in the table of `lookup`",
                       "add prefix=t_ before `on` to rename the table's columns"});
}

class ShortWhere final : public Kernel {
 public:
  ShortWhere(std::string_view sign, std::string_view word, bool numeric, ValueRules rules)
      : condition_(sign, word, numeric), word_(Value::of_text(word)), rules_(rules) {}
  bool ok() const { return condition_.ok(); }

  void run(const Call& call) override {
    for (const uint32_t row : call.rows) {
      std::optional<bool> holds = condition_.test(call.arguments[0][row], call.arena);
      if (!holds && rules_.has_infinite_times()) {
        if (const std::optional<int> order = compare_with_distant_time(call.arguments[0][row], word_))
          holds = condition_.accepts(*order);
      }
      call.result[row] = holds ? Value::of_boolean(*holds) : Value();
      if (holds) continue;
      Reason reason = condition_.why_refused(call.arguments[0][row]);
      call.faults->push_back({row, 0, std::move(reason.problem), reason.next, ErrorId::kNotANumber});
    }
  }

  // A null makes the condition false.
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) override {
    if (condition_.number() == nullptr || !arguments[0].has_numbers()) return std::nullopt;
    const unsigned orders = (condition_.accepts(-1) ? kIfLess : 0) | (condition_.accepts(0) ? kIfEqual : 0) |
                            (condition_.accepts(1) ? kIfGreater : 0);
    const std::optional<Vector> truths =
        words_.compare(orders, arguments[0], {.values = condition_.number(), .is_constant = true}, rows);
    if (!truths || truths->nulls == nullptr) return truths;
    int64_t* const to = room_in(&buffer_, rows.back() + size_t{1});
    for (const uint32_t row : rows) to[row] = truths->has_null_word(row) ? 0 : truths->words[row];
    return Vector{.form = truths->form, .words = to};
  }

 private:
  ShortCondition condition_;
  const Value word_;
  const ValueRules rules_;
  WordOperators words_;
  std::vector<int64_t> buffer_;
};

std::unique_ptr<Kernel> make_short_where(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  RS_CHECK(shapes.size() == 4, "the caller has checked the number of arguments");
  const auto is = [&](size_t i, Type type) { return shapes[i].constant && shapes[i].constant->type == type; };
  if (is(1, Type::kText) && is(2, Type::kText) && is(3, Type::kBoolean)) {
    auto kernel = std::make_unique<ShortWhere>(shapes[1].constant->text(), shapes[2].constant->text(),
                                               shapes[3].constant->is_true(), shapes[0].rules);
    if (kernel->ok()) return kernel;
  }
  *problem = {1, "expected a sign, a value and a boolean, all of them constant", {}};
  return nullptr;
}

Value change_weight(Operands& in) {
  constexpr int64_t kMostCopies = 1'000'000'000;
  const Value weight = as_number(in[0]).value_or(Value());
  if (weight.type == Type::kInteger && weight.integer >= -kMostCopies && weight.integer <= kMostCopies)
    return Value::of_integer(weight.integer);
  return in.refuse(0, {"is not an integer of at most a billion", "write 1 for an insertion and -1 for a deletion"},
                   ErrorId::kBadChange);
}

// The arguments are a time, FixedWindows in hexadecimal, the number of one of the time's windows from 0, and 1 for its
// end or 0 for its start. The result is null if the time has fewer windows.
class WindowBound {
 public:
  bool compile(Operands& in) {
    const bool is_hex = in.text(1).find_first_not_of("0123456789abcdef") == std::string_view::npos;
    if (is_hex && read_fields(absl::HexStringToBytes(std::string(in.text(1))), &windows_) && windows_.is_valid()) {
      assigner_.emplace(windows_);
      return true;
    }
    in.refuse(1, {"does not describe windows", {}});
    return false;
  }

  Value operator()(Operands& in) {
    const Value time = as_time(in[0]).value_or(Value());
    if (time.is_null() || !is_valid_time(time.integer)) return in.refuse(0, why_not(Type::kTime, in[0]));
    WindowAssigner& assigner = assigner_.value();
    const Pane& pane = assigner.pane_of(time.integer);
    if (in.integer(2) < 0 || in.integer(2) > pane.last_window - pane.first_window) return {};
    const int64_t window = pane.first_window + in.integer(2);
    const int64_t bound = in.integer(3) == 0 ? assigner.window_start(window) : assigner.window_end(window);
    return is_valid_time(bound) ? Value::of_time(bound) : in.refuse(0, {"is too close to the end of the calendar", {}});
  }

 private:
  FixedWindows windows_;
  std::optional<WindowAssigner> assigner_;
};

constexpr Function kVerbFunctions[] = {
    {"number", 1, 1, {}, {}, make_aggregate_input<Besides::kNothing>},
    {"summand", 1, 1, {}, {}, make_aggregate_input<Besides::kDurations>},
    {"ordered", 1, 1, {}, {}, make_aggregate_input<Besides::kOrderedValues>},
    {"sortable", 1, 1, {}, {}, make_sortable_input},
    {"ordered_in_one_unit", 1, 1, {}, {}, make_aggregate_input<Besides::kOrderedValues>},
    {"sortable_in_one_unit", 1, 1, {}, {}, make_sortable_input},
    {"unless_replacing", 2, 2, {}, {}, by_row<unless_replacing, Need::kNullable, Need::kNullable>},
    {"order_key", 2, 2, {}, Type::kText, by_row<printable_order_key, Need::kNullable>},
    {"where", 4, 4, {}, Type::kBoolean, make_short_where},
    {"change_weight", 1, 1, {}, Type::kInteger, by_row<change_weight, Need::kNullable>, &Rules::has_weights},
    {"window_bound",
     4,
     4,
     {},
     Type::kTime,
     with_state<WindowBound, Need::kNullable, Need::kSetting, Need::kInteger>,
     &Rules::has_weights},
};
}  // namespace

std::span<const Function> verb_functions() { return kVerbFunctions; }
}  // namespace rs::rows
