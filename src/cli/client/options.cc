#include "cli/client/options.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"

namespace rs {
namespace {
using Kind = ClientCommand::Kind;
using Words = std::vector<std::string>;

struct Form : ClientForm {
  Kind kind;
  size_t least, most;  // The limits on the number of arguments.
  std::string_view usage;
};

constexpr size_t kAny = 1000;
constexpr Form kClientForms[] = {
    {{"node", "ls"}, Kind::kNodes, 0, 0, "node ls [--ring]"},
    {{"node", "self"}, Kind::kSelf, 0, 0, "node self"},
    {{"node", "leave"}, Kind::kLeave, 0, 0, "node leave"},
    {{"node", "drain"}, Kind::kDrainNode, 1, 1, "node drain NODE [--undo]"},
    {{"node", "suspects"}, Kind::kSuspects, 0, 0, "node suspects [--all]"},
    {{"node", "protocol"}, Kind::kProtocol, 0, 2, "node protocol [gossip|ping suspect|nosuspect]"},
    {{"node", "drop"}, Kind::kDrop, 0, 1, "node drop [FRACTION] [--all]"},
    {{"node", "watch"}, Kind::kWatch, 0, 0, "node watch"},
    {{"node", "recover-meta"}, Kind::kRecoverMeta, 0, kAny, "node recover-meta [LOST-NODE ...]"},
    {{"status", ""}, Kind::kStatus, 0, 0, "status"},
    {{"config", "show"}, Kind::kConfig, 0, 0, "config show [--origin]"},
    {{"logs", ""}, Kind::kLogs, 0, 1, "logs [JOB] [-f] [--lines N]"},
    {{"grep", ""}, Kind::kGrep, 1, kAny, "grep [GREP OPTIONS] PATTERN [--files GLOB] [--nodes a,b]"},
    {{"fs", "ls"}, Kind::kFiles, 0, 1, "fs ls [NAME|PREFIX] | fs ls --node n3"},
    {{"fs", "put"}, Kind::kPut, 2, 2, "fs put LOCAL NAME"},
    {{"fs", "get"}, Kind::kGet, 1, 2, "fs get NAME [LOCAL] [--replica n3] [--no-clobber|--overwrite]"},
    {{"fs", "cat"}, Kind::kCat, 1, kAny, "fs cat NAME ... [--replica n3]"},
    {{"fs", "tail"}, Kind::kTail, 1, 1, "fs tail [-f] [-n LINES] NAME"},
    {{"fs", "append"}, Kind::kAppend, 2, kAny, "fs append NAME LOCAL ... [--via n1,n2]"},
    {{"fs", "rm"}, Kind::kRemove, 1, kAny, "fs rm NAME ..."},
    {{"fs", "stat"}, Kind::kStat, 1, kAny, "fs stat NAME ..."},
    {{"fs", "merge"}, Kind::kMerge, 1, kAny, "fs merge NAME ..."},
    {{"fs", "settle"}, Kind::kSettle, 2, 2, "fs settle NAME TICKET"},
    {{"fs", "du"}, Kind::kUsage, 0, 1, "fs du [PREFIX]"},
    {{"fs", "check"}, Kind::kCheck, 0, 1, "fs check [PREFIX]"},
    {{"dlq", "ls"}, Kind::kDlqList, 1, 1, "dlq ls JOB|FILE [--all]"},
    {{"dlq", "show"}, Kind::kDlqShow, 1, kAny, "dlq show JOB|FILE [ID ...] [--raw]"},
    {{"dlq", "replay"}, Kind::kDlqReplay, 1, kAny, "dlq replay JOB|FILE [ID ...]"},
    {{"dlq", "drop"}, Kind::kDlqDrop, 1, kAny, "dlq drop JOB|FILE ID ...|--all"},
    {{"stop", ""}, Kind::kStop, 1, 1, "stop JOB [--drain]"},
    {{"snapshot", ""}, Kind::kSnapshot, 1, 2, "snapshot JOB|--state NAME [DIR|s3://BUCKET/PREFIX] [--stop] [--keep N]"},
    {{"rescale", ""}, Kind::kRescale, 3, 65, "rescale JOB STAGE TASKS [STAGE TASKS ...]"},
    {{"events", ""}, Kind::kEvents, 1, 1, "events JOB [-f] [--lines N] | events JOB --plot FILE.svg"},
    {{"tasks", "kill"}, Kind::kKillTask, 2, 2, "tasks kill NODE PID"},
    {{"tasks", ""}, Kind::kTasks, 0, 1, "tasks [JOB]"},
    {{"top", ""}, Kind::kTop, 0, 1, "top [JOB]"},
    {{"shell", ""}, Kind::kShell, 0, 0, "shell [-c 'COMMAND']"},
    {{"submit", ""}, Kind::kSubmit, 1, 1, "submit [OPTIONS] 'SOURCE | STAGE | ... > SINK'"},
    {{"resume", ""}, Kind::kResume, 1, 1, "resume JOB [--file PATH] [OPTIONS]"},
    {{"update", ""}, Kind::kUpdate, 2, 2, "update JOB 'SOURCE | STAGE | ... > SINK' [OPTIONS]"},
    {{"why", ""}, Kind::kWhy, 1, 1, "why JOB"},
    {{"tap", ""}, Kind::kTap, 1, 1, "tap JOB[.STAGE] [-n N] [--rate N/s]"},
    {{"wait", ""}, Kind::kWait, 1, 1, "wait JOB [--timeout TIME]"},
    {{"jobs", "ls"}, Kind::kJobs, 0, 0, "jobs ls"},
    {{"jobs", "rm"}, Kind::kRemoveJobs, 1, kAny, "jobs rm JOB ..."},
    {{"jobs", ""}, Kind::kJobs, 0, 1, "jobs [JOB [--script]]"},
    {{"node", "init"}, Kind::kInitNode, 0, 0, "node init [--listen HOST[:PORT]]"},
    {{"node", "join"}, Kind::kJoin, 0, kAny, "node join [HOST:PORT ...] [--key FILE]"},
    {{"node", "start"}, Kind::kStartNode, 0, 0, "node start"},
    {{"node", "stop"}, Kind::kStopNode, 0, 0, "node stop"},
    {{"token", "create"},
     Kind::kCreateToken,
     1,
     1,
     "token create NAME [--read-only | --append-to STREAM | --views JOB] [--expires TIME]"},
    {{"ui", ""}, Kind::kUi, 0, 0, "ui [--print]"},
    {{"token", "ls"}, Kind::kListTokens, 0, 0, "token ls"},
    {{"token", "revoke"}, Kind::kRevokeToken, 1, 1, "token revoke NAME"},
    {{"key", "replace"}, Kind::kReplaceKey, 0, 0, "key replace [--force]"},
    {{"stream", "create"}, Kind::kStreamCreate, 1, 1, "stream create NAME [--keep 7d] [--keep 10GB] [--partitions N]"},
    {{"stream", "set"}, Kind::kStreamSet, 1, 1, "stream set NAME --keep 7d [--keep 10GB]"},
    {{"stream", "ls"}, Kind::kStreamList, 0, 0, "stream ls"},
    {{"stream", "stat"}, Kind::kStreamStat, 1, kAny, "stream stat NAME ..."},
    {{"stream", "append"}, Kind::kStreamAppend, 1, 2, "stream append NAME [FILE]"},
    {{"stream", "cat"}, Kind::kStreamCat, 1, 1, "stream cat NAME [--from oldest|latest|TIME|10m]"},
    {{"stream", "tail"}, Kind::kStreamTail, 1, 1, "stream tail NAME [-n LINES] [--no-follow]"},
    {{"stream", "rm"}, Kind::kStreamRemove, 1, kAny, "stream rm NAME ..."}};

constexpr std::array<std::string_view, 10> kOtherCommands = {"test",       "run",     "check", "state",   "dev",
                                                             "completion", "explain", "help",  "version", "demo"};

Status client_usage(std::string_view message, std::string_view next) {
  return make_error(ErrorId::kUsage, message, {{"next", std::string(next)}});
}

// An option that no client command has may take a value, as in `run --state jobs`.
bool may_take_value(std::string_view word) {
  return word.starts_with("--") && word.find('=') == std::string_view::npos && !is_client_flag(word);
}

bool is_command(std::string_view word) { return std::ranges::count(kClientForms, word, &Form::command) > 0; }

// Returns the position of the word that names the command, or the end if there is none.
Words::const_iterator find_command(const Words& arguments) {
  const auto stop = std::find(arguments.begin(), arguments.end(), "--");
  for (auto word = arguments.begin(); word != stop; ++word) {
    if (std::find(kOtherCommands.begin(), kOtherCommands.end(), *word) != kOtherCommands.end()) return word;
    const bool may_be_value = word != arguments.begin() && may_take_value(*(word - 1));
    if ((is_command(*word) || *word == kSqlCommand) && !may_be_value) return word;
  }
  return arguments.end();
}

Words split_list(const std::string& text) { return absl::StrSplit(text, ',', absl::SkipEmpty()); }

std::string synopsis(const Form& form) { return "rainstorm " + std::string(form.usage); }

const char* missing_arguments(const Form& form) {
  switch (form.kind) {
    case Kind::kGrep:
      return "a pattern";
    case Kind::kDrainNode:
      return "a node";
    case Kind::kSubmit:
    case Kind::kResume:
    case Kind::kWait:
    case Kind::kRemoveJobs:
    case Kind::kStop:
    case Kind::kSnapshot:
    case Kind::kTap:
      return "a job";
    case Kind::kUpdate:
      return "a job and its new definition";
    default:
      return form.command == "stream" ? "a name" : "more arguments";
  }
}

Status unknown_client_option(const Form& form, const std::string& name) {
  if (form.kind == Kind::kSubmit && name == "--state")
    return client_usage(
        "unknown option " + name,
        "omit --state: the cluster keeps the job's state, and --name NAME makes the command safe to repeat");
  const Words known = option_names(CommandGroup::kClient, form.name());
  const std::string near(nearest(name, std::vector<std::string_view>(known.begin(), known.end())));
  return client_usage("unknown option " + name, near.empty() ? synopsis(form) : "did you mean " + near + "?");
}

Status check_arguments(const Form& form, const Words& words) {
  constexpr std::array kNeedJob = {Kind::kResume, Kind::kUpdate, Kind::kWait, Kind::kRemoveJobs, Kind::kTap};
  if (!words.empty() && words[0].empty() && std::ranges::count(kNeedJob, form.kind) > 0)
    return client_usage(form.name() + " needs a job, but the argument is empty", synopsis(form));
  if (words.size() < form.least) return client_usage(form.name() + " needs " + missing_arguments(form), synopsis(form));
  if (words.size() <= form.most) return Ok();
  const std::string unexpected = "unexpected argument `" + words[form.most] + "`";
  if (form.kind == Kind::kSubmit)
    return client_usage(unexpected + ": submit accepts one job",
                        "put the whole job in single quotes: rainstorm submit 'SOURCE | STAGE > SINK'");
  if (form.kind == Kind::kUpdate)
    return client_usage(unexpected + ": update accepts one new job",
                        "put the whole job in single quotes: rainstorm update JOB 'SOURCE | STAGE > SINK'");
  return client_usage(unexpected, synopsis(form));
}

// `arguments` are those of the command line without the command and its action.
Status read_form(const Form& form, const Words& arguments, ClientCommand* to) {
  to->kind = form.kind;
  RS_ASSIGN_OR_RETURN(rest, parse_command_options(CommandGroup::kClient, form.name(), arguments, synopsis(form), to));
  to->words = std::move(rest);
  if (form.kind != Kind::kGrep) {  // The real grep receives the unknown options and "--".
    const auto stop = std::ranges::find(to->words, "--");
    const auto unknown = std::find_if(to->words.begin(), stop, is_client_option);
    if (unknown != stop) return unknown_client_option(form, typed_name(*unknown, arguments));
    if (stop != to->words.end()) to->words.erase(stop);
  }
  if (to->cancel && to->words.size() != 1)
    return client_usage("--cancel needs only a job", "rainstorm update JOB --cancel");
  if (!to->cancel && (!to->words.empty() || to->from_snapshot.empty()))
    RS_RETURN_IF_ERROR(check_arguments(form, to->words));
  if (!to->plot.empty() && (to->follow || !to->lines.empty()))
    return client_usage("--plot cannot be combined with --follow or --lines", synopsis(form));
  if (to->no_clobber && to->overwrite)
    return client_usage("--no-clobber and --overwrite are mutually exclusive", synopsis(form));
  for (const auto& [option, value] : to->given) {
    if (option == "--via") to->via = split_list(value);
    if (option == "--nodes") to->nodes = split_list(value);
    if (option == "--command") to->script = value;
  }
  // Only this command's own --node counts here, not that of the shell.
  if (form.kind == Kind::kFiles && to->given.contains("--node") && to->words.empty() && !to->all) to->store = true;
  return Ok();
}

StatusOr<const Form*> find_form(std::string_view command, std::string_view action) {
  std::vector<std::string_view> actions;
  std::string all;
  for (const Form& form : kClientForms) {
    if (form.command != command) continue;
    if (form.action.empty() || form.action == action) return &form;
    actions.push_back(form.action);
    all += (all.empty() ? "rainstorm " : " | ") + std::string(form.usage.substr(all.empty() ? 0 : command.size() + 1));
  }
  RS_CHECK(!actions.empty(), "the command is one of ours");
  if (action.empty()) return client_usage(std::string(command) + " needs an action", all);
  const std::string near(nearest(action, actions));
  return client_usage("unknown action `" + std::string(action) + "`",
                      near.empty() ? all : "did you mean " + near + "?");
}

// Removes and returns the action: the first word from `at` on that is neither an option nor its value. If the command
// also works without an action, as in `tasks j12`, the word must be a known one.
std::string take_action(std::string_view command, Words* words, size_t at) {
  while (at < words->size() && is_client_option((*words)[at])) at += takes_value((*words)[at]) ? 2 : 1;
  if (at >= words->size()) return {};
  const std::string action = (*words)[at];
  const auto has = [&](std::string_view name) {
    return std::ranges::any_of(kClientForms,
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

bool is_client_option(std::string_view word) {
  return word.size() > 1 && word[0] == '-' && !begins_with_sql_comment(word);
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
  RS_ASSIGN_OR_RETURN(form, find_form(*command, action));
  return read_form(*form, rest, to);
}

std::string ClientForm::name() const {
  return std::string(command) + (action.empty() ? "" : " ") + std::string(action);
}

Words ClientForm::options() const {
  Words names = option_names(CommandGroup::kClient, name());
  names.push_back("--help");
  return names;
}

std::vector<ClientForm> client_forms() { return {std::begin(kClientForms), std::end(kClientForms)}; }
}  // namespace rs
