// The files of the web page and of the manual, and how a browser logs in.
#include "api/access_service.h"
#include "api/handlers_access.h"
#include "api/json.h"
#include "api/login_codes.h"
#include "api/page_files.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
// The page loads nothing from other sites, runs no inline script, and cannot be framed.
constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";
// The manual's theme also has icons in its style sheet, and aligns the cells of tables by attributes.
constexpr std::string_view kManualPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
}  // namespace

StatusOr<ApiReply> get_page_file(const ApiRequest& request, const NodeService&) {
  const PageFile* file = find_page_file(request.target.path);
  if (file == nullptr) return make_error(ErrorId::kApiPath, "unknown path " + request.target.path.substr(0, 100));
  ApiReply reply{200, std::string(file->content_type), std::string(file->content)};
  reply.headers = {
      {"Content-Security-Policy", std::string(file->path.starts_with("/manual/") ? kManualPolicy : kPagePolicy)},
      {"X-Frame-Options", "DENY"},
      {"Referrer-Policy", "no-referrer"}};
  return reply;
}

// The new location is relative, so that it also holds behind a proxy that adds a prefix.
StatusOr<ApiReply> get_manual(const ApiRequest& request, const NodeService&) {
  ApiReply reply{302, "text/plain", ""};
  reply.headers = {{"Location", request.target.path.ends_with('/') ? "index.html" : "manual/index.html"}};
  return reply;
}

StatusOr<ApiReply> get_whoami(const ApiRequest& request, const NodeService& node) {
  RS_CHECK(request.caller != nullptr, "the route needs a token");
  constexpr std::string_view kNamedToken = "token ";
  const Caller& caller = *request.caller;
  Json json = {{"name", caller.name.substr(caller.name.starts_with(kNamedToken) ? kNamedToken.size() : 0)},
               {"read_only", caller.read_only}};
  if (!caller.append_to.empty()) json["append_to"] = caller.append_to;
  if (!caller.views_of.empty()) json["views_of"] = caller.views_of;
  if (request.single_job) json["single_job"] = true;
  if (request.single_job && node.dashboards != nullptr) json["has_owner"] = true;
  json["node"] = request.single_job ? "local" : node.members.self().name;
  return json_reply(json);
}

StatusOr<ApiReply> post_login_code(const ApiRequest& request, const NodeService& node) {
  RS_CHECK(request.caller != nullptr && request.logins != nullptr, "the route needs a token");
  RS_ASSIGN_OR_RETURN(local, read_flag("local", request.parameter("local")));
  RS_ASSIGN_OR_RETURN(url, node.status.page_url(local && request.http.same_user));
  Json json = {{"url", url}};
  json["code"] = request.logins->issue(request.caller->token);
  json["expires_in"] = LoginCodes::kLifetimeNs / kSecond;
  return json_reply(json);
}

StatusOr<ApiReply> post_login(const ApiRequest& request, const NodeService&) {
  RS_CHECK(request.logins != nullptr, "every API issues login codes");
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"code"}));
  RS_ASSIGN_OR_RETURN(code, read_text(body, "code"));
  if (const std::optional<std::string> token = request.logins->redeem(code)) return json_reply({{"token", *token}});
  return make_error(ErrorId::kLoginCode, "the login link has expired or was already used",
                    {{"next", "run `rainstorm ui` again"}});
}
}  // namespace rs
