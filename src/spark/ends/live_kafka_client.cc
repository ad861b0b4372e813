#include "spark/ends/live_kafka_client.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/spark_writer.h"

namespace rs::spark {
namespace {
constexpr size_t kMostPemBytes = size_t{1} << 20;
constexpr size_t kMostPropertyBytes = size_t{120} << 10;  // Linux limits a variable of the environment to 128 KiB.

// These have the same name and meaning in both clients.
constexpr const char* kCommonProperties[] = {"bootstrap.servers",    "client.id",        "client.rack",
                                             "compression.type",     "ssl.key.password", "ssl.keystore.location",
                                             "ssl.keystore.password"};

class JavaClient {
 public:
  JavaClient(KafkaProperties given, io::Directory& files) : given_(std::move(given)), files_(files) {}

  StatusOr<KafkaProperties> translate() && {
    for (const char* name : kCommonProperties) set(name, take(name));
    set("security.protocol", absl::AsciiStrToUpper(take("security.protocol")));
    if (java_.contains("ssl.keystore.location")) set("ssl.keystore.type", "PKCS12");
    if (take("ssl.endpoint.identification.algorithm") == "none") java_["ssl.endpoint.identification.algorithm"] = "";
    if (take("enable.ssl.certificate.verification") == "false")
      return lacks("enable.ssl.certificate.verification=false");
    RS_RETURN_IF_ERROR(translate_login());
    RS_RETURN_IF_ERROR(translate_certificates());
    for (const auto& [name, value] : given_)
      if (name.starts_with("ssl.") || name.starts_with("sasl.")) return lacks(name);
    return std::move(java_);
  }

 private:
  static Status lacks(const std::string& what) {
    return not_in_spark(what + " in a Kafka connection", "the Java client has no such setting",
                        "remove it, or use the embedded engine");
  }

  std::string take(const std::string& name) {
    auto node = given_.extract(name);
    return node ? std::move(node.mapped()) : "";
  }

  void set(const std::string& name, const std::string& value) {
    if (!value.empty()) java_[name] = value;
  }

  Status translate_login() {
    const std::string singular = take("sasl.mechanism"), plural = take("sasl.mechanisms");
    const std::string mechanism = singular.empty() ? plural : singular;
    const auto quoted = [this](const char* name) {
      return absl::StrReplaceAll(take(name), {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}, {"\r", "\\r"}});
    };
    const std::string user = quoted("sasl.username"), password = quoted("sasl.password");
    if (mechanism.empty()) return Ok();
    if (mechanism != "PLAIN" && !mechanism.starts_with("SCRAM-"))
      return not_in_spark("this sasl.mechanism", "only PLAIN and SCRAM are translated", "use one of them");
    set("sasl.mechanism", mechanism);
    set("sasl.jaas.config",
        absl::StrCat("org.apache.kafka.common.security.", mechanism == "PLAIN" ? "plain.Plain" : "scram.Scram",
                     "LoginModule required username=\"", user, "\" password=\"", password, "\";"));
    return Ok();
  }

  // Returns the value of ssl.KIND.pem, or the content of the file ssl.KIND.location.
  StatusOr<std::string> take_pem(const std::string& kind) {
    const std::string name = "ssl." + kind + ".location", path = take(name);
    StatusOr<std::string> text = take("ssl." + kind + ".pem");
    if (!path.empty() && path != "probe") text = io::read_whole(path, kMostPemBytes, &files_);
    if (text.ok()) return text;
    return make_error(ErrorId::kConnectionsFile, absl::StrCat("could not read ", name, ": ", text.status().message()),
                      {{"next", "name a PEM file; Spark cannot use a directory of certificates"}});
  }

  Status translate_certificates() {
    RS_ASSIGN_OR_RETURN(trusted, take_pem("ca"));
    RS_ASSIGN_OR_RETURN(certificate, take_pem("certificate"));
    RS_ASSIGN_OR_RETURN(key, take_pem("key"));
    if (key.find("BEGIN RSA PRIVATE KEY") != key.npos || key.find("BEGIN EC PRIVATE KEY") != key.npos)
      return not_in_spark("this private key of a Kafka connection", "the Java client reads only PKCS #8",
                          "convert it with openssl pkcs8 -topk8");
    set("ssl.truststore.certificates", trusted);
    set("ssl.keystore.certificate.chain", certificate);
    set("ssl.keystore.key", key);
    if (!trusted.empty()) set("ssl.truststore.type", "PEM");
    if (!key.empty()) set("ssl.keystore.type", "PEM");
    return Ok();
  }

  KafkaProperties given_, java_;
  io::Directory& files_;
};
}  // namespace

StatusOr<std::string> java_kafka_properties(const KafkaProperties& connection, io::Directory& files) {
  RS_ASSIGN_OR_RETURN(given, translate_kafka_properties(connection));
  RS_ASSIGN_OR_RETURN(properties, JavaClient(std::move(given), files).translate());
  std::string text;
  for (const auto& [name, value] : properties) {
    RS_CHECK(name.find_first_of("=: \n") == name.npos, "the names are ours, and need no escapes");
    absl::StrAppend(&text, name, value.starts_with(' ') ? "=\\" : "=",
                    absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\n", "\\n"}, {"\r", "\\r"}}), "\n");
  }
  if (text.size() <= kMostPropertyBytes) return text;
  return not_in_spark("a Kafka connection with more than 120 KiB of certificates", "they are passed in a variable",
                      "name only the authority of the brokers, or omit ssl.ca.location to use those that Java trusts");
}
}  // namespace rs::spark
