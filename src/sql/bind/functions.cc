#include "sql/bind/functions.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/rules.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"
#include "rows/expr/spellings.h"
#include "rows/functions/function.h"
#include "rows/value/address.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"
#include "sql/bind/blobs.h"
#include "sql/bind/casts.h"
#include "sql/bind/clock_lengths.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/result_types.h"
#include "sql/bind/scope.h"
#include "sql/bind/time_functions.h"
#include "sql/released/untyped_functions.h"
#include "sql/syntax/sql_functions.h"

namespace rs::sql {
namespace {
bool is_one_of(const std::string& name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, std::string_view(name)) > 0;
}

std::vector<Expr*> pointers_to(std::vector<Expr>* values) {
  std::vector<Expr*> all;
  for (Expr& value : *values) all.push_back(&value);
  return all;
}

// True for a literal that the values are compared with as IP addresses, or as dates.
bool asks_for_value(const std::string& sign, const Expr& literal, const DataType& other) {
  if (!literal.is_literal() || !other.is_inferred) return false;
  if (rows::address_test(sign, literal.text) != rows::AddressTest::kNone) return true;
  if (other.collation != DataType::Collation::kAmbiguousDates) return false;
  const rows::Reading::Kind kind = rows::read_value(rows::Value::of_text(literal.text)).kind;
  const bool orders = sign.starts_with('<') || sign.starts_with('>');
  return kind == rows::Reading::Kind::kTime || (orders && kind == rows::Reading::Kind::kAmbiguousDate);
}

// A text literal takes the type of what it is compared with. Times with and without a zone meet in the session's.
void adapt_operands(std::vector<Expr>* operands, const PlanBuilder& builder) {
  const auto typed = std::ranges::find_if(*operands, [](const Expr& value) { return !value.is_literal(); });
  const DataType type = typed != operands->end() ? typed->type : types::kAny;
  const bool has_zone = std::ranges::any_of(
      *operands, [](const Expr& value) { return value.type.is_timestamp() && value.type.has_zone(); });
  const bool parses_literals =
      type.is_final() && (type.kind == TypeKind::kUuid || type.kind == TypeKind::kInterval || type.is_nested());
  for (Expr& value : *operands) {
    const bool is_text = value.is_literal() && value.has_type(TypeKind::kText);
    // A cast would turn a word such as 'NA' into null.
    const bool is_word = is_text && builder.rules->compares_missing_words && rows::is_missing_text(value.text);
    if (is_word && type.kind != TypeKind::kBlob) continue;
    if (is_text && parses_literals) value = conversion_expr("cast_to", value, type);
    if (has_zone && (is_text ? rows::parse_time(value.text).has_value() : value.type.is_final()))
      value = from_local_time(value, value, builder);
  }
}

// Gives the operands of a comparison the collation of their type, and returns true if it did.
bool collate_operands(const std::string& name, std::vector<Expr>* operands, const PlanBuilder& builder) {
  const bool tests_equality = is_one_of(name, {"=", "!=", "in", "is_distinct_from", "nullif"});
  DataType type = common_type(*operands);
  const auto is_nested = [](const Expr& value) { return value.type.is_nested() || value.has_type(TypeKind::kNull); };
  if (type.kind == TypeKind::kAny && std::ranges::all_of(*operands, is_nested)) type = operands->front().type;
  if (operands->size() < 2 || !has_collation(type)) return false;
  if (std::ranges::any_of(*operands, [&](const Expr& value) { return asks_for_value(name, value, type); }))
    return false;
  if (tests_equality && !type.is_nested() && std::all_of(operands->begin() + 1, operands->end(), equals_only_itself))
    return false;
  for (Expr& value : *operands) {
    if (value.has_type(TypeKind::kText))
      value.type.collation = tests_equality ? DataType::Collation::kBytes : type.collation;
    if (value.type.is_nested() && value.type.kind == type.kind && type.spelling == DataType::Spelling::kVarious)
      value.type = type;
    if (!tests_equality && value.type.is_nested() && value.type.kind == type.kind &&
        builder.keys().has_order_form(type)) {
      value.type = type;
      value.type.spelling = DataType::Spelling::kVarious;
    }
    value = tests_equality ? builder.keys().comparable(std::move(value)) : builder.keys().collated(std::move(value));
  }
  return true;
}

Expr comparing_call(const std::string& name, std::vector<Expr> operands, PlanBuilder* builder) {
  const bool picks_one = is_one_of(name, {"greatest", "least", "nullif"});
  DataType type = picks_one ? operands[0].type : types::kBoolean;
  if (picks_one && name != "nullif") type = unify(pointers_to(&operands), builder);
  adapt_to_blobs(pointers_to(&operands), *builder);
  widen_reals(pointers_to(&operands), *builder);
  if (name == "nullif") type = operands[0].type;
  adapt_operands(&operands, *builder);
  const bool is_collated = collate_operands(name, &operands, *builder);
  Expr call = call_expr(name, std::move(type), std::move(operands));
  if (!is_collated || !picks_one) return call;
  return name == "nullif" && call.type.is_nested() ? wrapped("uncollate", std::move(call))
                                                   : builder->keys().uncollated(std::move(call));
}

Expr conditional_call(const std::string& name, std::vector<Expr> arguments, PlanBuilder* builder) {
  std::vector<Expr*> results;
  for (size_t i = 0; i < arguments.size(); ++i)
    if (name != "case" || i % 2 == 1 || i + 1 == arguments.size()) results.push_back(&arguments[i]);
  DataType type = unify(results, builder);
  return call_expr(name, std::move(type), std::move(arguments));
}

Expr arithmetic_call(const std::string& sign, std::vector<Expr> operands) {
  if (operands[0].has_type(TypeKind::kNull) || operands[1].has_type(TypeKind::kNull))
    return call_expr(sign, types::kNull, std::move(operands));
  if (!operands[0].type.is_number() || !operands[1].type.is_number())
    return call_expr(sign, types::kAny, std::move(operands));
  DataType type = arithmetic_type(sign, operands[0], operands[1]);
  // The verbs truncate the quotient of two numbers without a fraction, whatever their types are.
  if (sign == "//" && !type.is_integer()) operands[0] = conversion_expr("conform", operands[0], types::kDouble);
  return call_expr(sign, std::move(type), std::move(operands));
}

std::optional<Expr> call_on_lists(const std::string& name, std::vector<Expr> arguments, PlanBuilder* builder) {
  if (name == "list_value") {
    std::vector<Expr*> elements;
    for (Expr& element : arguments) {
      element = builder->keys().missing_as_null(element);
      elements.push_back(&element);
    }
    adapt_to_blobs(elements, *builder);
    DataType type = function_type(name, arguments);
    unify(elements, builder);
    return call_expr(name, std::move(type), std::move(arguments));
  }
  if (name == "list_extract" && arguments[0].has_type(TypeKind::kText) && arguments[1].type.is_integer()) {
    // Under earlier rules, a text that holds an array of JSON has elements instead of characters.
    const Expr is_array =
        all_of({test_expr("starts_with", {arguments[0], text_expr("[")}), test_expr("json_valid", {arguments[0]})});
    const Expr character = call_expr("list_slice", types::kText, {arguments[0], arguments[1], arguments[1]});
    if (builder->rules->indexes_text_by_letters) return character;
    if (arguments[0].is_literal() && !arguments[0].text.starts_with('[')) return character;
    return call_expr("case", types::kAny, {is_array, element_of(arguments[0], arguments[1]), character});
  }
  if (name == "list_extract") return builder->keys().element(element_of(arguments[0], arguments[1]));
  if (arguments.size() != 2 || !arguments[0].has_type(TypeKind::kList)) return std::nullopt;
  widen_reals(pointers_to(&arguments), *builder);
  const Expr list = arguments[0], other = arguments[1];
  if (name == "||" && other.has_type(TypeKind::kList)) {
    DataType type = unify({arguments.data(), &arguments[1]}, builder);
    return call_expr("concat_lists", std::move(type), std::move(arguments));
  }
  if (name == "array_to_string")
    return only_if(test_expr("not", {test_expr("has_only_nulls", {list})}),
                   call_expr(name, types::kText, std::move(arguments)));
  if (!is_one_of(name, {"list_contains", "array_contains", "list_has", "contains"})) return std::nullopt;
  const bool has_texts = element_type(list.type).kind == TypeKind::kText && other.has_type(TypeKind::kText);
  const Expr is_empty = test_expr("=", {call_expr("length", types::kBigint, {list}), integer_expr(0)});
  const Expr found = test_expr(has_texts ? "list_contains_text" : name, std::move(arguments));
  return other.is_literal() && !other.has_type(TypeKind::kNull)
             ? found
             : test_expr("case", {is_empty, boolean_expr(false), found});
}

// The verbs report the name of a type, with the cast that it needs.
void refuse_unknown_function(const std::string& name, uint32_t at, PlanBuilder* builder) {
  if (is_one_of(name, {"case", "coalesce", "and", "or", "mod", "nvl", rows::kMonthsCall})) return;
  if (const std::vector<const SqlFunction*> named = sql_functions_named(name); !named.empty())
    return builder->fail(at, "`" + name + "` is not supported with these arguments",
                         "write " + std::string(named[0]->about.usage));
  std::vector<std::string> names;
  for (const rows::Description* about : function_descriptions()) names.emplace_back(about->name());
  const std::string near = nearest_name(name, names);
  if (rows::cast_target(name).empty())
    builder->fail(at, "there is no function `" + name + "`",
                  near.empty() ? "`rainstorm help functions` lists the functions, and CREATE MACRO defines one"
                               : "did you mean " + near + "?");
}

Expr typed_call(const std::string& name, std::vector<Expr> arguments, PlanBuilder* builder) {
  unwrap_lengths(name, &arguments, builder);
  if (std::optional<Expr> call = time_call(name, arguments, *builder)) return *std::move(call);
  if (std::optional<Expr> call = call_on_lists(name, arguments, builder)) return *std::move(call);
  if (name == "case" || name == "coalesce") return conditional_call(name, std::move(arguments), builder);
  if (is_one_of(name, {"+", "-", "*", "/", "//", "%"})) {
    widen_reals(pointers_to(&arguments), *builder);
    return arithmetic_call(name, std::move(arguments));
  }
  if (const rows::Function* function = rows::find_function(name); function && function->result == rows::Type::kFloat)
    for (Expr& number : arguments)
      if (number.has_type(TypeKind::kFloat)) number = recast(number, types::kDouble, *builder);
  if (is_one_of(name, {"=", "!=", "<", "<=", ">", ">=", "in", "is_distinct_from", "nullif", "greatest", "least"}))
    return comparing_call(name, std::move(arguments), builder);
  if (is_one_of(name, {"||", "concat", "concat_ws"}))
    for (Expr& part : arguments) part = builder->keys().missing_as_null(std::move(part));
  if (const rows::Function* function = rows::find_function(name);
      function != nullptr && function->rule == &Rules::has_column_types && !function->about.types.empty())
    return described_call(*function, std::move(arguments), builder);
  DataType type = function_type(name, arguments);
  const bool rounds_double = name == "round" && arguments.size() == 2 && arguments[0].type.is_floating();
  return call_expr(rounds_double ? "round_double" : name, std::move(type), std::move(arguments));
}

// The first century of the calendar has the years 1 to 100, whereas an interval counts whole centuries.
Expr century_of(const Expr& time, uint32_t at, PlanBuilder* builder) {
  const auto apply = [&](const char* sign, Expr left, int64_t right) {
    return bind_function(sign, {std::move(left), integer_expr(right)}, at, builder);
  };
  const Expr year = bind_function("year", {time}, at, builder);
  Expr begun = apply("//", apply("+", year, 99), 100);
  if (!builder->rules->has_exact_time_parts) return begun;
  if (time.type.is_interval()) return apply("//", year, 100);
  return bind_function("case", {apply(">", year, 0), begun, apply("-", apply("//", year, 100), 1)}, at, builder);
}

DataType type_of_literal(const std::string& digits, const rows::Value& number, const PlanBuilder& builder) {
  const bool has_exponent = digits.find_first_of("eE") != std::string::npos;
  if (number.type == rows::Type::kFloat) return types::kDouble;
  if (has_exponent && builder.rules->has_column_types)
    return {.kind = TypeKind::kDouble, .spelling = DataType::Spelling::kVarious};
  if (!has_exponent && digits.find('.') == std::string::npos)
    return number.type == rows::Type::kInteger ? integer_expr(number.integer).type : DataType{TypeKind::kInt128};
  const auto count = static_cast<int>(std::ranges::count_if(digits, rows::is_ascii_digit));
  return DataType::decimal(std::min(count, kDecimalTypeDigits), number.scale);
}

// Turns the pattern of PostgreSQL's to_timestamp(text, pattern) into a format of strptime().
Expr strptime_format(const Expr& pattern, PlanBuilder* builder) {
  constexpr std::pair<std::string_view, std::string_view> kFields[] = {
      {"YYYY", "%Y"}, {"YY", "%y"},   {"MONTH", "%B"}, {"MON", "%b"}, {"MM", "%m"}, {"DDD", "%j"},
      {"DD", "%d"},   {"HH24", "%H"}, {"HH12", "%I"},  {"HH", "%I"},  {"MI", "%M"}, {"SS", "%S"},
      {"US", "%f"},   {"MS", "%g"},   {"\"T\"", "T"},  {"AM", "%p"},  {"PM", "%p"}, {"%", "%%"}};
  const std::string text = absl::AsciiStrToUpper(pattern.text);
  bool is_known = pattern.is_literal() && pattern.has_type(TypeKind::kText) && text.find("SSSS") == text.npos;
  std::string format;
  for (std::string_view rest = text; is_known && !rest.empty();) {
    const auto field = std::ranges::find_if(kFields, [&](const auto& each) { return rest.starts_with(each.first); });
    const bool is_field = field != std::end(kFields);
    is_known = is_field || std::string_view(" -/.,:").find(rest[0]) != rest.npos;
    format += is_field ? field->second : rest.substr(0, 1);
    rest.remove_prefix(is_field ? field->first.size() : 1);
  }
  if (!is_known)
    builder->fail(pattern.at, "this pattern of to_timestamp is not supported",
                  "use a constant of YYYY, MM, Mon, Month, DD, HH24, HH12, AM, MI, SS, MS and US, or call strptime");
  return text_expr(format);
}
}  // namespace

Expr bind_literal(const Syntax& literal, PlanBuilder* builder) {
  if (literal.type == rows::Type::kNull) return {};
  if (literal.type == rows::Type::kBoolean) return boolean_expr(literal.text == "true");
  if (literal.type == rows::Type::kText) return text_expr(literal.text);
  if (literal.type == rows::Type::kDuration) return literal_expr(types::kDuration, literal.text);
  // The amount of an interval is any text in quotes.
  std::string digits = literal.text;
  const std::optional<rows::Value> number = rows::as_number(rows::Value::of_text(literal.text));
  if (digits.find_first_not_of("0123456789.eE+-") != digits.npos || !number || number->is_null()) {
    builder->fail(literal.at, "`" + literal.text + "` is not a number",
                  "write INTERVAL '5' MINUTE or INTERVAL '5 min'");
    return {};
  }
  const size_t sign = digits.starts_with('-') ? 1 : 0;
  while (digits.size() > sign + 1 && digits[sign] == '0' && std::isdigit(digits[sign + 1]) != 0) digits.erase(sign, 1);
  return literal_expr(type_of_literal(digits, *number, *builder), digits);
}

void check_call(Expr call, PlanBuilder* builder) {
  // Some calls repeat an operand, so nested ones can multiply the size.
  constexpr size_t kMostNodes = 50'000;
  if (size_of(call) > kMostNodes)
    builder->fail(call.at, "the expression is too complex", "compute a part of it in a WITH query");
  if (builder->failed()) return;
  for (Expr& argument : call.arguments)
    if (!uses_only(argument, {}) || uses_now(argument)) argument = column_expr(0, types::kAny);
  const Status status = bind_alone(call).status();
  if (const std::optional<rows::PlacedError> error = rows::placed_error(status))
    builder->fail(call.at, error->message, error->next);
  builder->spend(size_of(call) / 4, call.at);
}

void fail_without_types(uint32_t at, const std::string& feature, PlanBuilder* builder) {
  builder->fail(at, feature + " is not supported in a job that an earlier release began",
                "start the script as a new job");
}

Expr bind_function(std::string name, std::vector<Expr> arguments, uint32_t at, PlanBuilder* builder) {
  if (name == "field")
    builder->fail(at, "`field` is not supported in SQL", "name the field in the source: 'file:a | set x = field(3)'");
  if ((name == "now" || name == "today" || is_clock_keyword(name)) && arguments.empty())
    return clock_value(name, at, builder);
  const rows::Function* const function = rows::find_function(name);
  if (function != nullptr) name = function->name;
  if (function != nullptr && function->rule == &Rules::has_column_types && !builder->rules->has_column_types)
    fail_without_types(at, "`" + name + "`", builder);
  if (name == "strftime" && arguments.size() == 2 && arguments[0].is_literal() && arguments[0].text.starts_with('%'))
    std::swap(arguments[0], arguments[1]);
  if (name == "array_length" && arguments.size() == 2 && integer_of(arguments[1]) == 1) arguments.pop_back();
  if (name == "century" && arguments.size() == 1) return century_of(arguments[0], at, builder);
  if (name == "date" && arguments.size() == 1 && arguments[0].has_type(TypeKind::kText) &&
      builder->rules->has_exact_time_parts)
    return cast_to_type(arguments[0], types::kDate, at, builder);
  if (std::optional<Expr> call = blob_call(name, arguments, at, builder)) return *std::move(call);
  if (builder->rules->has_column_types && !builder->failed())
    if (std::optional<Expr> call = composed_call(name, arguments, at, builder)) return *std::move(call);
  if (function == nullptr) refuse_unknown_function(name, at, builder);
  if (name == "mod" && arguments.size() == 2) name = "%";
  if (name == "nvl") name = "coalesce";
  if (name == "to_timestamp" && arguments.size() == 2) {
    name = "strptime";
    arguments[1] = strptime_format(arguments[1], builder);
  }
  const auto check = [&](Expr* call) {
    call->at = at;
    check_call(*call, builder);
  };
  if (!builder->rules->has_column_types) return released::bind_call(std::move(name), std::move(arguments), check);
  // With the wrong number of arguments, the call has no type. Any other mistake depends on what the types make of it.
  const rows::Function* const called = rows::find_function(name);
  const bool is_special = is_one_of(name, {"case", "coalesce", "and", "or", rows::kMonthsCall}) && !arguments.empty();
  const bool is_callable = is_special || (called != nullptr && arguments.size() >= called->least_arguments &&
                                          arguments.size() <= called->most_arguments);
  Expr call = is_callable && !builder->failed() ? typed_call(name, std::move(arguments), builder)
                                                : call_expr(name, types::kAny, std::move(arguments));
  check(&call);
  return call;
}
}  // namespace rs::sql
