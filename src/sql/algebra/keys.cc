#include "sql/algebra/keys.h"

#include <algorithm>
#include <utility>

#include "base/rules.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"
#include "sql/released/prefixed_keys.h"

namespace rs::sql {
namespace {
Expr with_collation(Expr value, const char* name) {
  DataType type = value.type;
  return call_expr("collate", std::move(type), {std::move(value), text_expr(name)});
}

bool has_floats(const DataType& type) { return type.is_floating() || std::ranges::any_of(type.children, has_floats); }

// A sampled type counts too, because it is the common type of a sampled column and an infinite constant.
bool may_be_distant(const DataType& type) { return type.is_timestamp() || type.kind == TypeKind::kDate; }

// A sampled struct lacks its null members.
bool differs_from_its_json(const DataType& type) {
  return type.kind == TypeKind::kBlob || may_be_distant(type) || (type.kind == TypeKind::kStruct && type.is_inferred) ||
         std::ranges::any_of(type.children, differs_from_its_json);
}

Expr in_form(const char* function, Expr value) {
  const DataType type = value.type;
  return conversion_expr(function, std::move(value), type);
}

Expr conformed(Expr value, const DataType& form, const Rules& rules) {
  DataType type = value.type;
  type.spelling = DataType::Spelling::kCanonical;
  value = conversion_expr("conform", std::move(value), form);
  if (rules.keeps_exact_floats && has_floats(form)) value.arguments.push_back(text_expr("key"));
  value.type = std::move(type);
  return value;
}
}  // namespace

bool has_collation(const DataType& type) {
  return type.kind == TypeKind::kText || type.kind == TypeKind::kUuid || type.kind == TypeKind::kBlob ||
         type.is_nested();
}

bool equals_only_itself(const Expr& value) {
  return value.is_literal() && value.text.find('/') == std::string::npos &&
         !rows::may_equal_other_text(rows::read_value(rows::Value::of_text(value.text))) &&
         !rows::is_missing_text(value.text);
}

Keys::Keys(const Rules& rules, bool has_cells)
    : rules_(rules), has_types_(rules.has_column_types), has_cells_(has_cells) {}

bool Keys::has_order_form(const DataType& type) const {
  return rules_.orders_nested_nulls_last && type.is_nested() && differs_from_its_json(type);
}

Expr Keys::collated(Expr value) const {
  if (!has_order_form(value.type) || value.is_call("collate")) return comparable(std::move(value));
  return with_collation(in_form("order_form", group_key(std::move(value))), "bytes");
}

Expr Keys::element(Expr value) const {
  return rules_.has_infinite_times && may_be_distant(value.type) ? wrapped("distant_time", std::move(value))
                                                                 : std::move(value);
}

Expr Keys::comparable(Expr value) const {
  if (!has_types_) return released::with_prefix(std::move(value));
  if (!has_collation(value.type) || value.is_call("collate")) return value;
  if (value.type.is_nested()) return with_collation(group_key(std::move(value)), "bytes");
  const bool has_versions = value.type.collation == DataType::Collation::kVersions;
  const char* const name = value.has_type(TypeKind::kBlob) ? "base64" : has_versions ? "versions" : "bytes";
  return with_collation(std::move(value), name);
}

Expr Keys::uncollated(Expr value) const {
  if (!has_types_) return released::without_prefix(std::move(value));
  if (!has_collation(value.type)) return value;
  if (has_order_form(value.type)) value = in_form("usual_form", std::move(value));
  return wrapped("uncollate", std::move(value));
}

Expr Keys::key_or_null(Expr value) const {
  if (!value.has_type(TypeKind::kAny)) return value;
  return call_expr("cast_text", types::kText, {std::move(value)});
}

Expr Keys::missing_as_null(Expr value) const {
  const DataType& type = value.type;
  const bool may_be_cell =
      has_cells_ && type.is_inferred && type.spelling == DataType::Spelling::kVarious && !has_collation(type);
  const bool is_computed = !value.is_column() && !value.is_call("case") && !value.is_call("nullif");
  return may_be_cell && !is_computed ? wrapped("coalesce", std::move(value)) : std::move(value);
}

Expr Keys::group_key(Expr value) const {
  if (!has_types_) return released::group_key(std::move(value));
  const DataType type = value.type;
  if (value.is_literal() || value.is_call("canonical")) return value;
  if (type.kind == TypeKind::kInterval) return conformed(std::move(value), types::kDuration, rules_);
  const bool has_spellings = type.spelling == DataType::Spelling::kVarious;
  if (type.kind == TypeKind::kAny || type.is_numeric() || (type.is_number() && has_spellings)) {
    value = wrapped("canonical", missing_as_null(std::move(value)));
    // Such a key may be held as an integer, although its type is a float.
    value.type.spelling = type.is_floating() ? DataType::Spelling::kOfSource : DataType::Spelling::kCanonical;
    return value;
  }
  const bool has_one_zero = value.is_call("conform") && (!rules_.keeps_exact_floats || value.arguments.size() > 2);
  const bool is_key = has_one_zero || type.spelling == DataType::Spelling::kOfSource;
  if (type.is_floating() && !is_key) return conformed(std::move(value), types::kDouble, rules_);
  const bool has_two_zeros = rules_.keeps_exact_floats && has_floats(type) && !is_key;
  if (!has_spellings && !has_two_zeros) return value;
  if (type.kind != TypeKind::kDate) return conformed(std::move(value), type, rules_);
  // A date has one spelling, so only a word such as NA has to change.
  value = missing_as_null(std::move(value));
  if (!value.is_column()) value.type.spelling = DataType::Spelling::kCanonical;
  return value;
}

Expr Keys::match_key(Expr value) const {
  if (!has_types_) return released::match_key(std::move(value));
  // A day equals 24 hours.
  if (rules_.has_postgres_dialect && value.has_type(TypeKind::kInterval)) value = group_key(std::move(value));
  const bool is_exact =
      value.is_call("collate") || value.is_call("spelling_key") || (value.type.is_integer() && value.type.is_final());
  return is_exact || value.is_literal() ? std::move(value)
                                        : wrapped("canonical_key", missing_as_null(std::move(value)));
}

Expr Keys::identity_key(Expr value) const {
  if (!has_types_) return released::identity_key(std::move(value));
  return call_expr("spelling_key", types::kText, {missing_as_null(std::move(value))});
}

Expr Keys::row_key(std::vector<Expr> values) const {
  if (!has_types_) return released::row_key(std::move(values));
  for (Expr& value : values) value = group_key(std::move(value));
  return call_expr("spelling_key", types::kText, std::move(values));
}
}  // namespace rs::sql
