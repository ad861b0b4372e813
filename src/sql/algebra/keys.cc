#include "sql/algebra/keys.h"

#include <utility>

namespace rs::sql {
namespace {
Expr prefixed(Expr value) {
  if (value.is_literal() && value.type == Type::kText) return literal_expr(Type::kText, "_" + value.text);
  return call_expr("||", Type::kText, {literal_expr(Type::kText, "_"), std::move(value)});
}

Expr wrapped(const char* function, Expr value) {
  const Type type = value.type;
  return call_expr(function, type, {std::move(value)});
}
}  // namespace

Expr by_bytes(Expr value) { return value.type == Type::kText ? prefixed(std::move(value)) : std::move(value); }

Expr from_bytes(Expr value) {
  if (value.type != Type::kText) return value;
  return call_expr("substring", Type::kText, {std::move(value), integer_expr(2)});
}

Expr key_or_null(Expr value) {
  if (value.type != Type::kAny) return value;
  return call_expr("cast_text", Type::kText, {std::move(value)});
}

Expr group_key(Expr value) {
  const bool has_spellings = value.type == Type::kAny || value.type == Type::kDecimal;
  if (!has_spellings || value.is_literal() || value.is_call("canonical")) return value;
  return wrapped("canonical", std::move(value));
}

Expr match_key(Expr value) {
  const bool is_word = value.is_call("||") && value.arguments[0] == literal_expr(Type::kText, "_");
  if (is_word || value.is_literal() || value.type == Type::kInteger) return value;
  return wrapped("canonical_key", std::move(value));
}

Expr identity_key(Expr value) {
  return call_expr("coalesce", Type::kText, {prefixed(std::move(value)), literal_expr(Type::kText, "none")});
}

// The length before each value keeps ('ab', 'c') apart from ('a', 'bc').
Expr row_key(std::vector<Expr> values) {
  std::vector<Expr> parts = {literal_expr(Type::kText, "_")};
  for (Expr& value : values) {
    const Expr key = identity_key(group_key(std::move(value)));
    parts.insert(parts.end(), {call_expr("strlen", Type::kInteger, {key}), key});
  }
  return call_expr("concat", Type::kText, std::move(parts));
}
}  // namespace rs::sql
