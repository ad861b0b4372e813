#include "connectors/http/receiver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/redact.h"
#include "connectors/external/settings_files.h"
#include "connectors/http/exchange.h"

namespace rs::http {
namespace {
constexpr int64_t kAnswerNs = 30 * kSecond, kConnectionAgeNs = 60 * kSecond;
constexpr int kMostConflicts = 10;  // Some receivers answer 409 to a key that they know, however often it comes.
// The sink of a job cannot change, so a job that names an address can get a connection only by starting over.
constexpr char kStartOver[] = ", and start over with --fresh and > https://NAME; see rainstorm help connections";
constexpr std::string_view kOwnHeaders[] = {"idempotency-key", "content-length", "host", "transfer-encoding", "expect"};

// The headers of a connection belong to its URL, so a job can only go further down from there.
StatusOr<std::string> url_below(const std::string& base, const Url& url) {
  if (url.path.empty()) return base;
  const std::string path = absl::AsciiStrToLower(url.path.substr(0, url.path.find('?')));
  const auto has = [&path](const char* text) { return absl::StrContains(path, text); };
  if (has("..") || has("%2e") || has("%25") || absl::StrContains(base, '?'))
    return make_error(
        ErrorId::kBadUrl, "this path cannot be added to the URL of the connection " + url.host,
        {{"next", "write " + url.scheme + "://" + url.host + ", and put the whole URL into the connection"}});
  return absl::StrCat(base, base.ends_with('/') || url.path.starts_with('?') ? "" : "/", url.path);
}

StatusOr<s3::Headers> headers_in(const Connection& connection) {
  constexpr std::string_view kPrefix = "headers.";
  s3::Headers headers = {{"content-type", "application/json"}};
  for (const auto& [setting, value] : connection.settings) {
    if (!setting.starts_with(kPrefix)) continue;
    const std::string name = absl::AsciiStrToLower(setting.substr(kPrefix.size()));
    const bool is_name =
        !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == name.npos;
    if (!is_name || std::ranges::count(kOwnHeaders, name) > 0)
      return bad_connection("a connection cannot set the header " + name);
    headers[name] = std::string(absl::StripAsciiWhitespace(value));
    if (std::ranges::any_of(headers[name], [](unsigned char c) { return absl::ascii_iscntrl(c); }))
      return bad_connection("the value of the header " + name + " contains a control character");
  }
  return headers;
}

// A server may quote any word of a header or any part of the path.
std::vector<std::string> secrets_in(const Connection& connection) {
  constexpr size_t kShortestWordBytes = 8;
  std::vector<std::string> secrets;
  for (const auto& [name, value] : connection.settings) {
    if (name != "url" && !name.starts_with("headers.")) continue;
    const std::string text = name == "url" ? value.substr(std::min(value.find_first_of("/?", 8), value.size())) : value;
    if (name != "url") secrets.push_back(text);
    for (const absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(name == "url" ? "/?&=" : " ")))
      if (word.size() >= kShortestWordBytes) secrets.emplace_back(word);
  }
  return secrets;
}
}  // namespace

Receiver::Receiver(const ExternalAccess& access, const ExternalEnd& end)
    : library_(*access.libraries.s3),
      connections_(access.connections),
      url_(end.url),
      method_(absl::AsciiStrToUpper(Connection{end.settings}.get("method", "post"))),
      has_batches_(end.settings.contains("batch")) {
  RS_CHECK(connections_ != nullptr, "the process has connections");
  if (end.settings.contains("expect")) expected_ = std::make_unique<const RE2>(end.settings.at("expect"), RE2::Quiet);
}

Status Receiver::look_up() {
  RS_CHECK(!expected_ || expected_->ok(), "the parser has checked the pattern");
  RS_ASSIGN_OR_RETURN(connection, connections_->find(url_));
  RS_ASSIGN_OR_RETURN(url, connection.is_named ? url_below(connection.get("url"), url_) : url_.text());
  std::optional<s3::HttpRequest> request = request_to(method_, url);
  if (!request) return bad_connection("the connection " + url_.host + " needs url: https://HOST/PATH");
  RS_ASSIGN_OR_RETURN(headers, headers_in(connection));
  request->headers = std::move(headers);
  request->silence_ns = kAnswerNs;
  if (!http_ || connection.get("ca_file") != connection_.get("ca_file"))
    http_ = library_.open({connection.get("ca_file"), "the receiver",
                           connection.is_named ? "the connection's ca_file, and resume the job"
                                               : absl::StrCat("the ca_file of a connection", kStartOver)});
  request_ = *std::move(request);
  secrets_ = secrets_in(connection);
  connection_ = std::move(connection);
  looked_up_ns_ = library_.wall_ns();
  return Ok();
}

// Only 307 and 308 ask for the same request at another place. After the other redirects a client would send a GET.
StatusOr<s3::HttpResponse> Receiver::exchange(const std::string& body, const std::string& key) {
  constexpr int kMostRedirects = 3;
  RS_CHECK(http_ != nullptr, "the connection has been looked up");
  s3::HttpRequest request = request_;
  request.body = body;
  request.headers["idempotency-key"] = '"' + key + '"';
  for (int redirects = 0;; ++redirects) {
    RS_ASSIGN_OR_RETURN(response, http_->send(request));
    const bool is_moved = (response.status == 307 || response.status == 308) && redirects < kMostRedirects;
    if (!is_moved || !follow_redirect(response_header(response, "location"), &request)) return response;
  }
}

Answer Receiver::read(const std::string& body, const s3::HttpResponse& response) const {
  s3::HttpRequest request = request_;
  request.body = body;
  return read_answer(request, response, expected_.get());
}

Status Receiver::outcome(const std::string& body, const s3::HttpResponse& response) const {
  const int status = response.status;
  const Answer answer = status == 409 && conflicts_ > kMostConflicts ? Answer::kRejected : read(body, response);
  if (answer == Answer::kDelivered) return Ok();
  std::string message = server_of(request_) + " answered " + describe_response(status, redact(response.body, secrets_));
  if (answer == Answer::kBusy) return make_error(ErrorId::kServerAway, message);
  if (answer == Answer::kRejected) {
    if (status < 400)
      message += expected_ ? ", which does not match expect=" : ", which is an error unless expect= accepts it";
    return make_error(ErrorId::kRowRejected, message + (has_batches_ ? " (to the batch with this row)" : ""));
  }
  if (answer == Answer::kDenied)
    return make_error(
        ErrorId::kServerDenied, status == 303 ? server_of(request_) + " answered HTTP 303 with a login page" : message,
        {{"next", connection_.is_named
                      ? "correct the connection's headers, or the permissions of its token, and resume the job"
                      : absl::StrCat("give a connection this url and the headers that it requires", kStartOver)}});
  const char* const next = connection_.is_named ? "correct the url of the connection, and resume the job"
                                                : "correct the URL, and start over with --fresh";
  if (status / 100 != 3) return make_error(ErrorId::kServerRefused, message, {{"next", next}});
  const std::optional<s3::HttpRequest> target = request_to("GET", response_header(response, "location"));
  return make_error(
      ErrorId::kServerRefused,
      absl::StrCat(server_of(request_), " answered HTTP ", status, ", a redirect",
                   target ? " to " + server_of(*target) : "", ", which was not followed"),
      {{"why", "only 307 and 308 are followed, and only to the same scheme, host and port"}, {"next", next}});
}

// A connection that cannot be read for a moment keeps its earlier settings.
Delivery Receiver::send(const std::string& body, const std::string& key) {
  if (!http_ || library_.wall_ns() - looked_up_ns_ >= kConnectionAgeNs)
    if (Status found = look_up(); !http_) return {found};
  StatusOr<s3::HttpResponse> response = exchange(body, key);
  if (response.ok() && read(body, *response) == Answer::kDenied) {
    const auto settings = connection_.settings;
    if (look_up().ok() && settings != connection_.settings) response = exchange(body, key);
  }
  conflicts_ = response.ok() && response->status == 409 ? conflicts_ % (kMostConflicts + 1) + 1 : 0;
  if (!response.ok()) return {response.status()};
  return {outcome(body, *response), asked_pause_ns(*response, library_.wall_ns())};
}
}  // namespace rs::http
