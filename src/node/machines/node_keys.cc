#include "node/machines/node_keys.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "io/address.h"
#include "io/durable_file.h"
#include "io/real/credential_sources.h"
#include "io/real/host.h"
#include "io/real/secret_file.h"

namespace rs {
namespace {
StatusOr<io::KeyRing> read_mounted_key(const std::string& path) {
  const StatusOr<io::CredentialFile> file = io::real_credential_sources()->read(path);
  if (file.ok() && !file->is_private)
    return make_error(ErrorId::kOpenSecret, "key-file " + path + " is accessible to other users",
                      {{"next", "run chmod 600 on it; in a pod, set fsGroup, and give the volume defaultMode: 0440"}});
  const auto ring = io::parse_key_ring(absl::StrCat(absl::StripAsciiWhitespace(file.ok() ? file->text : ""), "\n"));
  if (ring) return *ring;
  return make_error(
      ErrorId::kNoClusterKey,
      file.ok() ? "key-file " + path + " does not contain a key" : absl::StrCat("key-file: ", file.status().message()),
      {{"next", "make a key with openssl rand -hex 32, and give every node the same one"}});
}
}  // namespace

Status import_key(const NodeConfig& config, io::Directory* directory) {
  if (config.key_file.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(given, read_mounted_key(config.key_file));
  const StatusOr<io::KeyRing> own = read_key(config.cluster);
  if (own.ok() && (*own == given || own->step > given.step)) return Ok();
  Status saved = make_durably(config.cluster.path, directory);
  if (saved.ok()) saved = io::replace_secret(config.cluster.key(), given.text());
  return saved.ok() ? saved : folder_refused(config.cluster.path, saved);
}

std::string key_file_warning(const NodeConfig& config) {
  if (config.key_file.empty()) return "";
  const StatusOr<io::KeyRing> given = read_mounted_key(config.key_file), own = read_key(config.cluster);
  if (!given.ok()) return report_of(given.status()).message;
  if (!own.ok() || std::ranges::count(own->keys, given->keys[0]) > 0) return "";
  return "key-file holds another key than the cluster uses, so new nodes cannot join; copy " + config.cluster.key() +
         " into it";
}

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
  std::vector<io::Endpoint> served = config.api;
  if (config.sql) served.push_back(*config.sql);
  for (const io::Endpoint& given : served) {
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
