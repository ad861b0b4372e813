#include "node/config.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "io/address.h"
#include "io/local_path.h"
#include "io/real/certificate.h"
#include "io/real/host.h"
#include "io/settings_file.h"
#include "membership/member.h"
#include "node/seeds.h"

namespace rs {
namespace {
constexpr size_t kMostFileBytes = 64 << 10;
constexpr size_t kMostEndpoints = 64;
constexpr uint64_t kLeastLog = 4 << 10, kMostSize = uint64_t{1} << 40;
constexpr int kMostLogFiles = 100;

Status bad(const std::string& why) { return make_error(ErrorId::kNodeConfig, why); }

Status not_an_endpoint(const Status& why) {
  if (why.code() == absl::StatusCode::kPermissionDenied)
    return make_error(ErrorId::kNodeWide, std::string(why.message()));
  return bad(std::string(why.message()));
}

Status set_listen(const std::string& text, NodeConfig* to) {
  const StatusOr<io::Endpoint> endpoint = io::parse_address(text);
  if (!endpoint.ok()) return not_an_endpoint(endpoint.status());
  if (endpoint->kind == io::Endpoint::Kind::kUnix) return bad(text + ": expected an address with a port");
  to->listen = *endpoint;
  if (endpoint->is_name()) to->listen_name = endpoint->host;
  return Ok();
}

Status set_endpoints(const std::string& text, std::vector<io::Endpoint>* to) {
  to->clear();
  for (const auto word : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const std::string each(absl::StripAsciiWhitespace(word));
    const StatusOr<io::Endpoint> endpoint = io::parse_address(each);
    if (!endpoint.ok()) return not_an_endpoint(endpoint.status());
    if (endpoint->kind != io::Endpoint::Kind::kUnix && endpoint->port == 0) return bad(each + ": missing port");
    to->push_back(*endpoint);
  }
  return to->size() <= kMostEndpoints ? Ok() : bad(absl::StrCat("more than ", kMostEndpoints, " addresses"));
}

// Members tell each other their addresses, and loopback means a different machine to each.
Status check_same_reach(const io::Endpoint& other, const NodeConfig& config) {
  if (other.is_name() || config.listen.is_name()) return Ok();  // They are compared once they are resolved.
  if (io::is_remote(other) == io::is_remote(config.listen) &&
      (!io::is_remote(other) || other.kind == config.listen.kind))
    return Ok();
  return make_error(ErrorId::kNodeWide,
                    absl::StrCat(other.text(), " is incompatible with listen ", config.listen.text(),
                                 ": either all nodes use loopback, or all use TLS with the same IP version"));
}

Status set_join(const std::string& text, NodeConfig* to) {
  RS_RETURN_IF_ERROR(set_endpoints(text, &to->join));
  for (const io::Endpoint& seed : to->join)
    if (seed.kind == io::Endpoint::Kind::kUnix) return bad(seed.text() + ": a seed must be an address with a port");
  for (const io::Endpoint& seed : to->join) RS_RETURN_IF_ERROR(check_same_reach(seed, *to));
  return Ok();
}

// "*:PORT" and ":PORT" mean all addresses, like "[::]:PORT".
StatusOr<io::Endpoint> parse_api_address(const std::string& text) {
  const size_t colon = text.rfind(':');
  const std::string host = text.substr(0, colon);
  if (colon == text.npos || !(host.empty() || host == "*" || host == "[::]" || host == "0.0.0.0"))
    return io::parse_address(text);
  const StatusOr<io::Endpoint> port = io::parse_endpoint("127.0.0.1" + text.substr(colon));
  if (!port.ok()) return absl::InvalidArgumentError("\"" + text + "\": the port must be a number up to 65535");
  if (host == "0.0.0.0") return io::Endpoint{io::Endpoint::Kind::kIp4, host, port->port};
  return io::Endpoint{io::Endpoint::Kind::kIp6, "::", port->port};
}

Status set_api(const std::string& text, NodeConfig* to) {
  if (text == "none") return Ok();
  for (const auto word : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const StatusOr<io::Endpoint> endpoint = parse_api_address(std::string(absl::StripAsciiWhitespace(word)));
    if (!endpoint.ok()) return not_an_endpoint(endpoint.status());
    if (endpoint->kind == io::Endpoint::Kind::kUnix)
      return bad(endpoint->text() + ": expected a TCP address; the node always serves the API on its own Unix socket");
    to->api.push_back(*endpoint);
  }
  if (to->api.empty()) return bad("expected HOST:PORT, or none");
  return to->api.size() <= kMostEndpoints ? Ok() : bad(absl::StrCat("more than ", kMostEndpoints, " addresses"));
}

Status set_sql(const std::string& text, NodeConfig* to) {
  if (text == "none") return Ok();
  const StatusOr<io::Endpoint> endpoint = parse_api_address(text);
  if (!endpoint.ok()) return not_an_endpoint(endpoint.status());
  to->sql = *endpoint;
  return endpoint->kind == io::Endpoint::Kind::kUnix ? bad("expected HOST:PORT, or none") : Ok();
}

Status set_tls_cert(const std::string& text, NodeConfig* to) {
  to->tls.cert = text;
  return text.empty() || !to->api.empty() || to->sql
             ? Ok()
             : bad("has no effect without a TCP address in the setting api or sql");
}

Status set_tls_key(const std::string& text, NodeConfig* to) {
  to->tls.key = text;
  return text.empty() == to->tls.cert.empty() ? Ok() : bad("tls.cert and tls.key must be set together");
}

Status set_tls_names(const std::string& text, NodeConfig* to) {
  for (const auto word : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const std::string& name = to->tls.names.emplace_back(absl::StripAsciiWhitespace(word));
    if (!io::is_certificate_host(name))
      return bad("\"" + name + "\": expected a host name or an address, without a port");
  }
  if (to->tls.names.size() > kMostEndpoints) return bad(absl::StrCat("more than ", kMostEndpoints, " names"));
  return to->tls.names.empty() || to->tls.cert.empty() ? Ok()
                                                       : bad("cannot be combined with tls.cert, whose names are fixed");
}

Status set_meta_host(const std::string& text, NodeConfig* to) {
  if (text.empty()) return to->meta_host.reset(), Ok();
  const StatusOr<io::Endpoint> endpoint = io::parse_address(text);
  if (!endpoint.ok()) return not_an_endpoint(endpoint.status());
  if (endpoint->port == 0) return bad(text + ": expected a node's address with a port");
  to->meta_host = *endpoint;
  return check_same_reach(*endpoint, *to);
}

Status add_etcd_member(std::string_view url, EtcdSettings* to) {
  const size_t mark = url.find("://");
  const std::string_view scheme = mark == url.npos ? "" : url.substr(0, mark);
  std::string_view address = mark == url.npos ? url : url.substr(mark + 3);
  if (!scheme.empty() && address.ends_with('/')) address.remove_suffix(1);
  const std::string text(url);
  if (!scheme.empty() && address.find('@') != address.npos)
    return bad("a URL cannot contain a login; set meta.etcd-user and meta.etcd-password-file");
  if (!scheme.empty() && scheme != "http" && scheme != "https")
    return bad(text + ": expected https://HOST:PORT or http://HOST:PORT");
  StatusOr<io::Endpoint> member = to->tls ? io::parse_server_address(address) : io::parse_address(address);
  if (!member.ok()) return not_an_endpoint(member.status());
  const bool is_socket = member->kind == io::Endpoint::Kind::kUnix;
  if (!is_socket && member->port == 0) return bad(text + ": missing port");
  if (to->tls && (is_socket || scheme == "http"))
    return bad(text + " does not use TLS, and so cannot be combined with https://, meta.etcd-ca or meta.etcd-cert");
  if (!to->tls && scheme.empty()) member->loopback_only = member->is_name();
  if (!to->tls && scheme.empty() && io::is_remote(*member))
    return make_error(ErrorId::kNodeWide, text + " is on another machine: use TLS with https://" + text +
                                              ", or accept an unencrypted connection with http://" + text);
  to->members.push_back(*member);
  return Ok();
}

// The other etcd settings have been read.
Status set_meta_etcd(const std::string& text, NodeConfig* to) {
  EtcdSettings& etcd = to->etcd;
  etcd.tls = absl::StrContains(text, "https://") || !etcd.ca_file.empty() || !etcd.cert_file.empty();
  for (const auto word : absl::StrSplit(text, ',', absl::SkipWhitespace()))
    RS_RETURN_IF_ERROR(add_etcd_member(std::string(absl::StripAsciiWhitespace(word)), &etcd));
  if (etcd.members.size() > kMostEndpoints) return bad(absl::StrCat("more than ", kMostEndpoints, " addresses"));
  if (etcd.members.empty() && (etcd.tls || !etcd.user.empty())) return bad("required by the other etcd settings");
  if (etcd.members.empty() || !to->meta_host) return Ok();
  return bad("cannot be combined with meta.host: a cluster has one meta store");
}

Status set_etcd_ca(const std::string& text, NodeConfig* to) {
  to->etcd.ca_file = text;
  return Ok();
}

Status set_etcd_cert(const std::string& text, NodeConfig* to) {
  to->etcd.cert_file = text;
  return Ok();
}

Status set_etcd_key(const std::string& text, NodeConfig* to) {
  to->etcd.key_file = text;
  return text.empty() == to->etcd.cert_file.empty() ? Ok() : bad("must be set together with meta.etcd-cert");
}

Status set_etcd_user(const std::string& text, NodeConfig* to) {
  to->etcd.user = text;
  // etcdctl accepts USER:PASSWORD, but settings are shown to every holder of a token.
  return absl::StrContains(text, ':') ? bad("expected only a name; put the password in meta.etcd-password-file") : Ok();
}

Status set_etcd_password_file(const std::string& text, NodeConfig* to) {
  to->etcd.password_file = text;
  return text.empty() == to->etcd.user.empty() ? Ok() : bad("must be set together with meta.etcd-user");
}

Status set_name(const std::string& text, NodeConfig* to) {
  to->name = text;
  if (valid_node_name(text)) return Ok();
  return bad("\"" + text +
             "\" is not a valid node name: use 1-64 of A-Z a-z 0-9 . _ : -, with no leading dot; "
             "key, token, etcd and dev.lock are reserved");
}

Status set_files_moved(const std::string& text, NodeConfig* to) {
  if (text != "true" && text != "false") return bad("\"" + text + "\": expected true or false");
  to->files_moved = text == "true";
  return Ok();
}

Status set_file_copies(const std::string& text, NodeConfig* to) {
  if (text != "1" && text != "3") return bad("\"" + text + "\": expected 1 or 3");
  to->file_copies = text == "1" ? 1 : 3;
  return Ok();
}

Status set_address_changes(const std::string& text, NodeConfig* to) {
  to->address_changes = text == "true";
  return text == "true" || text == "false" ? Ok() : bad("\"" + text + "\": expected true or false");
}

Status set_key_file(const std::string& text, NodeConfig* to) {
  to->key_file = text;
  return Ok();
}

Status set_connections(const std::string& text, NodeConfig* to) {
  to->connections = text;
  return text.empty() || text.starts_with('/') ? Ok() : bad("expected an absolute path");
}

Status set_cluster_name(const std::string& text, NodeConfig* to) {
  to->cluster_name = text;
  if (membership::valid_name(text)) return Ok();
  return bad("\"" + text + "\" is not a valid cluster name: use 1-64 of A-Z a-z 0-9 . _ : -");
}

template <class Value>
struct Word {
  std::string_view text;
  Value value;
};

// The value of the word; an error says what is near to it.
template <class Value, size_t N>
Status choose(const std::string& text, const Word<Value> (&words)[N], Value* to) {
  std::vector<std::string_view> known;
  std::string all;
  for (const Word<Value>& word : words) {
    if (word.text == text) return *to = word.value, Ok();
    known.push_back(word.text);
    absl::StrAppend(&all, all.empty() ? "" : ", ", std::string(word.text));
  }
  const std::string_view near = nearest(text, known);
  const std::string hint =
      near.empty() ? "expected one of: " + all : absl::StrCat("did you mean \"", std::string(near), "\"?");
  return bad("unknown value \"" + text + "\"; " + hint);
}

Status set_protocol(const std::string& text, NodeConfig* to) {
  using membership::Detector;
  constexpr Word<Detector> kDetectors[] = {{"ping", Detector::kPing}, {"gossip", Detector::kGossip}};
  constexpr Word<bool> kSuspicions[] = {{"suspect", true}, {"nosuspect", false}};
  const std::vector<std::string> words = absl::StrSplit(text, ' ', absl::SkipEmpty());
  if (words.empty() || words.size() > 2) return bad("\"" + text + "\": expected a protocol such as `ping suspect`");
  RS_RETURN_IF_ERROR(choose(words[0], kDetectors, &to->protocol.detector));
  return words.size() == 1 ? Ok() : choose(words[1], kSuspicions, &to->protocol.suspicion);
}

Status set_log_level(const std::string& text, NodeConfig* to) {
  constexpr Word<LogLevel> kLevels[] = {
      {"debug", LogLevel::kDebug}, {"info", LogLevel::kInfo}, {"warn", LogLevel::kWarn}, {"error", LogLevel::kError}};
  return choose(text, kLevels, &to->log_level);
}

template <class Number>
std::string_view read_number(std::string_view text, Number* to) {  // what stands behind it; all of it: no number
  const auto read = std::from_chars(text.data(), text.data() + text.size(), *to);
  return read.ec == std::errc() ? text.substr(static_cast<size_t>(read.ptr - text.data())) : text;
}

Status read_size(const std::string& text, uint64_t* to) {
  constexpr Word<int> kUnits[] = {{"KiB", 10}, {"MiB", 20}, {"GiB", 30}};
  uint64_t number = 0;
  const std::string unit(read_number(text, &number));
  int shift = 0;
  if (unit.size() == text.size() || unit.empty())
    return bad("\"" + text + "\": expected a number and a unit, such as 16MiB");
  RS_RETURN_IF_ERROR(choose(unit, kUnits, &shift));
  if (number > (kMostSize >> shift)) return bad("\"" + text + "\": the maximum size is 1024GiB");
  *to = number << shift;
  return Ok();
}

Status set_log_size(const std::string& text, NodeConfig* to) {
  RS_RETURN_IF_ERROR(read_size(text, &to->log_bytes));
  return to->log_bytes >= kLeastLog ? Ok() : bad("\"" + text + "\": the minimum log size is 4KiB");
}

Status set_file_free(const std::string& text, NodeConfig* to) {
  return read_size(text, &to->file_room.least_free_bytes);
}

Status set_file_copy_rate(const std::string& text, NodeConfig* to) {
  constexpr std::string_view kSecond = "/s";
  const bool rate = text.ends_with(kSecond);
  if (!rate) return bad("\"" + text + "\": expected a size per second, such as 100MiB/s");
  RS_RETURN_IF_ERROR(read_size(text.substr(0, text.size() - kSecond.size()), &to->file_copy_bytes_per_s));
  return to->file_copy_bytes_per_s > 0 ? Ok() : bad("\"" + text + "\": the rate must be greater than 0");
}

// "85% 95%"
Status set_file_full(const std::string& text, NodeConfig* to) {
  const std::vector<std::string> words = absl::StrSplit(text, ' ', absl::SkipEmpty());
  unsigned* const parts[] = {&to->file_room.files_percent, &to->file_room.appends_percent};
  bool good = words.size() == 2;
  for (size_t i = 0; good && i < 2; ++i) good = read_number(words[i], parts[i]) == "%" && *parts[i] <= 100;
  if (good && *parts[0] <= *parts[1]) return Ok();
  return bad("\"" + text + "\": expected two ascending percentages, such as 85% 95%");
}

Status set_log_files(const std::string& text, NodeConfig* to) {
  if (text.empty() || !read_number(text, &to->log_files).empty() || to->log_files < 0 || to->log_files > kMostLogFiles)
    return bad("\"" + text + "\": expected a number from 0 to 100");
  return Ok();
}

Status set_task_ports(const std::string& text, NodeConfig* to) {
  const std::string_view rest = read_number(text, &to->first_task_port);
  const bool read = rest.starts_with('-') && read_number(rest.substr(1), &to->last_task_port).empty();
  if (read && to->first_task_port > 0 && to->first_task_port < to->last_task_port) return Ok();
  return bad("\"" + text + "\": expected a port range, such as 7100-7499");
}

Status set_nothing(const std::string&, NodeConfig*) { return Ok(); }  // dir: read before all others

struct Setter {
  std::string_view name;
  Status (*set)(const std::string& text, NodeConfig* to);
};
constexpr Setter kSetters[] = {{"dir", set_nothing},
                               {"name", set_name},
                               {"listen", set_listen},
                               {"join", set_join},
                               {"api", set_api},
                               {"sql", set_sql},
                               {"tls.cert", set_tls_cert},
                               {"tls.key", set_tls_key},
                               {"tls.names", set_tls_names},
                               {"task-ports", set_task_ports},
                               {"cluster-name", set_cluster_name},
                               {"connections", set_connections},
                               {"key-file", set_key_file},
                               {"address-changes", set_address_changes},
                               {"protocol", set_protocol},
                               {"log.level", set_log_level},
                               {"log.size", set_log_size},
                               {"log.files", set_log_files},
                               {"meta.host", set_meta_host},
                               {"meta.etcd-ca", set_etcd_ca},
                               {"meta.etcd-cert", set_etcd_cert},
                               {"meta.etcd-key", set_etcd_key},
                               {"meta.etcd-user", set_etcd_user},
                               {"meta.etcd-password-file", set_etcd_password_file},
                               {"meta.etcd", set_meta_etcd},
                               {"files.copies", set_file_copies},
                               {"files.copy-rate", set_file_copy_rate},
                               {"files.free", set_file_free},
                               {"files.full", set_file_full},
                               {"files.moved", set_files_moved}};

bool is_path_setting(std::string_view name) {
  constexpr std::string_view kPaths[] = {"dir",
                                         "tls.cert",
                                         "tls.key",
                                         "connections",
                                         "key-file",
                                         "meta.etcd-ca",
                                         "meta.etcd-cert",
                                         "meta.etcd-key",
                                         "meta.etcd-password-file"};
  return std::ranges::count(kPaths, name) > 0;
}

struct Given {
  std::string text, origin;
};

class ConfigReader {
 public:
  explicit ConfigReader(const ConfigSources& sources) : sources_(sources) {}

  StatusOr<NodeConfig> read() {
    if (!sources_.file.empty()) RS_RETURN_IF_ERROR(read_file(sources_.file));
    RS_RETURN_IF_ERROR(find_folder());
    if (sources_.file.empty()) RS_RETURN_IF_ERROR(read_file_of_folder());
    for (const SettingRow& row : setting_rows()) RS_RETURN_IF_ERROR(set(row));
    RS_CHECK(config_.values.size() == setting_rows().size(), "a value for each row: changes() compares them in order");
    return std::move(config_);
  }

 private:
  Given given(const SettingRow& row) const {
    if (const auto option = sources_.options.find(std::string(row.name)); option != sources_.options.end())
      return {option->second, "flag " + option_of(row)};
    const std::string variable(row.variable);
    if (const auto value = sources_.environment(variable); value && !value->empty()) return {*value, variable};
    for (const FileSetting& setting : file_)
      if (setting.name == row.name) return {absl::StrJoin(setting.values, ","), setting.place};
    if (row.name == "name") return {config_.listen.text(), "default"};
    return {std::string(row.otherwise), "default"};
  }

  const SettingRow& row(std::string_view name) const {
    for (const SettingRow& row : setting_rows())
      if (row.name == name) return row;
    RS_CHECK(false, "a setting of the table");
  }

  // `dir` tells where everything else is, so it comes first.
  Status find_folder() {
    const Given dir = given(row("dir"));
    RS_RETURN_IF_ERROR(check_path("dir", dir));
    StatusOr<ClusterFolder> cluster = find_cluster(dir.text, sources_.environment, sources_.working_directory);
    if (error_id(cluster.status()) == ErrorId::kBadValue) return cluster.status();
    if (!cluster.ok())
      return make_error(ErrorId::kNodeConfig, "dir: could not determine the cluster directory",
                        {{"next", "specify it with --dir"}});
    config_.cluster = *std::move(cluster);
    return Ok();
  }

  Status read_file_of_folder() {
    const Given name = given(row("name"));
    if (name.origin == "default" || !valid_node_name(name.text)) return Ok();
    const std::string path = config_.cluster.node(name.text).config;
    if (!sources_.directory->stat(path).ok()) return Ok();
    RS_RETURN_IF_ERROR(read_file(path));
    for (const FileSetting& setting : file_) {
      if (setting.name == "dir" || setting.name == "name")
        return fault(setting.name_place,
                     setting.name + " determines the location of this file and cannot be set in it");
    }
    return Ok();
  }

  Status read_file(const std::string& path) {
    const StatusOr<std::string> text = read_whole(path, kMostFileBytes, sources_.directory);
    if (!text.ok()) return fault("could not read the configuration", std::string(text.status().message()));
    RS_ASSIGN_OR_RETURN(settings, parse_settings(path, *text));
    file_ = std::move(settings);
    std::vector<std::string_view> known;
    for (const SettingRow& row : setting_rows()) known.push_back(row.name);
    for (const FileSetting& setting : file_) {
      if (std::find(known.begin(), known.end(), setting.name) == known.end()) {
        const std::string near(nearest(setting.name, known));
        return fault(setting.name_place, "unknown setting \"" + setting.name + "\"" +
                                             (near.empty() ? "" : "; did you mean \"" + near + "\"?"));
      }
      if (setting.is_list && setting.name != "join" && setting.name != "api" && setting.name != "tls.names" &&
          setting.name != "meta.etcd")
        return fault(setting.place, setting.name + " does not accept a list");
    }
    return Ok();
  }

  Status set(const SettingRow& row) {
    const Given found = row.name == "dir" ? Given{config_.cluster.path, given(row).origin} : given(row);
    RS_RETURN_IF_ERROR(check_path(row.name, found));
    const auto* setter = std::find_if(std::begin(kSetters), std::end(kSetters),
                                      [&](const Setter& each) { return each.name == row.name; });
    RS_CHECK(setter != std::end(kSetters), "each setting is read somehow");
    config_.values.push_back({std::string(row.name), found.text, found.origin});
    if (row.name == "name" && found.origin == "default" && config_.listen.port == 0)
      return fault("name", "required when listening on port 0, for example --name n1");
    const Status status = setter->set(found.text, &config_);
    if (status.ok()) return Ok();
    const ErrorReport report = report_of(status);
    return fault(found.origin, absl::StrCat(std::string(row.name), ": ", report.message), report.row->id);
  }

  Status check_path(std::string_view name, const Given& found) const {
    if (!is_path_setting(name)) return Ok();
    const Status local = io::check_local_path(name, found.text, sources_.directory);
    if (local.ok()) return local;
    const ErrorReport report = report_of(local);
    return make_error(ErrorId::kNodeConfig, found.origin + ": " + report.message, report.details);
  }

  static Status fault(const std::string& place, const std::string& what, ErrorId id = ErrorId::kNodeConfig) {
    return make_error(id, place + ": " + what, {{"next", "see `rainstorm help node-config`"}});
  }

  const ConfigSources& sources_;
  std::vector<FileSetting> file_;
  NodeConfig config_;
};
}  // namespace

const std::vector<SettingRow>& setting_rows() {
  // Settings are read in this order. `name` depends on `listen`, and each meta.* setting on those before it.
  static const auto& rows = *new std::vector<SettingRow>{
      {"dir", "RAINSTORM_CLUSTER", "", false, "cluster directory"},
      {"listen", "RAINSTORM_LISTEN", "127.0.0.1:7001", false,
       "address at which other nodes reach this one; port 0: any free port"},
      {"name", "RAINSTORM_NODE", "", false, "name of the node and of its directory; default: the listen address"},
      {"join", "RAINSTORM_JOIN", "", false, "addresses of seed nodes"},
      {"api", "RAINSTORM_API", "none", false, "TCP addresses of the API, in addition to the Unix socket"},
      {"sql", "RAINSTORM_SQL", "none", false, "TCP address at which clients of PostgreSQL query views"},
      {"key-file", "RAINSTORM_KEY_FILE", "", false, "read-only file with the cluster's key, such as a mounted secret"},
      {"address-changes", "RAINSTORM_ADDRESS_CHANGES", "false", false,
       "the node gets a new address at each start, as a pod does"},
      {"tls.cert", "RAINSTORM_TLS_CERT", "", true, "PEM file with the certificate for HTTPS; default: the node's own"},
      {"tls.key", "RAINSTORM_TLS_KEY", "", true, "PEM file with the private key of that certificate"},
      {"tls.names", "RAINSTORM_TLS_NAMES", "", true, "further names for the node's own certificate"},
      {"task-ports", "RAINSTORM_TASK_PORTS", "7100-7499", false, "port range for tasks, unless listen is loopback"},
      {"cluster-name", "RAINSTORM_CLUSTER_NAME", "rainstorm", false, "nodes with a different cluster name are ignored"},
      {"connections", "RAINSTORM_CONNECTIONS", "", false, "file with connections to other systems"},
      {"meta.host", "RAINSTORM_META_HOST", "", false, "node that hosts the meta store; default: the nodes elect one"},
      {"meta.etcd-ca", "RAINSTORM_META_ETCD_CA", "", false, "file with the authorities of etcd; default: the system's"},
      {"meta.etcd-cert", "RAINSTORM_META_ETCD_CERT", "", false, "file with the client certificate for etcd"},
      {"meta.etcd-key", "RAINSTORM_META_ETCD_KEY", "", false, "file with the key of that certificate"},
      {"meta.etcd-user", "RAINSTORM_META_ETCD_USER", "", false, "user name for etcd"},
      {"meta.etcd-password-file", "RAINSTORM_META_ETCD_PASSWORD_FILE", "", false, "file with that user's password"},
      {"meta.etcd", "RAINSTORM_META_ETCD", "", false,
       "etcd endpoints to use as the meta store; default: a node hosts it"},
      {"files.copies", "RAINSTORM_FILES_COPIES", "3", false,
       "replicas of each file, 3 or 1; fixed at cluster creation"},
      {"files.copy-rate", "RAINSTORM_FILES_COPY_RATE", "100MiB/s", false, "maximum rate of copying to new replicas"},
      {"files.free", "RAINSTORM_FILES_FREE", "2GiB", false, "free disk space below which new files are rejected"},
      {"files.full", "RAINSTORM_FILES_FULL", "85% 95%", false,
       "disk usage at which new files, then appends, are rejected"},
      {"files.moved", "RAINSTORM_FILES_MOVED", "false", false, "trust the replicas in a directory that was moved"},
      {"protocol", "RAINSTORM_PROTOCOL", "ping suspect", false,
       "initial protocol; change it with rainstorm node protocol"},
      {"log.level", "RAINSTORM_LOG_LEVEL", "info", true, "debug, info, warn, error"},
      {"log.size", "RAINSTORM_LOG_SIZE", "16MiB", true, "size at which the log file is rotated"},
      {"log.files", "RAINSTORM_LOG_FILES", "4", true, "number of rotated log files to keep"},
  };
  return rows;
}

std::string option_of(const SettingRow& row) { return "--" + absl::StrReplaceAll(std::string(row.name), {{".", "-"}}); }

StatusOr<NodeConfig> read_config(const ConfigSources& sources) {
  RS_CHECK(sources.environment && sources.directory, "the sources are whole");
  return ConfigReader(sources).read();
}

Status resolve_listen(NodeConfig* config) {
  if (!config->listen.is_name()) return Ok();
  const StatusOr<std::vector<io::Endpoint>> local = io::local_addresses(config->listen);
  if (!local.ok()) {
    const ErrorReport why = report_of(local.status());
    return make_error(ErrorId::kNodeListen, "could not listen on " + config->listen.text() + ": " + why.message,
                      why.details);
  }
  std::vector<io::Endpoint> peers = config->join;
  if (config->meta_host) peers.push_back(*config->meta_host);
  RS_ASSIGN_OR_RETURN(address, choose_listen_address(*local, peers));
  config->listen = address;
  return Ok();
}

void NodeConfig::take_live(const NodeConfig& newer) {
  RS_CHECK(values.size() == newer.values.size(), "both have all settings");
  for (size_t i = 0; i < values.size(); ++i)
    if (setting_rows()[i].live) values[i] = newer.values[i];
  tls = newer.tls;
  log_level = newer.log_level;
  log_bytes = newer.log_bytes;
  log_files = newer.log_files;
}

std::vector<ConfigChange> changes(const NodeConfig& before, const NodeConfig& after) {
  RS_CHECK(before.values.size() == after.values.size(), "both have all settings");
  std::vector<ConfigChange> list;
  for (size_t i = 0; i < before.values.size(); ++i) {
    RS_CHECK(before.values[i].name == after.values[i].name, "in the same order");
    if (before.values[i].value == after.values[i].value) continue;
    list.push_back({before.values[i].name, before.values[i].value, after.values[i].value, setting_rows()[i].live});
  }
  return list;
}
}  // namespace rs
