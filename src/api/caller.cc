#include "api/caller.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/error.h"
#include "storage/partitions.h"

namespace rs {
namespace {
Status only_appends(const Caller& caller) {
  RS_CHECK(!caller.append_to.empty(), "the caller is limited to a stream");
  return make_error(ErrorId::kStreamToken, caller.name + " can only append to stream " + caller.append_to,
                    {{"next", "use a token that was created without --append-to"}});
}
}  // namespace

std::string_view bearer_token(const io::HttpRequest& request) {
  constexpr std::string_view kScheme = "bearer ";
  std::string_view given = io::find_header(request.headers, "authorization");
  if (absl::AsciiStrToLower(std::string(given.substr(0, kScheme.size()))) != kScheme) return {};
  given.remove_prefix(std::min(given.size(), given.find_first_not_of(' ', kScheme.size())));
  return given;
}

Status check_views_route(const Caller& caller, std::string_view method, std::string_view route, std::string_view job) {
  RS_CHECK(!caller.views_of.empty(), "the caller is limited to the views of a job");
  const bool reads_views =
      route == "/api/v1/jobs/{job}/query" || (method == "GET" && route.starts_with("/api/v1/jobs/{job}/dashboards"));
  if (route == "/api/v1/whoami" || (reads_views && job == caller.views_of)) return Ok();
  return make_error(ErrorId::kQueryDenied, caller.name + " can only query the views of " + caller.views_of,
                    {{"next", "use a token that was created without --views"}});
}

Status check_stream_route(const Caller& caller, std::string_view method, std::string_view route,
                          std::string_view stream) {
  RS_CHECK(!caller.append_to.empty(), "the caller is limited to a stream");
  // A writer needs the list of machines to fail over, and the storage handler calls limit_to_stream().
  const bool allowed = route == "/api/v1/whoami" || route == "/api/v1/machines" || route == "/api/v1/storage" ||
                       (method == "POST" && route == "/api/v1/streams/{name}" && stream == caller.append_to);
  return allowed ? Ok() : only_appends(caller);
}

Status limit_to_stream(const Caller& caller, storage::Request* request) {
  RS_CHECK(!caller.append_to.empty(), "the caller is limited to a stream");
  const storage::Target* target = storage::target_of(*request);
  if (target == nullptr || target->kind != storage::Target::Kind::kStream ||
      storage::stream_of(target->name) != caller.append_to)
    return only_appends(caller);
  if (const auto* create = std::get_if<storage::Create>(request); create != nullptr && create->may_exist)
    *request = storage::Stat{{.name = caller.append_to}};
  const auto* stat = std::get_if<storage::Stat>(request);
  const bool allowed = (stat != nullptr && !stat->with_writers) || std::holds_alternative<storage::Append>(*request) ||
                       std::holds_alternative<storage::OpenWriter>(*request) ||
                       std::holds_alternative<storage::CloseWriter>(*request) ||
                       std::holds_alternative<storage::ReportShipper>(*request);
  return allowed ? Ok() : only_appends(caller);
}
}  // namespace rs
