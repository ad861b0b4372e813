// Casts, and the literals that take the type of the values beside them.
#include "sql/bind/casts.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "rows/formats/postgres_text.h"
#include "rows/value/convert.h"
#include "sql/bind/calendar_days.h"
#include "sql/postgres/written_call.h"

namespace rs::sql::postgres {
namespace {
// The text of any other type is the same in both dialects.
bool has_other_text(const DataType& type) {
  return is_dated(type) || type.is_interval() || type.is_floating() || type.kind == TypeKind::kDecimal ||
         type.kind == TypeKind::kBlob || type.kind == TypeKind::kJson || type.kind == TypeKind::kList ||
         type.kind == TypeKind::kTime;
}

Meaning named_time(const WrittenCall& call, const DataType& target) {
  const std::string word = absl::AsciiStrToLower(call[0].text);
  if (word == "now") return call.cast(call.in_scripts("now", {}), target);
  if (word != "today" && word != "tomorrow" && word != "yesterday") return std::nullopt;
  const int64_t days = word == "today" ? 0 : word == "tomorrow" ? 1 : -1;
  return call.cast(call.in_scripts("+", {call.in_scripts("today", {}), integer_expr(days)}), target);
}

Meaning time_of_text(const WrittenCall& call, const DataType& target) {
  const Expr& text = call[0];
  if (Meaning named = text.is_literal() && is_dated(target) ? named_time(call, target) : std::nullopt) return named;
  const Expr readable = text.is_literal()
                            ? text_expr(rows::readable_time_text(text.text, !target.has_zone()))
                            : call.kernel("readable_time_text", types::kText, {text, boolean_expr(!target.has_zone())});
  return readable == text ? std::nullopt : Meaning(cast_to_type(readable, target, call.at, &call.builder));
}

// A cast of a list would ignore the session's zone, and the forms in which PostgreSQL writes bytes and JSON.
Expr list_of_text(const WrittenCall& call, const DataType& target) {
  const std::optional<rows::ArrayElements> texts =
      call[0].is_literal() ? rows::read_postgres_array(call[0].text) : std::nullopt;
  const DataType& element = target.children.at(0);
  if (!texts || texts->empty() || element.is_number() || element.kind == TypeKind::kText)
    return cast_to_type(call.kernel("list_of_array_text", types::kText, {call[0]}), target, call.at, &call.builder);
  std::vector<Expr> elements;
  for (const std::optional<std::string>& text : *texts)
    elements.push_back(call.cast(text ? text_expr(*text) : Expr(), element));
  return call.in_scripts("list_value", std::move(elements));
}

Meaning value_of_text(const WrittenCall& call, const DataType& target) {
  if (is_dated(target) || target.kind == TypeKind::kTime) return time_of_text(call, target);
  if (target.kind == TypeKind::kList) return list_of_text(call, target);
  if (target.kind == TypeKind::kInterval && !call[0].is_literal()) return conversion_expr("constrain", call[0], target);
  if (target.kind == TypeKind::kBoolean && call[0].is_literal()) {
    const std::string word = absl::AsciiStrToLower(call[0].text);
    if (word == "on" || word == "off") return boolean_expr(word == "on");
  }
  const std::optional<rows::Value> number = call[0].is_literal() && target.is_numeric()
                                                ? rows::postgres_number(rows::Value::of_text(call[0].text))
                                                : std::nullopt;
  if (number && number->type == rows::Type::kFloat && !std::isfinite(number->real))
    return with_type(call.cast(call[0], types::kDouble), target);
  return target.kind == TypeKind::kJson ? Meaning(call.kernel("json_of_text", target, {call[0]})) : std::nullopt;
}
}  // namespace

Expr typed_text_call(const WrittenCall& call, const char* function, DataType result, Expr value) {
  const DataType& element = value.has_type(TypeKind::kList) ? value.type.children.at(0) : value.type;
  std::string type = data_type_text(value.type);
  if (is_jsonb(element)) type = &element == &value.type ? "jsonb" : "list(jsonb)";
  return call.kernel(function, std::move(result),
                     {text_expr(call.builder.time_zone), std::move(value), text_expr(type)});
}

Expr text_of(const WrittenCall& call, Expr value) {
  if (!has_other_text(value.type) && !value.has_type(TypeKind::kBoolean)) return value;
  return typed_text_call(call, "postgres_text", types::kText, with_calendar_days(std::move(value), &call.builder));
}

// try_cast is no part of PostgreSQL's dialect.
Meaning converted(const WrittenCall& call, const DataType& target, bool is_trying) {
  const Expr& value = call[0];
  if (is_trying) return std::nullopt;
  if (target.kind == TypeKind::kText && is_padded_text(value.type))
    return call.kernel("rtrim", types::kText, {value, text_expr(" ")});
  if (target.kind == TypeKind::kText) return has_other_text(value.type) ? Meaning(text_of(call, value)) : std::nullopt;
  if (value.has_type(TypeKind::kText)) return value_of_text(call, target);
  if (value.has_type(TypeKind::kJson) && target.kind == TypeKind::kJson)
    return is_jsonb(value.type) == is_jsonb(target) ? value : call.kernel("jsonb_normal_form", target, {value});
  if (value.type.is_floating() && target.kind == TypeKind::kDecimal)
    return target.is_numeric() ? as_numeric(call, value)
                               : cast_to_type(as_numeric(call, value), target, call.at, &call.builder);
  return std::nullopt;
}

bool adapt_literals(const WrittenCall& call, const std::vector<Expr*>& values) {
  const auto reads_text = [](const Expr* value) {
    const DataType& type = value->type;
    return is_dated(type) || type.is_interval() || type.kind == TypeKind::kTime || type.kind == TypeKind::kList ||
           type.kind == TypeKind::kJson || (type.kind == TypeKind::kBoolean && type.is_final());
  };
  const auto typed = std::ranges::find_if(values, reads_text);
  if (typed == values.end()) return false;
  DataType type = stored_type((*typed)->type).named("");
  type.is_inferred = false;
  if (type.is_interval()) type = types::kInterval;
  bool has_changed = false;
  for (Expr* value : values) {
    // A sampled column may have words such as NA, and only jsonb can be compared in PostgreSQL.
    if (!is_text_literal(*value) ||
        (type.kind == TypeKind::kJson ? !is_jsonb(type) : rows::is_missing_text(value->text)))
      continue;
    *value = call.cast(*value, type);
    has_changed = true;
  }
  return has_changed;
}
}  // namespace rs::sql::postgres
