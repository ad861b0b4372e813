#include "sql/algebra/expr.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "rows/expr/bind.h"

namespace rs::sql {
namespace {
Expr junction_of(const char* function, std::vector<Expr> conditions, bool if_empty) {
  if (conditions.empty()) return boolean_expr(if_empty);
  return conditions.size() == 1 ? std::move(conditions[0]) : test_expr(function, std::move(conditions));
}

// In a job, a backslash before a line break would continue the line, so the text is split between them.
std::string text_literal(const std::string& content) {
  const std::string text = "'" + absl::StrReplaceAll(content, {{"'", "''"}, {"\\\n", "\\' || '\n"}}) + "'";
  return content.find("\\\n") == content.npos ? text : "(" + text + ")";
}

// Operators of one level are applied from left to right, so a chain of them needs no inner parentheses.
int chain_level(const Expr& value) {
  if (value.is_call("+") || value.is_call("-")) return 1;
  if (value.is_call("*") || value.is_call("/") || value.is_call("//") || value.is_call("%")) return 2;
  return value.is_call("||") ? 3 : 0;
}

std::string case_text(const std::vector<std::string>& parts) {
  RS_CHECK(parts.size() >= 2, "a case has a condition and a result");
  std::string text = "case";
  for (size_t i = 0; i + 1 < parts.size(); i += 2) absl::StrAppend(&text, " when ", parts[i], " then ", parts[i + 1]);
  return absl::StrCat(text, parts.size() % 2 == 1 ? " else " + parts.back() : "", " end");
}

std::string call_text(const Expr& call, std::vector<std::string> parts) {
  constexpr std::string_view kTests[] = {"=", "!=", "<", "<=", ">", ">=", "~", "like", "ilike", "in"};
  const std::string& name = call.text;
  if (name == "case") return case_text(parts);
  if (name == "not") return "(not " + parts.at(0) + ")";
  if (chain_level(call) > 0 && chain_level(call) == chain_level(call.arguments.at(0)))
    parts[0] = parts[0].substr(1, parts[0].size() - 2);
  if (chain_level(call) > 0 || name == "and" || name == "or") return "(" + absl::StrJoin(parts, " " + name + " ") + ")";
  if (std::ranges::count(kTests, std::string_view(name)) == 0) return name + "(" + absl::StrJoin(parts, ", ") + ")";
  RS_CHECK(parts.size() >= 2, "a test has two sides");
  // The verbs take a bare literal before a test for a misspelled column.
  const std::string left = call.arguments[0].is_literal() ? "(" + parts[0] + ")" : parts[0];
  if (name == "in") return "(" + left + " in (" + absl::StrJoin(parts.begin() + 1, parts.end(), ", ") + "))";
  return absl::StrCat("(", left, " ", name, " ", parts[1], parts.size() > 2 ? " escape " + parts[2] : "", ")");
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
Expr interval_expr(int64_t micros) { return literal_expr(types::kDuration, duration_text(micros)); }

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

std::string expr_text(const Expr& value, const ColumnSpeller& spell) {
  if (value.is_column()) return spell(value);
  if (value.is_literal()) {
    if (value.has_type(TypeKind::kText)) return text_literal(value.text);
    return value.text.starts_with('-') ? "(" + value.text + ")" : value.text;
  }
  std::vector<std::string> parts;
  parts.reserve(value.arguments.size());
  for (const Expr& argument : value.arguments) parts.push_back(expr_text(argument, spell));
  return call_text(value, std::move(parts));
}

std::string duration_text(int64_t micros) {
  constexpr std::pair<int64_t, const char*> kUnits[] = {{604'800'000'000, "w"}, {86'400'000'000, "d"},
                                                        {3'600'000'000, "h"},   {60'000'000, "m"},
                                                        {1'000'000, "s"},       {1'000, "ms"}};
  if (micros == 0) return "0s";
  for (const auto& [unit, suffix] : kUnits)
    if (micros % unit == 0) return absl::StrCat(micros / unit, suffix);
  return absl::StrCat(micros, "us");
}

std::optional<int64_t> constant_micros(const Expr& value) {
  if (!uses_only(value, {})) return std::nullopt;
  const std::string text = expr_text(value, nullptr);
  const StatusOr<rows::Syntax> tree = rows::parse_expression(text);
  if (!tree.ok()) return std::nullopt;
  const StatusOr<rows::BoundExpression> bound = rows::bind_expression(*tree, text, {});
  rows::Arena arena;
  const std::optional<rows::Value> constant = bound.ok() ? plain_constant(bound->expression, &arena) : std::nullopt;
  return constant && constant->type == rows::Type::kDuration ? std::optional(constant->integer) : std::nullopt;
}
}  // namespace rs::sql
