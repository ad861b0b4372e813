#include "node/machines/api_server.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "api/api.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "io/address.h"
#include "io/durable_file.h"
#include "io/real/host.h"
#include "io/real/http_server.h"
#include "io/seal.h"

namespace rs {
namespace {
// Returns every name and address under which clients may reach the node without further configuration.
std::vector<std::string> certificate_hosts(const NodeConfig& config, std::vector<io::Endpoint> ports) {
  if (config.sql) ports.push_back(*config.sql);
  std::vector<std::string> hosts = {"localhost",        "127.0.0.1",        "::1",       io::host_name(),
                                    config.listen.host, config.listen_name, config.name, io::full_host_name()};
  for (const std::vector<io::Endpoint>* list : {&config.api, &std::as_const(ports)})
    for (const io::Endpoint& at : *list)
      if (!is_wildcard(at)) hosts.push_back(at.host);
  if (std::ranges::any_of(ports, is_wildcard))
    for (std::string& address : io::interface_addresses()) hosts.push_back(std::move(address));
  return hosts;
}

// A wildcard address includes the other addresses of its port, and the system refuses to listen at both.
bool includes_address(const io::Endpoint& wide, const io::Endpoint& at) {
  return is_wildcard(wide) && wide != at && wide.port == at.port && at.port != 0 &&
         (wide.kind == io::Endpoint::Kind::kIp6 || wide.kind == at.kind);
}
}  // namespace

Status cannot_listen(const io::Endpoint& at, const Status& why, const std::string& option) {
  if (absl::IsResourceExhausted(why)) return why;  // The disk has no room for a socket.
  return make_error(ErrorId::kNodeListen, absl::StrCat("could not listen on ", at.text(), ": ", why.message()),
                    {{"next", "stop the process that uses this address, or choose another address with " + option}});
}

StatusOr<std::unique_ptr<ApiServer>> ApiServer::open(const NodeConfig& config, const std::string& token, Deps deps) {
  auto server = std::make_unique<ApiServer>();
  io::HttpServerOptions options{.limits = {.connections = kMostApiConnections},
                                .body_bound = Api::body_bound,
                                .wake = deps.wake,
                                .tls_keys = deps.keys.of_api.source(),
                                .certificate = server->in_use_.source()};
  for (const io::Endpoint& at : config.api)
    if (at.is_name()) options.hosts.push_back(at.host);
  options.is_known = [&verifiers = deps.keys.of_api, token](const io::HttpRequest& head) {
    const std::string_view given = bearer_token(head);
    return io::is_secret(given) && (io::same_secret(given, token) || verifiers.contains(token_verifier(given)));
  };
  server->http_ = io::real_http_server(std::move(options));
  const NodePaths paths = config.cluster.node(config.name);
  const io::Endpoint socket{io::Endpoint::Kind::kUnix, paths.api_socket, 0};
  if (const auto parsed = io::parse_endpoint(socket.text()); !parsed.ok())
    return folder_refused(paths.folder, absl::FailedPreconditionError(parsed.status().message()));
  RS_RETURN_IF_ERROR(server->listen(socket));
  server->folder_ = paths.folder;
  server->directory_ = &deps.directory;
  RS_RETURN_IF_ERROR(server->listen_at_all(config));
  if (!config.api.empty()) server->choose_advertised(config.listen);
  server->reopen_page_port();
  if (config.api.empty() && !config.sql) return server;
  server->certificate_.emplace(
      config.cluster.authority(), certificate_hosts(config, server->ports_),
      ApiCertificate::Deps{deps.clock, deps.directory, deps.keys.of_nodes.source(), server->in_use_});
  RS_RETURN_IF_ERROR(server->certificate_->load(config.tls));
  server->step();
  return server;
}

Status ApiServer::listen(const io::Endpoint& at) {
  StatusOr<io::Endpoint> bound = http_->listen(at);
  const bool may_lack_ip6 = !bound.ok() && at.host == "::" && !absl::IsAlreadyExists(bound.status());
  if (may_lack_ip6) bound = http_->listen({io::Endpoint::Kind::kIp4, "0.0.0.0", at.port});
  if (!bound.ok()) return cannot_listen(at, bound.status(), "--api");
  endpoints_.push_back(bound->text());
  has_chosen_port_ |= bound->port != at.port;
  if (bound->port != 0) ports_.push_back(*bound);
  return Ok();
}

Status ApiServer::listen_at_all(const NodeConfig& config) {
  std::vector<io::Endpoint> wanted;
  for (const io::Endpoint& given : config.api) {
    RS_ASSIGN_OR_RETURN(found, api_addresses(given));
    for (const io::Endpoint& at : found)
      if (std::ranges::count(wanted, at) == 0) wanted.push_back(at);
  }
  for (const io::Endpoint& at : wanted) {
    const auto includes = [&at](const io::Endpoint& other) { return includes_address(other, at); };
    if (std::ranges::none_of(wanted, includes)) RS_RETURN_IF_ERROR(listen(at));
  }
  return Ok();
}

// A browser that was left open keeps asking at the port that it was given, so that is opened again if it is free.
void ApiServer::reopen_page_port() {
  uint32_t port = 0;
  if (!absl::SimpleAtoi(io::read_whole(folder_ + "/page-port", 8, directory_).value_or(""), &port) || port > UINT16_MAX)
    return;
  if (std::ranges::count(ports_, port, &io::Endpoint::port) > 0) return;
  const StatusOr<io::Endpoint> bound =
      http_->listen({io::Endpoint::Kind::kIp4, "127.0.0.1", static_cast<uint16_t>(port)});
  if (bound.ok()) page_port_ = bound->port;
}

std::string ApiServer::loopback_page(uint16_t port) {
  if (std::exchange(page_port_, port) != port)  // Without the file, the page only needs a new link after a restart.
    replace_durably(folder_, "/page-port", std::to_string(port), directory_).IgnoreError();
  return absl::StrCat("http://127.0.0.1:", port, "/");
}

// Other machines are known to reach the node's own address, so that one is preferred.
void ApiServer::choose_advertised(const io::Endpoint& node) {
  RS_CHECK(!ports_.empty(), "the API has a TCP address");
  const auto rank = [](const io::Endpoint& at, const io::Endpoint& own) {
    return !io::is_remote(at) ? 0 : at.host == own.host ? 2 : 1;
  };
  for (io::Endpoint at : ports_) {
    const io::Endpoint own{node.kind, node.host, at.port};
    if (is_wildcard(at))
      at = includes_address(at, own) ? own : io::Endpoint{io::Endpoint::Kind::kIp4, "127.0.0.1", at.port};
    if (!advertised_ || rank(at, own) > rank(*advertised_, own)) advertised_ = at;
  }
}

std::string ApiServer::advertised() const { return advertised_ ? advertised_->text() : ""; }

StatusOr<std::string> ApiServer::page_url(bool for_this_machine) {
  if (!for_this_machine && advertised_ && io::is_remote(*advertised_)) {
    const std::string host = certificate_->preferred_host();
    return "https://" + (host.empty() ? advertised_->text() : absl::StrCat(host, ":", advertised_->port)) + "/";
  }
  if (page_port_ != 0) return loopback_page(page_port_);
  for (const io::Endpoint& at : ports_) {
    if (at.host == "::1") return "http://" + at.text() + "/";
    if (at.host != "127.0.0.1" && !is_wildcard(at)) continue;
    return has_chosen_port_ ? loopback_page(at.port) : absl::StrCat("http://127.0.0.1:", at.port, "/");
  }
  RS_RETURN_IF_ERROR(listen({io::Endpoint::Kind::kIp4, "127.0.0.1", 0}));
  log_event(LogLevel::kInfo, "page listening", {{"address", endpoints_.back()}});
  return loopback_page(ports_.back().port);
}

void ApiServer::step() {
  if (certificate_) certificate_->step();
}

void ApiServer::reload(const TlsSettings& settings) {
  if (!certificate_) return;
  if (const Status loaded = certificate_->load(settings); !loaded.ok())
    log_event(LogLevel::kError, "certificate not reloaded", {{"reason", report_of(loaded).message}});
}

std::vector<std::string> ApiServer::warnings() const {
  return certificate_ ? certificate_->warnings() : std::vector<std::string>();
}
}  // namespace rs
