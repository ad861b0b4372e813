// Translates between Protobuf schemas and the types of rows.
#pragma once
#include <string>

#include "codecs/protobuf/schema.h"

namespace rs::codecs::protobuf {
DataType row_type_for(const Message& row);
StatusOr<std::string> schema_for(const DataType& row_type);  // See MessageCodec.
}  // namespace rs::codecs::protobuf
