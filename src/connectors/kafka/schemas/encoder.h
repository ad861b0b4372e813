// Encodes the values or the keys that a sink writes, and keeps their schema in the registry
// (docs/internals/design/connectors.md#schema-registries). Only check() and choose_schema() make requests, so no
// transaction waits for the registry.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "codecs/infer_types.h"
#include "connectors/kafka/schemas/exact_values.h"
#include "connectors/kafka/schemas/registry.h"
#include "connectors/table_shape.h"

namespace rs {
class ValueEncoder {
 public:
  // Returns null if the sink writes its lines as they are. Errors: kBadSchema, kNoColumn.
  static StatusOr<std::unique_ptr<ValueEncoder>> for_sink(const ExternalEnd& end, const SinkContent& content,
                                                          const ExternalAccess& access);
  // The same for the keys, whose rows have these columns unless they come from envelopes.
  static StatusOr<std::unique_ptr<ValueEncoder>> for_keys(const ExternalEnd& end, const SinkContent& content,
                                                          const ExternalAccess& access,
                                                          const std::vector<std::string>& columns);

  // Reports what is known to be wrong before there are rows. With `may_register`, it registers a schema file, or the
  // schema of columns whose types are all final.
  Status check(bool may_register);
  void observe(std::string_view row);
  // Finds or registers a schema for the rows observed since the last call, as far as they can have one. Returns true
  // if the schema has changed. Errors: those of SchemaRegistry.
  StatusOr<bool> choose_schema();
  bool has_schema() const { return !registry_ || id_ != 0; }
  Status encode(std::string_view row, std::string* value);  // It appends. Errors: kKafkaRejected.

 private:
  struct Version;
  std::string registry_type() const {
    return codec_ != nullptr ? std::string(codec_->messages->registry_type) : "JSON";
  }
  Status open(const ExternalEnd& end, const ExternalAccess& access);
  Status read_columns(const SinkContent& content);
  Status adopt_origin(DataType* observed);
  std::string_view named_value(std::string_view row);
  StatusOr<Version> latest_version();
  Status check_columns(const DataType& row_type, const std::string& owner, ErrorId id) const;
  StatusOr<ProposedSchema> propose_file(const std::string& subject, const std::string& text,
                                        std::map<std::string, uint32_t>* versions);
  Status check_latest_rules();
  Status register_file();
  Status register_json();
  Status register_rows(DataType observed);
  Status extend(const DataType& observed, Version* version);

  const Codec* codec_ = nullptr;  // It is null for JSON.
  Settings settings_;
  std::string subject_;
  std::optional<SchemaRegistry> registry_;
  bool is_key_ = false;  // Its schema is never extended, because equal keys must stay equal bytes.
  std::string value_row_;
  Settings origin_settings_;  // These three describe the source of a copy. See kOriginUrl.
  std::string origin_topics_;
  std::optional<SchemaRegistry> origin_;
  SchemaOptions options_;
  std::optional<SchemaText> file_;
  TableShape shape_;  // Of the values.
  codecs::TypeHints hints_;
  std::optional<codecs::TypeInference> observed_;
  bool has_rows_ = false;  // It has seen one.
  std::unique_ptr<MessageSchema> compiled_;
  std::optional<ExactValues> exact_;  // It is set if that schema is a derived one.
  uint32_t id_ = 0;                   // That of the schema in use, or 0 if it has none.
  std::string refusal_;               // Why the last attempt to extend the schema has failed.
};
}  // namespace rs
