#include "connectors/http/answer.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/time.h"
#include "connectors/http/exchange.h"

namespace rs::http {
namespace {
bool is_among(const std::string& text, std::initializer_list<std::string_view> choices) {
  return std::ranges::count(choices, text) > 0;
}

// GitHub throttles with 403 and one of these headers.
bool is_throttled(const s3::HttpResponse& response) {
  return response.headers.contains("retry-after") || response_header(response, "x-ratelimit-remaining") == "0";
}

// Proxies that require a login also answer a POST with 303, and then the receiver has seen nothing.
bool leads_to_login(const s3::HttpRequest& request, const s3::HttpResponse& response) {
  static const auto& login =
      *new RE2(R"((?i)\b(log[-_]?[io]n|sign[-_]?in|o?auth2?|authorize|authenticate|sso|saml)\b)", RE2::Latin1);
  std::string location = response_header(response, "location");
  for (const std::string& own : {request.host, request.path})
    if (const size_t at = location.find(own); own != "/" && at != std::string::npos) location.erase(at, own.size());
  return RE2::PartialMatch(location, login);
}

// Many services answer with the object that they have stored, and a row may have "ok": false itself.
bool reports_failure(std::string_view sent, const std::string& body) {
  if (json_member(body, "ok") != "false") return false;
  const bool is_echo = json_member(sent, "ok") == "false" && body.size() >= sent.size() &&
                       json_member(sent, "error") == json_member(body, "error");
  return !is_echo;
}

// Slack's Web API reports its errors with the status 200, and names them in this way.
Answer read_failure(const std::string& body) {
  const std::string error = json_member(body, "error");
  if (is_among(error, {"not_authed", "invalid_auth", "token_revoked", "token_expired", "account_inactive",
                       "missing_scope", "no_permission", "not_allowed_token_type"}))
    return Answer::kDenied;
  return is_among(error, {"ratelimited", "rate_limited", "internal_error", "service_unavailable", "request_timeout"})
             ? Answer::kBusy
             : Answer::kRejected;
}

// Splunk's collector answers 400 if the token may not use the index, or requires a channel.
bool blames_token(const std::string& body) {
  return is_among(json_member(body, "text"), {"Incorrect index", "Data channel is missing", "Invalid data channel"});
}
}  // namespace

std::string response_header(const s3::HttpResponse& response, const char* name) {
  const auto found = response.headers.find(name);
  return found == response.headers.end() ? "" : found->second;
}

Answer read_answer(const s3::HttpRequest& request, const s3::HttpResponse& response, const RE2* expected) {
  const int status = response.status;
  if (status == 303 && leads_to_login(request, response)) return Answer::kDenied;
  if (status / 100 == 2 || status == 303) {
    const bool is_good = expected != nullptr ? RE2::PartialMatch(response.body, *expected)
                                             : !reports_failure(request.body, response.body);
    return is_good ? Answer::kDelivered : read_failure(response.body);
  }
  if (is_worth_repeating(status) || (status == 403 && is_throttled(response))) return Answer::kBusy;
  if (status == 401 || status == 403 || (status == 400 && blames_token(response.body))) return Answer::kDenied;
  return status == 400 || status == 413 || status == 422 ? Answer::kRejected : Answer::kRefused;
}

int64_t asked_pause_ns(const s3::HttpResponse& response, int64_t wall_ns) {
  std::string pause = response_header(response, "retry-after");
  uint32_t reset_s = 0;  // Seconds since 1970.
  if (pause.empty() && is_throttled(response) &&
      absl::SimpleAtoi(response_header(response, "x-ratelimit-reset"), &reset_s))
    pause = absl::StrCat(reset_s - wall_ns / kSecond);
  return retry_after_ns(pause, wall_ns);
}
}  // namespace rs::http
