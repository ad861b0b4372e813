// `case` and coalesce(). In the embedded engine each result keeps its own type, but a Column needs one for all.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
bool has_point(DecimalMark mark) { return mark == DecimalMark::kPlain || mark == DecimalMark::kPoint; }

// The type in which each of the values is still printed as before.
Type common_type(Arguments values) {
  const auto all = [&](auto holds) {
    return std::ranges::all_of(values, [&](const Value& value) { return value.type == Type::kNull || holds(value); });
  };
  const auto first = std::ranges::find_if(values, [](const Value& value) { return value.type != Type::kNull; });
  if (first == values.end()) return Type::kNull;
  if (first->type != Type::kDecimal && all([&](const Value& value) { return value.type == first->type; }))
    return first->type;
  if (all(is_numeric)) return Type::kNumber;
  const auto has = [&](Type type) { return std::ranges::count(values, type, &Value::type) > 0; };
  if (has(Type::kJson) || has(Type::kBoolean)) return Type::kJson;
  if (has(Type::kCell)) return Type::kCell;
  if (std::ranges::none_of(values, is_numeric)) return Type::kText;
  const auto is_json_value = [](const Value& value) {
    return value.type == Type::kText || value.type == Type::kInteger;
  };
  return all(is_json_value) ? Type::kJson : Type::kCell;
}

Value converted_to(Type type, DecimalMark mark, const Value& value) {
  if (value.type == Type::kNull || (value.type == type && value.mark == mark)) return value;
  if (type == Type::kJson) return call(type, "json_variant", {as_json_text(value).code});
  Value text = as_text(value);
  if (value.type == Type::kCell && !has_point(value.mark) && value.mark != mark)
    text = computed(type, "text_of(" + pointed_operand(value) + ")");
  if (type == Type::kCell && value.type == Type::kText && constant_text(value).value_or("").empty())
    text = call(type, "F.nullif", {text.code, "F.lit(\"\")"});
  text.type = type;
  text.mark = mark;
  return text;
}

// Texts that were cells keep their mark if all but the constants have the same.
DecimalMark mark_of_texts(Arguments values) {
  const auto first = std::ranges::find_if(values, [](const Value& value) { return !value.constant; });
  const auto fits = [&](const Value& value) { return value.constant || value.mark == first->mark; };
  return first != values.end() && std::ranges::all_of(values, fits) ? first->mark : DecimalMark::kPlain;
}

// The mark of the cells is kept unless a number with another mark joins them.
DecimalMark common_mark(Arguments values) {
  const auto cell = std::ranges::find(values, Type::kCell, &Value::type);
  if (cell == values.end()) return DecimalMark::kPlain;
  const bool fits = std::ranges::all_of(values, [&](const Value& value) {
    if (value.type == Type::kCell) return value.mark == cell->mark || (has_point(value.mark) && has_point(cell->mark));
    return has_point(cell->mark) || value.type == Type::kInteger || !is_numeric(value);
  });
  return fits ? cell->mark : DecimalMark::kPlain;
}

Value result_of(Arguments choices, std::string code) {
  const auto typed = std::ranges::find_if(choices, [](const Value& value) { return value.type != Type::kNull; });
  if (typed == choices.end()) return constant_of({});
  return {.type = typed->type,
          .code = std::move(code),
          .mark = typed->mark,
          .may_lack_year = std::ranges::any_of(choices, &Value::may_lack_year),
          .may_be_duration = std::ranges::any_of(choices, &Value::may_be_duration),
          .collation = typed->collation};
}
}  // namespace

StatusOr<std::vector<Value>> unified(Arguments values) {
  const Type type = common_type(values);
  const DecimalMark mark = type == Type::kCell   ? common_mark(values)
                           : type == Type::kText ? mark_of_texts(values)
                                                 : DecimalMark::kPlain;
  const bool keeps_collation = share_collation(values);
  std::vector<Value> converted;
  for (const Value& value : values) {
    converted.push_back(converted_to(type, mark, value));
    converted.back().collation = keeps_collation ? value.collation : rows::Collation::kByValue;
    RS_CHECK(converted.back().type == type || value.type == Type::kNull, "all results have one type");
  }
  return converted;
}

StatusOr<Value> translate_case(Arguments arguments) {
  RS_CHECK(arguments.size() >= 2, "a case has a condition and a result");
  std::vector<Value> results;
  for (size_t i = 1; i < arguments.size(); i += 2) results.push_back(arguments[i]);
  const bool has_default = arguments.size() % 2 == 1;
  if (has_default) results.push_back(arguments.back());
  RS_ASSIGN_OR_RETURN(choices, unified(results));
  std::string code = "F";
  for (size_t i = 0; i < arguments.size() / 2; ++i) {
    RS_ASSIGN_OR_RETURN(condition, as_boolean(arguments[2 * i]));
    absl::StrAppend(&code, ".when(", condition.code, ", ", literal_or_code(choices[i]), ")");
  }
  if (has_default && choices.back().type != Type::kNull)
    absl::StrAppend(&code, ".otherwise(", literal_or_code(choices.back()), ")");
  return result_of(choices, code);
}

StatusOr<Value> translate_coalesce(Arguments arguments) {
  RS_CHECK(!arguments.empty(), "coalesce() has an argument");
  if (arguments.size() == 1) return without_missing(arguments[0]);
  std::vector<Value> present;
  for (const Value& argument : arguments) present.push_back(without_missing(argument));
  RS_ASSIGN_OR_RETURN(choices, unified(present));
  std::vector<std::string> codes;
  codes.reserve(choices.size());
  for (const Value& choice : choices) codes.push_back(choice.argument());
  return result_of(choices, call(Type::kNull, "F.coalesce", codes).code);
}
}  // namespace rs::spark
