// What a source has learned from the registry when the job first started
// (docs/internals/design/connectors.md#schema-registries). It is part of the source's configuration, so every replay
// makes the same rows.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "connectors/kafka/schemas/settings.h"

namespace rs {
struct ReaderSchema {
  std::vector<std::string> topics = {};
  SchemaText schema = {};
};
template <class Fields>
void fields_of(ReaderSchema& reader, Fields& f) {
  f(reader.topics, reader.schema);
}

struct ReaderSchemas {
  static constexpr std::string_view kMark = "KFX3";
  std::string extents = {};  // The configuration that a source without schemas has.
  std::vector<ReaderSchema> readers = {}, key_readers = {};
  std::string key_format = {};  // The name of a codec, or empty if the keys are not decoded.
  std::string columns = {};     // With kCopiedTypes: the types of the values with which the job was planned.

  const SchemaText* reader_of(std::string_view topic) const {
    for (const ReaderSchema& reader : readers)
      for (const std::string& each : reader.topics)
        if (each == topic) return &reader.schema;
    return nullptr;
  }
};
template <class Fields>
void fields_of(ReaderSchemas& stored, Fields& f) {
  f(stored.extents, stored.readers, stored.key_readers, stored.key_format, stored.columns);
}
}  // namespace rs
