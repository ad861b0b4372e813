// The options of all commands. To add one, add a row to the table in option_table.cc, and usually a field here.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/status.h"
#include "base/update_history.h"
#include "cli/client/jobs/failure_options.h"
#include "io/options/option_parser.h"

namespace rs {
// The options and arguments of a command, as typed. An empty string means that the option was not given.
struct CommandOptions : FailureOptions {
  std::vector<std::string> words;            // The arguments. For grep, they include the options of grep itself.
  std::map<std::string, std::string> given;  // The last value of each option, by its long name. A flag's is empty.

  bool help = false, version = false, json = false, quiet = false;
  std::string cluster, node;

  // Jobs.
  std::string state, engine, rate, emit, stdin_mode, grace, temp_folder, save, profile, ui, script_file;
  std::string format, bindings_file, listen, job;
  bool serve = false, from_now = false, replay = false, accept_loss = false, edit = false, cancel = false;
  std::string autoscale, name, keep_state, requirements, timeout, plot, through;
  std::vector<std::string> shipped_files, env;
  bool plan = false, fresh = false, update = false, skip_missing = false, overwrite = false, no_chain = false;
  bool at_least_once = false, connect = false, classic = false, detach = false, dry_run = false, drain = false;

  // Snapshots.
  std::string from_snapshot, snapshot_every, snapshot_to, snapshot_keep;
  bool stop = false, repeat_rows = false, restart_input = false;

  // Nodes, logs, files and streams.
  std::string config_file, folder, meta, lines, files, replica;
  std::vector<std::string> keep;
  bool all = false, follow = false, undo = false, origin = false, ring = false, store = false, no_clobber = false;
  bool print = false, raw = false;
};

StatusOr<History> history_option(const CommandOptions& options);  // Errors: kOptionClash.

// An option without a field is found only in `given`. A vector collects the values of a repeated option.
using OptionField = std::variant<std::monostate, bool CommandOptions::*, std::string CommandOptions::*,
                                 std::vector<std::string> CommandOptions::*>;

constexpr std::string_view kSqlCommand = "sql";  // A verb has the same name.

// A local command works without a cluster, and a client command sends requests to a node.
enum class CommandGroup { kLocal, kClient };

// Returns the options of a command. A client command is named with its action, as in "fs put".
std::vector<io::OptionSpec> options_of_command(CommandGroup group, std::string_view command);
std::vector<std::string> option_names(CommandGroup group, std::string_view command);  // Their long names.

// Stores the options among `arguments`, and returns the other words, including unknown options and "--". Fails with
// kUsage, and `next` as the advice, if an option is misused.
StatusOr<std::vector<std::string>> parse_command_options(CommandGroup group, std::string_view command,
                                                         const std::vector<std::string>& arguments,
                                                         std::string_view next, CommandOptions* to);

// Returns the name of an unknown option as it was typed. The parser leaves only "-uiet" of "-quiet", for example.
std::string typed_name(const std::string& unknown, const std::vector<std::string>& arguments);

bool takes_next_word(std::string_view option);        // As its value, under any command.
bool begins_with_sql_comment(std::string_view word);  // Such a word is a script, and not an unknown option.

OptionField option_field(std::string_view option);

// These know only the options of client commands, by their long names.
bool is_client_flag(std::string_view option);
bool takes_value(std::string_view option);
bool is_setup_option(std::string_view option);  // True if it belongs to `node init` and `node join`.
}  // namespace rs
