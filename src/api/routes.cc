#include "api/routes.h"

#include <algorithm>
#include <utility>

#include "api/handlers.h"
#include "api/handlers_access.h"
#include "api/handlers_dashboards.h"
#include "api/handlers_inspection.h"
#include "api/upload_sessions.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"

namespace rs {
namespace {
constexpr size_t kBody = kMostRequestBytes;

// Word by word; what a part in braces of the pattern stands for goes to *words. {path} stands for all the rest.
bool matches(std::string_view pattern, std::string_view path, std::vector<std::string_view>* words) {
  RS_CHECK(pattern.starts_with('/'), "a route begins at the root");
  words->clear();
  while (!pattern.empty() && !path.empty()) {
    const std::string_view wanted = pattern.substr(0, pattern.find('/', 1));
    const std::string_view given = wanted == "/{path}" ? path : path.substr(0, path.find('/', 1));
    const bool any = wanted.starts_with("/{");
    if (any ? given.size() < 2 || given[0] != '/' : wanted != given) return false;
    if (any) words->push_back(given.substr(1));
    RS_CHECK(!wanted.empty() && !given.empty(), "each turn takes a word of both");
    pattern.remove_prefix(wanted.size());
    path.remove_prefix(given.size());
  }
  return pattern.empty() && path.empty();
}

std::vector<Route> with_stream_routes(std::vector<Route> all) {
  all.insert(all.end(), {{"POST", "/api/v1/storage", Access::kReader, kStorageRequestBytes, {}, post_storage},
                         {"GET", "/api/v1/streams", Access::kUser, 0, {}, get_streams},
                         {"GET", "/api/v1/streams/{name}", Access::kUser, 0, {}, get_stream},
                         {"PUT", "/api/v1/streams/{name}", Access::kUser, kBody, {}, put_stream},
                         {"PATCH", "/api/v1/streams/{name}", Access::kUser, kBody, {}, patch_stream},
                         {"DELETE", "/api/v1/streams/{name}", Access::kUser, 0, {}, delete_stream},
                         {"POST",
                          "/api/v1/streams/{name}",
                          Access::kUser,
                          kMaxIngestBodyBytes,
                          {"producer", "log", "watermark"},
                          post_stream_lines},
                         {"GET",
                          "/api/v1/streams/{name}/lines",
                          Access::kUser,
                          0,
                          {"from", "offset", "follow", "partition"},
                          get_stream_lines}});
  return all;
}

std::vector<Route> with_page_routes(std::vector<Route> all) {
  constexpr size_t kLoginBytes = 1024;
  all.insert(all.end(), {{"GET", "/", Access::kAnybody, 0, {}, get_page_file},
                         {"GET", "/ui/{file}", Access::kAnybody, 0, {}, get_page_file},
                         {"GET", "/manual", Access::kAnybody, 0, {}, get_manual},
                         {"GET", "/manual/", Access::kAnybody, 0, {}, get_manual},
                         {"GET", "/manual/{path}", Access::kAnybody, 0, {}, get_page_file},
                         {"GET", "/api/v1/whoami", Access::kUser, 0, {}, get_whoami},
                         {"POST", "/api/v1/login-codes", Access::kReader, 0, {"local"}, post_login_code},
                         {"POST", "/api/v1/login", Access::kAnybody, kLoginBytes, {}, post_login}});
  return with_dashboard_routes(std::move(all));
}
}  // namespace

std::span<const Route> api_routes() {
  static const std::vector<Route> kRoutes = with_inspection_routes(with_page_routes(with_stream_routes({
      {"GET", "/healthz", Access::kAnybody, 0, {}, get_health},
      {"GET", "/readyz", Access::kAnybody, 0, {}, get_readiness},
      {"GET", "/metrics", Access::kUser, 0, {}, get_metrics},
      {"GET", "/api/v1/node", Access::kUser, 0, {}, get_self},
      {"GET", "/api/v1/nodes", Access::kUser, 0, {}, get_nodes},
      {"GET", "/api/v1/nodes/events", Access::kUser, 0, {"after"}, get_events},
      {"GET", "/api/v1/suspects", Access::kUser, 0, {"all"}, get_suspects},
      {"POST", "/api/v1/join", Access::kUser, kBody, {}, post_join},
      {"POST", "/api/v1/leave", Access::kUser, 0, {}, post_leave},
      {"POST", "/api/v1/drain", Access::kUser, kBody, {}, post_drain},
      {"GET", "/api/v1/protocol", Access::kUser, 0, {}, get_protocol},
      {"PUT", "/api/v1/protocol", Access::kUser, kBody, {}, put_protocol},
      {"GET", "/api/v1/tokens", Access::kWriter, 0, {}, get_tokens},
      {"POST", "/api/v1/tokens", Access::kUser, kBody, {}, post_token},
      {"DELETE", "/api/v1/tokens/{name}", Access::kUser, 0, {}, delete_token},
      {"POST", "/api/v1/key", Access::kUser, kBody, {}, post_key},
      {"GET", "/api/v1/machines", Access::kUser, 0, {}, get_machines},
      {"GET", "/api/v1/drop", Access::kUser, 0, {}, get_drop},
      {"PUT", "/api/v1/drop", Access::kUser, kBody, {}, put_drop},
      {"GET", "/api/v1/status", Access::kUser, 0, {}, get_status},
      {"GET", "/api/v1/config", Access::kUser, 0, {}, get_config},
      {"POST", "/api/v1/meta/recover", Access::kUser, kBody, {}, post_recover_meta},
      {"POST", "/api/v1/grep", Access::kReader, kBody, {}, post_grep},
      {"GET", "/api/v1/logs", Access::kUser, 0, {"lines", "follow"}, get_logs},
      {"GET", "/api/v1/files", Access::kUser, 0, {"prefix", "store", "limit"}, get_files},
      {"GET", "/api/v1/files/{name}", Access::kUser, 0, {}, get_file},
      {"DELETE", "/api/v1/files/{name}", Access::kUser, 0, {}, delete_file},
      {"POST", "/api/v1/files/{name}/merge", Access::kUser, 0, {}, post_merge},
      {"POST", "/api/v1/files/{name}/settle", Access::kUser, kBody, {}, post_settle},
      {"GET",
       "/api/v1/files/{name}/content",
       Access::kUser,
       0,
       {"from", "last", "length", "replica", "follow"},
       get_content},
      {"POST", "/api/v1/uploads", Access::kUser, kBody, {}, post_upload},
      {"GET", "/api/v1/uploads/{id}", Access::kUser, 0, {}, get_upload},
      {"DELETE", "/api/v1/uploads/{id}", Access::kUser, 0, {}, delete_upload},
      {"PUT", "/api/v1/uploads/{id}/{piece}", Access::kUser, kPieceBytes, {}, put_piece},
      {"POST", "/api/v1/uploads/{id}/commit", Access::kUser, kBody, {}, post_commit},
      {"GET", "/api/v1/check", Access::kUser, 0, {"prefix"}, get_check},
      {"GET", "/api/v1/usage", Access::kUser, 0, {"prefix"}, get_usage},
      {"GET", "/api/v1/ring", Access::kUser, 0, {}, get_ring},
      {"GET", "/api/v1/jobs", Access::kUser, 0, {}, get_jobs},
      {"POST", "/api/v1/jobs", Access::kUser, kJobRequestBytes, {}, post_job},
      {"POST", "/api/v1/connections/check", Access::kUser, kJobRequestBytes, {}, post_connection_check},
      {"GET", "/api/v1/jobs/{job}", Access::kUser, 0, {}, get_job},
      {"GET", "/api/v1/jobs/{job}/metrics", Access::kUser, 0, {"after"}, get_job_metrics},
      {"GET", "/api/v1/jobs/{job}/task-logs", Access::kWriter, 0, {}, get_task_logs},
      {"DELETE", "/api/v1/jobs/{job}", Access::kUser, 0, {}, delete_job},
      {"POST", "/api/v1/jobs/{job}/resume", Access::kUser, kJobRequestBytes, {}, post_resume},
      {"POST", "/api/v1/jobs/{job}/update", Access::kUser, kJobRequestBytes, {}, post_update},
      {"DELETE", "/api/v1/jobs/{job}/update", Access::kUser, 0, {}, delete_update},
      {"POST", "/api/v1/jobs/{job}/stop", Access::kUser, kBody, {}, post_stop},
      {"POST", "/api/v1/jobs/{job}/rescale", Access::kUser, kBody, {}, post_rescale},
      {"GET", "/api/v1/tasks", Access::kUser, 0, {"job"}, get_tasks},
      {"POST", "/api/v1/tasks/kill", Access::kUser, kBody, {}, post_kill},
  })));
  return kRoutes;
}

bool admits_read_only_token(const Route& route) {
  return route.access == Access::kUser ? route.method == "GET" : route.access != Access::kWriter;
}

const std::string* ApiRequest::parameter(std::string_view name) const {
  for (const auto& [key, value] : target.parameters)
    if (key == name) return &value;
  return nullptr;
}

size_t body_bound(std::string_view method, std::string_view path) {
  std::vector<std::string_view> words;
  for (const Route& route : api_routes())
    if (route.method == method && matches(route.path, path, &words)) return route.body_bytes;
  return 0;
}

std::string allowed_methods(std::string_view path) {
  std::string methods;
  std::vector<std::string_view> words;
  for (const Route& route : api_routes())
    if (matches(route.path, path, &words))
      methods.append(methods.empty() ? "" : ", ").append(route.method == "GET" ? "GET, HEAD" : route.method);
  return methods;
}

StatusOr<RouteMatch> find_route(std::string_view method, std::string_view path, int* http_status) {
  constexpr int kNotFound = 404, kWrongMethod = 405;
  std::vector<std::string_view> methods, paths;
  RouteMatch match;
  for (const Route& route : api_routes()) {
    match.route = &route;
    const bool found = matches(route.path, path, &match.words);
    if (found && route.method == (method == "HEAD" ? "GET" : method)) return match;
    if (found) methods.push_back(route.method);
    paths.push_back(route.path);
  }
  const std::string given(path.substr(0, 100));
  if (!methods.empty()) {
    *http_status = kWrongMethod;
    return make_error(ErrorId::kApiPath, given + " does not accept " + std::string(method.substr(0, 20)),
                      {{"next", "use " + std::string(methods[0])}});
  }
  *http_status = kNotFound;
  const std::string near(nearest(given, paths));
  return make_error(ErrorId::kApiPath, "unknown path " + given,
                    near.empty() ? ErrorDetails{} : ErrorDetails{{"next", "did you mean " + near + "?"}});
}
}  // namespace rs
