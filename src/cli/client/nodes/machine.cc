#include "cli/client/nodes/machine.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "cli/client/fields.h"
#include "cli/table.h"
#include "io/address.h"
#include "io/path.h"
#include "node/config.h"
#include "node/machines/setup.h"
#include "plan/stored/identity.h"
#include "storage/start.h"

namespace rs {
namespace {
class MachineCommand {
 public:
  using Kind = ClientCommand::Kind;
  MachineCommand(const ClientCommand& command, const Console& console, const ClientBackend& backend, ApiClient* client)
      : command_(command), console_(console), backend_(backend), client_(*client) {}

  StatusOr<int> run() {
    if (command_.kind < Kind::kCreateToken) {
      if (!command_.node.empty())
        return make_error(ErrorId::kUsage, "this command acts on the local machine and does not accept --node");
      RS_ASSIGN_OR_RETURN(cluster, find_cluster(command_.cluster, console_.environment, console_.working_directory));
      return command_.kind == Kind::kInitNode || command_.kind == Kind::kJoin ? set_up(cluster)
                                                                              : start_or_stop(cluster);
    }
    RS_RETURN_IF_ERROR(client_.choose(ApiClient::Whose::kAny));
    if (command_.kind == Kind::kCreateToken) return create_token();
    if (command_.kind == Kind::kRevokeToken) return revoke_token();
    if (command_.kind == Kind::kListTokens) return list_tokens();
    RS_CHECK(command_.kind == Kind::kReplaceKey, "all commands of machines are served");
    return replace_key();
  }

 private:
  static constexpr int64_t kChangeMs = 40'000;  // The node waits up to 30 s for the others.
  static constexpr size_t kMostKeyFileBytes = 4096;

  // The node runs in another directory, so these paths are saved as absolute ones.
  static bool names_file(const std::string& setting) {
    return setting == "tls.cert" || setting == "tls.key" ||
           (setting.starts_with("meta.etcd-") && setting != "meta.etcd-user");
  }

  bool given(const std::string& option) const { return command_.given.contains(option); }

  int say(const Json& json, const std::string& text) const {
    if (command_.json || !command_.quiet) console_.out(command_.json ? dumped(json) + "\n" : text);
    return 0;
  }

  // The file may be a pipe.
  StatusOr<std::string> read_key_option() const {
    if (!given("--key")) return std::string();
    const std::string& path = command_.given.at("--key");
    const auto unreadable = [](const Status& why) {
      return make_error(ErrorId::kNoClusterKey, absl::StrCat("--key: ", why.message()));
    };
    StatusOr<std::unique_ptr<io::File>> file =
        path == "-"
            ? backend_.std_in()
            : backend_.directory->open(io::absolute_path(path, console_.working_directory), io::OpenMode::kRead);
    if (!file.ok()) return unreadable(file.status());
    std::string text;
    for (char block[256]; text.size() < kMostKeyFileBytes;) {
      const StatusOr<io::ReadResult> read = (*file)->read(text.size(), block);
      if (!read.ok()) return unreadable(read.status());
      if (read->kind == io::ReadResult::Kind::kEof) break;
      if (read->kind == io::ReadResult::Kind::kWait) (*file)->await_data(100);
      text.append(block, read->size);
    }
    return text + "\n";
  }

  static Json machine_json(const MachineReport& report) {
    return {{"name", report.name},      {"address", report.address},
            {"api", report.api},        {"task_ports", report.task_ports},
            {"pid", report.pid},        {"log", report.log},
            {"changed", report.changed}};
  }

  StatusOr<int> set_up(const ClusterFolder& cluster) {
    const bool joins = command_.kind == Kind::kJoin;
    if (joins && command_.words.empty())
      return make_error(ErrorId::kUsage, "node join needs the address of a member",
                        {{"next", "rainstorm node join ADDRESS --key FILE"}});
    RS_ASSIGN_OR_RETURN(key, read_key_option());
    MachineSetup setup{.cluster = cluster, .seeds = command_.words, .key = key, .version = RAINSTORM_VERSION};
    for (const SettingRow& row : setting_rows())
      if (given(option_of(row))) setup.settings[std::string(row.name)] = command_.given.at(option_of(row));
    for (auto& [name, value] : setup.settings)
      if (names_file(name) && !value.empty()) value = io::absolute_path(value, console_.working_directory);
    RS_ASSIGN_OR_RETURN(report, set_up_machine(setup));
    RS_CHECK(joins == !report.members.empty(), "a seed names at least itself");

    std::string text = joins ? "checked ports, key, version and clock with " + report.members[0] + "\n" : "";
    absl::StrAppend(&text, report.new_key ? "created" : "saved", " the cluster key ", report.key, " in ", cluster.key(),
                    "\n");
    absl::StrAppend(&text, "wrote ", cluster.machine_config(), "\nstarted node ", report.name, ", process ", report.pid,
                    "\n");
    absl::StrAppend(&text, "  nodes   ", report.address, ", TCP and UDP\n  tasks   TCP ports ", report.task_ports,
                    "\n");
    if (!report.api.empty()) absl::StrAppend(&text, "  API     ", report.api, ", HTTPS with a token\n");
    const bool own_certificate = !report.api.empty() && !given("--tls-cert");
    if (own_certificate) absl::StrAppend(&text, "  CA      ", cluster.authority(), ", for curl and browsers\n");
    absl::StrAppend(&text, "  log     ", report.log, "\n");
    if (joins) {
      absl::StrAppend(&text, "joined ", absl::StrJoin(report.members, ", "), "\n");
    } else {
      if (report.embedded_meta) text += "This node hosts the meta store: while it is down, no task can be replaced.\n";
      absl::StrAppend(&text, "\nCopy the key file to each other machine, and run there:\n  rainstorm node join ",
                      report.address, " --key FILE",
                      given("--cluster-name") ? " --cluster-name " + setup.settings["cluster-name"] : "", "\n");
    }
    Json json = machine_json(report);
    json.update({{"key", report.key},
                 {"key_file", cluster.key()},
                 {"config", cluster.machine_config()},
                 {"members", report.members},
                 {"warnings", report.warnings}});
    if (own_certificate) json["ca_file"] = cluster.authority();
    say(json, text);
    for (const std::string& warning : report.warnings) warn(warning);
    return 0;
  }

  StatusOr<int> start_or_stop(const ClusterFolder& cluster) {
    const bool start = command_.kind == Kind::kStartNode;
    RS_ASSIGN_OR_RETURN(report, start ? start_machine(cluster) : stop_machine(cluster));
    if (!report.changed)
      return say(machine_json(report), "node " + report.name + (start ? " is already running\n" : " is not running\n"));
    say(machine_json(report),
        absl::StrCat(start ? "started" : "stopped", " node ", report.name, ", process ", report.pid, "\n"));
    for (const std::string& warning : report.warnings) warn(warning);
    return 0;
  }

  void warn(const std::string& text) const {
    if (!command_.json) console_.err("warning: " + text + "\n");
  }

  static std::string names_in(const Json& answer, const char* list) {
    return absl::StrJoin(texts_in(answer, list), ", ");
  }

  int warn_of_missing(const Json& answer, const std::string& consequence) const {
    if (list_in(answer, "missing").empty()) return 0;
    warn("not confirmed by " + names_in(answer, "missing") + ": " + consequence);
    return kPartialExit;
  }

  StatusOr<Json> change(const std::string& method, const std::string& target, const std::string& body = "") {
    RS_ASSIGN_OR_RETURN(text, client_.send({.method = method, .target = target, .body = body, .answer_ms = kChangeMs}));
    Json answer = read_json(text);
    if (!has(answer, "confirmed")) return make_error(ErrorId::kApiAnswer, "unexpected response from the node");
    return answer;
  }

  StatusOr<int> create_token() {
    Json wanted = {{"name", command_.words[0]}, {"read_only", given("--read-only")}};
    if (given("--append-to")) wanted["append_to"] = command_.given.at("--append-to");
    if (given("--views")) wanted["views_of"] = command_.given.at("--views");
    if (given("--expires")) {
      const int64_t seconds = storage::parse_duration_ns(command_.given.at("--expires")).value_or(0) / kSecond;
      if (seconds < 1)
        return make_error(ErrorId::kBadValue, "--expires " + command_.given.at("--expires") + ": invalid duration",
                          {{"next", "use at least a second, such as 12h or 90d"}});
      wanted["lifetime_s"] = seconds;
    }
    RS_ASSIGN_OR_RETURN(answer, change("POST", "/api/v1/tokens", dumped(wanted)));
    console_.out((command_.json ? dumped(answer) : text_in(answer, "token")) + "\n");
    if (command_.is_verbose())
      console_.err(
          "The token is shown only once. To use it, set RAINSTORM_TOKEN to it, and\nRAINSTORM_NODE to HOST:PORT of a "
          "node's API.\n");
    warn_of_missing(answer, "a node accepts the token once it is back in the cluster");
    return 0;
  }

  StatusOr<int> revoke_token() {
    RS_ASSIGN_OR_RETURN(answer, change("DELETE", "/api/v1/tokens/" + encode_component(command_.words[0])));
    say(answer, "revoked " + command_.words[0] + " on " + names_in(answer, "confirmed") + "\n");
    return warn_of_missing(answer, "a node that is running but unreachable still accepts the token");
  }

  StatusOr<int> list_tokens() {
    RS_ASSIGN_OR_RETURN(text, client_.ask("GET", "/api/v1/tokens"));
    const Json answer = read_json(text);
    Table rows = {{"NAME", "ACCESS", "CREATED", "EXPIRES"}};
    for (const Json& token : list_in(answer, "tokens")) {
      const auto is = [&](const char* flag) { return has(token, flag) && token[flag] == true; };
      rows.push_back({text_in(token, "name"),
                      is("revoked")             ? "revoked"
                      : is("expired")           ? "expired"
                      : is("read_only")         ? "read-only"
                      : has(token, "append_to") ? "append:" + text_in(token, "append_to")
                      : has(token, "views_of")  ? "views:" + text_in(token, "views_of")
                                                : "full",
                      text_in(token, "created"), has(token, "expires") ? text_in(token, "expires") : "never"});
      if (command_.json) console_.out(dumped(token) + "\n");
    }
    if (!command_.json) console_.out(aligned(rows));
    return 0;
  }

  StatusOr<int> replace_key() {
    RS_ASSIGN_OR_RETURN(answer, change("POST", "/api/v1/key", dumped({{"force", given("--force")}})));
    say(answer,
        "replaced the key on " + names_in(answer, "confirmed") + "; the new one is " + text_in(answer, "key") + "\n");
    if (command_.is_verbose())
      console_.err("HTTPS clients that trust the cluster's ca.pem need a new copy of that file.\n");
    return warn_of_missing(answer, "to let a node rejoin, copy the key file to it");
  }

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient& client_;
};
}  // namespace

bool is_machine_command(const ClientCommand& command, const Console& console, const ClientBackend& backend) {
  using Kind = ClientCommand::Kind;
  if (command.kind != Kind::kJoin) return command.kind >= Kind::kInitNode && command.kind <= Kind::kReplaceKey;
  for (const auto& [option, value] : command.given)
    if (is_setup_option(option)) return true;
  if (command.words.empty() || !command.node.empty() || !console.environment("RAINSTORM_NODE").value_or("").empty())
    return false;
  const auto seed = io::parse_address(command.words[0]);
  const auto cluster = find_cluster(command.cluster, console.environment, console.working_directory);
  if (!cluster.ok() || (seed.ok() && !io::is_remote(*seed))) return false;
  if (!seed.ok() && backend.directory->stat(cluster->machine_config()).ok()) return true;  // It says "set up already".
  return backend.node_names(*cluster).value_or(std::vector<std::string>{}).empty();
}

StatusOr<int> run_machine_command(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                                  ApiClient* client) {
  return MachineCommand(command, console, backend, client).run();
}
}  // namespace rs
