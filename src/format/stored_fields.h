// The stored fields (base/fields.h) of the values that describe a format.
#pragma once
#include "format/field_spec.h"
#include "format/table/dialect.h"

namespace rs {
template <class Fields>
void fields_of(JsonStep& step, Fields& f) {
  f(step.name, step.index);
}
template <class Fields>
void fields_of(CsvDialect& dialect, Fields& f) {
  f(dialect.separator, dialect.quote);
}
}  // namespace rs
