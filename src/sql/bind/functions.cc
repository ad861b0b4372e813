#include "sql/bind/functions.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/rules.h"
#include "rows/expr/caret.h"
#include "rows/expr/spellings.h"
#include "rows/functions/function.h"
#include "rows/value/address.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"
#include "sql/bind/bindings.h"
#include "sql/bind/blobs.h"
#include "sql/bind/casts.h"
#include "sql/bind/clock_lengths.h"
#include "sql/bind/library_functions.h"
#include "sql/bind/result_types.h"
#include "sql/bind/scope.h"
#include "sql/released/untyped_functions.h"
#include "sql/syntax/sql_functions.h"

namespace rs::sql {
namespace {
// The evaluator or the binder computes these itself, so they have no entry in rows/functions.
bool is_special_call(std::string_view name) {
  constexpr std::string_view kNames[] = {"case", "coalesce", "and", "or", rows::kMonthsCall};
  return std::ranges::count(kNames, name) > 0;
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
bool collate_operands(const std::string& name, bool tests_equality, std::vector<Expr>* operands,
                      const PlanBuilder& builder) {
  adapt_operands(operands, builder);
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

void widen_operands(FunctionCall& call) {
  adapt_to_blobs(call.pointers(), call.builder);
  widen_reals(call.pointers(), call.builder);
}

// The verbs report the name of a type, with the cast that it needs.
void refuse_unknown_function(const std::string& name, uint32_t at, PlanBuilder* builder) {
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

Expr typed_call(FunctionCall& call, const FunctionBinding& binding) {
  unwrap_lengths(call.name, &call.arguments, &call.builder);
  if (BoundCall bound = binding.bind ? binding.bind(call) : std::nullopt) return *std::move(bound);
  if (call.function == nullptr) return call_expr(call.name, types::kAny, std::move(call.arguments));
  for (Expr& number : call.arguments)
    if (call.function->result == rows::Type::kFloat && number.has_type(TypeKind::kFloat))
      number = recast(number, types::kDouble, call.builder);
  // The functions of earlier releases take their arguments as they are.
  const bool is_described = call.function->rule == &Rules::has_column_types && !call.function->about.types.empty();
  Expr result = is_described ? described_call(call) : call.with_type(declared_result(*call.function));
  if (binding.type) result.type = binding.type(call);
  return result;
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
  const rows::Function* const function = rows::find_function(name);
  if (function != nullptr) name = function->name;
  const bool has_types = builder->rules->has_column_types;
  if (function != nullptr && function->rule == &Rules::has_column_types && !has_types)
    fail_without_types(at, "`" + name + "`", builder);
  const FunctionBinding& binding = binding_of(name);
  FunctionCall call{name, function, std::move(arguments), at, *builder};
  const auto check = [&](Expr* value) {
    value->at = at;
    check_call(*value, builder);
  };
  if (BoundCall other = binding.rewrite ? binding.rewrite(call) : std::nullopt) return *std::move(other);
  if (BoundCall other = blob_call(name, call.arguments, at, builder)) return *std::move(other);
  BoundCall result = binding.compose && has_types && !builder->failed() ? binding.compose(call) : std::nullopt;
  if (!result) {
    if (function == nullptr && !is_special_call(name)) refuse_unknown_function(name, at, builder);
    if (!has_types) return released::bind_call(std::move(name), std::move(call.arguments), check);
    // With the wrong number of arguments, the call has no type. Any other mistake depends on what the types make of it.
    const bool is_callable = function != nullptr
                                 ? call.size() >= function->least_arguments && call.size() <= function->most_arguments
                                 : is_special_call(name) && call.size() > 0;
    result = is_callable && !builder->failed() ? typed_call(call, binding) : call.with_type(types::kAny);
  }
  check(&*result);
  return *std::move(result);
}

BoundCall bind_arithmetic(FunctionCall& call) {
  widen_reals(call.pointers(), call.builder);
  if (call[0].has_type(TypeKind::kNull) || call[1].has_type(TypeKind::kNull)) return call.with_type(types::kNull);
  if (!call[0].type.is_number() || !call[1].type.is_number()) return call.with_type(types::kAny);
  DataType type = arithmetic_type(call.name, call[0], call[1]);
  // The verbs truncate the quotient of two numbers without a fraction, whatever their types are.
  if (call.name == "//" && !type.is_integer()) call[0] = conversion_expr("conform", call[0], types::kDouble);
  return call.with_type(std::move(type));
}

BoundCall bind_comparison(FunctionCall& call, bool tests_equality) {
  widen_operands(call);
  collate_operands(call.name, tests_equality, &call.arguments, call.builder);
  return call.with_type(types::kBoolean);
}

BoundCall bind_extreme(FunctionCall& call) {
  const DataType type = unify(call.pointers(), &call.builder);
  widen_operands(call);
  if (!collate_operands(call.name, false, &call.arguments, call.builder)) return call.with_type(type);
  return call.builder.keys().uncollated(call.with_type(type));
}

BoundCall bind_nullif(FunctionCall& call) {
  widen_operands(call);
  const DataType type = call[0].type;
  if (!collate_operands(call.name, true, &call.arguments, call.builder)) return call.with_type(type);
  return type.is_nested() ? wrapped("uncollate", call.with_type(type))
                          : call.builder.keys().uncollated(call.with_type(type));
}

BoundCall bind_choice(FunctionCall& call, bool has_conditions) {
  std::vector<Expr*> results;
  for (size_t i = 0; i < call.size(); ++i)
    if (!has_conditions || i % 2 == 1 || i + 1 == call.size()) results.push_back(&call[i]);
  return call.with_type(unify(results, &call.builder));
}
}  // namespace rs::sql
