#include "sql/algebra/keys.h"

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

Expr conformed(Expr value, const DataType& form) {
  DataType type = value.type;
  type.spelling = DataType::Spelling::kCanonical;
  value = conversion_expr("conform", std::move(value), form);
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

Keys::Keys(const Rules& rules, bool has_cells) : has_types_(rules.has_column_types), has_cells_(has_cells) {}

Expr Keys::collated(Expr value) const {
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
  if (type.kind == TypeKind::kInterval) return conformed(std::move(value), types::kDuration);
  const bool has_spellings = type.spelling == DataType::Spelling::kVarious;
  if (type.kind == TypeKind::kAny || type.is_numeric() || (type.is_number() && has_spellings)) {
    value = wrapped("canonical", missing_as_null(std::move(value)));
    // Such a key may be held as an integer, although its type is a float.
    value.type.spelling = type.is_floating() ? DataType::Spelling::kOfSource : DataType::Spelling::kCanonical;
    return value;
  }
  const bool is_key = value.is_call("conform") || type.spelling == DataType::Spelling::kOfSource;
  if (type.is_floating() && !is_key) return conformed(std::move(value), types::kDouble);
  if (!has_spellings) return value;
  if (type.kind != TypeKind::kDate) return conformed(std::move(value), type);
  // A date has one spelling, so only a word such as NA has to change.
  value = missing_as_null(std::move(value));
  if (!value.is_column()) value.type.spelling = DataType::Spelling::kCanonical;
  return value;
}

Expr Keys::match_key(Expr value) const {
  if (!has_types_) return released::match_key(std::move(value));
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
