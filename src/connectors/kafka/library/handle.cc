#include "connectors/kafka/library/handle.h"

#include <array>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/kafka/oauth.h"
#include "io/real/call_threads.h"
#include "re2/re2.h"

namespace rs {
namespace {
ErrorId error_id_of(rd_kafka_resp_err_t code) {
  switch (code) {
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
      return ErrorId::kServerDenied;
    case RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE:
    case RD_KAFKA_RESP_ERR_UNSUPPORTED_VERSION:
    case RD_KAFKA_RESP_ERR__NOT_IMPLEMENTED:
    case RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR:
      return ErrorId::kServerUnfit;
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_INVALID_RECORD:
    case RD_KAFKA_RESP_ERR__INVALID_DIFFERENT_RECORD:
    case RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP:
      return ErrorId::kKafkaRejected;
    case RD_KAFKA_RESP_ERR__BAD_COMPRESSION:
    case RD_KAFKA_RESP_ERR__BAD_MSG:
    case RD_KAFKA_RESP_ERR__INVALID_ARG:
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
    case RD_KAFKA_RESP_ERR_INVALID_TRANSACTION_TIMEOUT:
    case RD_KAFKA_RESP_ERR_INVALID_PARTITIONS:
    case RD_KAFKA_RESP_ERR_INVALID_CONFIG:
    case RD_KAFKA_RESP_ERR_INVALID_REQUEST:
    case RD_KAFKA_RESP_ERR_POLICY_VIOLATION:
    case RD_KAFKA_RESP_ERR_TOPIC_DELETION_DISABLED:
    case RD_KAFKA_RESP_ERR_UNKNOWN_MEMBER_ID:
      return ErrorId::kServerRefused;
    default:
      return ErrorId::kServerAway;
  }
}

// Removes the timings and counts, which would make every report of the same trouble look new.
std::string without_timings(std::string reason) {
  static const auto& timings = *new RE2(R"( \(after \d+ms in state .*$)");
  RE2::Replace(&reason, timings, "");
  return reason;
}

KafkaProperties shared_defaults(const KafkaProperties& given, KafkaLogin login) {
  KafkaProperties defaults = {{"client.id", "rainstorm"},           {"socket.nagle.disable", "true"},
                              {"socket.keepalive.enable", "true"},  {"reconnect.backoff.ms", "50"},
                              {"reconnect.backoff.max.ms", "1000"}, {"ssl.endpoint.identification.algorithm", "https"}};
  // The library is linked statically, so it has to look for this system's certificates.
  if (!given.contains("ssl.ca.pem")) defaults["ssl.ca.location"] = "probe";
  if (login == KafkaLogin::kMskIam) {  // These brokers limit the rate of logins.
    defaults["reconnect.backoff.ms"] = "1000";
    defaults["reconnect.backoff.max.ms"] = "10000";
  }
  return defaults;
}
}  // namespace

Status RdHandle::open(const Options& options) {
  RS_CHECK(client_ == nullptr, "a handle is opened once");
  RS_ASSIGN_OR_RETURN(given, translate_kafka_properties(connection_.settings));
  const KafkaProperties shared = shared_defaults(given, kafka_login_of(connection_));
  const KafkaProperties safe = {{"enable.metrics.push", "false"}, {"allow.auto.create.topics", "false"}};
  RdPtr<rd_kafka_conf_t, rd_kafka_conf_destroy> conf(rd_kafka_conf_new());
  std::array<char, 512> why = {};
  const auto invalid = [&] {
    return make_error(ErrorId::kConnectionsFile, "invalid Kafka properties: " + connection_.redact(why.data()),
                      {{"next", "correct the connection; it takes the properties of librdkafka"}});
  };
  for (const KafkaProperties* layer : {&shared, &options.defaults, &std::as_const(given), &safe, &options.forced}) {
    for (const auto& [name, value] : *layer)
      if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), why.data(), why.size()) != RD_KAFKA_CONF_OK)
        return invalid();
  }
  rd_kafka_conf_set_opaque(conf.get(), this);
  rd_kafka_conf_set_error_cb(conf.get(), on_error);
  rd_kafka_conf_set_log_cb(conf.get(), [](const rd_kafka_t*, int, const char*, const char*) {});
  if (connection_.token) {
    RS_ASSIGN_OR_RETURN(token, connection_.token());
    first_expiry_ = std::chrono::system_clock::time_point(std::chrono::nanoseconds(token.expires_ns));
    first_token_ = std::move(token);
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf.get(), renew_token);
    rd_kafka_conf_enable_sasl_queue(conf.get(), 1);
  }
  if (options.prepare) options.prepare(conf.get());
  client_.reset(rd_kafka_new(options.type, conf.get(), why.data(), why.size()));
  if (!client_) return invalid();
  std::ignore = conf.release();  // The client owns it now.
  // An idle client is not polled, but its token must still be renewed.
  if (connection_.token)
    RS_CHECK(rd_kafka_sasl_background_callbacks_enable(get()) == nullptr, "the client has a SASL queue");
  return Ok();
}

// The library calls this after four fifths of a token's lifetime, and ten seconds after a failure.
void RdHandle::renew_token(rd_kafka_t* client, const char*, void* handle) {
  RdHandle& self = *static_cast<RdHandle*>(handle);
  const std::optional<BearerToken> first = std::exchange(self.first_token_, std::nullopt);
  const StatusOr<BearerToken> token = first ? *first : self.connection_.token();
  if (!token.ok()) {  // The prefix keeps on_error() from taking it for a refusal by the broker.
    rd_kafka_oauthbearer_set_token_failure(client, ("Local: " + report_of(token.status()).message).c_str());
    return;
  }
  std::vector<const char*> extensions;
  for (const std::string& text : token->extensions) extensions.push_back(text.c_str());
  std::array<char, 512> why = {};
  const rd_kafka_resp_err_t code =
      rd_kafka_oauthbearer_set_token(client, token->value.c_str(), token->expires_ns / kMillisecond, "rainstorm",
                                     extensions.data(), extensions.size(), why.data(), why.size());
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) rd_kafka_oauthbearer_set_token_failure(client, why.data());
}

std::string RdHandle::property(const char* name) const {
  std::array<char, 64> value = {};
  size_t size = value.size();
  const bool is_known = rd_kafka_conf_get(rd_kafka_conf(get()), name, value.data(), &size) == RD_KAFKA_CONF_OK;
  RS_CHECK(is_known, "the library has this property");
  return value.data();
}

// A broker that goes away during a login is reported with the same code as a wrong password, but with a local cause.
void RdHandle::on_error(rd_kafka_t*, int code, const char* reason, void* handle) {
  RdHandle& self = *static_cast<RdHandle*>(handle);
  const std::string text = self.connection_.redact(without_timings(reason));
  // A token may expire just before its successor arrives, and a broker also refuses a second login within a second.
  const bool may_be_expiry =
      std::chrono::system_clock::now() >= self.first_expiry_ || absl::StrContains(text, "current SASL state");
  const bool is_throttled = absl::StrContains(text, "Too many connects");  // Amazon MSK says so.
  const bool may_pass = absl::StrContains(text, "Local: ") || is_throttled || (self.connection_.token && may_be_expiry);
  if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION && !may_pass) {
    self.refusal_ = make_error(
        ErrorId::kServerDenied, "Kafka refused the login: " + text,
        {{"next", self.connection_.token ? "check that the broker trusts the connection's tokens"
                                         : "check sasl.mechanism, sasl.username and sasl.password in the connection"}});
  } else if (code == RD_KAFKA_RESP_ERR__SSL && absl::StrContains(text, "certificate verify failed")) {
    self.refusal_ =
        make_error(ErrorId::kServerCertificate, "the certificate of a Kafka broker was not accepted: " + text,
                   {{"next", "set ssl.ca.location in the connection, and use a host name that it lists"}});
  } else if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
    self.trouble_ = text;
  } else if (!self.down_ && !absl::StrContains(self.trouble_, "Too many connects")) {
    self.down_.emplace();
  }
}

void RdHandle::forget_trouble() {
  trouble_.clear();
  down_.reset();
}

Status RdHandle::serve(int wait_ms) {
  rd_kafka_poll(get(), wait_ms);
  if (io::is_call_abandoned()) return make_error(ErrorId::kServerAway, "the task has ended");
  return refusal_;
}

Status RdHandle::error(rd_kafka_resp_err_t code, const std::string& action, const char* detail) const {
  RS_CHECK(code != RD_KAFKA_RESP_ERR_NO_ERROR, "a failure has a code");
  if (!refusal_.ok()) return refusal_;
  const ErrorId id = error_id_of(code);
  std::string cause = detail != nullptr && *detail != '\0' ? connection_.redact(detail) : rd_kafka_err2str(code);
  const bool is_local = code < 0;
  if (id == ErrorId::kServerAway && is_local && !trouble_.empty()) cause = trouble_;
  const std::string message =
      absl::StrCat("could not ", action, " at ", connection_.get("bootstrap.servers"), ": ", cause);
  if (id != ErrorId::kServerDenied) return make_error(id, message);
  const bool is_transactional = code == RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  return make_error(
      id, message,
      {{"next", is_transactional
                    ? "grant the connection's user Write on transactional ids that begin with rainstorm-"
                    : "grant the connection's user the ACL for that; rainstorm check --connect names it"}});
}
}  // namespace rs
