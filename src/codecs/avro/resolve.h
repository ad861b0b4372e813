// Avro's schema resolution. The result has the writer's binary layout, and the reader's names, defaults and types.
#pragma once
#include "codecs/avro/schema.h"

namespace rs::codecs::avro {
// Replaces writer->row. Where the specification demands an error or drops a field, the writer's value is kept instead,
// so nothing that a message holds is lost. A record of another name is not resolved. Errors: plain kInvalidArgument.
Status resolve_schema(const SchemaText& reader, Schema* writer);
}  // namespace rs::codecs::avro
