// Reads Avro's rows into vectors, and skips the fields that are not chosen.
#pragma once
#include <memory>
#include <span>

#include "codecs/avro/schema.h"
#include "codecs/field_columns.h"

namespace rs::codecs::avro {
// If this is false, because the reader's schema has other fields or a name has a dot, whole rows pass through JSON.
bool has_own_fields(const Type& row);
std::unique_ptr<FieldColumns> make_row_columns(const Type& row, std::span<const JsonPath> paths);
}  // namespace rs::codecs::avro
