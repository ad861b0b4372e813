#include "api/handlers_access.h"

#include "absl/strings/str_join.h"
#include "api/access_service.h"
#include "api/job_name.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "storage/start.h"

namespace rs {
namespace {
constexpr int64_t kSpreadMs = 30'000;

AccessService& access_of(const NodeService& node) {
  RS_CHECK(node.access != nullptr, "every node that serves the API keeps tokens");
  return *node.access;
}

// Answers when all living nodes have confirmed a change, or the time is over, and names those that have not.
class SpreadReply final : public LateReply {
 public:
  SpreadReply(AccessService& access, Json answer, bool of_key)
      : access_(access), answer_(std::move(answer)), of_key_(of_key) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t waited_ms) override {
    const bool unfinished = of_key_ && access_.key().replacing;
    bool waits = unfinished;
    std::vector<std::string> confirmed, missing;
    for (const MachineInfo& machine : access_.machines()) {
      (machine.current ? confirmed : missing).push_back(machine.name);
      waits |= machine.alive && !machine.current;
    }
    RS_CHECK(!confirmed.empty(), "the node that was asked has the change");
    if (waits && waited_ms < kSpreadMs) return std::nullopt;
    if (unfinished)
      return make_error(
          ErrorId::kKeyNotReplaced, "the key replacement is incomplete; the old key still works",
          {{"nodes", absl::StrJoin(missing, ", ")},
           {"next", "fix the cause that rainstorm status reports, then run rainstorm key replace again"}});
    if (of_key_) answer_["key"] = access_.key().fingerprint;
    answer_["confirmed"] = confirmed;
    answer_["missing"] = missing;
    return json_reply(answer_);
  }

 private:
  AccessService& access_;
  Json answer_;
  const bool of_key_;
};

ApiReply when_spread(const NodeService& node, Json answer, bool of_key = false) {
  return {.late = std::make_unique<SpreadReply>(access_of(node), std::move(answer), of_key)};
}
}  // namespace

StatusOr<ApiReply> get_tokens(const ApiRequest&, const NodeService& node) {
  Json tokens = Json::array();
  for (const TokenInfo& token : access_of(node).tokens()) {
    tokens.push_back({{"name", token.name},
                      {"read_only", token.read_only},
                      {"created", time_text(token.created_wall_ns)},
                      {"revoked", token.revoked}});
    if (!token.append_to.empty()) tokens.back()["append_to"] = token.append_to;
    if (!token.views_of.empty()) tokens.back()["views_of"] = token.views_of;
    if (token.expires_wall_ns != 0)
      tokens.back().update({{"expires", time_text(token.expires_wall_ns)}, {"expired", token.expired}});
  }
  return json_reply({{"tokens", tokens}});
}

StatusOr<ApiReply> post_token(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"name", "read_only", "append_to", "views_of", "lifetime_s"}));
  body.emplace("read_only", false);
  if (!body["name"].is_string()) return bad_field("name", "a string");
  if (!body["read_only"].is_boolean()) return bad_field("read_only", "true or false");
  TokenInfo wanted{body["name"].get<std::string>(), body["read_only"].get<bool>()};
  if (body.contains("append_to")) {
    if (!body["append_to"].is_string()) return bad_field("append_to", "the name of a stream");
    if (wanted.read_only) return make_error(ErrorId::kApiRequest, "a token cannot both be read-only and append");
    wanted.append_to = body["append_to"].get<std::string>();
    RS_RETURN_IF_ERROR(storage::check_stream_name(wanted.append_to));
  }
  if (body.contains("views_of")) {
    wanted.views_of = body["views_of"].is_string() ? body["views_of"].get<std::string>() : "";
    if (!looks_like_job_id(wanted.views_of) && !check_job_name(wanted.views_of).ok())
      return bad_field("views_of", "the name or the id of a job");
    if (wanted.read_only || !wanted.append_to.empty())
      return make_error(ErrorId::kApiRequest, "a token for views can have no other kind of access");
  }
  if (request.caller != nullptr) wanted.expires_wall_ns = request.caller->expires_wall_ns;
  constexpr int64_t kLongestLifetimeS = int64_t{100} * 365 * 86'400;
  const Json lifetime = body.value("lifetime_s", Json());
  if (!lifetime.is_null() && (!lifetime.is_number_integer() || lifetime < 1 || lifetime > kLongestLifetimeS))
    return bad_field("lifetime_s", "a number of seconds, from 1 to 100 years");
  RS_ASSIGN_OR_RETURN(token,
                      access_of(node).create_token(wanted, lifetime.is_null() ? 0 : lifetime.get<int64_t>() * kSecond));
  body["token"] = token;
  return when_spread(node, body);
}

StatusOr<ApiReply> delete_token(const ApiRequest& request, const NodeService& node) {
  RS_CHECK(request.words.size() == 1, "the route names the token");
  RS_RETURN_IF_ERROR(access_of(node).revoke_token(request.words[0]));
  return when_spread(node, {{"name", request.words[0]}});
}

StatusOr<ApiReply> post_key(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"force"}));
  if (!body["force"].is_boolean()) return bad_field("force", "true or false");
  RS_RETURN_IF_ERROR(access_of(node).replace_key(body["force"].get<bool>()));
  return when_spread(node, Json::object(), true);
}

StatusOr<ApiReply> get_machines(const ApiRequest&, const NodeService& node) {
  Json machines = Json::array();
  for (const MachineInfo& machine : access_of(node).machines())
    machines.push_back(
        {{"name", machine.name}, {"api", machine.api}, {"version", machine.version}, {"alive", machine.alive}});
  return json_reply({{"key", access_of(node).key().fingerprint}, {"machines", machines}});
}
}  // namespace rs
