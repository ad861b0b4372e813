#include "cli/client/options.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"

namespace rs {
namespace {
using Kind = ClientCommand::Kind;
using Words = std::vector<std::string>;

struct Form {
  std::string_view command, action;  // action: empty, or the word behind the command
  Kind kind;
  size_t least, most;  // words behind
  std::string_view usage;
  std::vector<std::string_view> options;  // besides those of every command
};

const std::initializer_list<std::string_view> kReplayOptions = {
    "--print", "--through", "--batch-timeout", "--program-memory", "--program-processes",
    "--file",  "--env",     "--requirements"};
constexpr std::array<std::string_view, 16> kSetupOptions = {"--key",
                                                            "--listen",
                                                            "--name",
                                                            "--api",
                                                            "--task-ports",
                                                            "--meta-etcd",
                                                            "--meta-etcd-ca",
                                                            "--meta-etcd-cert",
                                                            "--meta-etcd-key",
                                                            "--meta-etcd-user",
                                                            "--meta-etcd-password-file",
                                                            "--files-copies",
                                                            "--cluster-name",
                                                            "--tls-cert",
                                                            "--tls-key",
                                                            "--tls-names"};

constexpr size_t kAny = 1000;

std::vector<Form> with_machine_forms(std::vector<Form> all) {
  const std::vector<std::string_view> setup(kSetupOptions.begin(), kSetupOptions.end());
  all.insert(all.end(), {{"node", "init", Kind::kInitNode, 0, 0, "node init [--listen HOST[:PORT]]", setup},
                         {"node", "join", Kind::kJoin, 0, kAny, "node join [HOST:PORT ...] [--key FILE]", setup},
                         {"node", "start", Kind::kStartNode, 0, 0, "node start", {}},
                         {"node", "stop", Kind::kStopNode, 0, 0, "node stop", {}},
                         {"token",
                          "create",
                          Kind::kCreateToken,
                          1,
                          1,
                          "token create NAME [--read-only | --append-to STREAM]",
                          {"--read-only", "--append-to"}},
                         {"ui", "", Kind::kUi, 0, 0, "ui [--print]", {"--print"}},
                         {"token", "ls", Kind::kListTokens, 0, 0, "token ls", {}},
                         {"token", "revoke", Kind::kRevokeToken, 1, 1, "token revoke NAME", {}},
                         {"key", "replace", Kind::kReplaceKey, 0, 0, "key replace [--force]", {"--force"}}});
  return all;
}

std::vector<Form> with_stream_forms(std::vector<Form> all) {
  all.insert(
      all.end(),
      {{"stream", "create", Kind::kStreamCreate, 1, 1, "stream create NAME [--keep 7d] [--keep 10GB]", {"--keep"}},
       {"stream", "set", Kind::kStreamSet, 1, 1, "stream set NAME --keep 7d [--keep 10GB]", {"--keep"}},
       {"stream", "ls", Kind::kStreamList, 0, 0, "stream ls", {}},
       {"stream", "stat", Kind::kStreamStat, 1, kAny, "stream stat NAME ...", {}},
       {"stream", "append", Kind::kStreamAppend, 1, 2, "stream append NAME [FILE]", {"--producer"}},
       {"stream", "cat", Kind::kStreamCat, 1, 1, "stream cat NAME [--from oldest|latest|TIME|10m]", {"--from"}},
       {"stream",
        "tail",
        Kind::kStreamTail,
        1,
        1,
        "stream tail NAME [-n LINES] [--no-follow]",
        {"--lines", "--follow", "--no-follow"}},
       {"stream", "rm", Kind::kStreamRemove, 1, kAny, "stream rm NAME ...", {}}});
  return all;
}

std::vector<Form> with_job_forms(std::vector<Form> all) {
  const auto with_settings = [](std::vector<std::string_view> options) {
    options.insert(options.end(), {"--file", "--env", "--requirements"});
    for (const auto& [option, field] : kFailureOptions) options.push_back(option);
    return options;
  };
  all.insert(all.end(), {{"submit", "", Kind::kSubmit, 1, 1, "submit [OPTIONS] 'SOURCE | STAGE | ... > SINK'",
                          with_settings({"--rate", "--emit", "--at-least-once", "--classic", "--detach", "--autoscale",
                                         "--dry-run", "--name", "--fresh", "--overwrite", "--keep-state"})},
                         {"resume", "", Kind::kResume, 1, 1, "resume JOB [--file PATH] [OPTIONS]",
                          with_settings({"--skip-missing"})},
                         {"update", "", Kind::kUpdate, 2, 2, "update JOB 'SOURCE | STAGE | ... > SINK' [OPTIONS]",
                          with_settings({"--rate", "--skip-missing"})},
                         {"why", "", Kind::kWhy, 1, 1, "why JOB", {}},
                         {"tap", "", Kind::kTap, 1, 1, "tap JOB[.STAGE] [-n N] [--rate N/s]", {"--lines", "--rate"}},
                         {"wait", "", Kind::kWait, 1, 1, "wait JOB [--timeout TIME]", {"--timeout"}},
                         {"jobs", "ls", Kind::kJobs, 0, 0, "jobs ls", {}},
                         {"jobs", "rm", Kind::kRemoveJobs, 1, kAny, "jobs rm JOB ...", {}},
                         {"jobs", "", Kind::kJobs, 0, 1, "jobs [JOB]", {}}});
  return all;
}

const std::vector<Form>& forms() {
  static const std::vector<Form> kForms = with_stream_forms(with_machine_forms(with_job_forms({
      {"node", "ls", Kind::kNodes, 0, 0, "node ls [--ring]", {"--ring"}},
      {"node", "self", Kind::kSelf, 0, 0, "node self", {}},
      {"node", "leave", Kind::kLeave, 0, 0, "node leave", {}},
      {"node", "drain", Kind::kDrainNode, 1, 1, "node drain NODE [--undo]", {"--undo"}},
      {"node", "suspects", Kind::kSuspects, 0, 0, "node suspects [--all]", {"--all"}},
      {"node", "protocol", Kind::kProtocol, 0, 2, "node protocol [gossip|ping suspect|nosuspect]", {}},
      {"node", "drop", Kind::kDrop, 0, 1, "node drop [FRACTION] [--all]", {"--all"}},
      {"node", "watch", Kind::kWatch, 0, 0, "node watch", {}},
      {"node", "recover-meta", Kind::kRecoverMeta, 0, kAny, "node recover-meta [LOST-NODE ...]", {}},
      {"status", "", Kind::kStatus, 0, 0, "status", {}},
      {"config", "show", Kind::kConfig, 0, 0, "config show [--origin]", {"--origin"}},
      {"logs", "", Kind::kLogs, 0, 1, "logs [JOB] [-f] [--lines N]", {"--follow", "--lines"}},
      {"grep",
       "",
       Kind::kGrep,
       1,
       kAny,
       "grep [GREP OPTIONS] PATTERN [--files GLOB] [--nodes a,b]",
       {"--files", "--nodes"}},
      {"fs", "ls", Kind::kFiles, 0, 1, "fs ls [NAME|PREFIX] | fs ls --node n3", {"--store", "--all"}},
      {"fs", "put", Kind::kPut, 2, 2, "fs put LOCAL NAME", {}},
      {"fs",
       "get",
       Kind::kGet,
       1,
       2,
       "fs get NAME [LOCAL] [--replica n3] [--no-clobber|--overwrite]",
       {"--replica", "--no-clobber", "--overwrite"}},
      {"fs", "cat", Kind::kCat, 1, kAny, "fs cat NAME ... [--replica n3]", {"--replica"}},
      {"fs", "tail", Kind::kTail, 1, 1, "fs tail [-f] [-n LINES] NAME", {"--follow", "--lines"}},
      {"fs", "append", Kind::kAppend, 2, kAny, "fs append NAME LOCAL ... [--via n1,n2]", {"--via"}},
      {"fs", "rm", Kind::kRemove, 1, kAny, "fs rm NAME ...", {}},
      {"fs", "stat", Kind::kStat, 1, kAny, "fs stat NAME ...", {}},
      {"fs", "merge", Kind::kMerge, 1, kAny, "fs merge NAME ...", {}},
      {"fs", "settle", Kind::kSettle, 2, 2, "fs settle NAME TICKET", {}},
      {"fs", "du", Kind::kUsage, 0, 1, "fs du [PREFIX]", {}},
      {"fs", "check", Kind::kCheck, 0, 1, "fs check [PREFIX]", {}},
      {"dlq", "ls", Kind::kDlqList, 1, 1, "dlq ls JOB|FILE [--all]", {"--all"}},
      {"dlq", "show", Kind::kDlqShow, 1, kAny, "dlq show JOB|FILE [ID ...] [--raw]", {"--raw"}},
      {"dlq", "replay", Kind::kDlqReplay, 1, kAny, "dlq replay JOB|FILE [ID ...]", kReplayOptions},
      {"dlq", "drop", Kind::kDlqDrop, 1, kAny, "dlq drop JOB|FILE ID ...|--all", {"--all"}},
      {"stop", "", Kind::kStop, 1, 1, "stop JOB [--drain]", {"--drain"}},
      {"rescale", "", Kind::kRescale, 3, 65, "rescale JOB STAGE TASKS [STAGE TASKS ...]", {}},
      {"events",
       "",
       Kind::kEvents,
       1,
       1,
       "events JOB [-f] [--lines N] | events JOB --plot FILE.svg",
       {"--follow", "--lines", "--plot"}},
      {"tasks", "kill", Kind::kKillTask, 2, 2, "tasks kill NODE PID", {}},
      {"tasks", "", Kind::kTasks, 0, 1, "tasks [JOB]", {}},
      {"top", "", Kind::kTop, 0, 1, "top [JOB]", {}},
      {"shell", "", Kind::kShell, 0, 0, "shell [-c 'COMMAND']", {"--command"}},
  })));
  return kForms;
}

constexpr std::array<std::string_view, 9> kOtherCommands = {"run",     "check", "state",   "dev", "completion",
                                                            "explain", "help",  "version", "demo"};
constexpr std::array<std::string_view, 16> kWithValue = {
    "--keep",  "--from",    "--producer", "--through", "--cluster", "--node", "--lines",     "--files",
    "--nodes", "--command", "--replica",  "--via",     "--rate",    "--emit", "--autoscale", "--plot"};
// These refuse an empty value, which usually comes from an unset variable and must not pass for an absent option.
constexpr std::array<std::string_view, 7> kWithNonEmptyValue = {"--append-to",    "--name",       "--file",   "--env",
                                                                "--requirements", "--keep-state", "--timeout"};

Status usage(std::string_view message, std::string_view next) {
  return make_error(ErrorId::kUsage, message, {{"next", std::string(next)}});
}

// Of an option that no command here has, it is not known: `run --state jobs`.
bool may_take_value(std::string_view word) {
  constexpr std::array<std::string_view, 2> kFlags = {"--json", "--quiet"};
  if (!is_client_option(word) || word.find('=') != std::string_view::npos || takes_value(word))
    return takes_value(word);
  if (!word.starts_with("--") || std::find(kFlags.begin(), kFlags.end(), word) != kFlags.end()) return false;
  return std::none_of(forms().begin(), forms().end(), [&](const Form& form) {
    return std::find(form.options.begin(), form.options.end(), word) != form.options.end();
  });
}

bool is_command(std::string_view word) {
  return std::any_of(forms().begin(), forms().end(), [&](const Form& form) { return form.command == word; });
}

// Where the word stands that names the command; the end: nowhere.
Words::const_iterator find_command(const Words& arguments) {
  const auto stop = std::find(arguments.begin(), arguments.end(), "--");
  for (auto word = arguments.begin(); word != stop; ++word) {
    if (std::find(kOtherCommands.begin(), kOtherCommands.end(), *word) != kOtherCommands.end()) return word;
    if (is_command(*word) && (word == arguments.begin() || !may_take_value(*(word - 1)))) return word;
  }
  return arguments.end();
}

// -f as --follow, where a command has such an option.
std::string long_name(std::string_view word, Kind kind) {
  if (word == "-q") return "--quiet";
  const bool has_lines =
      kind == Kind::kLogs || kind == Kind::kEvents || kind == Kind::kTail || kind == Kind::kStreamTail;
  if (word == "-f" && has_lines) return "--follow";
  if (word == "-n" && (has_lines || kind == Kind::kTap)) return "--lines";
  if (word == "-n" && kind == Kind::kGet) return "--no-clobber";
  if (word == "-c" && kind == Kind::kShell) return "--command";
  return std::string(word);
}

Words split_list(std::string_view text) {
  Words names;
  while (!text.empty()) {
    const std::string_view name = text.substr(0, text.find(','));
    if (!name.empty()) names.emplace_back(name);
    text.remove_prefix(std::min(text.size(), name.size() + 1));
  }
  return names;
}

class Parser {
 public:
  Parser(const Form& form, ClientCommand* to) : form_(form), to_(to) {}

  Status read(std::span<const std::string> words) {
    for (size_t i = 0; i < words.size(); ++i) {
      if (words[i] == "--" || !is_client_option(words[i])) {
        RS_RETURN_IF_ERROR(plain(words, &i));
        continue;
      }
      const size_t equals = words[i].find('=');
      const std::string name = long_name(words[i].substr(0, equals), to_->kind);
      if (!known(name)) {
        if (to_->kind != Kind::kGrep) return unknown(name);
        to_->words.push_back(words[i]);  // an option of grep; one that wants a value takes the next word there
        continue;
      }
      const bool wants = takes_value(name);
      if (!wants && equals != std::string::npos) return usage(name + " does not accept a value", next());
      if (wants && equals == std::string::npos && i + 1 == words.size()) return usage(name + " needs a value", next());
      const std::string value = !wants ? "" : equals == std::string::npos ? words[++i] : words[i].substr(equals + 1);
      if (value.empty() && std::ranges::count(kWithNonEmptyValue, name) > 0)
        return usage(name + " needs a value", next());
      set(name, value);
    }
    if (!to_->words.empty() && to_->words[0].empty() && names_job())
      return usage(name() + " needs a job, but the argument is empty", next());
    if (to_->words.size() < form_.least) return usage(name() + " needs " + lacks(), next());
    if (to_->words.size() > form_.most && to_->kind == Kind::kSubmit)
      return usage("unexpected argument `" + to_->words[1] + "`: submit accepts one job",
                   "put the whole job in single quotes: rainstorm submit 'SOURCE | STAGE > SINK'");
    if (to_->words.size() > form_.most && to_->kind == Kind::kUpdate)
      return usage("unexpected argument `" + to_->words[2] + "`: update accepts one new job",
                   "put the whole job in single quotes: rainstorm update JOB 'SOURCE | STAGE > SINK'");
    if (to_->words.size() > form_.most) return usage("unexpected argument `" + to_->words[form_.most] + "`", next());
    if (!to_->plot.empty() && (to_->follow || !to_->lines.empty()))
      return usage("--plot cannot be combined with --follow or --lines", next());
    if (to_->no_clobber && to_->overwrite) return usage("--no-clobber and --overwrite are mutually exclusive", next());
    if (to_->kind == Kind::kFiles && node_given_ && to_->words.empty() && !to_->all) to_->store = true;
    return Ok();
  }

 private:
  std::string next() const { return "rainstorm " + std::string(form_.usage); }
  std::string name() const {
    return std::string(form_.command) + (form_.action.empty() ? "" : " ") + std::string(form_.action);
  }
  bool names_job() const {
    return to_->kind == Kind::kResume || to_->kind == Kind::kUpdate || to_->kind == Kind::kWait ||
           to_->kind == Kind::kRemoveJobs || to_->kind == Kind::kTap;
  }
  const char* lacks() const {
    switch (to_->kind) {
      case Kind::kGrep:
        return "a pattern";
      case Kind::kDrainNode:
        return "a node";
      case Kind::kSubmit:
      case Kind::kResume:
      case Kind::kWait:
      case Kind::kRemoveJobs:
      case Kind::kStop:
      case Kind::kTap:
        return "a job";
      case Kind::kUpdate:
        return "a job and its new definition";
      default:
        return form_.command == "stream" ? "a name" : "more arguments";
    }
  }

  // Behind -- all words are plain. grep reads it itself.
  Status plain(std::span<const std::string> words, size_t* i) {
    if (words[*i] != "--") return to_->words.push_back(words[*i]), Ok();
    if (to_->kind == Kind::kGrep) to_->words.push_back("--");
    while (++*i < words.size()) to_->words.push_back(words[*i]);
    return Ok();
  }

  bool known(std::string_view name) const {
    constexpr std::array<std::string_view, 3> kCommon = {"--json", "--cluster", "--node"};
    if (std::find(kCommon.begin(), kCommon.end(), name) != kCommon.end()) return true;
    if (name == "--quiet") return to_->kind != Kind::kGrep;  // grep has one of its own, which asks for less
    return std::find(form_.options.begin(), form_.options.end(), name) != form_.options.end();
  }

  Status unknown(const std::string& name) const {
    if (form_.kind == Kind::kSubmit && name == "--state")
      return usage("unknown option " + name,
                   "omit --state: the cluster keeps the job's state, and --name NAME makes the command safe to repeat");
    std::vector<std::string_view> names = {"--json", "--cluster", "--node", "--quiet"};
    names.insert(names.end(), form_.options.begin(), form_.options.end());
    const std::string near(nearest(name, names));
    return usage("unknown option " + name, near.empty() ? next() : "did you mean " + near + "?");
  }

  void set(std::string_view name, const std::string& value) {
    to_->given[std::string(name)] = value;
    if (name == "--json") to_->json = true;
    if (name == "--quiet") to_->quiet = true;
    if (name == "--all") to_->all = true;
    if (name == "--follow") to_->follow = true;
    if (name == "--undo") to_->undo = true;
    if (name == "--origin") to_->origin = true;
    if (name == "--ring") to_->ring = true;
    if (name == "--store") to_->store = true;
    if (name == "--replica") to_->replica = value;
    if (name == "--no-clobber") to_->no_clobber = true;
    if (name == "--overwrite") to_->overwrite = true;
    if (name == "--via") to_->via = split_list(value);
    if (name == "--cluster") to_->cluster = value;
    if (name == "--node") node_given_ = true, to_->node = value;
    if (name == "--lines") to_->lines = value;
    if (name == "--files") to_->files = value;
    if (name == "--nodes") to_->nodes = split_list(value);
    if (name == "--command") to_->script = value;
    if (name == "--print") to_->print = true;
    if (name == "--raw") to_->raw = true;
    if (name == "--through") to_->through = value;
    for (const auto& [option, field] : kFailureOptions)
      if (name == option) to_->failure.*field = value;
    if (name == "--keep") to_->keep.push_back(value);
    if (name == "--rate") to_->rate = value;
    if (name == "--emit") to_->emit = value;
    if (name == "--at-least-once") to_->at_least_once = true;
    if (name == "--classic") to_->classic = true;
    if (name == "--detach") to_->detach = true;
    if (name == "--autoscale") to_->autoscale = value;
    if (name == "--dry-run") to_->dry_run = true;
    if (name == "--plot") to_->plot = value;
    if (name == "--drain") to_->drain = true;
    if (name == "--file") to_->shipped_files.push_back(value);
    if (name == "--env") to_->env.push_back(value);
    if (name == "--requirements") to_->requirements = value;
    if (name == "--name") to_->name = value;
    if (name == "--keep-state") to_->keep_state = value;
    if (name == "--fresh") to_->fresh = true;
    if (name == "--skip-missing") to_->skip_missing = true;
    if (name == "--timeout") to_->timeout = value;
  }

  const Form& form_;
  ClientCommand* const to_;
  bool node_given_ = false;  // here, not to the shell
};

StatusOr<const Form*> find_form(std::string_view command, std::string_view action) {
  std::vector<std::string_view> actions;
  std::string all;
  for (const Form& form : forms()) {
    if (form.command != command) continue;
    if (form.action.empty() || form.action == action) return &form;
    actions.push_back(form.action);
    all += (all.empty() ? "rainstorm " : " | ") + std::string(form.usage.substr(all.empty() ? 0 : command.size() + 1));
  }
  RS_CHECK(!actions.empty(), "the command is one of ours");
  if (action.empty()) return usage(std::string(command) + " needs an action", all);
  const std::string near(nearest(action, actions));
  return usage("unknown action `" + std::string(action) + "`", near.empty() ? all : "did you mean " + near + "?");
}
// The first word from `at` on that is no option, and no option's value, if the command has actions. One that also goes
// without (`tasks j12`) has it only if it is one.
std::string take_action(std::string_view command, Words* words, size_t at) {
  while (at < words->size() && is_client_option((*words)[at])) at += takes_value((*words)[at]) ? 2 : 1;
  if (at >= words->size()) return {};
  const std::string action = (*words)[at];
  const auto has = [&](std::string_view name) {
    return std::any_of(forms().begin(), forms().end(),
                       [&](const Form& form) { return form.command == command && form.action == name; });
  };
  if (has("") && (action.empty() || !has(action))) return {};
  words->erase(words->begin() + static_cast<std::ptrdiff_t>(at));
  return action;
}

// `node run` has options of its own, so any word that is not the value of one of ours may be the action.
bool names_run(const Words& words) {
  for (size_t i = 0; i < words.size(); i += takes_value(words[i]) ? 2 : 1)
    if (words[i] == "run") return true;
  return false;
}
}  // namespace

// grep has a -h of its own, so there it asks for help only if nothing else is meant for grep.
bool has_help_option(const Words& arguments) {
  const auto command = find_command(arguments);
  RS_CHECK(command != arguments.end(), "the arguments name a command");
  if (std::count(arguments.begin(), std::ranges::find(arguments, "--"), "--help") > 0) return true;
  bool found = false, other_words = std::ranges::count(arguments, "--") > 0;
  for (size_t i = 0; i < arguments.size() && arguments[i] != "--"; i += takes_value(arguments[i]) ? 2 : 1) {
    const std::string& word = arguments[i];
    const bool ours = &word == &*command || word == "--json" || takes_value(word.substr(0, word.find('=')));
    found |= word == "-h";
    other_words |= word != "-h" && !ours;
  }
  return found && (*command != "grep" || !other_words);
}

bool is_client_option(std::string_view word) { return word.size() > 1 && word[0] == '-'; }

bool is_setup_option(std::string_view option) { return std::ranges::count(kSetupOptions, option) > 0; }

bool takes_value(std::string_view option) {
  if (std::ranges::any_of(kFailureOptions, [&](const auto& known) { return known.first == option; })) return true;
  if (std::ranges::count(kWithNonEmptyValue, option) > 0) return true;
  return is_setup_option(option) || std::find(kWithValue.begin(), kWithValue.end(), option) != kWithValue.end();
}

bool is_client_command(const Words& arguments) {
  const auto command = find_command(arguments);
  if (command == arguments.end() || !is_command(*command)) return false;
  const auto stop = std::find(arguments.begin(), arguments.end(), "--");
  if (has_help_option(arguments)) return false;
  return *command != "node" || !names_run(Words(command + 1, stop));
}

Status parse_client_command(const Words& arguments, ClientCommand* to) {
  const auto command = find_command(arguments);
  RS_CHECK(command != arguments.end() && is_command(*command), "it was asked whether this is one of ours");
  const auto stop = std::find(arguments.begin(), arguments.end(), "--");
  to->json |= std::find(arguments.begin(), stop, "--json") != stop;
  Words rest(arguments.begin(), command);
  rest.insert(rest.end(), command + 1, arguments.end());
  const std::string action = take_action(*command, &rest, static_cast<size_t>(command - arguments.begin()));
  const auto form = find_form(*command, action);
  if (!form.ok()) return form.status();
  to->kind = (*form)->kind;
  return Parser(**form, to).read(rest);
}

std::vector<ClientForm> client_forms() {
  std::vector<ClientForm> all;
  for (const Form& form : forms()) {
    ClientForm one{form.command, form.action, {"--json", "--cluster", "--node", "--quiet", "--help"}};
    one.options.insert(one.options.end(), form.options.begin(), form.options.end());
    all.push_back(std::move(one));
  }
  return all;
}

}  // namespace rs
