#include "sql/bind/casts.h"

#include <algorithm>
#include <utility>

#include "base/rules.h"
#include "rows/value/distant_times.h"
#include "rows/value/interval.h"
#include "rows/value/times.h"
#include "sql/bind/blobs.h"
#include "sql/bind/clock_lengths.h"
#include "sql/bind/functions.h"
#include "sql/bind/result_types.h"
#include "sql/bind/time_functions.h"
#include "sql/released/untyped_functions.h"
#include "sql/syntax/blob_casts.h"

namespace rs::sql {
namespace {
// What a cast does with a value that does not fit.
enum class CastKind : uint8_t { kRefusing, kTrying, kConstraint };

// Returns the T of the function cast_T if that of the verbs does all that is needed, and otherwise nothing.
std::string cast_of_verbs(const Expr& value, const DataType& target) {
  using enum DataType::Kind;
  if (target.kind == kText || target.kind == kJson) return target.kind == kText ? "text" : "json";
  if (target.kind == kDouble || target.kind == kDecimal) return target.kind == kDouble ? "float" : "decimal";
  if (target.kind == kBoolean || target.kind == kDuration) return target.kind == kBoolean ? "boolean" : "duration";
  // A number must be checked, because it may be a date such as 20260302.
  const bool is_time = is_dated(value.type) || (value.is_literal() && rows::parse_time(value.text));
  if (!is_time || !is_dated(target) || target.kind >= kTimestampNanos) return "";
  return target.kind == kDate ? "date" : "time";
}

// A literal interval without months is an exact length, as the bounds of windows and joins need.
DataType target_for(const Expr& value, DataType target) {
  if (target.kind != TypeKind::kInterval || !value.is_literal()) return target;
  const std::optional<rows::CalendarInterval> parts = rows::parse_calendar_interval(value.text);
  if (!parts) return types::kDuration;
  // The parts of an interval have their own signs, whereas a duration has one for all.
  const std::optional<rows::Ticks> length = rows::parse_duration(value.text);
  const bool has_mixed_signs = length && length->micros < 0 && parts->days < 0 && parts->micros > 0;
  return parts->months == 0 && length && !has_mixed_signs ? types::kDuration : target;
}

Expr cast_expr(Expr value, const DataType& written, CastKind kind) {
  const DataType target = target_for(value, written);
  if (target.is_integer()) value = as_float_if_double(std::move(value));
  if (target.kind == TypeKind::kBoolean && value.type.is_inferred && value.type.is_number())
    value = conversion_expr("conform", std::move(value), types::kDouble);
  const std::string prefix = kind == CastKind::kTrying ? "try_cast_" : "cast_";
  const std::string family = cast_of_verbs(value, target);
  if (family.empty()) {
    const bool is_strict =
        kind == CastKind::kConstraint && (target.is_integer() || target.is_nested() || target.is_interval());
    return conversion_expr(is_strict ? "constrain" : (prefix + "to").c_str(), std::move(value), target);
  }
  std::vector<Expr> arguments = {std::move(value)};
  if (target.precision > 0)
    arguments.insert(arguments.end(), {integer_expr(target.precision), integer_expr(target.scale)});
  return call_expr(prefix + family, target, std::move(arguments));
}

// True if values of the first type must change to become those of the second.
bool changes_form(const DataType& from, const DataType& to) {
  if (from.kind == TypeKind::kNull || to.kind == TypeKind::kAny || from.kind == TypeKind::kAny) return false;
  if (to.kind == TypeKind::kStruct)
    return std::ranges::any_of(
        from.children, [&to](const DataType& member) { return changes_form(member, member_type(to, member.name)); });
  if (to.is_nested())
    return from.is_nested() && !std::ranges::equal(from.children, to.children, std::not_fn(changes_form));
  if (to.kind == TypeKind::kDecimal) return !to.is_numeric() && from.scale != to.scale;
  return to.is_floating() ? !from.is_floating() : to.is_timestamp() && from.kind == TypeKind::kDate;
}

// A text that spells a date or a time in ISO form takes the type of the values beside it.
void adapt_literals(const std::vector<Expr*>& values, const Rules& rules) {
  const auto dated = std::ranges::find_if(values, [](const Expr* value) { return is_dated(value->type); });
  if (dated == values.end()) return;
  const DataType type = (*dated)->type;
  for (Expr* value : values) {
    if (!value->is_literal() || !value->has_type(TypeKind::kText)) continue;
    const bool is_distant = rules.has_infinite_times && rows::as_distant_time(rows::Value::of_text(value->text));
    if (!is_distant && !rows::parse_time(value->text)) continue;
    const bool is_day = is_distant ? value->text.find(':') == std::string::npos
                                   : value->text.size() == std::string_view("2026-03-01").size();
    if (type.is_timestamp() || is_day) *value = cast_expr(*value, {type.kind}, CastKind::kRefusing);
  }
}

bool needs_recast(const DataType& from, const DataType& to, const Rules& rules) {
  if (from.kind == TypeKind::kNull || to.kind == TypeKind::kAny) return false;
  if (from.kind == TypeKind::kStruct && to.is_nested())
    return std::ranges::any_of(from.children, [&](const DataType& member) {
      return needs_recast(member, member_type(to, member.name), rules);
    });
  if (from.is_nested() && from.kind == to.kind)
    return !std::ranges::equal(from.children, to.children,
                               [&](const DataType& a, const DataType& b) { return !needs_recast(a, b, rules); });
  if (from.kind == TypeKind::kFloat && to.kind == TypeKind::kDouble) return rules.keeps_exact_floats;
  return rules.has_binary_blobs && (from.kind == TypeKind::kBlob) != (to.kind == TypeKind::kBlob);
}

bool contains_double(const DataType& type) {
  return type.kind == TypeKind::kDouble || std::ranges::any_of(type.children, contains_double);
}

// Returns the first type with a DOUBLE for each REAL that meets one. A single value meets the elements of a list.
DataType widened_beside(DataType type, const DataType& other) {
  const DataType element = other.kind == TypeKind::kList ? element_type(other) : other;
  if (type.kind == TypeKind::kFloat && element.kind == TypeKind::kDouble) return types::kDouble.named(type.name);
  for (DataType& part : type.children)
    part = widened_beside(part, type.kind == TypeKind::kList ? element : member_type(element, part.name));
  return type;
}

// A text format has its blobs in Base64, which may lack the padding.
Expr cast_to_blob(const Syntax& cast, Expr value, CastKind kind, const PlanBuilder& builder) {
  if (value.has_type(TypeKind::kBlob)) return value;
  if (value.has_type(TypeKind::kNull)) return cast_expr(std::move(value), types::kBlob, kind);
  if (is_raw_text(value)) return call_expr("text_blob", types::kBlob, {std::move(value)});
  if (cast.text == kBase64Cast || (kind == CastKind::kConstraint && !value.type.is_final()))
    return call_expr("text_blob", types::kBlob, {call_expr("from_base64", types::kText, {std::move(value)})});
  if (cast.text.ends_with(kByteaCast) && !value.has_type(TypeKind::kUuid))
    return bytea_of_text(value, kind == CastKind::kTrying);
  return recast(std::move(value), types::kBlob, builder, kind == CastKind::kTrying);
}

// True if the value is a text that may have a zone. Its date is then the one that it names, and not that in UTC.
bool names_its_day(const Expr& value, bool is_declaration) {
  if (value.is_literal()) return rows::parse_time(value.text).value_or(rows::Ticks()).offset_minutes != 0;
  return value.has_type(TypeKind::kText) ||
         (is_declaration && !value.type.is_final() && !value.has_type(TypeKind::kDate));
}

Expr cast_by_rules(const Syntax& cast, Expr value, CastKind kind, const PlanBuilder& builder) {
  const DataType& target = *cast.target;
  const bool is_declaration = kind == CastKind::kConstraint;
  if (target.kind == TypeKind::kBlob && builder.rules->has_binary_blobs)
    return cast_to_blob(cast, std::move(value), kind, builder);
  if (target.kind == TypeKind::kDate && builder.rules->has_exact_time_parts && names_its_day(value, is_declaration))
    return call_expr(kind == CastKind::kTrying ? "try_cast_to" : "cast_to", target,
                     {std::move(value), text_expr("date"), text_expr("local")});
  if (value.type.is_final() || !is_declaration)
    value = recast(std::move(value), target, builder, kind == CastKind::kTrying);
  return cast_expr(std::move(value), target, kind);
}
}  // namespace

Expr recast(Expr value, const DataType& target, const PlanBuilder& builder, bool is_trying) {
  if (!needs_recast(value.type, target, *builder.rules)) return value;
  const Expr from = text_expr(data_type_text(value.type));
  return call_expr(is_trying ? "try_recast" : "recast", target,
                   {std::move(value), from, text_expr(data_type_text(target))});
}

void widen_reals(const std::vector<Expr*>& values, const PlanBuilder& builder) {
  const auto found = std::ranges::find_if(values, [](const Expr* value) { return contains_double(value->type); });
  if (found == values.end()) return;
  const DataType other = (*found)->type;
  for (Expr* value : values) *value = recast(*value, widened_beside(value->type, other), builder);
}

Expr as_float_if_double(Expr value) {
  if (!value.type.is_floating() || value.type.spelling == DataType::Spelling::kCanonical) return value;
  const bool is_inferred = value.type.is_inferred;
  value = conversion_expr("conform", std::move(value), types::kDouble);
  value.type.is_inferred = is_inferred;
  return value;
}

Expr bind_cast(const Syntax& cast, std::vector<Expr> arguments, bool is_declaration, PlanBuilder* builder) {
  const DataType& target = *cast.target;
  if (builder->failed()) return {};
  if (!builder->rules->has_column_types) {
    if (cast.text.ends_with("_to")) fail_without_types(cast.at, "the type " + sql_type_name(target), builder);
    return bind_function(cast.text, std::move(arguments), cast.at, builder);
  }
  if (target.is_interval()) unwrap_lengths("cast_duration", &arguments, builder);
  Expr value = std::move(arguments.at(0));
  const CastKind kind = is_declaration                  ? CastKind::kConstraint
                        : cast.text.starts_with("try_") ? CastKind::kTrying
                                                        : CastKind::kRefusing;
  if (target.kind == TypeKind::kText)
    value = is_declaration ? wrapped("untrimmed", std::move(value)) : builder->keys().missing_as_null(std::move(value));
  const Expr source = value;
  if (!target.has_zone() && (is_dated(target) || target.is_time_of_day()) && !is_declaration) {
    const bool may_be_clock = target.is_time_of_day() && value.has_type(TypeKind::kAny);
    if (!builder->time_zone.empty() && is_instant(value.type) && !value.type.is_timestamp() && !may_be_clock)
      value = as_instant(value, cast_expr(value, types::kTimestampUtc, kind), *builder);
    value = in_local_time(std::move(value), false, *builder);
  }
  Expr result = cast_by_rules(cast, std::move(value), kind, *builder);
  if (target.is_timestamp() && target.has_zone()) result = from_local_time(source, std::move(result), *builder);
  result.at = cast.at;
  check_call(result, builder);
  return result;
}

Expr cast_to_type(Expr value, const DataType& target, uint32_t at, PlanBuilder* builder) {
  const Syntax cast{.text = "cast_to", .at = at, .target = std::make_shared<const DataType>(target)};
  return bind_cast(cast, {std::move(value)}, false, builder);
}

DataType unify(const std::vector<Expr*>& values, PlanBuilder* builder) {
  if (!builder->rules->has_column_types) return released::unify(values);
  adapt_literals(values, *builder->rules);
  adapt_to_blobs(values, *builder);
  widen_reals(values, *builder);
  std::vector<Expr> copies;
  for (const Expr* value : values)
    copies.push_back(value->is_literal() || integer_of(*value) ? *value : column_expr(0, value->type));
  const DataType type = common_type(copies);
  DataType widest_form = stored_type(type);  // Arithmetic may have left the range of its type.
  if (widest_form.precision > 0) widest_form.precision = kDecimalTypeDigits;
  for (Expr* value : values) {
    const Expr source = *value;
    if (changes_form(value->type, type) && !(type.is_inferred && type.is_number())) {
      const bool is_cast = type.is_final() && !type.is_nested();
      *value = is_cast ? cast_expr(source, widest_form, CastKind::kRefusing) : conversion_expr("conform", source, type);
    }
    if (type.is_nested() && needs_recast(source.type, type, *builder->rules))
      *value = conversion_expr("conform", recast(source, type, *builder), type);
    if (type.is_timestamp() && type.has_zone()) *value = from_local_time(source, std::move(*value), *builder);
  }
  return type;
}
}  // namespace rs::sql
