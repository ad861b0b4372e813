// The settings of a Kafka source or sink that say where its schemas come from (docs/connectors/schemas.md).
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "codecs/codec.h"
#include "codecs/message_codec.h"
#include "connectors/connector.h"

namespace rs {
constexpr char kPinnedSchema[] = "pinned";            // The command adds it to schema=, with the content of the file.
constexpr char kConnectionRegistry[] = "connection";  // As the value of registry=, it stands for the connection's.
// In the text of a job, the recognized types of a topic's columns have this name, because schema= names a file there.
constexpr char kTypesOfMessages[] = "row_type";

template <class Fields>
void fields_of(SchemaText::Import& imported, Fields& f) {
  f(imported.name, imported.text);
}
template <class Fields>
void fields_of(SchemaText& schema, Fields& f) {
  f(schema.text, schema.imports);
}

std::string setting_of(const Settings& settings, const std::string& name);  // It is empty if there is none.

std::string encode_pinned_schema(SchemaText schema);  // The result needs no quotes in a job.
// These require settings with schema=. Errors: kBadSchema.
StatusOr<SchemaText> pinned_schema(const Settings& settings);
StatusOr<std::unique_ptr<MessageSchema>> compile_pinned_schema(const Codec& codec, const Settings& settings);

struct RegistryAddress {
  bool tls = false;
  std::string host = {}, path = {};  // The host includes its port, and the path does not end with a slash.
  std::string text() const { return (tls ? "https://" : "http://") + host + path; }
  bool operator==(const RegistryAddress&) const = default;
};
StatusOr<RegistryAddress> parse_registry_url(std::string_view url);  // Errors: kBadUrl, which never quotes the URL.

// Refuses the settings that have no meaning for this format, or that exclude each other. `is_json` is also true with a
// codec.
Status check_schema_settings(const Settings& settings, const Codec* codec, bool is_json, bool of_sink);
}  // namespace rs
