#include "meta/etcd.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::io {
namespace {
using absl::StatusCode;
using Json = nlohmann::json;
constexpr int kOk = 200;
constexpr int64_t kMsPerSecond = 1000;
constexpr int kPageEntries = 32;  // with the largest values 2 MiB

// Fields that are empty, zero or false are left out; numbers of 64 bits come as text, keys and values in base64.
const Json& field(const Json& object, const char* name) {
  static const Json& none = *new Json();
  if (!object.is_object()) return none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}
uint64_t number(const Json& object, const char* name) {
  const Json& value = field(object, name);
  uint64_t number = 0;
  if (value.is_number_unsigned()) return value.get<uint64_t>();
  return value.is_string() && absl::SimpleAtoi(value.get_ref<const std::string&>(), &number) ? number : 0;
}
std::string text(const Json& object, const char* name) {
  const Json& value = field(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}
bool flag(const Json& object, const char* name) { return field(object, name) == true; }

std::string base64(const std::string& bytes) { return absl::Base64Escape(bytes); }

// etcd's codes for these errors differ between versions. Most are kInvalidArgument, which would be taken for the
// outcome of a transaction, so they are recognized by their texts.
std::optional<Status> access_error(const std::string& why) {
  const auto says = [&why](const char* words) { return absl::StrContains(why, words); };
  if (says("user name is empty")) return absl::UnauthenticatedError("it requires a login; set meta.etcd-user");
  if (says("invalid auth token") || says("revision of auth store is old") || says("revision in header is old"))
    return absl::UnauthenticatedError(why);
  if (says("authentication failed")) return absl::PermissionDeniedError("wrong user or password");
  return std::nullopt;
}

Status trouble(int http_status, const Json& body) {
  const Json& error = field(body, "error");  // an object in a stream, else a text
  std::string why = error.is_object() ? text(error, "message") : text(body, "error");
  if (why.empty()) why = text(body, "message");  // newer ones name it so alone
  if (why.empty())
    return absl::UnavailableError(
        absl::StrCat("unexpected response (HTTP ", http_status, "); etcd 3.4 or later is required"));
  if (std::optional<Status> refused = access_error(why)) return *std::move(refused);
  const uint64_t code = error.is_object() ? number(error, "grpc_code") : number(body, "code");
  constexpr auto kLast = static_cast<uint64_t>(StatusCode::kUnauthenticated);
  return {code == 0 || code > kLast ? StatusCode::kUnavailable : static_cast<StatusCode>(code), why};  // gRPC's
}

// The first line: the whole answer, or the one message of a stream that ended.
StatusOr<Json> read(int http_status, std::string_view body) {
  if (body.starts_with("CommonName"))  // This refusal is plain text.
    return absl::PermissionDeniedError(
        "with authentication enabled, its HTTP gateway refuses a client certificate that has a common name; use a "
        "certificate without a CN, and set meta.etcd-user");
  Json json = Json::parse(body, nullptr, false);
  if (http_status != kOk || !json.is_object() || json.contains("error")) return trouble(http_status, json);
  if (json.contains("result")) return Json(json["result"]);
  return json;
}

struct Entries {
  const std::string& prefix;

  bool read(const Json& kv, MetaEntry* to) const {
    std::string key;
    const bool plain = absl::Base64Unescape(text(kv, "key"), &key) && key.starts_with(prefix) &&
                       absl::Base64Unescape(text(kv, "value"), &to->value);
    to->modified = Revision(number(kv, "mod_revision"));
    if (plain) to->key = key.substr(prefix.size());
    return plain && to->modified.value != 0;
  }
  std::vector<MetaEntry> all(const Json& range) const {
    std::vector<MetaEntry> entries;
    for (const Json& kv : field(range, "kvs"))
      if (MetaEntry entry; read(kv, &entry)) entries.push_back(std::move(entry));
    return entries;
  }
  std::optional<MetaEntry> first(const Json& range) const {
    std::vector<MetaEntry> entries = all(range);
    return entries.empty() ? std::nullopt : std::optional(std::move(entries.front()));
  }
};

struct Answerer {
  const Json& said;
  const Entries entries;
  MetaAnswer* answer;

  void operator()(const MetaTransact&) const {
    answer->number = number(field(said, "header"), "revision");
    if (flag(said, "succeeded")) return;
    answer->status = absl::FailedPreconditionError("a key was changed");
    for (const Json& response : field(said, "responses"))
      answer->entry = entries.first(field(response, "response_range"));
  }
  void operator()(const MetaRead&) const { answer->entry = entries.first(said); }
  void operator()(const MetaGrant&) const { answer->number = number(said, "ID"); }
  void operator()(const MetaKeep&) const {
    if (number(said, "TTL") == 0) answer->status = absl::NotFoundError("the lease has expired or was revoked");
  }
  void operator()(const MetaRevoke&) const {}
  void operator()(const MetaWatch&) const { RS_CHECK(false, "a watch has no one answer"); }
};

std::string lease_text(LeaseId lease) { return absl::StrCat(R"({"ID":")", lease.value, R"("})"); }
}  // namespace

bool settles(const MetaQuestion& question, const Status& said) {
  if (said.ok()) return true;
  const bool transact = std::holds_alternative<MetaTransact>(question);
  const bool of_lease = std::holds_alternative<MetaKeep>(question) || std::holds_alternative<MetaRevoke>(question);
  if (said.code() == StatusCode::kNotFound) return transact || of_lease;
  return transact && (said.code() == StatusCode::kFailedPrecondition || said.code() == StatusCode::kInvalidArgument);
}

EtcdCall etcd_login_call(const std::string& user, const std::string& password) {
  const Json login = {{"name", user}, {"password", password}};
  return {"/v3/auth/authenticate", login.dump(-1, ' ', false, Json::error_handler_t::replace)};
}

StatusOr<std::string> etcd_token(int http_status, std::string_view body) {
  const StatusOr<Json> said = read(http_status, body);
  if (absl::StrContains(said.status().message(), "authentication is not enabled")) return std::string();
  RS_RETURN_IF_ERROR(said.status());
  const std::string token = text(*said, "token");
  const bool fits_header = std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
  if (token.empty() || !fits_header) return absl::UnavailableError("invalid response to a login");
  return token;
}

bool etcd_wants_login(int http_status, std::string_view body) {
  const bool is_error = http_status != kOk || body.starts_with(R"({"error")");
  return is_error && absl::IsUnauthenticated(read(http_status, body).status());
}

std::string EtcdWords::key(std::string_view key) const {
  return absl::StrCat(R"("key":")", base64(prefix_ + std::string(key)), "\"");
}

// Behind all keys that begin so.
std::string EtcdWords::end_of(std::string_view watched) const {
  std::string end = prefix_ + std::string(watched);
  while (end.ends_with('\xff')) end.pop_back();
  RS_CHECK(!end.empty(), "the prefix of a cluster has an end");
  ++end.back();
  return absl::StrCat(R"("range_end":")", base64(end), "\"");
}

EtcdCall EtcdWords::question(const MetaQuestion& question) const {
  if (const auto* read = std::get_if<MetaRead>(&question)) return {"/v3/kv/range", "{" + key(read->key) + "}"};
  if (const auto* grant = std::get_if<MetaGrant>(&question))
    return {"/v3/lease/grant", absl::StrCat(R"({"TTL":")", (grant->ttl_ms + kMsPerSecond - 1) / kMsPerSecond, R"("})")};
  if (const auto* keep = std::get_if<MetaKeep>(&question)) return {"/v3/lease/keepalive", lease_text(keep->lease)};
  if (const auto* revoke = std::get_if<MetaRevoke>(&question)) return {"/v3/lease/revoke", lease_text(revoke->lease)};
  const auto* ask = std::get_if<MetaTransact>(&question);
  RS_CHECK(ask, "a watch is asked for otherwise");
  std::string compares, writes;
  for (const MetaCompare& compare : ask->transaction.compares)
    absl::StrAppend(&compares, compares.empty() ? "{" : ",{", key(compare.key),
                    R"(,"target":"MOD","result":"EQUAL","mod_revision":")", compare.modified.value, R"("})");
  for (const MetaWrite& write : ask->transaction.writes) {
    absl::StrAppend(&writes, writes.empty() ? "" : ",");
    if (write.value)
      absl::StrAppend(&writes, R"({"request_put":{)", key(write.key), R"(,"value":")", base64(*write.value),
                      R"(","lease":")", write.lease.value, R"("}})");
    else
      absl::StrAppend(&writes, R"({"request_delete_range":{)", key(write.key), "}}");
  }
  return {"/v3/kv/txn", absl::StrCat(R"({"compare":[)", compares, R"(],"success":[)", writes,
                                     R"(],"failure":[{"request_range":{)", key(ask->session), "}}]}")};
}

MetaAnswer EtcdWords::answer(const MetaAsk& ask, int http_status, std::string_view body) const {
  MetaAnswer answer{ask.id, Ok(), 0, {}};
  const StatusOr<Json> said = read(http_status, body);
  if (said.ok())
    std::visit(Answerer{*said, {prefix_}, &answer}, ask.question);
  else
    answer.status = said.status();
  return answer;
}

EtcdCall EtcdWords::page(const std::string& watched, const std::string& from, Revision at) const {
  RS_CHECK(from.starts_with(watched), "a page begins below the prefix");
  return {"/v3/kv/range", absl::StrCat("{", key(from), ",", end_of(watched), R"(,"limit":")", kPageEntries,
                                       R"(","revision":")", at.value, R"("})")};
}

StatusOr<EtcdPage> EtcdWords::page_of(int http_status, std::string_view body) const {
  const StatusOr<Json> said = read(http_status, body);
  if (!said.ok()) return said.status();
  EtcdPage page{Revision(number(field(*said, "header"), "revision")), Entries{prefix_}.all(*said), flag(*said, "more")};
  if (page.at.value == 0 || (page.more && page.entries.empty()))
    return absl::UnavailableError("invalid range response");
  return page;
}

EtcdCall EtcdWords::watch(const std::string& watched, Revision after) const {
  return {"/v3/watch", absl::StrCat(R"({"create_request":{)", key(watched), ",", end_of(watched),
                                    R"(,"start_revision":")", after.next().value, R"(","fragment":true}})")};
}

EtcdNews EtcdWords::news(std::string_view line) const {
  const StatusOr<Json> said = read(kOk, line);
  if (!said.ok()) return {EtcdNews::Kind::kOver, {}, false, std::string(said.status().message())};
  if (number(*said, "compact_revision") != 0) return {EtcdNews::Kind::kCompacted, {}, false, ""};
  if (flag(*said, "canceled")) return {EtcdNews::Kind::kOver, {}, false, text(*said, "cancel_reason")};
  EtcdNews news;
  news.fragment = flag(*said, "fragment");
  for (const Json& event : field(*said, "events")) {
    MetaEntry entry;
    if (!Entries{prefix_}.read(field(event, "kv"), &entry))
      return {EtcdNews::Kind::kOver, {}, false, "invalid watch event"};
    if (news.changes.empty() || news.changes.back().at != entry.modified)
      news.changes.push_back({{}, false, true, entry.modified, {}, {}});
    if (text(event, "type") == "DELETE")
      news.changes.back().gone.push_back(std::move(entry.key));
    else
      news.changes.back().set.push_back(std::move(entry));
  }
  return news;
}
}  // namespace rs::io
