#include "sql/optimize/conditions.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"

namespace rs::sql {
namespace {
bool is_null_with(const Expr& value, const ColumnSet& columns) {
  if (value.is_column()) return columns.contains(value.column);
  constexpr std::string_view kStrict[] = {"=", "!=", "<", "<=", ">",  ">=", "like", "ilike",
                                          "+", "-",  "*", "/",  "//", "%",  "||",   "not"};
  const auto is_null = [&](const Expr& argument) { return is_null_with(argument, columns); };
  if (value.is_call("in")) return is_null(value.arguments[0]);
  return std::ranges::count(kStrict, std::string_view(value.text)) > 0 && std::ranges::any_of(value.arguments, is_null);
}

void factor(const Expr& disjunction, std::vector<Expr>* conjuncts) {
  RS_CHECK(disjunction.arguments.size() >= 2, "an OR has several terms");
  std::vector<std::vector<Expr>> terms;
  for (const Expr& term : disjunction.arguments) terms.push_back(conjuncts_of(term));
  for (const Expr& candidate : std::vector<Expr>(terms[0])) {
    const auto has = [&](const std::vector<Expr>& term) { return std::ranges::count(term, candidate) > 0; };
    if (!std::ranges::all_of(terms, has)) continue;
    conjuncts->push_back(candidate);
    for (std::vector<Expr>& term : terms) std::erase(term, candidate);
  }
  std::vector<Expr> rest;
  for (std::vector<Expr>& term : terms) {
    if (term.empty()) return;
    rest.push_back(all_of(std::move(term)));
  }
  conjuncts->push_back(any_of(std::move(rest)));
}

// True if it only compares columns of final types with constants.
bool is_plain_comparison(const Expr& condition) {
  constexpr std::string_view kSigns[] = {"=", "<", "<=", ">", ">=", "in"};
  if (condition.is_call("or") || condition.is_call("and"))
    return std::ranges::all_of(condition.arguments, is_plain_comparison);
  if (condition.kind != Expr::Kind::kCall || std::ranges::count(kSigns, std::string_view(condition.text)) == 0)
    return false;
  const Expr& first = condition.arguments[0];
  const Expr& tested = first.is_call("collate") ? first.arguments[0] : first;
  return tested.is_column() && tested.type.is_final() &&
         std::all_of(condition.arguments.begin() + 1, condition.arguments.end(),
                     [](const Expr& other) { return uses_only(other, {}) && !uses_now(other); });
}
}  // namespace

std::vector<Expr> shared_conditions(const std::vector<std::vector<Expr>>& lists) {
  std::vector<Expr> shared;
  for (const ColumnId id : columns_of(all_of(lists.at(0)))) {
    std::set<Expr> terms;
    for (std::vector<Expr> list : lists) {
      std::erase_if(list,
                    [id](const Expr& each) { return columns_of(each) != ColumnSet{id} || !is_plain_comparison(each); });
      if (list.empty()) terms.clear();
      if (list.empty()) break;
      terms.insert(all_of(std::move(list)));
    }
    if (!terms.empty()) shared.push_back(any_of({terms.begin(), terms.end()}));
  }
  return shared;
}

std::vector<Expr> carried_conditions(const std::vector<Expr>& known, const std::vector<Expr>& equalities) {
  const auto is_exact = [](const Expr& value) {
    return value.is_column() && value.type.is_final() && value.type.is_integer();
  };
  std::vector<Expr> carried;
  for (const Expr& equality : equalities) {
    if (!equality.is_call("=") || !std::ranges::all_of(equality.arguments, is_exact)) continue;
    for (size_t side = 0; side < 2; ++side) {
      const ColumnId from = equality.arguments[side].column;
      for (const Expr& condition : known) {
        if (!is_plain_comparison(condition) || columns_of(condition) != ColumnSet{from}) continue;
        Expr other = substituted(condition, {{from, equality.arguments[1 - side]}});
        if (std::ranges::count(known, other) + std::ranges::count(carried, other) == 0)
          carried.push_back(std::move(other));
      }
    }
  }
  return carried;
}

std::vector<Expr> factored_conjuncts(const Expr& condition) {
  std::vector<Expr> conjuncts;
  for (Expr& conjunct : conjuncts_of(condition)) {
    if (conjunct.is_call("or"))
      factor(conjunct, &conjuncts);
    else
      conjuncts.push_back(std::move(conjunct));
  }
  return conjuncts;
}

std::optional<Expr> implied_condition(const Expr& condition, const ColumnSet& columns) {
  if (!condition.is_call("or")) return std::nullopt;
  std::vector<Expr> terms;
  for (const Expr& term : condition.arguments) {
    std::vector<Expr> own = conjuncts_of(term);
    std::erase_if(own, [&](const Expr& each) { return !uses_any(each, columns) || !uses_only(each, columns); });
    if (own.empty()) return std::nullopt;
    terms.push_back(all_of(std::move(own)));
  }
  return any_of(std::move(terms));
}

bool never_fails(const Expr& condition) {
  constexpr std::string_view kSigns[] = {"=", "!=", "in", "is_null", "<", "<=", ">", ">="};
  if (condition.is_call("or") || condition.is_call("and") || condition.is_call("not"))
    return std::ranges::all_of(condition.arguments, never_fails);
  if (condition.kind != Expr::Kind::kCall || std::ranges::count(kSigns, std::string_view(condition.text)) == 0)
    return false;
  return std::ranges::all_of(condition.arguments, [&condition](const Expr& argument) {
    const Expr& value = argument.is_call("collate") ? argument.arguments[0] : argument;
    return uses_only(value, {}) || (value.is_column() && (value.type.is_final() || condition.is_call("=")));
  });
}

bool rejects_nulls(const Expr& condition, const ColumnSet& columns) {
  const bool tests_presence = condition.is_call("not") && condition.arguments[0].is_call("is_null");
  return is_null_with(tests_presence ? condition.arguments[0].arguments[0] : condition, columns);
}

ColumnSet null_outputs(const Relation& relation) {
  ColumnSet columns;
  for (const Output& output : relation.outputs)
    if (relation.kind == Relation::Kind::kProject && output.value.has_type(TypeKind::kNull)) columns.insert(output.id);
  return columns;
}
}  // namespace rs::sql
