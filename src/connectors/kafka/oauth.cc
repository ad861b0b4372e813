#include "connectors/kafka/oauth.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/external/settings_files.h"
#include "connectors/http/exchange.h"
#include "connectors/kafka/properties.h"
#include "re2/re2.h"

namespace rs {
namespace {
constexpr double kMostTokenSeconds = 9e9;  // Nanoseconds beyond this would overflow.

// The broker checks the signature of a JWT. The client only needs to know when to fetch the next one.
BearerToken describe_token(std::string value, const std::string& expires_in, int64_t wall_ns) {
  constexpr double kUnknownLifeSeconds = 300;
  const std::vector<std::string> parts = absl::StrSplit(value, '.');
  std::string claims;
  if (parts.size() != 3 || !absl::WebSafeBase64Unescape(parts[1], &claims)) claims.clear();
  const auto seconds_in = [](const std::string& text, double otherwise) {
    double seconds = 0;
    return absl::SimpleAtod(text, &seconds) && seconds > 0 ? seconds : otherwise;
  };
  const double now = static_cast<double>(wall_ns) / kSecond;
  const double expiry = seconds_in(http::json_member(claims, "exp"), now + seconds_in(expires_in, kUnknownLifeSeconds));
  return {std::move(value), static_cast<int64_t>(std::min(expiry, kMostTokenSeconds) * kSecond)};
}

StatusOr<std::string> ask_token_endpoint(const Connection& oauth, s3::HttpRequest request, S3Library* library) {
  const std::string id = oauth.get("sasl.oauthbearer.client.id"), secret = oauth.get("sasl.oauthbearer.client.secret");
  if (id.empty() || secret.empty())
    return bad_connection("a token endpoint requires sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret");
  std::map<std::string, std::string> fields = {{"grant_type", "client_credentials"}};
  if (const std::string scope = oauth.get("sasl.oauthbearer.scope"); !scope.empty()) fields["scope"] = scope;
  const std::string form = s3::encode_query(fields), login = absl::Base64Escape(id + ":" + secret);
  request.body = form;
  request.headers = {{"authorization", "Basic " + login},
                     {"accept", "application/json"},
                     {"content-type", "application/x-www-form-urlencoded"}};
  const s3::HttpOptions options{oauth.get("https.ca.location"), "the token endpoint",
                                "the connection's https.ca.location"};
  RS_ASSIGN_OR_RETURN(response, library->open(options)->send(request));
  if (response.status == 200) return std::move(response.body);
  const std::string said = Connection{{{"secret", secret}, {"token", login}}}.redact(response.body);
  const std::string message = "the token endpoint at " + http::server_of(request) + " answered " +
                              http::describe_response(response.status, said);
  if (http::is_worth_repeating(response.status)) return make_error(ErrorId::kServerAway, message);
  return make_error(ErrorId::kServerDenied, message,
                    {{"next", "check the client's id, secret and scope in the connection"}});
}
}  // namespace

KafkaLogin kafka_login_of(const Connection& connection) {
  const std::string mechanism =
      absl::AsciiStrToUpper(connection.get("sasl.mechanism", connection.get("sasl.mechanisms")));
  if (mechanism == "AWS_MSK_IAM") return KafkaLogin::kMskIam;
  if (mechanism != "OAUTHBEARER" || connection.get("enable.sasl.oauthbearer.unsecure.jwt") == "true")
    return KafkaLogin::kOther;
  return absl::StrContains(connection.get("sasl.login.callback.handler.class"), "msk.auth.iam") ? KafkaLogin::kMskIam
                                                                                                : KafkaLogin::kOAuth;
}

StatusOr<BearerToken> fetch_oauth_token(const Connection& connection, const io::CredentialSources& sources,
                                        S3Library* library) {
  RS_CHECK(library != nullptr, "a build with Kafka has libcurl");
  const Connection oauth{oauth_properties(connection.settings)};
  const std::string url = oauth.get("sasl.oauthbearer.token.endpoint.url");
  std::string answer, value;
  if (url.starts_with("file:/")) {
    const StatusOr<io::CredentialFile> file = sources.read(url.substr(url.starts_with("file://") ? 7 : 5));
    if (!file.ok())
      return bad_connection("the token for Kafka cannot be read: " + std::string(file.status().message()));
    value = std::string(absl::StripAsciiWhitespace(file->text));
  } else {
    const std::optional<s3::HttpRequest> request = http::request_to("POST", url);
    if (!request)
      return bad_connection(
          "OAUTHBEARER requires sasl.oauthbearer.token.endpoint.url: https://HOST/PATH or file:///PATH");
    RS_ASSIGN_OR_RETURN(body, ask_token_endpoint(oauth, *request, library));
    answer = std::move(body);
    value = http::json_member(answer, "access_token");
  }
  BearerToken token = describe_token(std::move(value), http::json_member(answer, "expires_in"), library->wall_ns());
  if (token.value.empty() || token.expires_ns <= library->wall_ns())
    return make_error(ErrorId::kServerAway,
                      token.value.empty() ? "the token for Kafka is empty" : "the token for Kafka has expired");
  token.extensions = absl::StrSplit(oauth.get("sasl.oauthbearer.extensions"), absl::ByAnyChar(",="), absl::SkipEmpty());
  if (token.extensions.size() % 2 != 0)
    return bad_connection("sasl.oauthbearer.extensions must be NAME=VALUE,NAME=VALUE");
  return token;
}

std::string msk_region_in(const std::string& brokers) {
  static const auto& host = *new RE2(R"(\.kafka(?:-serverless)?\.([a-z0-9-]+)\.amazonaws\.com)");
  std::string region;
  return RE2::PartialMatch(brokers, host, &region) ? region : "";
}

BearerToken make_msk_token(const s3::Credentials& keys, int64_t keys_expire_ns, const std::string& region,
                           int64_t wall_ns) {
  constexpr int kLifeSeconds = 900;
  RS_CHECK(!keys.access_key_id.empty() && !region.empty(), "the caller has found keys and a region");
  const std::string host = absl::StrCat("kafka.", region, ".amazonaws.com");
  const std::string query =
      s3::presign(keys, {region, "kafka-cluster", wall_ns}, host,
                  {{"Action", "kafka-cluster:Connect"}, {"X-Amz-Expires", absl::StrCat(kLifeSeconds)}});
  return {absl::WebSafeBase64Escape(absl::StrCat("https://", host, "/?", query, "&User-Agent=rainstorm")),
          std::min(wall_ns + kLifeSeconds * kSecond, keys_expire_ns)};
}
}  // namespace rs
