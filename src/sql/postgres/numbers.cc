// Arithmetic, and the types of its results.
#include <algorithm>
#include <limits>
#include <utility>

#include "sql/bind/result_types.h"
#include "sql/postgres/written_call.h"

namespace rs::sql::postgres {
namespace {
// A text literal beside a number has the type of that.
bool adapt_numbers(WrittenCall& call) {
  if (call.size() != 2) return false;
  for (const size_t place : {0, 1})
    if (const DataType& other = call[1 - place].type; is_text_literal(call[place]) && other.is_number())
      call.arguments[place] =
          call.cast(call[place], other.kind == TypeKind::kDecimal ? types::kNumeric : DataType{other.kind});
  return call[0].type.is_number() && call[1].type.is_number();
}

// Returns the result of floats in PostgreSQL's type. A real that meets any other type is widened by its value.
Expr float_result(WrittenCall& call, const std::string& sign) {
  const bool are_reals = call[0].has_type(TypeKind::kFloat) && call[1].has_type(TypeKind::kFloat);
  for (Expr& value : call.arguments)
    if (value.has_type(TypeKind::kFloat)) value = call.cast(value, types::kDouble);
  const Expr result = call.kernel(sign == "/" ? "float_quotient" : sign.c_str(), types::kDouble, call.arguments);
  return are_reals ? call.cast(result, {TypeKind::kFloat}) : result;
}

// The dialect of scripts gives a literal the type of the smallint beside it.
Meaning widened(const WrittenCall& call, Expr result) {
  const bool has_integer = call[0].has_type(TypeKind::kInt32) || call[1].has_type(TypeKind::kInt32);
  return has_integer && result.type.kind < TypeKind::kInt32 ? Meaning(with_type(std::move(result), types::kInteger))
                                                            : std::nullopt;
}
}  // namespace

Expr as_numeric(const WrittenCall& call, Expr real) {
  const int digits =
      real.has_type(TypeKind::kFloat) ? std::numeric_limits<float>::digits10 : std::numeric_limits<double>::digits10;
  return call.kernel("numeric_of_float", types::kNumeric, {std::move(real), integer_expr(digits)});
}

// If an operand has no type, its values decide whether the quotient is truncated.
Meaning quotient(WrittenCall& call) {
  if (!adapt_numbers(call)) {
    const auto may_be_whole = [](const Expr& value) {
      return value.type.is_integer() || !value.type.is_final() || value.has_type(TypeKind::kNull);
    };
    return std::ranges::all_of(call.arguments, may_be_whole) ? Meaning(call.in_scripts("//", call.arguments))
                                                             : std::nullopt;
  }
  if (is_postgres_integer(call[0].type) && is_postgres_integer(call[1].type)) {
    const Expr whole = call.in_scripts("//", call.arguments);
    return widened(call, whole).value_or(whole);
  }
  if (is_exact(call[0].type) && is_exact(call[1].type))
    return call.kernel("numeric_quotient", types::kNumeric, call.arguments);
  return float_result(call, "/");
}

Meaning arithmetic(WrittenCall& call) {
  for (const size_t place : {0, 1})
    if (call.size() == 2 && call.name != "*" && is_text_literal(call[place]) && call[1 - place].type.is_timestamp() &&
        (call.name == "+" || call[place].text.find_first_of("ehmsyk") != std::string::npos))
      return call.arguments[place] = call.cast(call[place], types::kInterval), call.in_scripts();
  if (!adapt_numbers(call)) return std::nullopt;
  if (call[0].has_type(TypeKind::kFloat) || call[1].has_type(TypeKind::kFloat)) return float_result(call, call.name);
  const bool has_smallint = call[0].type.kind < TypeKind::kInt32 || call[1].type.kind < TypeKind::kInt32;
  return has_smallint ? widened(call, call.in_scripts()) : std::nullopt;
}

// With one argument, these take an integer as a double. With a number of places, they take it as a numeric.
Meaning rounding(WrittenCall& call) {
  if (call.size() == 0 || !call[0].type.is_number()) return std::nullopt;
  const DataType& type = call[0].type;
  if (call.size() == 2 && is_exact(type) && (call.name == "round" || call.name == "trunc")) {
    const int64_t places = integer_of(call[1]).value_or(kDecimalTypeDigits);
    const DataType result = places < kDecimalTypeDigits
                                ? DataType::decimal(kDecimalTypeDigits, static_cast<int>(std::max<int64_t>(places, 0)))
                                : types::kNumeric;
    return call.kernel(call.name == "round" ? "round_to_places" : "cut_to_places", result, call.arguments);
  }
  if (call.size() != 1) return std::nullopt;
  if (is_exact(type) && !is_postgres_integer(type))
    return with_type(call.in_scripts(), DataType::decimal(kDecimalTypeDigits, 0));
  if (type.is_floating() && call.name == "round") return call.kernel("round_to_even", types::kDouble, call.arguments);
  return with_type(call.in_scripts(), {.kind = TypeKind::kDouble, .spelling = DataType::Spelling::kVarious});
}

// These are computed as doubles, so a result has at most 15 significant digits.
Meaning numeric_function(WrittenCall& call) {
  const auto is_numeric = [](const Expr& value) { return is_exact(value.type) && !is_postgres_integer(value.type); };
  const bool are_exact = std::ranges::all_of(call.arguments, is_exact, &Expr::type);
  if (call.name == "div") {
    if (call.size() != 2 || !are_exact) return call.refuse("`div` with these arguments", "write trunc(a / b)");
    const Expr multiple = call.in_scripts("-", {call[0], call.in_scripts("%", call.arguments)});
    return call.in_postgres("trunc", {call.kernel("numeric_quotient", types::kNumeric, {multiple, call[1]})});
  }
  const bool has_numeric = std::ranges::any_of(call.arguments, is_numeric) || (call.name == "log" && call.size() == 2);
  return are_exact && has_numeric ? Meaning(as_numeric(call, call.in_scripts())) : std::nullopt;
}

Meaning integer_result(WrittenCall& call) { return with_type(call.in_scripts(), types::kInteger); }
}  // namespace rs::sql::postgres
