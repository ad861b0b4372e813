// The functions of a format in which each row is one message, and whose schema is kept elsewhere.
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "base/status.h"
#include "codecs/message_types.h"
#include "format/data_type.h"
#include "format/field_spec.h"

namespace rs {
namespace codecs {
class FieldColumns;
}

// Which of Debezium's types are decoded (format/debezium_types.h). The numbers are stored.
enum class DebeziumDecoding : uint8_t { kNone, kWithoutJson, kAll };

// How a job maps the values of a schema to rows. The defaults are those of release 0.4.0.
struct SchemaOptions {
  bool has_all_types = false;      // Intervals, durations and decimals of any size have types of their own.
  bool keeps_branches = false;     // See message_unions.h.
  bool tags_all_branches = false;  // unions=tagged.
  bool omits_tags = false;         // Unions have their type, but no value has a tag.
  DebeziumDecoding debezium = DebeziumDecoding::kNone;
  bool needs_branches = false;  // An encoder refuses a value without a tag if several branches hold it.
  bool ignores_case = false;    // A reader's field also matches in another case. This follows from the revision.
  bool rejects_nulls = false;   // An encoder never writes a default in place of a null. This does too.
};
template <class Fields>
void fields_of(SchemaOptions& options, Fields& f) {
  f(options.has_all_types, options.keeps_branches, options.tags_all_branches, options.omits_tags,
    choice(options.debezium, DebeziumDecoding::kAll), options.needs_branches);
}

// A schema as a registry or a file has it.
struct SchemaText {
  struct Import {
    std::string name, text;
  };
  std::string text;
  std::vector<Import> imports = {};  // All schemas to which it refers, directly or not, in any order.
  std::string message = {};          // Chooses one of several types of messages. The default is the first.
  SchemaOptions options = {};
};

// A compiled schema, which serves one thread at a time. Its errors are plain kInvalidArgument with a phrase that says
// what is wrong, and leave the output as it was.
class MessageSchema {
 public:
  // With kRegistry, the bytes are what follows the schema's id in Confluent's wire format. In Protobuf they then begin
  // with the indexes of the message's type.
  enum class Framing : uint8_t { kBare, kRegistry };
  virtual ~MessageSchema() = default;
  virtual const DataType& row_type() const = 0;  // A kStruct.
  // The row type of one message with kRegistry, whose indexes may choose another type in Protobuf.
  virtual DataType row_type_of(std::string_view /*message*/) { return row_type(); }
  // The full name of the record or message type of one message. It is empty for a schema of another type.
  virtual std::string_view name_of(std::string_view message, Framing framing) const = 0;
  virtual bool is_record() const { return true; }  // Otherwise a row has the only column `value`.
  // From now on, rows have the names, defaults and types of the reader's schema, if the format has such rules. Fields
  // that only the writer has are kept. encode() must not be called afterwards.
  virtual Status resolve(const SchemaText& /*reader*/) { return Ok(); }
  // Appends one JSON object of at most `most_bytes`, without a line feed. Replays compare this text, so it depends on
  // the schemas, their options and the message alone and never changes with a release.
  virtual Status decode(std::string_view message, Framing framing, size_t most_bytes, std::string* json_object) = 0;
  // Returns what reads messages of this one's type into vectors, and removes the framing. The paths are the same in all
  // calls. The result belongs to the schema, and is null if whole rows would have to pass through JSON.
  virtual codecs::FieldColumns* columns_of(std::string_view* message, Framing framing,
                                           std::span<const JsonPath> paths) = 0;
  // Appends the message. A member that is not null and has no field in the schema is an error.
  virtual Status encode(std::string_view json_object, Framing framing, std::string* message) = 0;
};

struct MessageCodec {
  std::string_view registry_type;  // The schemaType of Confluent's API, such as "AVRO".
  // Errors of these functions: plain kInvalidArgument.
  StatusOr<std::unique_ptr<MessageSchema>> (*compile)(const SchemaText& schema) = nullptr;
  // Every field of the result may be null.
  StatusOr<std::string> (*derive)(const DataType& row_type, codecs::FieldNaming naming) = nullptr;
  // Returns the files that a schema file imports, except for built-in ones. It is null if the format has no imports.
  StatusOr<std::vector<std::string>> (*imports_of)(std::string_view text) = nullptr;

  StatusOr<std::string> schema_for(const DataType& row_type) const {
    return derive(row_type, codecs::FieldNaming::kValidFirst);
  }
};
}  // namespace rs
