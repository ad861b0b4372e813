// The stored fields (base/fields.h) of values that occur in the options of several verbs.
#pragma once
#include "base/fields.h"
#include "format/field_spec.h"
#include "format/stored_fields.h"
#include "format/text/pattern.h"

namespace rs {
template <class Fields>
void fields_of(TableColumn& column, Fields& f) {
  f(column.number, column.path);
}
template <class Fields>
void fields_of(FieldSpec& field, Fields& f) {
  f(choice(field.kind, FieldSpec::Kind::kColumns), field.column, field.path);
  if (field.kind >= FieldSpec::Kind::kCell) f(field.dialect, choice(field.mark, DecimalMark::kText), field.columns);
}
template <class Fields>
void fields_of(Pattern& pattern, Fields& f) {
  f(pattern.expression, pattern.is_literal, pattern.ignore_case, pattern.literal, pattern.nullable, pattern.anchored,
    pattern.looks_around, pattern.repeats_border, pattern.backslash_in_set);
}
}  // namespace rs
