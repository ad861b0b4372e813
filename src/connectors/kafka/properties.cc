#include "connectors/kafka/properties.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/kafka/oauth.h"
#include "re2/re2.h"

namespace rs {
namespace {
// A name that ends in a dot stands for all that begin with it.
constexpr std::string_view kIgnoredProperties[] = {
    // The connector sets these itself, or they would weaken what it guarantees.
    "acks", "allow.auto.create.topics", "auto.commit.", "auto.offset.reset", "check.crcs", "delivery.", "enable.auto.",
    "enable.idempotence", "enable.metrics.push", "enable.partition.eof", "group.", "isolation.level", "max.in.flight",
    "max.in.flight.", "message.send.max.retries", "message.timeout.ms", "offset.store.", "request.required.acks",
    "retries", "transactional.id",
    // These concern groups, serializers or the internals of the Java clients.
    "auto.include.jmx.reporter", "basic.auth.", "buffer.memory", "default.api.timeout.ms", "heartbeat.interval.ms",
    "interceptor.classes", "key.deserializer", "key.serializer", "max.block.ms", "max.poll.", "max.request.size",
    "metric.reporters", "metrics.", "partition.assignment.strategy", "partitioner.", "receive.buffer.bytes",
    "schema.registry.", "send.buffer.bytes", "session.timeout.ms", "ssl.enabled.protocols", "ssl.protocol",
    "ssl.truststore.password", "value.deserializer", "value.serializer"};

bool is_ignored_property(std::string_view name) {
  return std::ranges::any_of(kIgnoredProperties, [name](std::string_view ignored) {
    return ignored.ends_with('.') ? name.starts_with(ignored) : name == ignored;
  });
}

std::optional<std::string> take_property(KafkaProperties* properties, const std::string& name) {
  auto node = properties->extract(name);
  return node ? std::optional(std::move(node.mapped())) : std::nullopt;
}

void rename_property(KafkaProperties* properties, const std::string& from, const std::string& to) {
  if (std::optional<std::string> value = take_property(properties, from)) properties->emplace(to, *std::move(value));
}

std::string jaas_value(std::string_view word) {
  if (!word.starts_with('"') && !word.starts_with('\'')) return std::string(word);
  std::string value;
  for (size_t i = 1; i + 1 < word.size(); ++i) value += word[word[i] == '\\' ? ++i : i];
  return value;
}

// The form is: MODULE FLAG NAME=VALUE ...; The result is empty unless the module is one of `modules`.
KafkaProperties jaas_options(const std::string& jaas, const char* modules) {
  const RE2 module(absl::StrCat(R"(\s*[\w.]*\.(?:)", modules, R"()LoginModule\s+\w+)"));
  static const auto& option =
      *new RE2(R"re(\s*([\w.]+)\s*=\s*("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^\s;"']+))re", RE2::Latin1);
  re2::StringPiece rest(jaas);
  const bool is_known = RE2::Consume(&rest, module);
  KafkaProperties options;
  if (is_known) options["module"];
  for (std::string name, value; is_known && RE2::Consume(&rest, option, &name, &value);)
    options.emplace(name, jaas_value(value));
  return options;
}

Status translate_jaas(const std::string& jaas, KafkaProperties* properties) {
  const KafkaProperties options = jaas_options(jaas, "Plain|Scram");
  for (const auto& [name, value] : options)
    if (name == "username" || name == "password") properties->emplace("sasl." + name, value);
  if (!options.empty() && properties->contains("sasl.username") && properties->contains("sasl.password")) return Ok();
  return make_error(
      ErrorId::kConnectionsFile, "sasl.jaas.config is not a PLAIN or SCRAM login",
      {{"next", "set sasl.username and sasl.password, or set sasl.mechanism for OAuth; Kerberos is not supported"}});
}

Status translate_stores(KafkaProperties* properties) {
  const auto type_of = [properties](const char* store) {
    return absl::AsciiStrToUpper(take_property(properties, std::string("ssl.") + store + ".type").value_or(""));
  };
  const std::string trust_type = type_of("truststore"), key_type = type_of("keystore");
  if (properties->contains("ssl.truststore.location") && trust_type != "PEM")
    return make_error(
        ErrorId::kConnectionsFile, "a Java truststore cannot be read",
        {{"next", "export its certificates with keytool -list -rfc, and set ssl.ca.location to that file"}});
  if (properties->contains("ssl.keystore.location") && key_type == "JKS")
    return make_error(ErrorId::kConnectionsFile, "a keystore of type JKS cannot be read",
                      {{"next", "convert it with keytool -importkeystore -deststoretype PKCS12"}});
  rename_property(properties, "ssl.truststore.location", "ssl.ca.location");
  rename_property(properties, "ssl.truststore.certificates", "ssl.ca.pem");
  rename_property(properties, "ssl.keystore.key", "ssl.key.pem");
  rename_property(properties, "ssl.keystore.certificate.chain", "ssl.certificate.pem");
  if (key_type == "PEM" && properties->contains("ssl.keystore.location")) {
    properties->emplace("ssl.key.location", properties->at("ssl.keystore.location"));
    rename_property(properties, "ssl.keystore.location", "ssl.certificate.location");
  }
  return Ok();
}
}  // namespace

KafkaProperties oauth_properties(KafkaProperties properties) {
  std::string extensions;
  for (const auto& [name, value] : jaas_options(Connection{properties}.get("sasl.jaas.config"), "OAuthBearer")) {
    if (name == "clientId") properties.emplace("sasl.oauthbearer.client.id", value);
    if (name == "clientSecret") properties.emplace("sasl.oauthbearer.client.secret", value);
    if (name == "scope") properties.emplace("sasl.oauthbearer.scope", value);
    if (name.starts_with("extension_")) absl::StrAppend(&extensions, name.substr(name.find('_') + 1), "=", value, ",");
  }
  properties.emplace("sasl.oauthbearer.extensions", extensions);
  const KafkaProperties aws = jaas_options(Connection{properties}.get("sasl.jaas.config"), "IAM|OAuthBearer");
  if (aws.contains("awsProfileName")) properties.emplace("aws.profile", aws.at("awsProfileName"));
  rename_property(&properties, "sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.id");
  rename_property(&properties, "sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.client.secret");
  return properties;
}

StatusOr<KafkaProperties> translate_kafka_properties(const KafkaProperties& given) {
  KafkaProperties properties = given;
  std::erase_if(properties, [](const auto& property) { return is_ignored_property(property.first); });
  if (kafka_login_of({given}) != KafkaLogin::kOther) {  // Connection::token has read these.
    if (jaas_options(Connection{given}.get("sasl.jaas.config"), "IAM|OAuthBearer").contains("awsRoleArn"))
      return make_error(ErrorId::kConnectionsFile, "awsRoleArn in sasl.jaas.config is not supported",
                        {{"next", "set aws.role_arn and aws.web_identity_token_file in the connection"}});
    std::erase_if(properties, [](const auto& property) {
      const std::string& name = property.first;
      return name.starts_with("sasl.") || name.starts_with("aws.") || name.starts_with("https.");
    });
    properties["sasl.mechanism"] = "OAUTHBEARER";
  }
  if (const std::optional<std::string> jaas = take_property(&properties, "sasl.jaas.config"))
    RS_RETURN_IF_ERROR(translate_jaas(*jaas, &properties));
  RS_RETURN_IF_ERROR(translate_stores(&properties));
  rename_property(&properties, "fetch.max.wait.ms", "fetch.wait.max.ms");
  const auto verifies = properties.find("ssl.endpoint.identification.algorithm");
  if (verifies != properties.end() && verifies->second.empty()) verifies->second = "none";
  return properties;
}
}  // namespace rs
