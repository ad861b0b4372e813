#include "connectors/kafka/schemas/registry.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/external/backoff.h"
#include "connectors/external/settings_files.h"
#include "connectors/http/exchange.h"
#include "connectors/kafka/envelope.h"
#include "connectors/kafka/key_schema.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/s3/signature.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
constexpr size_t kMostSchemaReferences = 1000, kMostRegistryMessageBytes = 500;
constexpr char kGuidsPath[] = "/schemas/guids/";
constexpr uint32_t kSubjectNotFound = 40401, kSchemaNotFound = 40403;  // The code between them is for a version.

uint32_t reply_number(std::string_view object, const char* name) {
  uint32_t number = 0;
  return absl::SimpleAtoi(http::json_member(object, name), &number) ? number : 0;
}

std::string subject_path(const std::string& subject) {
  return "/subjects/" + absl::StrReplaceAll(s3::encode_path(subject), {{"/", "%2F"}});
}

std::string proposal_body(const ProposedSchema& proposed) {
  RS_CHECK(!proposed.subject.empty() && !proposed.type.empty(), "a schema is proposed with its subject and its type");
  std::string body = absl::StrCat(R"({"schemaType":")", proposed.type, R"(","schema":)");
  rows::put_json_string(proposed.text, &body);
  body += R"(,"references":[)";
  for (const ProposedSchema::Reference& reference : proposed.references) {
    std::string name;
    rows::put_json_string(reference.name, &name);
    absl::StrAppend(&body, body.ends_with('[') ? "" : ",", R"({"name":)", name, R"(,"subject":)", name,
                    R"(,"version":)", reference.version, "}");
  }
  return body + "]}";
}

// Returns the prefix `:.NAME:` of a subject, which is empty in the default context.
std::string context_of(const std::string& subject) {
  return subject.starts_with(":.") ? subject.substr(0, subject.find(':', 1) + 1) : "";
}

std::vector<std::string> json_elements(const std::string& list, size_t most) {
  std::vector<JsonSpan> spans;
  std::vector<std::string> elements;
  if (!JsonScanner({}).scan_children(list, &spans)) return elements;
  for (const JsonSpan& span : spans)
    if (elements.size() < most) elements.emplace_back(span.in(list));
  return elements;
}

// Returns the name and the type of the first rule that is enabled in this mode. Migration rules have other modes.
std::string first_rule(const std::string& rule_set, const std::string& mode) {
  for (const char* list : {"domainRules", "encodingRules"}) {
    for (const std::string& rule : json_elements(http::json_member(rule_set, list), SIZE_MAX)) {
      const std::string its_mode = http::json_member(rule, "mode");
      if ((its_mode != mode && its_mode != "WRITEREAD") || http::json_member(rule, "disabled") == "true") continue;
      std::string name = absl::StrCat(http::json_member(rule, "name"), " (", http::json_member(rule, "type"), ")");
      std::ranges::replace_if(
          name, [](char c) { return static_cast<uint8_t>(c) < ' '; }, ' ');
      return name.substr(0, kMostRegistryMessageBytes);
    }
  }
  return "";
}

Status oversized_schema() {
  return make_error(ErrorId::kBadSchema, "a schema in the registry has more than 1 MiB or 1000 references");
}
}  // namespace

std::string value_subject(const Settings& settings, std::string_view topic) {
  const std::string named = setting_of(settings, "subject");
  return named == context_of(named) ? named + std::string(topic) + "-value" : named;
}

std::string key_subject(const Settings& key_settings, std::string_view topic) {
  const std::string named = setting_of(key_settings, "subject");
  return named == context_of(named) ? named + std::string(topic) + "-key" : named;
}

Status check_writable(const std::string& subject, const RegisteredSchema& version) {
  if (version.write_rule.empty()) return Ok();
  return make_error(ErrorId::kSchemaRefused,
                    "the subject " + subject + " has the rule " + version.write_rule + ", which the job cannot apply",
                    {{"why", "its messages would claim a contract that they may break, or hold secrets in plain text"},
                     {"next", "disable the rule and resume the job, or start over with --fresh and another subject="}});
}

struct SchemaRegistry::Reply {
  struct Reference {
    std::string name, subject;
    uint32_t version = 0;
  };
  explicit Reply(std::string_view body)
      : found{http::json_member(body, "schemaType"),
              {http::json_member(body, "schema")},
              reply_number(body, "id"),
              reply_number(body, "version"),
              first_rule(http::json_member(body, "ruleSet"), "WRITE"),
              first_rule(http::json_member(body, "ruleSet"), "READ")},
        subject(http::json_member(body, "subject")) {
    if (found.type.empty()) found.type = "AVRO";
    for (const std::string& each : json_elements(http::json_member(body, "references"), kMostSchemaReferences + 1))
      references.push_back(
          {http::json_member(each, "name"), http::json_member(each, "subject"), reply_number(each, "version")});
  }

  RegisteredSchema found;
  std::string subject;  // Not every answer has it.
  std::vector<Reference> references;
};

SchemaRegistry::SchemaRegistry(const ExternalEnd& end, ExternalAccess access)
    : url_(end.url),
      named_(setting_of(end.settings, "registry")),
      message_(setting_of(end.settings, "message")),
      access_(std::move(access)) {}

// The password goes only to the connection's own registry, or any job could have it sent elsewhere.
Status SchemaRegistry::connect() {
  RS_CHECK(access_.libraries.s3 != nullptr, "a build with Kafka's library also has that for HTTP");
  RS_ASSIGN_OR_RETURN(connection, access_.connections->find(url_));
  connection_ = std::move(connection);
  const std::string urls = connection_.get("schema.registry.url");
  std::vector<RegistryAddress> own;
  for (const absl::string_view url : absl::StrSplit(urls, absl::ByAnyChar(", "), absl::SkipEmpty())) {
    StatusOr<RegistryAddress> address = parse_registry_url({url.data(), url.size()});
    if (!address.ok())
      return bad_connection("schema.registry.url must be http(s)://HOST:PORT; put a password in basic.auth.user.info");
    own.push_back(*std::move(address));
  }
  const bool uses_own = named_.empty() || named_ == kConnectionRegistry;
  if (uses_own && own.empty())
    return make_error(ErrorId::kNoConnection, "no schema registry is known for " + url_.text(),
                      {{"next", "add registry=URL or schema=FILE, or set schema.registry.url in the connection"}});
  RS_ASSIGN_OR_RETURN(address, uses_own ? own[connects_++ % own.size()] : parse_registry_url(named_));
  address_ = std::move(address);
  addresses_ = uses_own ? own.size() : 1;
  const std::string login =
      connection_.get("schema.registry.basic.auth.user.info", connection_.get("basic.auth.user.info"));
  authorization_ = !login.empty() && std::ranges::count(own, address_) > 0 ? absl::Base64Escape(login) : "";
  // A server's message may quote either of these.
  connection_.settings["registry password"] = login.substr(login.find(':') + 1);
  connection_.settings["registry token"] = authorization_;
  http_ = access_.libraries.s3->open({.ca_file = connection_.get("schema.registry.ssl.ca.location"),
                                      .service = "the schema registry",
                                      .ca_setting = "the connection's schema.registry.ssl.ca.location"});
  return Ok();
}

StatusOr<std::optional<SchemaRegistry::Reply>> SchemaRegistry::ask(const std::string& path, const std::string& body) {
  StatusOr<std::optional<Reply>> reply = ask_once(path, body);
  for (size_t tried = 1; tried < addresses_ && is_outage(reply.status()); ++tried) reply = ask_once(path, body);
  return reply;
}

// A proxy or a wrong path also yields 404, so only the API's own codes say that something does not exist.
StatusOr<std::optional<SchemaRegistry::Reply>> SchemaRegistry::ask_once(const std::string& path,
                                                                        const std::string& body) {
  RS_CHECK(path.starts_with('/'), "a path follows that of the API");
  if (!http_) RS_RETURN_IF_ERROR(connect());
  s3::HttpRequest request{.method = body.empty() ? "GET" : "POST",
                          .tls = address_.tls,
                          .host = address_.host,
                          .path = address_.path + path,
                          .body = body,
                          .max_response_bytes = 4 * kMostRegisteredBytes,
                          .silence_ns = kServerPatienceNs};
  if (!body.empty()) request.headers["content-type"] = "application/vnd.schemaregistry.v1+json";
  if (!authorization_.empty()) request.headers["authorization"] = "Basic " + authorization_;
  const StatusOr<s3::HttpResponse> response = http_->send(request);
  if (response.ok() && response->status == 200) {
    if (response->truncated) return oversized_schema();
    Reply reply(response->body);
    if (body.empty() ? !reply.found.schema.text.empty() : reply.found.id > 0) return std::optional(std::move(reply));
  } else if (response.ok() && response->status == 404) {
    const uint32_t code = reply_number(response->body, "error_code");
    // An older registry has no GUIDs, and reports the path as unknown.
    const bool lacks_guid = path.starts_with(kGuidsPath) && !http::json_member(response->body, "error_code").empty();
    if (lacks_guid || (code >= kSubjectNotFound && code <= kSchemaNotFound)) return std::optional<Reply>();
  }
  http_.reset();
  RS_RETURN_IF_ERROR(response.status());
  return failure(response->status, http::json_member(response->body, "message"), !body.empty());
}

Status SchemaRegistry::failure(int http_status, const std::string& message, bool has_schema) {
  const std::string server = "the schema registry at " + address_.text();
  std::string why = absl::StrCat("HTTP ", http_status, message.empty() ? "" : ", ",
                                 connection_.redact(message).substr(0, kMostRegistryMessageBytes));
  std::ranges::replace_if(
      why, [](char c) { return static_cast<uint8_t>(c) < ' '; }, ' ');
  if (http_status == 401 || http_status == 403)
    return make_error(
        ErrorId::kServerDenied, server + " denied access: " + why,
        {{"next",
          authorization_.empty()
              ? absl::StrCat("set schema.registry.url to this URL, and basic.auth.user.info, in ",
                             connection_.is_named ? "the connection" : "the file that RAINSTORM_KAFKA_PROPERTIES names")
              : "check the connection's basic.auth.user.info, and that user's permissions"}});
  if (has_schema && (http_status == 400 || http_status == 409 || http_status == 413 || http_status == 422))
    return make_error(ErrorId::kSchemaRefused, server + " refused the schema: " + why,
                      {{"next",
                        "relax the subject's compatibility rule and resume the job, or start over with --fresh and "
                        "other columns or another subject="}});
  const bool is_busy = http_status >= 500 || http_status == 408 || http_status == 429;
  return make_error(ErrorId::kServerAway,
                    server + (is_busy ? " is unavailable: " : " does not respond as Confluent's API does: ") + why);
}

// A reference without a context lies in that of the schema which has it.
SchemaRegistry::Found SchemaRegistry::with_imports(const std::string& path, const std::string& subject) {
  RS_ASSIGN_OR_RETURN(reply, ask(path));
  if (!reply) return std::optional<RegisteredSchema>();
  SchemaText& schema = reply->found.schema;
  std::set<std::string> names;
  std::vector<Reply::Reference> missing;
  size_t bytes = 0;
  const auto note = [&](const Reply& each, const std::string& asked) {
    bytes += each.found.schema.text.size();
    for (Reply::Reference reference : each.references) {
      if (!names.insert(reference.name).second) continue;
      if (context_of(reference.subject).empty())
        reference.subject.insert(0, context_of(context_of(each.subject).empty() ? asked : each.subject));
      bytes += reference.name.size() + reference.subject.size();
      missing.push_back(std::move(reference));
    }
    return bytes > kMostRegisteredBytes || names.size() > kMostSchemaReferences ? oversized_schema() : Ok();
  };
  RS_RETURN_IF_ERROR(note(*reply, subject));
  while (!missing.empty()) {
    const Reply::Reference next = std::move(missing.back());
    missing.pop_back();
    // Messages outlive the subjects of their schemas, so a deleted version counts too.
    RS_ASSIGN_OR_RETURN(imported,
                        ask(absl::StrCat(subject_path(next.subject), "/versions/", next.version, "?deleted=true")));
    if (!imported)
      return make_error(ErrorId::kBadSchema, "the registry lacks " + next.name + ", to which a schema refers");
    RS_RETURN_IF_ERROR(note(*imported, next.subject));
    schema.imports.push_back({next.name, std::move(imported->found.schema.text)});
  }
  RS_CHECK(schema.imports.size() == names.size(), "each reference is fetched once");
  return std::optional(std::move(reply->found));
}

SchemaRegistry::Found SchemaRegistry::by_id(std::string_view id, const std::string& subject) {
  RS_CHECK(!subject.empty(), "without a subject, only the default context is searched");
  if (id == kOldestSchemaId) {
    RS_ASSIGN_OR_RETURN(last, latest(subject));
    for (uint32_t version = 1; last && version < last->version; ++version) {
      Found found = with_imports(absl::StrCat(subject_path(subject), "/versions/", version), subject);
      if (!found.ok() || *found) return found;
    }
    return std::move(last);
  }
  if (id.size() != kSchemaIdBytes) return with_imports(kGuidsPath + schema_id_text(id), subject);
  return with_imports("/schemas/ids/" + schema_id_text(id) + "?" + s3::encode_query({{"subject", subject}}), subject);
}

SchemaRegistry::Found SchemaRegistry::latest(const std::string& subject) {
  Found found = with_imports(subject_path(subject) + "/versions/latest", subject);
  if (found.ok() && *found) (*found)->schema.message = message_;
  return found;
}

SchemaRegistry::Found SchemaRegistry::find(const ProposedSchema& proposed) {
  RS_ASSIGN_OR_RETURN(reply, ask(subject_path(proposed.subject), proposal_body(proposed)));
  return reply ? std::optional(std::move(reply->found)) : std::nullopt;
}

// A new version may inherit rules from its predecessor or from the registry's configuration, so it is read back.
StatusOr<uint32_t> SchemaRegistry::add(const ProposedSchema& proposed) {
  RS_ASSIGN_OR_RETURN(known, find(proposed));
  if (!known) {
    RS_ASSIGN_OR_RETURN(reply, ask(subject_path(proposed.subject) + "/versions", proposal_body(proposed)));
    if (!reply)
      return make_error(ErrorId::kSchemaRefused,
                        "the registry lacks a reference of the schema for " + proposed.subject);
    RS_ASSIGN_OR_RETURN(added, by_id(schema_prefix(reply->found.id), proposed.subject));
    if (!added) return make_error(ErrorId::kServerAway, "the schema registry does not list its new schema yet");
    added->id = reply->found.id;
    known = std::move(added);
  }
  RS_RETURN_IF_ERROR(check_writable(proposed.subject, *known));
  return known->id;
}
}  // namespace rs
