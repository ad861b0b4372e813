#include "api/api.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "api/problem.h"
#include "api/secrets.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "io/seal.h"
#include "storage/protocol.h"

namespace rs {
namespace {
constexpr size_t kPiece = 64 << 10;
constexpr int kPiecesPerStep = 4;           // of one stream, before the others and the node have their turn
constexpr int64_t kBeatNs = 2'000'000'000;  // the longest that a stream says nothing

// Answers tell of this moment, and are data: no browser keeps them or guesses that they are pages.
void finish_head(io::HttpAnswer* answer) {
  answer->headers.emplace_back("Cache-Control", "no-store");
  answer->headers.emplace_back("X-Content-Type-Options", "nosniff");
}

Status check_parameters(const Route& route, const ApiTarget& target) {
  for (const auto& [name, value] : target.parameters) {
    if (std::find(route.parameters.begin(), route.parameters.end(), name) == route.parameters.end())
      return make_error(ErrorId::kApiRequest, "unknown parameter " + name.substr(0, 100));
  }
  return Ok();
}

Status needs_cluster() {
  return make_error(ErrorId::kApiPath, "this route needs a cluster, but the job runs in one process");
}

Status check_rights_in_one_process(const Route& route, const ApiRequest& request) {
  if (admits_read_only_token(route)) return Ok();
  const bool is_possible = route.path.contains("/dashboards/");
  if (!request.read_only) return is_possible ? Ok() : needs_cluster();
  return make_error(ErrorId::kReadOnlyToken, "this login is read-only",
                    {{"next", is_possible ? "sign in with the password in the URL that --listen prints"
                                          : "control the job in the terminal where it runs"}});
}

Status check_rights(const Route& route, const ApiRequest& request) {
  if (route.access == Access::kAnybody) return Ok();
  RS_CHECK(request.caller != nullptr, "the caller was authenticated");
  if (request.single_job) return check_rights_in_one_process(route, request);
  const Caller& caller = *request.caller;
  if (!caller.views_of.empty())
    return check_views_route(caller, route.method, route.path, request.words.empty() ? "" : request.words[0]);
  if (!caller.append_to.empty())
    return check_stream_route(caller, route.method, route.path, request.words.empty() ? "" : request.words[0]);
  if (!caller.read_only || admits_read_only_token(route)) return Ok();
  return make_error(ErrorId::kReadOnlyToken, caller.name + " is read-only",
                    {{"next", "use a token that was created without --read-only"}});
}

// Returns nothing unless the route is one of those with which readers and writers fill a node.
std::optional<ApiReply> refuse_stream_request(const Route& route) {
  const Status why = make_error(ErrorId::kStreamBusy,
                                absl::StrCat("this node already serves ", kMostStreamRequests, " readers and writers"),
                                {{"next", "use another node, or try again later"}});
  if (route.path == "/api/v1/storage") return ApiReply{200, "application/octet-stream", storage::encode(why)};
  if (!route.path.ends_with("/lines") && (route.path != "/api/v1/streams/{name}" || route.method != "POST"))
    return std::nullopt;
  io::HttpAnswer answer = problem_answer(why);
  ApiReply reply{answer.status, "application/problem+json", std::move(answer.body)};
  reply.headers.emplace_back("Retry-After", "1");
  return reply;
}
}  // namespace

Api::Api(io::HttpServer& server, const NodeService& node, std::string token, io::Clock& clock)
    : server_(server), node_(node), token_(std::move(token)), clock_(clock), uploads_(clock), logins_(token_, clock) {
  RS_CHECK(!token_.empty(), "an empty token would let everybody in");
}

void Api::serve_single_job(std::vector<std::string_view> paths) {
  RS_CHECK(!single_job_paths_ && answers_.empty(), "the routes are chosen once, before the first request");
  paths.emplace_back("/api/v1/whoami");
  single_job_paths_ = std::move(paths);
}

bool Api::serves(const Route& route) const {
  return !single_job_paths_ || route.access == Access::kAnybody ||
         std::ranges::count(*single_job_paths_, route.path) > 0;
}

size_t Api::body_bound(std::string_view method, std::string_view target) {
  return rs::body_bound(method, target.substr(0, target.find('?')));
}

bool Api::step() {
  for (io::HttpEvent& event : server_.take()) {
    if (auto* asked = std::get_if<io::Asked>(&event)) serve(asked->id, &asked->request);
    if (const auto* gone = std::get_if<io::Gone>(&event)) {
      streams_.erase(gone->id);
      late_.erase(gone->id);
    }
  }
  uploads_.step();
  for (auto late = late_.begin(); late != late_.end();)
    late = settle(late->first, &late->second) ? late_.erase(late) : std::next(late);
  bool more = false;
  for (auto stream = streams_.begin(); stream != streams_.end();) {
    bool end = false;
    more |= pump(stream->first, &stream->second, &end);
    stream = end ? streams_.erase(stream) : std::next(stream);
  }
  return more;
}

void Api::serve(io::ExchangeId id, io::HttpRequest* request) {
  std::optional<AuditLine> audit;
  int http_status = 0;
  const std::optional<Caller> known = caller_of(*request);
  Caller caller = known.value_or(Caller{});
  caller.gets_redacted = caller.read_only && shows_jobs(parse_target(request->target).value_or(ApiTarget()).path);
  StatusOr<ApiReply> reply = decide(request, known, &audit, &http_status);
  if (!reply.ok() && http_status != 0) {  // No route has this path and method.
    io::HttpAnswer answer = problem_answer(reply.status(), http_status);
    const std::string allowed = allowed_methods(request->target.substr(0, request->target.find('?')));
    if (!allowed.empty()) answer.headers.emplace_back("Allow", allowed);
    return send_whole(id, std::move(answer));
  }
  const bool head_only = request->method == "HEAD";
  if (reply.ok() && reply->late) {
    Late late{std::move(reply->late), std::move(audit), caller, clock_.now_ns(), head_only};
    if (!settle(id, &late)) RS_CHECK(late_.emplace(id, std::move(late)).second, "an exchange has one answer");
    return;
  }
  if (audit) audit->write(reply);
  send(id, std::move(reply), head_only, caller);
}

// True: it is answered.
bool Api::settle(io::ExchangeId id, Late* late) {
  RS_CHECK(late->reply != nullptr, "the reply is pending");
  std::optional<StatusOr<ApiReply>> reply = late->reply->poll((clock_.now_ns() - late->asked_ns) / kMillisecond);
  if (!reply) return false;
  RS_CHECK(!reply->ok() || (*reply)->late == nullptr, "what is late ends with an answer");
  if (late->audit) late->audit->write(*reply);
  send(id, *std::move(reply), late->head_only, late->caller);
  return true;
}

void Api::send_whole(io::ExchangeId id, io::HttpAnswer answer) {
  finish_head(&answer);
  ++answers_[answer.status];
  server_.answer(id, std::move(answer));
}

void Api::send(io::ExchangeId id, StatusOr<ApiReply> reply, bool head_only, const Caller& caller) {
  if (!reply.ok()) {
    io::HttpAnswer problem = problem_answer(reply.status());
    if (caller.gets_redacted) redact_json(&problem.body);
    return send_whole(id, std::move(problem));
  }
  if (caller.gets_redacted && reply->stream == nullptr) redact_json(&reply->body);
  io::HttpAnswer answer{reply->status, {{"Content-Type", reply->content_type}}, std::move(reply->body)};
  answer.headers.insert(answer.headers.end(), reply->headers.begin(), reply->headers.end());
  if (reply->stream == nullptr) return send_whole(id, std::move(answer));
  finish_head(&answer);
  ++answers_[answer.status];
  Stream stream{std::move(reply->stream), std::move(reply->beat), clock_.now_ns(),
                caller.revocable ? caller.token : ""};
  server_.begin(id, std::move(answer));
  if (head_only) return server_.finish(id);  // The stream is never read; it may have no end.
  RS_CHECK(streams_.emplace(id, std::move(stream)).second, "an exchange has one answer");
}

// Sets *audit if the request is to be logged, and *http_status if no route has its path and method.
StatusOr<ApiReply> Api::decide(io::HttpRequest* request, const std::optional<Caller>& caller,
                               std::optional<AuditLine>* audit, int* http_status) {
  const auto target = parse_target(request->target);
  if (!target.ok()) return target.status();
  const auto match = find_route(request->method, target->path, http_status);
  if (!match.ok()) return match.status();
  const Route& found = *match->route;
  if (!serves(found)) return needs_cluster();
  if (found.access != Access::kAnybody && !caller)
    return make_error(ErrorId::kApiToken, "the token is missing, wrong, expired or revoked",
                      {{"next",
                        "get a token from rainstorm token create or the file `token`; put it in RAINSTORM_TOKEN, or "
                        "send Authorization: Bearer TOKEN"}});
  RS_RETURN_IF_ERROR(check_parameters(found, *target));
  ApiRequest asked{*request, *target, uploads_, {}, caller && caller->read_only};
  asked.caller = caller ? &*caller : nullptr;
  asked.logins = &logins_;
  asked.single_job = single_job_paths_.has_value();
  for (const std::string_view word : match->words) {
    auto decoded = decode_component(word);
    if (!decoded.ok()) return decoded.status();
    asked.words.push_back(*std::move(decoded));
  }
  RS_CHECK(asked.words.size() <= 2, "no route has more words of its own");
  *audit = AuditLine::of(found, asked);
  RS_RETURN_IF_ERROR(check_rights(found, asked));
  if (late_.size() + streams_.size() >= kMostStreamRequests)
    if (std::optional<ApiReply> refusal = refuse_stream_request(found)) return *std::move(refusal);
  return found.handle(asked, node_);
}

std::optional<Caller> Api::caller_of(const io::HttpRequest& request) const {
  if (request.same_user) return Caller{"user", token_};
  if (request.stranger) return std::nullopt;
  const std::string token(bearer_token(request));
  if (io::same_secret(token, token_)) return Caller{"token", token, false, single_job_paths_.has_value()};
  if (find_caller_) return find_caller_(token);
  const std::optional<TokenInfo> info = node_.access ? node_.access->authenticate(token) : std::nullopt;
  if (!info) return std::nullopt;
  RS_CHECK(!info->revoked, "a revoked token lets nobody in");
  return Caller{"token " + info->name, token, true,          info->read_only, info->append_to,
                info->expires_wall_ns, false, info->views_of};
}

bool Api::pump(io::ExchangeId id, Stream* stream, bool* end) {
  for (int i = 0; i < kPiecesPerStep; ++i) {
    const size_t room = std::min(server_.room(id), kPiece);
    if (room == 0) return false;  // Drained wakes, or Gone
    std::string piece;
    const BodySource::State state = stream->source->pull(room, &piece);
    *end = state != BodySource::State::kOpen;
    RS_CHECK(piece.size() <= room, "a source keeps the bound");
    const int64_t now_ns = clock_.now_ns();
    if (piece.empty() && now_ns - stream->said_ns >= kBeatNs && stream->beat.size() <= room) piece = stream->beat;
    if (!piece.empty() && !stream->token.empty() && !node_.access->authenticate(stream->token)) {
      server_.cut(id);
      *end = true;
      return false;
    }
    if (!piece.empty()) stream->said_ns = now_ns;
    server_.write(id, piece);
    if (*end) return server_.end(id, state == BodySource::State::kEnd), false;
    if (piece.empty()) return false;
  }
  return true;
}

void Api::measure(MetricSheet* sheet) const {
  for (const auto& [status, count] : answers_)
    sheet->counter("http_answers", "API responses, by HTTP status.", static_cast<double>(count),
                   {{"status", std::to_string(status)}});
  const io::HttpMetrics& http = server_.metrics();
  const auto put = [&](const char* name, const char* help, uint64_t value) {
    sheet->counter(name, help, static_cast<double>(value));
  };
  put("http_connections", "Connections to the API.", http.accepted);
  put("http_connections_turned_away",
      "Connections refused because of the connection limit or because they came from another user.", http.turned_away);
  put("http_rejected", "Requests rejected by the HTTP server before routing.", http.rejected);
  put("http_timeouts", "Connections that timed out.", http.timeouts);
  put("http_received_bytes", "Bytes received in requests.", http.received_bytes);
  put("http_sent_bytes", "Bytes sent in responses.", http.sent_bytes);
  sheet->gauge("http_streams", "Streaming responses in progress.", static_cast<double>(streams_.size()));
}
}  // namespace rs
