// The schema with which a message was written, as a source records it
// (docs/internals/design/connectors.md#schema-registries).
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "connectors/kafka/schemas/settings.h"

namespace rs {
struct WriterSchema {
  std::string id = {};  // See FramedValue::id. The topic follows it if KafkaLineFormat::has_ids_by_topic is set.
  SchemaText schema = {};

  size_t bytes() const {
    size_t sum = id.size() + schema.text.size();
    for (const SchemaText::Import& imported : schema.imports) sum += imported.name.size() + imported.text.size();
    return sum;
  }
};
template <class Fields>
void fields_of(WriterSchema& writer, Fields& f) {
  f(writer.id, writer.schema);
}

// The runs that need a schema share it with the thread that decodes.
using WriterSchemaPtr = std::shared_ptr<const WriterSchema>;
using WriterSchemas = std::vector<WriterSchemaPtr>;
}  // namespace rs
