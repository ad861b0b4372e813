#include "node/machines/setup.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "api/access_service.h"
#include "base/check.h"
#include "io/address.h"
#include "io/durable_file.h"
#include "io/http.h"
#include "io/real/host.h"
#include "io/real/processes.h"
#include "io/real/real.h"
#include "io/real/secret_file.h"
#include "meta/identity.h"
#include "node/client_machine.h"
#include "node/etcd_access.h"
#include "node/machines/join_check.h"

namespace rs {
namespace {
using SettingTexts = std::map<std::string, std::string>;
constexpr int64_t kStartPatienceMs = 90'000, kJoinPatienceMs = 20'000, kRejoinPatienceMs = 3'000;

bool holds_within(int64_t ms, const std::function<bool()>& condition) {
  for (const int64_t until_ms = now_ms() + ms; now_ms() < until_ms; nap_ms(20))
    if (condition()) return true;
  return false;
}

StatusOr<NodeConfig> config_of(const SettingTexts& settings, const std::string& file = "") {
  return read_config({settings, [](const std::string&) { return std::nullopt; }, file, "/", local_directory()});
}

StatusOr<NodeConfig> resolved_config_of(const SettingTexts& settings) {
  RS_ASSIGN_OR_RETURN(config, config_of(settings));
  RS_RETURN_IF_ERROR(resolve_listen(&config));
  return config;
}

StatusOr<NodeConfig> saved_config(const ClusterFolder& cluster) {
  const Status found = local_directory()->stat(cluster.machine_config()).status();
  if (absl::IsPermissionDenied(found)) return cluster_denied(cluster, found);
  if (found.ok()) return config_of({{"dir", cluster.path}}, cluster.machine_config());
  return make_error(
      ErrorId::kMachineSetUp, "this machine is not set up: " + cluster.machine_config() + " does not exist",
      {{"next", "run `rainstorm node init` or `rainstorm node join ADDRESS --key FILE`, with the same --cluster"}});
}

std::string config_text(const SettingTexts& settings) {
  std::string text = "# The node of this machine (rainstorm help node-config).\n";
  for (const auto& [name, value] : settings)
    absl::StrAppend(&text, name, ": \"", absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
                    "\"\n");
  return text;
}

MachineReport describe_machine(const NodeConfig& config) {
  const NodePaths node = config.cluster.node(config.name);
  const auto append_text = [](std::string* out, const io::Endpoint& at) { *out += at.text(); };
  return {config.name,
          config.listen.text(),
          absl::StrJoin(config.api, ",", append_text),
          absl::StrCat(config.first_task_port, "-", config.last_task_port),
          node.log,
          io::lock_holder(node.lock).value_or(0)};
}

// What the node says about itself; empty: it does not answer.
std::string ask_self(const NodePaths& node) {
  const io::Endpoint socket{io::Endpoint::Kind::kUnix, node.api_socket, 0};
  if (!io::parse_endpoint(socket.text()).ok()) return "";
  return io::http_call(socket, {.target = "/api/v1/node", .answer_ms = 1000}).value_or(io::HttpAnswer{}).body;
}

bool joins_within(int64_t ms, const NodePaths& node) {
  return holds_within(ms, [&] { return absl::StrContains(ask_self(node), R"("presence":"in")"); });
}

StatusOr<io::Endpoint> typed_address(const std::string& text, uint16_t default_port) {
  StatusOr<io::Endpoint> address = io::parse_address(io::with_default_port(text, default_port));
  if (address.ok() && address->port != 0) return address;
  return make_error(ErrorId::kBadValue,
                    address.ok() ? text + ": a fixed port is required" : std::string(address.status().message()),
                    {{"next", "write the address as HOST or HOST:PORT, such as m1 or 10.0.0.1"}});
}

StatusOr<io::Endpoint> own_address(const SettingTexts& settings, const std::optional<io::Endpoint>& seed) {
  if (settings.contains("listen")) return typed_address(settings.at("listen"), kDefaultNodePort);
  if (seed) {
    const StatusOr<io::Endpoint> source = io::source_address(*seed);
    if (!source.ok()) return make_error(ErrorId::kPeerPort, std::string(source.status().message()));
    return io::Endpoint{source->kind, source->host, kDefaultNodePort};
  }
  const std::vector<std::string> hosts = io::host_addresses();
  if (hosts.size() == 1) return typed_address(hosts[0], kDefaultNodePort);
  return make_error(
      ErrorId::kUsage,
      hosts.empty() ? "this machine has no IPv4 address other than loopback"
                    : "this machine has several addresses: " + absl::StrJoin(hosts, ", "),
      {{"next", "specify an address that other machines can reach: rainstorm node init --listen ADDRESS"}});
}

StatusOr<SettingTexts> with_defaults(const MachineSetup& setup, const std::optional<io::Endpoint>& seed) {
  SettingTexts settings = setup.settings;
  RS_ASSIGN_OR_RETURN(address, own_address(settings, seed));
  settings["dir"] = setup.cluster.path;
  settings["listen"] = address.text();
  settings.try_emplace("name", io::host_name());
  settings.try_emplace("api", io::Endpoint{address.kind, address.host, kDefaultApiPort}.text());
  if (seed) settings["join"] = seed->text();
  return settings;
}

// A node that has never been a member, because its start failed, does not count.
Status check_unused(const ClusterFolder& cluster) {
  if (local_directory()->stat(cluster.machine_config()).ok())
    return make_error(
        ErrorId::kMachineSetUp, "this machine is already set up: " + cluster.machine_config(),
        {{"next", "run `rainstorm node start --cluster " + cluster.path +
                      "`; to start over and delete the node's data, stop the node and remove that directory"}});
  RS_ASSIGN_OR_RETURN(names, local_nodes(cluster));
  std::erase_if(names, [&](const std::string& name) {
    return absl::StrContains(io::read_whole(cluster.node(name).identity, 4096, local_directory()).value_or(""),
                             "\ngeneration 0\n");
  });
  if (names.empty()) return Ok();
  return make_error(ErrorId::kMachineSetUp,
                    cluster.path + " contains the nodes of another cluster: " + absl::StrJoin(names, ", "),
                    {{"next", "choose another directory with --cluster or RAINSTORM_CLUSTER"}});
}

StatusOr<io::KeyRing> key_of(const MachineSetup& setup, bool* is_new) {
  const ErrorDetails next = {
      {"next", "copy the file `key` from the cluster directory of a member, and pass it with --key FILE"}};
  if (!setup.key.empty()) {
    const auto ring = io::parse_key_ring(
        absl::StrCat(absl::StripAsciiWhitespace(absl::StrReplaceAll(setup.key, {{"\r", ""}})), "\n"));
    if (!ring) return make_error(ErrorId::kNoClusterKey, "--key: not a cluster key file", next);
    return *ring;
  }
  StatusOr<io::KeyRing> present = read_key(setup.cluster);
  if (!absl::IsNotFound(present.status())) return present;
  if (!setup.seeds.empty()) return make_error(ErrorId::kNoClusterKey, "joining requires the cluster key", next);
  *is_new = true;
  return io::KeyRing{0, {io::new_secret(io::real_random().get())}};
}

// Returns the settings with which to join through this numeric address. Adds the members and warnings to *report.
StatusOr<SettingTexts> settings_from(const io::Endpoint& seed, const MachineSetup& setup, const io::KeyRing& ring,
                                     MachineReport* report) {
  RS_ASSIGN_OR_RETURN(settings, with_defaults(setup, seed));
  RS_ASSIGN_OR_RETURN(config, resolved_config_of(settings));
  if (config.listen == seed)
    return make_error(
        ErrorId::kUsage, seed.text() + " is this machine's own address",
        {{"next",
          "specify a machine that is already in the cluster; on the first machine, run `rainstorm node init`"}});
  RS_ASSIGN_OR_RETURN(found, check_before_join(config, seed, ring, setup.version));
  RS_CHECK(found.answer && found.problems, "the seed has answered");
  if (std::ranges::count(found.answer->names, config.name) > 0)
    return make_error(ErrorId::kMachineSetUp, "the cluster already has a node named " + config.name,
                      {{"next", "choose another name with --name"}});
  for (const auto& [name, value] : found.answer->settings)
    if (!setup.settings.contains(name) && std::ranges::count(setting_rows(), name, &SettingRow::name) > 0)
      settings[name] = value;
  report->members = found.answer->names;
  for (const PeerProblem& problem : *found.problems) report->warnings.push_back(problem.text);
  return settings;
}

// Tries each address of each seed. Host names are saved before the members' addresses, and stay valid if those change.
StatusOr<SettingTexts> settings_to_join(const MachineSetup& setup, const io::KeyRing& ring, MachineReport* report) {
  constexpr size_t kMostSeeds = 64;  // As in the configuration.
  std::vector<std::string> join;
  StatusOr<SettingTexts> settings;
  Status failure;
  for (const std::string& typed : setup.seeds) {
    RS_ASSIGN_OR_RETURN(seed, typed_address(typed, kDefaultNodePort));
    if (seed.is_name()) join.push_back(seed.text());
    if (settings.ok()) continue;
    const StatusOr<std::vector<io::Endpoint>> addresses = io::resolve(seed);
    failure = addresses.status();
    for (const io::Endpoint& address : addresses.value_or(std::vector<io::Endpoint>())) {
      if (!settings.ok()) settings = settings_from(address, setup, ring, report);
      failure.Update(settings.status());
    }
  }
  RS_CHECK(settings.ok() || !failure.ok(), "at least one seed was tried");
  if (!settings.ok()) return failure;
  for (const auto member : absl::StrSplit(settings->at("join"), ',')) join.emplace_back(member);
  join.resize(std::min(join.size(), kMostSeeds));
  (*settings)["join"] = absl::StrJoin(join, ",");
  return settings;
}

// Reads one key as the node does. The error explains why no member of the etcd can be used.
Status check_etcd(const NodeConfig& config) {
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  RS_ASSIGN_OR_RETURN(etcd, EtcdAccess::open(config.etcd, {*clock, *local_directory(), [] {}}));
  const std::unique_ptr<io::MetaLine> line = etcd->line(config.cluster_name);
  for (size_t tries = 1; tries <= config.etcd.members.size(); ++tries) {
    RS_CHECK(line->send({io::MetaAskId(tries), io::MetaRead{io::kMetaIdKey}}), "a read is always sent");
    std::vector<io::MetaReply> replies;
    for (; replies.empty(); nap_ms(5)) {  // Each call has a time limit.
      line->step();
      replies = line->take();
    }
    if (std::get<io::MetaAnswer>(replies[0]).status.ok()) return Ok();
  }
  return line->health();
}

Status write_machine(const ClusterFolder& cluster, const io::KeyRing& ring, const SettingTexts& settings) {
  RS_RETURN_IF_ERROR(make_durably(cluster.path, local_directory()));
  RS_RETURN_IF_ERROR(io::replace_secret(cluster.key(), ring.text()));
  return io::replace_secret(cluster.machine_config(), config_text(settings));
}
}  // namespace

StatusOr<MachineReport> set_up_machine(const MachineSetup& setup) {
  RS_RETURN_IF_ERROR(check_unused(setup.cluster));
  MachineReport found;
  RS_ASSIGN_OR_RETURN(ring, key_of(setup, &found.new_key));
  StatusOr<SettingTexts> settings =
      setup.seeds.empty() ? with_defaults(setup, std::nullopt) : settings_to_join(setup, ring, &found);
  RS_RETURN_IF_ERROR(settings.status());
  RS_ASSIGN_OR_RETURN(config, resolved_config_of(*settings));
  const Status etcd = config.etcd.members.empty() ? Ok() : check_etcd(config);
  if (error_id(etcd) == ErrorId::kNodeConfig) return etcd;
  RS_RETURN_IF_ERROR(folder_refused(setup.cluster.path, write_machine(setup.cluster, ring, *settings)));

  StatusOr<MachineReport> report = start_machine(setup.cluster);
  if (error_id(report.status()) == ErrorId::kNodeStart)
    local_directory()->remove(setup.cluster.machine_config()).IgnoreError();
  RS_RETURN_IF_ERROR(report.status());
  const NodePaths node = setup.cluster.node(config.name);
  if (!joins_within(kJoinPatienceMs, node))
    return make_error(ErrorId::kTimedOut, "the node is running but has not joined the cluster yet; it will keep trying",
                      {{"next", "run `rainstorm status` to see why"}});
  report->key = key_fingerprint(ring.keys[0]);
  report->new_key = found.new_key;
  report->embedded_meta = config.etcd.members.empty();
  report->members = found.members;
  report->warnings = found.warnings;
  if (!etcd.ok()) report->warnings.emplace_back(etcd.message());
  if (!io::is_remote(config.listen))
    report->warnings.push_back(config.listen.host + " is loopback: no other machine can join");
  return report;
}

StatusOr<MachineReport> start_machine(const ClusterFolder& cluster) {
  RS_ASSIGN_OR_RETURN(config, saved_config(cluster));
  if (MachineReport running = describe_machine(config); running.pid != 0) {
    running.changed = false;
    return running;
  }
  const NodePaths node = cluster.node(config.name);
  RS_RETURN_IF_ERROR(folder_refused(node.folder, make_durably(node.folder, local_directory())));
  local_directory()->remove(node.errors).IgnoreError();
  RS_ASSIGN_OR_RETURN(program, io::own_program());
  // Variables of this shell must neither override node.yaml nor reach the programs of jobs.
  std::vector<std::string> argv = {"env", "-u", "RAINSTORM_TOKEN"};
  for (const SettingRow& row : setting_rows()) argv.insert(argv.end(), {"-u", std::string(row.variable)});
  argv.insert(argv.end(), {program, "node", "run", "--config", cluster.machine_config(), "--dir", cluster.path});
  RS_ASSIGN_OR_RETURN(ended, io::start_detached(argv, node.errors));
  if (!holds_within(kStartPatienceMs, [&] { return ended() || !ask_self(node).empty(); }))
    return make_error(ErrorId::kTimedOut, "the node is still starting", {{"next", "see " + node.log}});
  if (!ended()) {
    MachineReport started = describe_machine(config);
    if (!joins_within(kRejoinPatienceMs, node))
      started.warnings = {"the node has not joined the cluster yet; run `rainstorm status` to see why"};
    return started;
  }
  const std::string said = io::read_whole(node.errors, 4096, local_directory()).value_or("");
  return make_error(ErrorId::kNodeStart, "node " + config.name + " did not start",
                    {{"stderr", std::string(absl::StripAsciiWhitespace(said))}});
}

StatusOr<MachineReport> stop_machine(const ClusterFolder& cluster) {
  RS_ASSIGN_OR_RETURN(config, saved_config(cluster));
  MachineReport report = describe_machine(config);
  const std::string lock = cluster.node(config.name).lock;
  const Status ordered = io::order_holder(lock, io::ProcessOrder::kEnd, {"node", "run"});
  report.changed = ordered.ok();
  if (!ordered.ok() && !absl::IsNotFound(ordered))
    return make_error(ErrorId::kNodeBusy, absl::StrCat("no signal was sent: ", ordered.message()));
  if (holds_within(kStartPatienceMs, [&] { return io::lock_holder(lock).value_or(0) == 0; })) return report;
  return make_error(ErrorId::kTimedOut, "the node is still stopping", {{"next", "see " + report.log}});
}
}  // namespace rs
