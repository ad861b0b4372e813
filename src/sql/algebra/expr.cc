#include "sql/algebra/expr.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "rows/expr/bind.h"
#include "rows/expr/caret.h"
#include "rows/expr/printer.h"

namespace rs::sql {
namespace {
Expr junction_of(const char* function, std::vector<Expr> conditions, bool if_empty) {
  if (conditions.empty()) return boolean_expr(if_empty);
  return conditions.size() == 1 ? std::move(conditions[0]) : test_expr(function, std::move(conditions));
}

// The type of a literal may be that of its context, as for null, so its spelling decides.
rows::Type form_of_literal(const Expr& literal) {
  if (literal.has_type(TypeKind::kText)) return rows::Type::kText;
  if (literal.text == "null") return rows::Type::kNull;
  if (literal.text == "true" || literal.text == "false") return rows::Type::kBoolean;
  const bool has_unit = literal.text.find_first_of("smhdw") != std::string::npos;
  return has_unit ? rows::Type::kDuration : rows::Type::kDecimal;
}
}  // namespace

std::strong_ordering Expr::operator<=>(const Expr& other) const {
  if (kind != other.kind) return kind <=> other.kind;
  if (is_column()) return column <=> other.column;
  return std::tie(text, type, arguments) <=> std::tie(other.text, other.type, other.arguments);
}

Expr column_expr(ColumnId column, DataType type) {
  return {.kind = Expr::Kind::kColumn, .type = std::move(type), .text = "", .column = column};
}
Expr literal_expr(DataType type, std::string text) { return {.type = std::move(type), .text = std::move(text)}; }
Expr text_expr(std::string content) { return literal_expr(types::kText, std::move(content)); }
Expr integer_expr(int64_t value) {
  return literal_expr(value == static_cast<int32_t>(value) ? types::kInteger : types::kBigint, std::to_string(value));
}
Expr boolean_expr(bool value) { return literal_expr(types::kBoolean, value ? "true" : "false"); }
Expr interval_expr(int64_t micros) { return literal_expr(types::kDuration, rows::duration_literal(micros)); }

Expr call_expr(std::string function, DataType type, std::vector<Expr> arguments) {
  const uint32_t at = arguments.empty() ? 0 : arguments[0].at;
  return {Expr::Kind::kCall, std::move(type), std::move(function), 0, std::move(arguments), at};
}
Expr test_expr(std::string function, std::vector<Expr> arguments) {
  return call_expr(std::move(function), types::kBoolean, std::move(arguments));
}
Expr wrapped(const char* function, Expr value) {
  DataType type = value.type;
  return call_expr(function, std::move(type), {std::move(value)});
}
Expr conversion_expr(const char* function, Expr value, const DataType& type) {
  return call_expr(function, type, {std::move(value), text_expr(data_type_text(type))});
}
Expr is_not_null(Expr value) { return test_expr("not", {test_expr("is_null", {std::move(value)})}); }
Expr only_if(Expr condition, Expr value) {
  const DataType type = value.type;
  return call_expr("case", type, {std::move(condition), std::move(value)});
}
Expr numbers_below(int64_t count) {
  std::string array = "[";
  for (int64_t number = 0; number < count; ++number) absl::StrAppend(&array, number > 0 ? "," : "", number);
  return call_expr("cast_json", types::kAny, {text_expr(array + "]")});
}
Expr all_of(std::vector<Expr> conditions) { return junction_of("and", std::move(conditions), true); }
Expr any_of(std::vector<Expr> conditions) { return junction_of("or", std::move(conditions), false); }

std::vector<Expr> conjuncts_of(const Expr& condition) {
  if (condition == boolean_expr(true)) return {};
  if (!condition.is_call("and")) return {condition};
  std::vector<Expr> all;
  for (const Expr& argument : condition.arguments)
    for (Expr& conjunct : conjuncts_of(argument)) all.push_back(std::move(conjunct));
  return all;
}

void add_columns(const Expr& value, ColumnSet* columns) {
  if (value.is_column()) columns->insert(value.column);
  for (const Expr& argument : value.arguments) add_columns(argument, columns);
}

ColumnSet columns_of(const Expr& value) {
  ColumnSet columns;
  add_columns(value, &columns);
  return columns;
}

bool uses_any(const Expr& value, const ColumnSet& columns) {
  if (value.is_column()) return columns.contains(value.column);
  return std::ranges::any_of(value.arguments, [&](const Expr& argument) { return uses_any(argument, columns); });
}

bool uses_only(const Expr& value, const ColumnSet& columns) {
  if (value.is_column()) return columns.contains(value.column);
  return std::ranges::all_of(value.arguments, [&](const Expr& argument) { return uses_only(argument, columns); });
}

bool uses_now(const Expr& value) { return value.is_call("now") || std::ranges::any_of(value.arguments, uses_now); }

size_t size_of(const Expr& value) {
  size_t size = 1;
  for (const Expr& argument : value.arguments) size += size_of(argument);
  return size;
}

Expr substituted(Expr value, const Substitution& substitution) {
  if (const auto found = substitution.find(value.column); value.is_column() && found != substitution.end())
    return found->second;
  for (Expr& argument : value.arguments) argument = substituted(std::move(argument), substitution);
  return value;
}

rows::Syntax syntax_of(const Expr& value, const ColumnReader& read) {
  if (value.is_column()) return read(value);
  if (value.is_literal()) return {.text = value.text, .type = form_of_literal(value)};
  std::vector<rows::Syntax> arguments;
  arguments.reserve(value.arguments.size());
  for (const Expr& argument : value.arguments) arguments.push_back(syntax_of(argument, read));
  return rows::call_syntax(value.text, std::move(arguments));
}

std::string expr_text(const Expr& value, const ColumnReader& read) {
  rows::Syntax tree = syntax_of(value, read);
  std::string text;
  rows::print_expression(&tree, &text);
  return text;
}

Status too_deep_error(uint32_t at) {
  return rows::expression_error(at,
                                absl::StrCat("the expression is more than ", rows::kMaxExpressionDepth, " levels deep"),
                                "compute a part of it in a WITH query");
}

StatusOr<rows::BoundExpression> bind_alone(const Expr& value) {
  rows::Syntax tree = syntax_of(value, [](const Expr&) { return rows::column_syntax({"x"}); });
  std::string text;  // Messages quote it.
  rows::print_expression(&tree, &text);
  if (tree.height > rows::kMaxExpressionDepth) return too_deep_error(0);
  return rows::bind_expression(tree, text, {.column = [](const rows::Syntax&) { return rows::BoundColumn(); }});
}

std::optional<int64_t> constant_micros(const Expr& value) {
  if (!uses_only(value, {})) return std::nullopt;
  const StatusOr<rows::BoundExpression> bound = bind_alone(value);
  rows::Arena arena;
  const std::optional<rows::Value> constant = bound.ok() ? plain_constant(bound->expression, &arena) : std::nullopt;
  return constant && constant->type == rows::Type::kDuration ? std::optional(constant->integer) : std::nullopt;
}
}  // namespace rs::sql
