#include "node/machines/node_keys.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "io/address.h"
#include "io/real/host.h"

namespace rs {
StatusOr<std::unique_ptr<AccessHost>> open_access(const NodeConfig& config, MachineFacts self, const io::KeyRing& ring,
                                                  const AccessDeps& deps) {
  RS_ASSIGN_OR_RETURN(task_address, listen_at_task_port(config, &deps.network));
  self.task_address = task_address;
  const std::string folder = config.cluster.node(config.name).folder;
  AccessHost::Options options{std::move(self), ring, config.cluster.key(), folder + "/tokens", folder + "/peers"};
  for (const ConfigValue& value : config.values) {
    const bool shared = value.name.starts_with("meta.") || value.name == "files.copies";
    if (shared && value.origin != "default") options.settings.emplace_back(value.name, value.value);
  }
  const auto read = [deps, key_file = options.key_file](const std::string& path) {
    return path == key_file ? io::read_secret(path) : io::read_whole(path, kMostPeerMessageBytes, &deps.directory);
  };
  const auto use_keys = [deps](const std::vector<std::string>& of_nodes, std::vector<std::string> of_api) {
    deps.members.set_keys(of_nodes);
    deps.keys.of_nodes.set(of_nodes);
    deps.keys.of_api.set(std::move(of_api));
  };
  return std::make_unique<AccessHost>(
      std::move(options), AccessHost::Deps{deps.clock, deps.random, deps.network,
                                           [deps] { return deps.members.view(); }, read, io::replace_secret, use_keys});
}

StatusOr<std::string> listen_at_task_port(const NodeConfig& config, io::Network* network) {
  if (!io::is_remote(config.listen)) return std::string();
  RS_CHECK(config.first_task_port > 0 && config.first_task_port < config.last_task_port, "a port is left for a task");
  const auto bound = io::listen_in_range(network, {config.listen.kind, config.listen.host, config.first_task_port},
                                         config.last_task_port);
  if (bound.ok()) return bound->text();
  return make_error(ErrorId::kNodeListen,
                    absl::StrCat("no port in task-ports is available: ", bound.status().message()),
                    {{"next", "choose another range with --task-ports"}});
}

StatusOr<std::vector<io::Endpoint>> api_addresses(const io::Endpoint& given) {
  StatusOr<std::vector<io::Endpoint>> found = io::local_addresses(given);
  if (found.ok()) return found;
  const ErrorReport why = report_of(found.status());
  return make_error(ErrorId::kNodeListen, "could not listen on " + given.text() + ": " + why.message, why.details);
}

Status require_key(const NodeConfig& config, io::Directory* directory) {
  bool remote = io::is_remote(config.listen);
  for (const io::Endpoint& given : config.api) {
    RS_ASSIGN_OR_RETURN(addresses, api_addresses(given));
    remote |= std::ranges::any_of(addresses, io::is_remote);
  }
  if (!remote || !absl::IsNotFound(directory->stat(config.cluster.key()).status())) return Ok();
  return make_error(ErrorId::kNoClusterKey,
                    "a non-loopback address requires TLS, but the key " + config.cluster.key() + " does not exist",
                    {{"next",
                      "if this machine is already set up, copy the key from another machine; otherwise run "
                      "`rainstorm node init` or `rainstorm node join ADDRESS --key FILE`"}});
}
}  // namespace rs
