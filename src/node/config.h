// The configuration of a node: each setting comes from an option, else a variable of the environment, else the file,
// else a default, and it is known from where.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/node_service.h"
#include "base/log.h"
#include "base/status.h"
#include "hydfs/room.h"
#include "io/endpoint.h"
#include "io/file.h"
#include "membership/settings.h"
#include "node/cluster_folder.h"
#include "node/etcd_settings.h"

namespace rs {
constexpr uint16_t kDefaultNodePort = 7001, kDefaultApiPort = 7080;

struct SettingRow {
  std::string_view name;      // in the file: "log.level"; as an option: --log-level
  std::string_view variable;  // "RAINSTORM_LOG_LEVEL"
  std::string_view otherwise;
  bool live;  // a change is heard at SIGHUP; else it needs a restart
  std::string_view meaning;
};
const std::vector<SettingRow>& setting_rows();
std::string option_of(const SettingRow& row);  // "--log-level"

struct TlsSettings {
  std::string cert, key;           // Paths. Both are empty if the node issues its own certificate.
  std::vector<std::string> names;  // Further names and addresses for the node's own certificate.
};

inline bool is_wildcard(const io::Endpoint& at) { return at.host == "0.0.0.0" || at.host == "::"; }

struct NodeConfig {
  ClusterFolder cluster;
  std::string name;
  io::Endpoint listen;              // For other nodes. Like the addresses below, it may be a host name.
  std::string listen_name;          // The host name in the setting `listen`, if it has one.
  std::vector<io::Endpoint> join;   // seeds
  std::vector<io::Endpoint> api;    // In addition to the Unix socket. They may be wildcards.
  std::optional<io::Endpoint> sql;  // For clients of PostgreSQL. It may be a wildcard.
  TlsSettings tls;
  std::optional<io::Endpoint> meta_host;  // of the embedded meta store; nullopt: the nodes agree on one
  EtcdSettings etcd;
  uint16_t first_task_port = 0, last_task_port = 0;  // used beyond loopback only
  std::string cluster_name;
  std::string connections;  // The path of the connections file. Empty: that of the user who runs the node.
  std::string key_file;     // The path of a key that the node only reads, such as a mounted secret. It may be empty.
  bool address_changes = false;  // A new address after an orderly stop is no sign of a copied directory (H19).
  size_t file_copies = 3;
  bool files_moved = false;  // The directory was moved rather than copied, so its replicas are trusted (H19).
  hydfs::RoomLimits file_room;
  uint64_t file_copy_bytes_per_s = 0;
  membership::Protocol protocol;
  LogLevel log_level = LogLevel::kInfo;
  uint64_t log_bytes = 0;
  int log_files = 0;

  std::vector<ConfigValue> values;  // all of the above as they were read, in the order of setting_rows()

  void take_live(const NodeConfig& newer);  // the settings that need no restart
};

struct ConfigSources {
  std::map<std::string, std::string> options;  // by the name of the setting; lists with commas
  Environment environment;
  std::string file;  // empty: config.yaml in the node's folder, if it is there
  std::string working_directory;
  io::Directory* directory = nullptr;
};

// kNodeConfig, kNodeWide: the message begins with the place.
StatusOr<NodeConfig> read_config(const ConfigSources& sources);

// Makes config->listen numeric. Blocks while a host name is looked up. Fails with kNodeListen or kNodeWide.
Status resolve_listen(NodeConfig* config);

struct ConfigChange {
  std::string name, before, after;
  bool live = false;
};
std::vector<ConfigChange> changes(const NodeConfig& before, const NodeConfig& after);
}  // namespace rs
