// A client of a schema registry with Confluent's API. It blocks, so it belongs to the thread of a call queue.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/external/external.h"
#include "connectors/kafka/schemas/settings.h"
#include "connectors/s3/http.h"

namespace rs {
constexpr size_t kMostRegisteredBytes = 1u << 20;  // Of a schema together with all that it refers to.

struct RegisteredSchema {
  std::string type = {};  // See MessageCodec::registry_type.
  SchemaText schema = {};
  uint32_t id = 0, version = 0;  // They are known only for a version of a subject.
  // The names of a rule of its data contract that producers must apply, and of one for consumers. They may be empty.
  std::string write_rule = {}, read_rule = {};
};

// A schema for a subject. Each of its direct imports is a version of the subject that has the import's name.
struct ProposedSchema {
  struct Reference {
    std::string name;
    uint32_t version = 0;
  };
  std::string subject, type, text;
  std::vector<Reference> references = {};
};

// Returns the subject of a topic's values. subject= may name it, or only its context, as `:.NAME:`.
std::string value_subject(const Settings& settings, std::string_view topic);
std::string key_subject(const Settings& key_settings, std::string_view topic);  // See settings_of_keys().

// No rule is ever applied, so this fails with kSchemaRefused if the version has one for producers.
Status check_writable(const std::string& subject, const RegisteredSchema& version);

// An empty result means that the registry has denied having the schema. Any doubt about that is kServerAway, after
// which a call can be repeated. Other errors: kServerDenied, kServerCertificate, those of connections, and kBadSchema
// for a schema that is too large or has a missing reference.
class SchemaRegistry {
 public:
  using Found = StatusOr<std::optional<RegisteredSchema>>;
  SchemaRegistry(const ExternalEnd& end, ExternalAccess access);

  // See FramedValue::id. Each context of a registry has its own ids, and the subject tells which one is meant.
  Found by_id(std::string_view id, const std::string& subject);
  Found latest(const std::string& subject);    // The result has the type that message= chooses.
  Found find(const ProposedSchema& proposed);  // The result lacks the imports.
  // Returns the id, once check_writable() has passed. A schema that the subject has needs no permission to write.
  // Errors: also kSchemaRefused.
  StatusOr<uint32_t> add(const ProposedSchema& proposed);

 private:
  struct Reply;
  Status connect();
  StatusOr<std::optional<Reply>> ask(const std::string& path, const std::string& body = "");
  StatusOr<std::optional<Reply>> ask_once(const std::string& path, const std::string& body);
  Status failure(int http_status, const std::string& message, bool has_schema);
  Found with_imports(const std::string& path, const std::string& subject);

  const Url url_;
  const std::string named_, message_;  // The values of registry= and message=.
  const ExternalAccess access_;
  Connection connection_;
  RegistryAddress address_;
  std::string authorization_;
  std::unique_ptr<s3::Http> http_;       // It is null after a failure, so that the connection is looked up again.
  size_t addresses_ = 1, connects_ = 0;  // The addresses of a connection take turns.
};
}  // namespace rs
