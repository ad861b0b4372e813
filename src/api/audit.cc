#include "api/audit.h"

#include "api/json.h"
#include "api/problem.h"
#include "api/upload_sessions.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
constexpr size_t kMostAuditedBytes = 1024;  // Of one value. The longest file name fits.

// Unlike Json, nlohmann::json never copies while it parses, so deep nesting cannot overflow the stack.
std::string audited_member(std::string_view json, const char* name) {
  const nlohmann::json object = nlohmann::json::parse(json, nullptr, false);
  return object.is_object() && object.contains(name) && object[name].is_string() ? object[name].get<std::string>() : "";
}

// Returns the kind and the name of what the request concerns. The name is empty if the request does not tell it.
LogField audited_subject(const Route& route, const ApiRequest& request) {
  const auto below = [&](std::string_view prefix) { return route.path.starts_with(prefix); };
  const std::string word = request.words.empty() ? "" : request.words[0];
  if (below("/api/v1/jobs/")) return {"job", word};
  if (below("/api/v1/files/")) return {"file", word};
  if (below("/api/v1/streams/")) return {"stream", word};
  if (below("/api/v1/tokens/")) return {"token", word};
  if (below("/api/v1/uploads/")) {
    const StatusOr<UploadSession*> session = request.uploads.find(word);
    return {"file", session.ok() ? (*session)->name() : ""};
  }
  const auto given = [&](const char* name) { return audited_member(request.http.body, name); };
  if (route.path == "/api/v1/uploads") return {"file", given("name")};
  if (route.path == "/api/v1/tokens") return {"token", given("name")};
  if (route.path == "/api/v1/drain" || route.path == "/api/v1/tasks/kill") return {"node", given("node")};
  return {"", ""};
}

// Returns the target of a storage request that creates, changes or removes it, and sets *action. Others carry data.
std::optional<LogField> audited_storage_subject(const ApiRequest& request, std::string_view* action) {
  if (request.http.body.size() > 2 * kMostAuditedBytes) return std::nullopt;  // No valid name is that long.
  const StatusOr<storage::Request> decoded = storage::decode_request(request.http.body);
  if (!decoded.ok()) return std::nullopt;
  // limit_to_stream() turns a writer's request to create its stream into a lookup, or refuses it.
  if (std::holds_alternative<storage::Create>(*decoded) && request.caller->append_to.empty()) *action = "create";
  if (std::holds_alternative<storage::SetRetention>(*decoded)) *action = "set-retention";
  if (std::holds_alternative<storage::Remove>(*decoded)) *action = "remove";
  if (action->empty()) return std::nullopt;
  const storage::Target* target = storage::target_of(*decoded);
  RS_CHECK(target != nullptr, "these requests have a target");
  return LogField(target->kind == storage::Target::Kind::kStream ? "stream" : "file", target->name);
}

bool is_audited(const Route& route) {
  const bool carries_data = route.path == "/api/v1/uploads/{id}/{piece}" ||
                            (route.method == "POST" && route.path == "/api/v1/streams/{name}");
  return route.method != "GET" && route.access != Access::kAnybody && !carries_data && !route.path.ends_with("/check");
}
}  // namespace

std::optional<AuditLine> AuditLine::of(const Route& route, const ApiRequest& request) {
  if (!is_audited(route)) return std::nullopt;
  RS_CHECK(request.caller != nullptr, "only authenticated requests are audited");
  std::string_view action;
  std::optional<LogField> subject =
      route.path == "/api/v1/storage" ? audited_storage_subject(request, &action) : audited_subject(route, request);
  if (!subject) return std::nullopt;
  AuditLine line;
  line.fields_ = {{"method", route.method},
                  {"path", std::string_view(request.target.path).substr(0, kMostAuditedBytes)},
                  {"by", request.caller->name}};
  if (!action.empty()) line.fields_.emplace_back("action", action);
  if (!subject->value.empty()) line.fields_.emplace_back(subject->key, subject->value.substr(0, kMostAuditedBytes));
  line.names_job_in_reply_ = route.path == "/api/v1/jobs" || route.path == "/api/v1/drafts/submit";
  return line;
}

void AuditLine::write(const StatusOr<ApiReply>& reply) const {
  RS_CHECK(fields_.size() >= 3, "a line has a method, a path and a caller");
  std::vector<LogField> fields = fields_;
  const int status = reply.ok() ? reply->status : http_status(report_of(reply.status()).row->code);
  fields.insert(fields.begin() + 3, {"status", status});
  const std::string job = names_job_in_reply_ && reply.ok() ? audited_member(reply->body, "job") : "";
  if (!job.empty()) fields.emplace_back("job", job);
  log_event(LogLevel::kInfo, "request", fields);
}
}  // namespace rs
