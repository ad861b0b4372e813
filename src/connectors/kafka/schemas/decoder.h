// Decodes the values of a topic with the schemas of their writers. It blocks while it asks the registry.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "connectors/kafka/client.h"
#include "connectors/kafka/line_format.h"
#include "connectors/kafka/schemas/registry.h"
#include "connectors/kafka/schemas/writer_schema.h"

namespace rs {
class ValueDecoder {
 public:
  // Without a registry, it has only the file of the format's settings, or the schemas that are `known`.
  ValueDecoder(const KafkaLineFormat& format, const WriterSchemas& known, std::unique_ptr<SchemaRegistry> registry);

  // Appends the value as a JSON object. kBadMessage is the fault of the message, and any other error is not.
  Status decode(const KafkaMessage& message, std::string* json);
  // Both describe the message that decode() has just accepted. The schema is null if it is that of the file.
  const WriterSchemaPtr& schema() const { return last_->writer; }
  DataType row_type(const KafkaMessage& message);

  // Repeats a request that has failed, and forgets which ids were unknown, because they may be registered by now.
  Status refresh();
  std::string take_warning() { return std::exchange(warning_, {}); }  // It is empty if there is none.

 private:
  struct Entry {
    WriterSchemaPtr writer = nullptr;
    std::unique_ptr<MessageSchema> compiled = nullptr;
    std::string fault = {};  // Why the messages with this id cannot be decoded.
  };
  Status decode_bare(std::string_view value, std::string* json);
  Status select(std::string_view id, std::string_view topic);
  StatusOr<Entry> look_up(std::string_view id, std::string_view topic);

  const Codec& codec_;
  const Settings settings_;
  const std::string topic_;
  const bool has_file_, has_ids_by_topic_;
  const std::unique_ptr<SchemaRegistry> registry_;
  std::map<std::string, Entry, std::less<>> entries_;  // By WriterSchema::id, which is empty for the file.
  size_t fetched_bytes_ = 0;                           // Of those entries that came from the registry.
  Entry* last_ = nullptr;                              // It is compiled.
  std::string awaited_, awaited_topic_;                // The id for which the last request has failed.
  std::string scratch_, warning_;
};

// Says that a schema has this type of the registry and not the job's, in a phrase that follows "is".
std::string describe_other_format(const std::string& registry_type);
}  // namespace rs
