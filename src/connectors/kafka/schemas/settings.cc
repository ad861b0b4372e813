#include "connectors/kafka/schemas/settings.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/quote.h"
#include "connectors/external/guards.h"
#include "connectors/external/url.h"

namespace rs {
std::string setting_of(const Settings& settings, const std::string& name) {
  const auto found = settings.find(name);
  return found == settings.end() ? "" : found->second;
}

SchemaOptions schema_options(const Settings& settings) {
  return {.has_all_types = settings.contains(kHasFinalTypes),
          .keeps_branches = settings.contains(kKeepsBranches),
          .tags_all_branches = setting_of(settings, "unions") == "tagged",
          .debezium = !settings.contains(kDecodesDebezium)     ? DebeziumDecoding::kNone
                      : settings.at(kDecodesDebezium) == "all" ? DebeziumDecoding::kAll
                                                               : DebeziumDecoding::kWithoutJson,
          .rejects_nulls = settings.contains(kGuardsData)};
}

bool names_key_format(const Settings& settings) {
  if (settings.contains("key_format")) return settings.at("key_format") != kPlainKeys;
  return settings.contains("key_schema") || settings.contains("key_subject");
}

Settings settings_of_keys(const Settings& settings) {
  Settings keys;
  for (const char* name : {"registry", kHasFinalTypes, kKeepsBranches, kGuardsData, "unions"})
    if (settings.contains(name)) keys[name] = settings.at(name);
  if (const std::string subject = setting_of(settings, "subject"); subject.starts_with(":."))
    keys["subject"] = subject.substr(0, subject.find(':', 1) + 1);
  if (settings.contains("key_subject")) keys["subject"] = settings.at("key_subject");
  if (settings.contains("key_schema")) {
    const std::string pinned = setting_of(settings, kPinnedSchema);
    keys["schema"] = settings.at("key_schema");
    keys[kPinnedSchema] = pinned.substr(std::min(pinned.find('.'), pinned.size())).erase(0, 1);
  }
  return keys;
}

std::string encode_pinned_schema(SchemaText schema) {
  return absl::WebSafeBase64Escape(write_fields(std::move(schema)));
}

StatusOr<SchemaText> pinned_schema(const Settings& settings) {
  RS_CHECK(settings.contains("schema"), "the end names a schema file");
  SchemaText schema{.message = setting_of(settings, "message")};
  const std::string pinned = setting_of(settings, kPinnedSchema);
  std::string bytes;
  if (absl::WebSafeBase64Unescape(pinned.substr(0, pinned.find('.')), &bytes) && read_fields(bytes, &schema))
    return schema;
  return make_error(ErrorId::kBadSchema, "the job lacks the content of " + quote_word(settings.at("schema")),
                    {{"next", "start it with rainstorm submit, which reads the file, and do not give pinned="}});
}

StatusOr<std::unique_ptr<MessageSchema>> compile_pinned_schema(const Codec& codec, const Settings& settings,
                                                               const SchemaOptions& options) {
  RS_CHECK(codec.messages != nullptr, "the parser has checked that the format has messages");
  RS_ASSIGN_OR_RETURN(schema, pinned_schema(settings));
  schema.options = options;
  StatusOr<std::unique_ptr<MessageSchema>> compiled = codec.messages->compile(schema);
  if (compiled.ok()) return compiled;
  return make_error(ErrorId::kBadSchema, absl::StrCat("cannot use the schema file ", quote_word(settings.at("schema")),
                                                      ": ", compiled.status().message()));
}

StatusOr<RegistryAddress> parse_registry_url(std::string_view url) {
  if (url.find('@') != url.npos) return password_in_job();
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("-._~:/[]%").find(c) != std::string_view::npos;
  };
  RegistryAddress address{.tls = url.starts_with("https://")};
  if ((address.tls || url.starts_with("http://")) && std::ranges::all_of(url, is_allowed)) {
    url.remove_prefix(url.find("//") + 2);
    while (url.ends_with('/')) url.remove_suffix(1);
    address.host = url.substr(0, url.find('/'));
    address.path = url.substr(address.host.size());
  }
  if (!address.host.empty()) return address;
  return make_error(ErrorId::kBadUrl, "invalid URL of a schema registry",
                    {{"next", "write http://HOST:PORT or https://HOST:PORT, followed by the path of its API if any"}});
}

Status check_schema_settings(const Settings& settings, const Codec* codec, bool is_json, bool of_sink) {
  RS_CHECK(codec == nullptr || is_json, "the rows of a binary format are JSON");
  if (codec != nullptr && codec->messages == nullptr)
    return make_error(of_sink ? ErrorId::kBadSink : ErrorId::kBadSource,
                      std::string(codec->name) + (of_sink ? ": cannot write to kafka:" : ": cannot read from kafka:"),
                      {{"next", "it is a format of files; use avro:, protobuf:, json: or csv:"}});
  const bool has_file = settings.contains("schema"), names_registry = settings.contains("registry");
  const bool has_key_codec =
      setting_of(settings, "key_format") != kPlainKeys && (codec != nullptr || settings.contains("key_format"));
  const bool has_keys = of_sink || setting_of(settings, "format") == "envelope";
  const struct {
    const char* name;
    bool is_allowed;
    const char* otherwise;
  } rules[] = {
      {"registry", is_json, "needs avro:, protobuf: or json: before the topic"},
      {"schema", codec != nullptr || (of_sink && names_registry), "needs avro: or protobuf: before the topic"},
      {"schema", of_sink || !names_registry, "cannot be used with registry=, whose messages name their own schema"},
      {kPinnedSchema, has_file || settings.contains("key_schema"), "needs schema="},
      {"key_format", is_json, "needs avro:, protobuf: or json: before the topic"},
      {"key_format", has_keys, "needs format=envelope, which has the key"},
      {"key_schema", has_key_codec, "needs key_format=avro or key_format=protobuf"},
      {"key_schema", has_keys, "needs format=envelope, which has the key"},
      {"key_subject", has_key_codec, "needs key_format=avro or key_format=protobuf"},
      {"key_subject", has_keys, "needs format=envelope, which has the key"},
      {"unions", codec != nullptr, "needs avro: or protobuf: before the topic"},
      {"message", codec != nullptr, "needs avro: or protobuf: before the topic"},
      {"subject", names_registry || (codec != nullptr && !has_file), "needs registry="},
      {"types", !has_file, "cannot be used with schema=, which has the types"},
      {"newline", codec == nullptr, "applies only to text"},
  };
  for (const auto& rule : rules)
    if (settings.contains(rule.name) && !rule.is_allowed)
      return make_error(ErrorId::kBadValue, absl::StrCat(rule.name, "= ", rule.otherwise));
  return Ok();
}
}  // namespace rs
