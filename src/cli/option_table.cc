#include "cli/option_table.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "node/config.h"

namespace rs {
namespace {
struct OptionRow {
  std::string_view name;
  io::OptionForm form;
  OptionField field;
  std::string_view local, client;  // The commands of each group that accept it, separated by commas. "*" means all.
  char letter = 0;
  // If this is set, an empty value is refused: it usually comes from an unset variable, and must not count as absent.
  std::string_view expected = {};
};

using enum io::OptionForm;
using Typed = CommandOptions;
constexpr std::string_view kSetupCommands = "node init,node join";
constexpr std::string_view kStartCommands = "submit,resume,update";
constexpr std::string_view kProgramCommands = "submit,resume,update,dlq replay";

// `node run` also has an option for each setting of a node (node/config.h).
constexpr OptionRow kOptionTable[] = {
    {"--help", kFlag, &Typed::help, "*", "", 'h'},  // For client commands, see has_help_option().
    {"--version", kFlag, &Typed::version, "*", ""},
    {"--json", kFlag, &Typed::json, "*", "*"},
    {"--quiet", kFlag, &Typed::quiet, "*", "*", 'q'},
    {"--cluster", kValue, &Typed::cluster, "run,check", "*"},
    {"--node", kValue, &Typed::node, "run,check", "*"},

    {"--state", kValue, &Typed::state, "run", "snapshot", 0, "a name or a directory"},
    {"--engine", kValue, &Typed::engine, "run", ""},
    {"--rate", kValue, &Typed::rate, "run", "submit,update,tap"},
    {"--emit", kValue, &Typed::emit, "run", "submit"},
    {"--stdin", kValue, &Typed::stdin_mode, "run", ""},
    {"--on-error", kValue, &Typed::on_error, "run", kStartCommands},
    {"--grace", kValue, &Typed::grace, "run", ""},
    {"--memory", kValue, &Typed::memory, "run", kStartCommands},
    {"--latency", kValue, &Typed::latency, "run", kStartCommands},
    {"--backlog", kValue, &Typed::backlog, "run", kStartCommands},
    {"--temp-dir", kValue, &Typed::temp_folder, "run", ""},
    {"--max-line", kValue, &Typed::max_line, "run", kStartCommands},
    {"--batch-timeout", kValue, &Typed::batch_timeout, "run", kProgramCommands},
    {"--program-memory", kValue, &Typed::program_memory, "run", kProgramCommands},
    {"--program-processes", kValue, &Typed::program_processes, "run", kProgramCommands},
    {"--retry-for", kValue, &Typed::retry_for, "run", kStartCommands},
    {"--save", kValue, &Typed::save, "run", ""},
    {"--profile", kOptionalValue, &Typed::profile, "run", ""},
    {"--ui", kOptionalValue, &Typed::ui, "run", ""},
    {"--plan", kFlag, &Typed::plan, "run", "submit,update", 'n'},
    {"--fresh", kFlag, &Typed::fresh, "run", "submit"},
    {"--update", kFlag, &Typed::update, "run", ""},
    {"--from-now", kFlag, &Typed::from_now, "run", "update"},
    {"--replay", kFlag, &Typed::replay, "run", "update"},
    {"--accept-loss", kFlag, &Typed::accept_loss, "run", "submit,update"},
    {"--edit", kFlag, &Typed::edit, "", "update"},
    {"--cancel", kFlag, &Typed::cancel, "", "update"},
    {"--skip-missing", kFlag, &Typed::skip_missing, "run", "resume,update"},
    {"--overwrite", kFlag, &Typed::overwrite, "run", "submit,fs get"},
    {"--no-chain", kFlag, &Typed::no_chain, "run", ""},
    {"--at-least-once", kFlag, &Typed::at_least_once, "run,export", "submit"},
    {"--file", kValue, &Typed::shipped_files, "run,export", "submit,resume,update,dlq replay,snapshot", 0,
     "a file or a directory"},
    {"--env", kValue, &Typed::env, "", kProgramCommands, 0, "a variable"},
    {"--requirements", kValue, &Typed::requirements, "", kProgramCommands, 0, "a file"},
    {"--script", kValue, &Typed::script_file, "sql", "", 'f', "a file"},
    {"--script", kFlag, {}, "", "jobs"},
    {"--format", kValue, &Typed::format, "run", "submit", 0, "table, csv, tsv, json or markdown"},
    {"--bind", kValue, &Typed::bindings_file, "sql", "", 0, "a file"},
    {"--job", kValue, &Typed::job, "sql", "", 0, "the name of a job"},
    {"--serve", kFlag, &Typed::serve, "", "submit"},
    {"--connect", kFlag, &Typed::connect, "check", ""},
    {"--classic", kFlag, &Typed::classic, "", "submit"},
    {"--detach", kFlag, &Typed::detach, "dev", "submit,update"},
    {"--autoscale", kValue, &Typed::autoscale, "", "submit"},
    {"--dry-run", kFlag, &Typed::dry_run, "", "submit"},
    {"--name", kValue, &Typed::name, "", "submit,node init,node join", 0, "a name"},
    {"--keep-state", kValue, &Typed::keep_state, "", "submit", 0, "a duration"},
    {"--timeout", kValue, &Typed::timeout, "compare", "wait", 0, "a duration"},
    {"--drain", kFlag, &Typed::drain, "", "stop"},
    {"--stop", kFlag, &Typed::stop, "", "snapshot"},
    {"--from-snapshot", kValue, &Typed::from_snapshot, "run", "submit", 0, "a directory or an S3 URL"},
    {"--repeat-rows", kFlag, &Typed::repeat_rows, "run", "submit"},
    {"--restart-input", kFlag, &Typed::restart_input, "run", "submit"},
    {"--snapshot-every", kValue, &Typed::snapshot_every, "", "submit", 0, "a duration"},
    {"--snapshot-to", kValue, &Typed::snapshot_to, "", "submit", 0, "a directory or an S3 URL"},
    {"--snapshot-keep", kValue, &Typed::snapshot_keep, "", "submit", 0, "a number"},
    {"--junit", kValue, {}, "test", "", 0, "a file"},
    {"--plot", kValue, &Typed::plot, "", "events"},
    {"--through", kValue, &Typed::through, "", "dlq replay"},
    {"--raw", kFlag, &Typed::raw, "", "dlq show"},
    {"--print", kFlag, &Typed::print, "", "dlq replay,ui"},

    {"--follow", kFlag, &Typed::follow, "", "logs,events,fs tail,stream tail", 'f'},
    {"--lines", kValue, &Typed::lines, "compare", "logs,events,fs tail,stream tail,tap", 'n'},
    {"--all", kFlag, &Typed::all, "", "node suspects,node drop,fs ls,dlq ls,dlq drop"},
    {"--files", kValue, &Typed::files, "", "grep"},
    {"--nodes", kValue, {}, "", "grep"},
    {"--command", kValue, {}, "", "shell", 'c'},

    {"--store", kFlag, &Typed::store, "", "fs ls"},
    {"--replica", kValue, &Typed::replica, "", "fs get,fs cat"},
    {"--no-clobber", kFlag, &Typed::no_clobber, "", "fs get", 'n'},
    {"--via", kValue, {}, "", "fs append"},
    {"--keep", kValue, &Typed::keep, "", "stream create,stream set,snapshot"},
    {"--partitions", kValue, {}, "", "stream create"},
    {"--producer", kValue, {}, "", "stream append"},
    {"--from", kValue, {}, "", "stream cat"},
    {"--no-follow", kFlag, {}, "", "stream tail"},

    {"--config", kValue, &Typed::config_file, "node", ""},
    {"--dir", kValue, &Typed::folder, "dev", ""},
    {"--meta", kValue, &Typed::meta, "dev", ""},
    {"--ring", kFlag, &Typed::ring, "", "node ls"},
    {"--undo", kFlag, &Typed::undo, "", "node drain"},
    {"--origin", kFlag, &Typed::origin, "", "config show"},
    {"--read-only", kFlag, {}, "", "token create"},
    {"--append-to", kValue, {}, "", "token create", 0, "the name of a stream"},
    {"--views", kValue, {}, "", "token create", 0, "the name of a job"},
    {"--expires", kValue, {}, "", "token create", 0, "a duration"},
    {"--force", kFlag, {}, "run", "key replace,resume"},
    {"--key", kValue, {}, "", kSetupCommands},
    {"--listen", kValue, &Typed::listen, "run", kSetupCommands},
    {"--sql", kValue, {}, "", kSetupCommands},
    {"--api", kValue, {}, "", kSetupCommands},
    {"--task-ports", kValue, {}, "", kSetupCommands},
    {"--meta-etcd", kValue, {}, "", kSetupCommands},
    {"--meta-etcd-ca", kValue, {}, "", kSetupCommands},
    {"--meta-etcd-cert", kValue, {}, "", kSetupCommands},
    {"--meta-etcd-key", kValue, {}, "", kSetupCommands},
    {"--meta-etcd-user", kValue, {}, "", kSetupCommands},
    {"--meta-etcd-password-file", kValue, {}, "", kSetupCommands},
    {"--files-copies", kValue, {}, "", kSetupCommands},
    {"--cluster-name", kValue, {}, "", kSetupCommands},
    {"--tls-cert", kValue, {}, "", kSetupCommands},
    {"--tls-key", kValue, {}, "", kSetupCommands},
    {"--tls-names", kValue, {}, "", kSetupCommands}};

// `sql` has all the options of `run`.
bool accepts(const OptionRow& row, CommandGroup group, std::string_view command) {
  std::string_view commands = group == CommandGroup::kLocal ? row.local : row.client;
  while (!commands.empty()) {
    const std::string_view first = commands.substr(0, commands.find(','));
    if (first == "*" || first == command || (first == "run" && command == kSqlCommand)) return true;
    commands.remove_prefix(std::min(commands.size(), first.size() + 1));
  }
  return false;
}

const OptionRow& option_row(std::string_view name) {
  static constexpr OptionRow kUnknown = {"", kFlag, {}, "", ""};
  const OptionRow* const row = std::ranges::find(kOptionTable, name, &OptionRow::name);
  return row == std::end(kOptionTable) ? kUnknown : *row;
}

void store_option(const OptionField& field, const std::string& value, CommandOptions* to) {
  if (const auto* flag = std::get_if<bool Typed::*>(&field)) to->** flag = true;
  if (const auto* text = std::get_if<std::string Typed::*>(&field)) to->** text = value;
  if (const auto* list = std::get_if<std::vector<std::string> Typed::*>(&field)) (to->**list).push_back(value);
}
}  // namespace

std::vector<io::OptionSpec> options_of_command(CommandGroup group, std::string_view command) {
  const bool local = group == CommandGroup::kLocal;
  std::vector<io::OptionSpec> options;
  for (const OptionRow& row : kOptionTable) {
    if (!accepts(row, group, command)) continue;
    if (!local && command == "grep" && row.name == "--quiet") continue;  // grep's own option has that name.
    // A client command takes the last of several values. A local one refuses them, and `run` also repeated flags.
    const bool collects = std::holds_alternative<std::vector<std::string> Typed::*>(row.field);
    const bool repeatable = !local || collects || (row.form == kFlag && command != "run" && command != kSqlCommand);
    options.push_back({std::string(row.name), row.letter, row.form, repeatable});
  }
  if (local && command == "node")
    for (const SettingRow& row : setting_rows()) options.push_back({option_of(row), 0, kValue, false});
  return options;
}

std::vector<std::string> option_names(CommandGroup group, std::string_view command) {
  std::vector<std::string> names;
  for (io::OptionSpec& option : options_of_command(group, command)) names.push_back(std::move(option.name));
  return names;
}

StatusOr<std::vector<std::string>> parse_command_options(CommandGroup group, std::string_view command,
                                                         const std::vector<std::string>& arguments,
                                                         std::string_view next, CommandOptions* to) {
  const auto misused = [&](std::string_view message) {
    return make_error(ErrorId::kUsage, message, {{"next", std::string(next)}});
  };
  const io::EqualsSign equals =
      group == CommandGroup::kLocal ? io::EqualsSign::kOptional : io::EqualsSign::kStartsValue;
  StatusOr<io::ParsedOptions> parsed = io::parse_options(options_of_command(group, command), equals, arguments);
  if (!parsed.ok()) return misused(std::string(parsed.status().message()));
  for (const auto& [name, values] : parsed->values) {
    RS_CHECK(!values.empty(), "an option that was given has a value");
    to->given[name] = values.back();
    const auto is_it = [&, &name = name](const OptionRow& row) {
      return row.name == name && accepts(row, group, command);
    };
    const OptionRow* const found = std::ranges::find_if(kOptionTable, is_it);
    if (found == std::end(kOptionTable)) continue;  // It is a setting of `node run`.
    const OptionRow& row = *found;
    for (const std::string& value : values) {
      if (value.empty() && !row.expected.empty()) return misused(name + ": expected " + std::string(row.expected));
      store_option(row.field, value, to);
    }
  }
  return std::move(parsed->rest);
}

std::string typed_name(const std::string& unknown, const std::vector<std::string>& arguments) {
  auto found = std::ranges::find(arguments, unknown);
  if (found == arguments.end())
    found = std::ranges::find_if(
        arguments, [&](const std::string& word) { return word.starts_with('-') && word.ends_with(unknown.substr(1)); });
  const std::string& typed = found == arguments.end() ? unknown : *found;
  return unknown.starts_with("-=") ? typed : typed.substr(0, typed.find('='));  // In -f=x, the value is the mistake.
}

bool takes_next_word(std::string_view option) { return option_row(option).form == kValue; }

bool begins_with_sql_comment(std::string_view word) { return word.starts_with("--") && word.find('\n') != word.npos; }

StatusOr<History> history_option(const CommandOptions& options) {
  if (options.from_now && options.replay)
    return make_error(ErrorId::kOptionClash, "--from-now cannot be used with --replay",
                      {{"next", "choose one of them"}});
  return options.from_now ? History::kFromNow : options.replay ? History::kReplay : History::kAsk;
}

OptionField option_field(std::string_view option) { return option_row(option).field; }

bool is_client_flag(std::string_view option) {
  return !option_row(option).client.empty() && option_row(option).form == kFlag;
}

bool takes_value(std::string_view option) {
  return !option_row(option).client.empty() && option_row(option).form == kValue;
}

bool is_setup_option(std::string_view option) { return option_row(option).client.ends_with(kSetupCommands); }
}  // namespace rs
