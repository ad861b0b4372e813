// Reads Protobuf's messages into vectors.
#pragma once
#include <memory>
#include <span>

#include "codecs/field_columns.h"
#include "codecs/protobuf/schema.h"

namespace rs::codecs::protobuf {
// REQUIRES: FieldColumns::can_find_fields(row.names).
std::unique_ptr<FieldColumns> make_row_columns(const Message& row, std::span<const JsonPath> paths);
}  // namespace rs::codecs::protobuf
