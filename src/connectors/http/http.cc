// The descriptors of the sinks https:// and http://.
#include "base/error.h"
#include "connectors/http/http_sink.h"
#include "connectors/http/receiver.h"
#include "connectors/registry.h"
#include "re2/re2.h"

namespace rs::http {
namespace {
Status secret_in_url() {
  return make_error(
      ErrorId::kBadUrl, "this URL holds a secret, and the text of a job is stored and shown",
      {{"next", "make it the url of a connection, and write > https://NAME; see rainstorm help connections"}});
}

Status check_address(std::string_view name) {
  RS_ASSIGN_OR_RETURN(url, parse_url("https", name));
  if (url.host.empty() || !url.user.empty() || url.host.find(',') != std::string::npos)
    return make_error(ErrorId::kBadUrl, "this URL must name one host, and no user",
                      {{"next", "write https://HOST/PATH"}});
  return is_secret_web_address("https:" + std::string(name)) ? secret_in_url() : Ok();
}

Status check_batch(std::string_view value) {
  if (parse_batch(value)) return Ok();
  return make_error(ErrorId::kBadValue, "batch=" + std::string(value) + ": invalid value",
                    {{"next", "use a number of rows from 1 to 100000"}});
}

Status check_method(std::string_view value) {
  if (value == "post" || value == "put") return Ok();
  return make_error(ErrorId::kBadValue, "method=" + std::string(value) + ": invalid value",
                    {{"next", "use post or put"}});
}

Status check_expected_body(std::string_view value) {
  const RE2 pattern(std::string(value), RE2::Quiet);
  if (pattern.ok()) return Ok();
  return make_error(ErrorId::kBadValue, "expect=: " + pattern.error(),
                    {{"next", R"(give a regular expression, as in expect='"errors": ?false')"}});
}

constexpr Setting kRequestSettings[] = {
    {"batch", "ROWS", "send arrays of at most so many rows, instead of one object for each row", check_batch},
    {"expect", "REGEX", "rows count as delivered only if the body of the answer matches", check_expected_body},
    {"method", "post|put", "the method of the requests (post)", check_method}};

// A request would have an effect, so nothing is sent before the first row.
constexpr ExternalSink kRequests = {
    .is_linked = [](const Libraries& libraries) { return libraries.s3 != nullptr; },
    .resolve = [](const ExternalRequest& request) -> StatusOr<std::string> {
      if (is_known_webhook(request.end.url.text())) return secret_in_url();
      RS_RETURN_IF_ERROR(Receiver(request.access, request.end).look_up());
      return "";
    },
    .open = open_http_sink,
};

constexpr SinkConnector request_sink(std::string_view scheme, std::string_view summary) {
  return {.scheme = scheme,
          .argument = "//HOST/PATH",
          .summary = summary,
          .location = Location::kExternal,
          .rejects_rows = true,
          .sends_requests = true,
          .settings = kRequestSettings,
          .check_name = check_address,
          .external = &kRequests};
}
}  // namespace
}  // namespace rs::http

namespace rs {
const SinkConnector kHttpsSink = http::request_sink("https", "requests with rows as JSON, for webhooks; at least once");
const SinkConnector kHttpSink = http::request_sink("http", "the same without TLS");
}  // namespace rs
