#include "sql/released/prefixed_keys.h"

#include <utility>

namespace rs::sql::released {
namespace {
Expr prefixed(Expr value) {
  if (value.is_literal() && value.has_type(TypeKind::kText)) return text_expr("_" + value.text);
  return call_expr("||", types::kText, {text_expr("_"), std::move(value)});
}
}  // namespace

Expr with_prefix(Expr value) { return value.has_type(TypeKind::kText) ? prefixed(std::move(value)) : std::move(value); }

Expr without_prefix(Expr value) {
  if (!value.has_type(TypeKind::kText)) return value;
  return call_expr("substring", types::kText, {std::move(value), integer_expr(2)});
}

Expr group_key(Expr value) {
  const bool has_spellings = value.has_type(TypeKind::kAny) || value.type.is_numeric();
  if (!has_spellings || value.is_literal() || value.is_call("canonical")) return value;
  return wrapped("canonical", std::move(value));
}

Expr match_key(Expr value) {
  const bool is_word = value.is_call("||") && value.arguments[0] == text_expr("_");
  if (is_word || value.is_literal() || value.type.is_integer()) return value;
  return wrapped("canonical_key", std::move(value));
}

Expr identity_key(Expr value) {
  return call_expr("coalesce", types::kText, {prefixed(std::move(value)), text_expr("none")});
}

// The length before each value keeps ('ab', 'c') apart from ('a', 'bc').
Expr row_key(std::vector<Expr> values) {
  std::vector<Expr> parts = {text_expr("_")};
  for (Expr& value : values) {
    const Expr key = identity_key(group_key(std::move(value)));
    parts.insert(parts.end(), {call_expr("strlen", types::kBigint, {key}), key});
  }
  return call_expr("concat", types::kText, std::move(parts));
}
}  // namespace rs::sql::released
