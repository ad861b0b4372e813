#include "connectors/kafka/schemas/fake_registry.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/codec.h"
#include "codecs/message_codec.h"
#include "connectors/kafka/envelope.h"
#include "connectors/kafka/schemas/framing.h"
#include "rows/value/convert.h"

namespace rs {
class FakeRegistry::Client final : public s3::Http {
 public:
  explicit Client(FakeRegistry* registry) : registry_(*registry) {}
  bool reached_server() const override { return true; }
  StatusOr<s3::HttpResponse> send(const s3::HttpRequest& request) override {
    if (registry_.is_down) return s3::HttpResponse{.status = 503};
    s3::HttpResponse response = registry_.respond(request);
    if (registry_.lost_responses == 0) return response;
    --registry_.lost_responses;
    return make_error(ErrorId::kServerAway, "the schema registry did not respond");
  }

 private:
  FakeRegistry& registry_;
};

std::unique_ptr<s3::Http> FakeRegistry::open(const s3::HttpOptions&) { return std::make_unique<Client>(this); }

uint32_t FakeRegistry::find(const std::string& subject, const std::string& schema) {
  for (const uint32_t id : subjects_[subject])
    if (schemas_[id - 1] == schema) return id;
  return 0;
}

uint32_t FakeRegistry::add(const std::string& subject, const std::string& schema) {
  if (const uint32_t known = find(subject, schema); known != 0) return known;
  schemas_.push_back(schema);
  return subjects_[subject].emplace_back(schemas_.size());
}

s3::HttpResponse FakeRegistry::response_for(uint32_t id) const {
  if (id == 0 || id > schemas_.size()) return {.status = 404, .body = R"({"error_code":40403})"};
  std::string body = absl::StrCat(R"({"id":)", id, R"(,"schema":)");
  rows::put_json_string(schemas_[id - 1], &body);
  return {.status = 200, .body = body + "}"};
}

s3::HttpResponse FakeRegistry::respond(const s3::HttpRequest& request) {
  const std::vector<std::string> path = absl::StrSplit(request.path, '/', absl::SkipEmpty());
  RS_CHECK(path.size() >= 2, "a request names a schema or a subject");
  if (path[0] == "schemas") return response_for(path[1] == "ids" ? static_cast<uint32_t>(std::stoul(path.at(2))) : 0);
  const std::vector<uint32_t>& versions = subjects_[path[1]];
  if (request.method == "GET") return response_for(versions.empty() ? 0 : versions.back());
  JsonScanner scanner({JsonPath{{.name = "schema"}}});
  const bool is_json = scanner.scan(request.body);
  RS_CHECK(is_json, "the client sends JSON");
  MessageStore store;
  const std::string schema(json_value_bytes(scanner.found(0), request.body, &store).value());
  if (path.size() == 2) return response_for(find(path[1], schema));
  return refuses_versions && !versions.empty() ? s3::HttpResponse{.status = 409} : response_for(add(path[1], schema));
}

std::string FakeRegistry::encode(uint32_t id, std::string_view row) const {
  std::string message = schema_prefix(id);
  const auto schema = find_codec("avro")->messages->compile({schemas_.at(id - 1)}).value();
  const Status encoded = schema->encode(row, MessageSchema::Framing::kRegistry, &message);
  RS_CHECK(encoded.ok(), "the row fits the schema");
  return message;
}

std::string FakeRegistry::decode(std::string_view message) const {
  RS_CHECK(has_schema_prefix(message), "a message names its schema");
  const size_t id = std::stoul(schema_id_text(message.substr(0, kSchemaIdBytes)));
  RS_CHECK(id > 0 && id <= schemas_.size(), "a schema is registered before its first message is committed");
  std::string row;
  const auto schema = find_codec("avro")->messages->compile({schemas_[id - 1]}).value();
  const Status decoded =
      schema->decode(message.substr(kSchemaIdBytes), MessageSchema::Framing::kRegistry, 1 << 20, &row);
  RS_CHECK(decoded.ok(), "a message matches the schema that it names");
  return row;
}
}  // namespace rs
