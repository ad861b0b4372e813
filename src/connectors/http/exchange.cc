#include "connectors/http/exchange.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "connectors/external/external.h"
#include "connectors/kafka/envelope.h"
#include "connectors/s3/signature.h"

namespace rs::http {
namespace {
void set_target(std::string_view target, s3::HttpRequest* request) {
  std::string escaped;
  for (const char& c : target.substr(0, target.find('#')))
    escaped += absl::ascii_isgraph(static_cast<unsigned char>(c)) ? std::string(1, c) : s3::encode_path({&c, 1});
  RS_CHECK(escaped.starts_with('/'), "a target is an absolute path");
  const size_t mark = std::min(escaped.find('?'), escaped.size());
  request->path = escaped.substr(0, mark);
  request->query = escaped.substr(std::min(mark + 1, escaped.size()));
}

std::string without_default_port(const s3::HttpRequest& request) {
  const std::string host = absl::AsciiStrToLower(request.host), port = request.tls ? ":443" : ":80";
  return host.ends_with(port) ? host.substr(0, host.size() - port.size()) : host;
}
}  // namespace

std::optional<s3::HttpRequest> request_to(std::string method, std::string_view url) {
  s3::HttpRequest request{.method = std::move(method), .tls = url.starts_with("https://"), .host = "", .path = ""};
  if (!request.tls && !url.starts_with("http://")) return std::nullopt;
  url.remove_prefix(url.find("//"));
  const size_t end = std::min(url.find_first_of("/?#", 2), url.size());
  const StatusOr<Url> server = parse_url("http", url.substr(0, end));
  if (!server.ok() || server->host.empty() || !server->user.empty() || absl::StrContains(server->host, ','))
    return std::nullopt;
  request.host = server->host;
  request.silence_ns = kServerPatienceNs;
  request.max_response_bytes = size_t{64} << 10;
  set_target((url.substr(end).starts_with('/') ? "" : "/") + std::string(url.substr(end)), &request);
  return request;
}

std::string server_of(const s3::HttpRequest& request) { return (request.tls ? "https://" : "http://") + request.host; }

bool follow_redirect(std::string_view location, s3::HttpRequest* request) {
  RS_CHECK(request->path.starts_with('/'), "the request has been sent");
  std::string url(location);
  if (location.starts_with("//")) {
    url.insert(0, request->tls ? "https:" : "http:");
  } else if (location.starts_with('/')) {
    url.insert(0, server_of(*request));
  } else if (!location.empty() && location.substr(0, location.find_first_of("/?")).find(':') == location.npos) {
    url.insert(0, server_of(*request) + request->path.substr(0, request->path.rfind('/') + 1));
  }
  std::optional<s3::HttpRequest> next = request_to(request->method, url);
  if (!next || next->tls != request->tls || without_default_port(*next) != without_default_port(*request)) return false;
  request->path = std::move(next->path);
  request->query = std::move(next->query);
  return true;
}

// A receiver answers 409 while it still works on an earlier request with the same Idempotency-Key.
bool is_worth_repeating(int status) {
  return status == 408 || status == 409 || status == 425 || status == 429 ||
         (status >= 500 && status != 501 && status != 505);
}

int64_t retry_after_ns(std::string_view value, int64_t wall_ns) {
  const std::string text(value);
  int64_t seconds = 0;
  absl::Time when;
  if (!absl::SimpleAtoi(text, &seconds) && absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", text, &when, nullptr))
    seconds = absl::ToUnixSeconds(when) - wall_ns / kSecond;
  return std::clamp<int64_t>(seconds, 0, 3600) * kSecond;
}

std::string describe_response(int status, std::string_view body) {
  constexpr size_t kMostQuotedBytes = 200;
  std::string said(body.substr(0, kMostQuotedBytes));
  const bool is_text = is_unicode_text(said);
  std::ranges::replace_if(
      said, [is_text](unsigned char c) { return c < ' ' || c == 0x7f || (c > 0x7f && !is_text); }, ' ');
  absl::RemoveExtraAsciiWhitespace(&said);
  return absl::StrCat("HTTP ", status, said.empty() ? "" : ": ", said);
}

std::string json_member(std::string_view object, const char* name) {
  JsonScanner scanner({JsonPath{{.name = name}}});
  MessageStore store;
  return std::string(scanner.scan(object) ? json_value_bytes(scanner.found(0), object, &store).value_or("") : "");
}
}  // namespace rs::http
