// Decodes the values or the keys of a topic with the schemas of their writers. It blocks while it asks the registry.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "connectors/kafka/client.h"
#include "connectors/kafka/kept_message.h"
#include "connectors/kafka/line_format.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/schemas/registry.h"
#include "connectors/kafka/schemas/writer_schema.h"
#include "format/text/byte_vector.h"

namespace rs {
class ValueDecoder {
 public:
  // Without a registry, it has only the file of the format's settings, or the schemas that are `known`.
  // A decoder of keys is given messages whose value is the key (key_as_value()).
  enum class Part : uint8_t { kValue, kKey };
  ValueDecoder(const KafkaLineFormat& format, Part part, const WriterSchemas& known,
               std::shared_ptr<SchemaRegistry> registry);

  // Appends the value as a JSON object. kBadMessage is the fault of the message, and any other error is not.
  Status decode(const KafkaMessage& message, std::string* json);
  // Does the same, but makes the line of a KeptMessage. Returns false if the message is left to decode().
  StatusOr<bool> keep(const KafkaMessage& message, std::string* line);
  // These two read such a message. See MessageSchema::columns_of() for the second, which sets *body.
  Status decode(const KeptMessage& message, std::string* json);
  StatusOr<codecs::FieldColumns*> columns_of(const KeptMessage& message, std::span<const JsonPath> paths,
                                             std::string_view* body);
  // These describe the message that decode() has just accepted. The schema is null if it is that of the file.
  const WriterSchemaPtr& schema() const { return last_->writer; }
  DataType row_type(const KafkaMessage& message);
  std::string_view record_name(const KafkaMessage& message);
  bool is_record() const { return last_->compiled->is_record(); }
  // True if the message is meant for this decoder. That depends on the message alone.
  bool applies_to(const KafkaMessage& message) { return message.value && (has_file_ || unframe(message, &scratch_)); }

  // Repeats a request that has failed, and forgets which ids were unknown, because they may be registered by now.
  Status refresh();
  std::string take_warning() { return std::exchange(warning_, {}); }  // It is empty if there is none.

 private:
  struct Entry {
    WriterSchemaPtr writer = nullptr;
    std::unique_ptr<MessageSchema> compiled = nullptr;
    std::string fault = {};                          // Why the messages with this id cannot be decoded.
    std::set<std::string, std::less<>> copied = {};  // The records that check_copy() has accepted.
  };
  MessageSchema::Framing framing() const {
    return has_file_ ? MessageSchema::Framing::kBare : MessageSchema::Framing::kRegistry;
  }
  Status decode_bare(std::string_view value, std::string* json);
  Status choose(std::string_view id, std::string_view topic);  // Sets last_.
  Status select(std::string_view id, std::string_view topic);
  StatusOr<std::unique_ptr<MessageSchema>> compile(const SchemaText& writer, std::string_view topic) const;
  Status check_copy(const KafkaMessage& message);
  StatusOr<Entry> look_up(std::string_view id, std::string_view topic);

  const Part part_;
  const Codec& codec_;
  const Settings settings_;
  const std::string topic_;
  const bool has_file_, has_ids_by_topic_;
  const ReaderSchemas readers_;
  const bool checks_copy_;                             // See kCopiedTypes.
  const std::shared_ptr<SchemaRegistry> registry_;     // The decoders of values and of keys share it.
  std::map<std::string, Entry, std::less<>> entries_;  // By WriterSchema::id, which is empty for the file.
  size_t fetched_bytes_ = 0;                           // Of those entries that came from the registry.
  Entry* last_ = nullptr;                              // It is compiled.
  std::string awaited_, awaited_topic_;                // The id for which the last request has failed.
  std::string scratch_, warning_;
  PaddedText padded_;
};

// Returns a message whose value is the key of this one. It borrows from both arguments.
KafkaMessage key_as_value(const KafkaMessage& message, KafkaHeader* scratch);

// Says that a schema has this type of the registry and not the job's, in a phrase that follows "is".
std::string describe_other_format(const std::string& registry_type);
}  // namespace rs
