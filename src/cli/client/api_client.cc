#include "cli/client/api_client.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "api/access_service.h"
#include "api/problem.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "cli/client/fields.h"
#include "io/address.h"

namespace rs {
namespace {
constexpr int64_t kProbeMs = 1'000;
constexpr int kHealthy = 200;
constexpr int64_t kSilenceMs = 10'000;  // five of a node's signs of life

std::string listed(const std::vector<std::string>& names) {
  constexpr size_t kMost = 12;
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kMost); ++i) text += (i ? ", " : "") + names[i];
  return names.size() > kMost ? text + ", ..." : text;
}

bool is_address(const std::string& word) {
  return word.find(':') != word.npos || (word != "localhost" && io::parse_endpoint(word + ":1").ok());
}
}  // namespace

Status ApiClient::choose(Whose whose) {
  RS_ASSIGN_OR_RETURN(cluster, find_cluster(command_.cluster, console_.environment, console_.working_directory));
  cluster_ = std::move(cluster);
  RS_ASSIGN_OR_RETURN(names, backend_.node_names(cluster_));
  if (const std::string node = named_node(); !node.empty()) return choose_named(node, names);
  if (names.empty())
    return make_error(
        ErrorId::kUnreachable, "no nodes found in " + cluster_.path,
        {{"next", "start a cluster with rainstorm dev cluster 3, or specify its directory with --cluster"}});
  if (names.size() > 1 && whose == Whose::kOne)
    return make_error(ErrorId::kUsage, "this command needs --node, because the cluster has several nodes",
                      {{"nodes", listed(names)}, {"next", "choose one, such as --node " + names[0]}});
  return names.size() == 1 ? use(names[0]) : choose_first(names);
}

std::string ApiClient::named_node() const {
  return command_.node.empty() ? console_.environment("RAINSTORM_NODE").value_or("") : command_.node;
}

bool ApiClient::change_to(const std::string& node) {
  const StatusOr<std::vector<std::string>> names = backend_.node_names(cluster_);
  const bool known = names.ok() && std::find(names->begin(), names->end(), node) != names->end();
  if (!known || node == name_ || !named_node().empty()) return false;
  ApiClient other = *this;
  return other.choose_first({node}).ok() && use(node).ok();
}

void ApiClient::learn_machines() {
  if (!machines_.empty()) return;
  if (!io::is_remote(endpoint_) && !backend_.directory->stat(cluster_.machine_config()).ok()) return;
  const Json answer = read_json(send({.target = "/api/v1/machines", .answer_ms = 3 * kProbeMs}).value_or(""));
  for (const Json& machine : list_in(answer, "machines")) {
    const auto api = io::parse_endpoint(text_in(machine, "api"));
    if (api.ok() && io::is_remote(*api)) machines_.emplace_back(text_in(machine, "name"), api->text());
  }
}

bool ApiClient::change_to_another() {
  for (size_t left = machines_.size(); left > 0; --left) {
    std::rotate(machines_.begin(), machines_.begin() + 1, machines_.end());
    const auto& [name, address] = machines_.back();
    ApiClient other = *this;
    if (name == name_ || address == endpoint_.text() || !other.use_address(name, address).ok()) continue;
    if (other.send({.target = "/healthz", .answer_ms = kProbeMs}).ok()) return use_address(name, address).ok();
  }
  std::vector<std::string> names = backend_.node_names(cluster_).value_or(std::vector<std::string>());
  const auto own = std::find(names.begin(), names.end(), name_);
  if (own == names.end()) return false;  // A node that was named by its address may belong to another cluster.
  std::rotate(names.begin(), own + 1, names.end());
  names.pop_back();
  ApiClient other = *this;
  return !names.empty() && other.choose_first(names).ok() && use(other.name_).ok();
}

// A name may look like an endpoint: the folder decides.
Status ApiClient::choose_named(const std::string& node, std::vector<std::string> names) {
  if (std::find(names.begin(), names.end(), node) != names.end()) return use(node);
  if (is_address(node)) return use_address(node, node);
  RS_ASSIGN_OR_RETURN(address, address_of(node, &names));
  if (!address.empty()) return use_address(node, address);
  if (names.empty() && console_.environment("RAINSTORM_TOKEN")) return use_address(node, node);  // a host name
  const std::vector<std::string_view> views(names.begin(), names.end());
  const std::string near(nearest(node, views));
  return make_error(names.empty() ? ErrorId::kUnreachable : ErrorId::kNoNode,
                    "unknown node " + node + " in " + cluster_.path,
                    {{"nodes", names.empty() ? "none" : listed(names)},
                     {"next", near.empty() ? "check the name, or specify another cluster directory with --cluster"
                                           : "did you mean " + near + "?"}});
}

// Asks the node of this machine, or the one in RAINSTORM_NODE, for the API of a node on another machine, and replaces
// *names with those that it knows. Empty: there is no such node, or nobody to ask.
StatusOr<std::string> ApiClient::address_of(const std::string& node, std::vector<std::string>* names) {
  const std::string entry = console_.environment("RAINSTORM_NODE").value_or("");
  if ((is_address(entry) || (names->empty() && !entry.empty() && entry != node)) &&
      console_.environment("RAINSTORM_TOKEN")) {
    RS_RETURN_IF_ERROR(use_address(entry, entry));
  } else if (!names->empty() && backend_.directory->stat(cluster_.machine_config()).ok()) {
    RS_RETURN_IF_ERROR(choose_first(*names));
  } else {
    return std::string();
  }
  RS_ASSIGN_OR_RETURN(text, ask("GET", "/api/v1/machines"));
  const Json answer = read_json(text);
  names->clear();
  for (const Json& machine : list_in(answer, "machines")) {
    names->push_back(text_in(machine, "name"));
    const auto api = io::parse_endpoint(text_in(machine, "api"));
    if (names->back() == node && api.ok() && io::is_remote(*api)) return api->text();
  }
  if (std::ranges::count(*names, node) == 0) return std::string();
  return make_error(ErrorId::kUnreachable, node + " is down, or its API is not open to other machines",
                    {{"next", "rainstorm node ls"}});
}

void ApiClient::list_all_nodes(std::vector<std::string>* names) {
  cluster_ = find_cluster(command_.cluster, console_.environment, console_.working_directory).value_or(cluster_);
  address_of("", names).IgnoreError();
}

// https:// and tls:// ask for TLS even on loopback, where a tunnel to another machine may begin.
Status ApiClient::use_address(const std::string& name, const std::string& address) {
  const bool asks_for_tls = address.starts_with("tls://") || address.starts_with("https://");
  std::string host = asks_for_tls ? address.substr(address.find("//") + 2) : address;
  if (asks_for_tls && host.ends_with('/')) host.pop_back();
  const auto endpoint = backend_.resolve(host);
  if (!endpoint.ok()) return make_error(ErrorId::kBadValue, "--node " + std::string(endpoint.status().message()));
  name_ = name;
  endpoint_ = *endpoint;
  tls_ = asks_for_tls || io::is_remote(endpoint_);
  // Without TLS, a browser may use no host name other than localhost.
  const bool typed = name == address && endpoint_.port != 0 && (tls_ || io::parse_endpoint(endpoint_.text()).ok());
  named_url_ = typed ? (tls_ ? "https://" : "http://") + endpoint_.text() + "/" : "";
  token_ = std::string(absl::StripAsciiWhitespace(console_.environment("RAINSTORM_TOKEN").value_or("")));
  if (io::is_secret(token_)) return Ok();
  if (!token_.empty()) return make_error(ErrorId::kApiToken, "RAINSTORM_TOKEN is not a token of 64 hexadecimal digits");
  if (!tls_) {
    const StatusOr<std::string> token = backend_.token(cluster_);
    token_ = token.value_or("");
    return absl::IsNotFound(token.status()) ? Ok() : token.status();
  }
  const StatusOr<io::KeyRing> ring = read_key(cluster_);
  if (ring.ok()) token_ = machine_token(ring->keys[0]);
  if (!absl::IsNotFound(ring.status())) return ring.status();
  return make_error(ErrorId::kApiToken, "a node on another machine needs a token",
                    {{"next", "run rainstorm token create NAME there, and set RAINSTORM_TOKEN here"}});
}

// A paused node accepts a connection and never answers, so each node gets a limited time. A node with too many
// connections says so, and the next one is asked.
Status ApiClient::choose_first(const std::vector<std::string>& names) {
  RS_CHECK(!names.empty(), "a cluster without nodes was told apart from one that does not answer");
  for (const std::string& name : names) {
    RS_RETURN_IF_ERROR(use(name));
    const auto health = backend_.call(endpoint_, {.target = "/healthz", .answer_ms = kProbeMs}, nullptr, cancelled_);
    if (health.ok() && health->status == kHealthy) return Ok();
  }
  return make_error(
      ErrorId::kUnreachable, "no node in " + cluster_.path + " is responding",
      {{"nodes", listed(names)},
       {"next",
        "run rainstorm node start (for a dev cluster, rainstorm dev cluster N), or specify another directory with "
        "--cluster"}});
}

Status ApiClient::use(const std::string& name) {
  tls_ = false;
  named_url_.clear();
  name_ = name;
  const auto endpoint = io::parse_endpoint("unix:" + cluster_.node(name).api_socket);
  if (!endpoint.ok()) return make_error(ErrorId::kUnreachable, std::string(endpoint.status().message()));
  endpoint_ = *endpoint;
  return Ok();
}

StatusOr<std::string> ApiClient::ask(const std::string& method, const std::string& target, const std::string& body) {
  io::HttpCall asked{.method = method, .target = target, .body = body};
  auto answer = call(&asked, nullptr, cancelled_);
  if (error_id(answer.status()) == ErrorId::kTimedOut && method != "GET")
    return make_error(ErrorId::kTimedOut, name_ + " did not respond in time; the request may still take effect",
                      {{"next", "check the outcome with rainstorm node ls"}});
  if (!answer.ok()) return answer.status();
  return std::move(answer->body);
}

StatusOr<std::string> ApiClient::send(io::HttpCall* wanted, int* status) {
  RS_ASSIGN_OR_RETURN(answer, call(wanted, nullptr, cancelled_));
  if (status != nullptr) *status = answer.status;
  return std::move(answer.body);
}

Status ApiClient::stream(io::HttpCall wanted, const io::HttpReader& reader) {
  RS_CHECK(reader != nullptr, "without a reader a call waits for the end, and a stream may have none");
  wanted.silence_ms = kSilenceMs;
  const auto cancelled = [this] { return (cancelled_ && cancelled_()) || (!to_file_ && console_.reader_left()); };
  const Status ended = call(&wanted, reader, cancelled).status();
  return absl::IsCancelled(ended) && out_fault() ? Ok() : ended;
}

StatusOr<io::HttpAnswer> ApiClient::call(io::HttpCall* wanted, const io::HttpReader& reader,
                                         const std::function<bool()>& cancelled) {
  RS_CHECK(!endpoint_.host.empty(), "a node was chosen");
  constexpr int kLeastError = 300;
  if (!token_.empty() && io::find_header(wanted->headers, "Authorization").empty())
    wanted->headers.emplace_back("Authorization", "Bearer " + token_);
  wanted->tls_key = tls_ ? token_verifier(token_) : "";
  if (!wanted->body.empty() && io::find_header(wanted->headers, "Content-Type").empty())
    wanted->headers.emplace_back("Content-Type", "application/json");
  auto answer = backend_.call(endpoint_, *wanted, reader, cancelled);
  if (!answer.ok()) return told(answer.status());
  if (answer->status >= kLeastError) return problem_status(*answer);
  return answer;
}

Status ApiClient::told(const Status& status) const {
  const std::string reason(status.message());
  if (absl::IsCancelled(status)) return status;
  if (absl::IsDeadlineExceeded(status))
    return make_error(ErrorId::kTimedOut, name_ + " did not respond in time",
                      {{"where", reason}, {"next", "choose another node with --node NAME"}});
  if (absl::IsUnauthenticated(status))
    return make_error(ErrorId::kApiToken, name_ + " does not accept the token: it is wrong or revoked, or has expired",
                      {{"next",
                        "check RAINSTORM_TOKEN and the API port (7080 by default); a node that has just started "
                        "accepts tokens once it has reached another node"}});
  if (absl::IsDataLoss(status))
    return make_error(
        ErrorId::kApiAnswer, reason,
        {{"next", "give --node the node's name or its API port, not the port that nodes use among themselves"}});
  if (absl::IsPermissionDenied(status)) return cluster_denied(cluster_, status);
  return make_error(ErrorId::kUnreachable, name_ + " cannot be reached",
                    {{"where", reason},
                     {"next",
                      "if it is stopped, run rainstorm node start on its machine (in a dev cluster, rainstorm dev "
                      "start NAME); otherwise, choose another node with --node"}});
}
}  // namespace rs
