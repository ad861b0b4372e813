#include "cli/options.h"

#include <algorithm>
#include <array>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/client/shell/classic.h"
#include "cli/local_programs.h"
#include "cli/option_table.h"
#include "cli/query/bindings.h"
#include "cli/query/local_query.h"
#include "cli/query/served_run.h"
#include "cli/snapshot/restore.h"
#include "cli/values.h"
#include "embedded/check.h"
#include "engine/errors/place.h"
#include "io/address.h"
#include "io/local_path.h"
#include "node/config.h"
#include "plan/bind/output_names.h"
#include "plan/plan.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"
#include "spark/ends/live.h"

namespace rs {
namespace {
using Command = Invocation::Command;

constexpr std::array<std::string_view, 17> kCommands = {"run", "sql",    "export",     "check",   "state",  "node",
                                                        "dev", "status", "config",     "logs",    "grep",   "shell",
                                                        "fs",  "help",   "completion", "explain", "version"};
// Behind these a state or a folder of the same name is found first: run --state jobs.
constexpr std::array<std::string_view, 21> kJobCommands = {
    "dlq",    "submit", "jobs", "stop", "rescale", "events", "tasks",    "top",  "token",   "key",      "stream",
    "resume", "update", "wait", "why",  "tap",     "ui",     "snapshot", "test", "compare", "sequences"};
constexpr std::array<std::string_view, 3> kLaterCommands = {"init", "demo", "op"};

// These options of `run` belong to a job rather than to one start of it, so a job file may hold them.
constexpr std::array<std::string_view, 17> kJobOptions = {
    "state",     "rate",     "emit",          "stdin",         "on-error",       "grace",
    "memory",    "temp-dir", "max-line",      "batch-timeout", "program-memory", "program-processes",
    "retry-for", "no-chain", "at-least-once", "latency",       "backlog"};

Status usage(std::string_view message, std::string_view next) {
  return make_error(ErrorId::kUsage, message, {{"next", std::string(next)}});
}

Status not_yet(std::string_view message, std::string_view next) {
  return make_error(ErrorId::kNotYet, message, {{"next", std::string(next)}});
}

// The only local command of `node` is `node run`.
std::string see_help(const std::string& command) {
  return command.empty() ? "see rainstorm help" : "see rainstorm help " + (command == "node" ? "node-run" : command);
}

Status unknown_option(const std::string& name, const std::string& command) {
  const std::vector<std::string> known = option_names(CommandGroup::kLocal, command);
  const std::string near(nearest(name, std::vector<std::string_view>(known.begin(), known.end())));
  const std::string message = "unknown option " + name;
  const bool runs = command == "run" || command == kSqlCommand;
  if (runs && name == "--name") return usage(message, "use --state NAME");
  if (runs && (name == "--env" || name == "--requirements"))
    return usage(message, "omit it: under run, programs use this machine's files, variables and packages");
  if (!near.empty()) return usage(message, "did you mean " + near + "?");
  if (runs || command == "export" || command == "dev" || command == "node") return usage(message, see_help(command));
  const bool named = command == "state" || command == "explain" || command == "help";
  return usage(message, std::string("use only -h, -q or --json") +
                            (named ? "; put -- before a name that starts with a dash" : ""));
}

Status unknown_command(const std::string& given) {
  if (std::find(kLaterCommands.begin(), kLaterCommands.end(), given) != kLaterCommands.end())
    return not_yet("command `" + given + "` is not supported in this version",
                   "run `rainstorm help` to list the commands");
  if (const std::string whole = whole_command(given); !whole.empty())
    return usage("unknown command `" + given + "`", whole);
  std::vector<std::string_view> names(kCommands.begin(), kCommands.end());
  names.insert(names.end(), kJobCommands.begin(), kJobCommands.end());
  const std::string near(nearest(given, names));
  if (!near.empty()) return usage("unknown command `" + given + "`", "did you mean " + near + "?");
  const bool job = given.find_first_of("|>:") != std::string::npos;
  return usage("unknown command `" + given + "`",
               job ? "rainstorm run 'JOB'" : "run `rainstorm help` to list the commands");
}

// The value of an option that may say one word only.
Status only(std::string_view option, const std::string& given, std::string_view word) {
  if (given.empty() || given == word) return Ok();
  std::string next = "use " + std::string(option) + "=" + std::string(word);
  return make_error(ErrorId::kBadValue, std::string(option) + " " + given + ": invalid value", {{"next", next}});
}

Status read_values(const CommandOptions& raw, const Console& console, RunOptions* run) {
  RS_RETURN_IF_ERROR(only("--emit", raw.emit, "changes"));
  RS_RETURN_IF_ERROR(only("--stdin", raw.stdin_mode, "resend"));
  FailurePolicy policy;
  RS_RETURN_IF_ERROR(read_failure_options(raw, &policy));
  run->quarantine = policy.quarantine_file;
  if (policy.quarantines && run->quarantine.empty()) {
    const std::string& path = run->job.sink.path;
    const std::string output = run->job.sink.on_cluster() ? path.substr(path.rfind('/') + 1) : path;
    run->quarantine = (output.empty() || output.starts_with("/dev/") ? "rainstorm" : output) + ".quarantine";
  }
  if (policy.max_line_bytes > 0) run->max_line_bytes = policy.max_line_bytes;
  run->program_limits = policy.limits;
  run->retry_for_ms = policy.retry_for_ms;
  if (!raw.rate.empty()) {
    RS_ASSIGN_OR_RETURN(rate, parse_rate(raw.rate));
    run->rate = rate;
  }
  if (!raw.grace.empty()) {
    RS_ASSIGN_OR_RETURN(grace, parse_duration_ms(raw.grace));
    run->grace_ms = grace;
  }
  run->memory_bytes = policy.memory_bytes;
  run->latency_ms = policy.latency_ms;
  run->backlog_bytes = policy.backlog_bytes;
  run->temp_folder = raw.temp_folder.empty() ? console.environment("TMPDIR").value_or("") : raw.temp_folder;
  if (raw.state.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(folder, state_folder(console, raw.state));
  run->state = std::move(folder);
  run->state_name = raw.state;
  return Ok();
}

// Earlier releases took hydfs:NAME for the name of a state, which is not in the working directory.
Status check_state_name(const std::string& what, const std::string& name, const Console& console,
                        io::Directory* files) {
  const Status local = io::check_local_path(what, name, files);
  if (local.ok() || name.find('/') != std::string::npos) return local;
  const StatusOr<std::string> folder = state_folder(console, name);
  if (!folder.ok() || !files->stat(*folder).ok()) return local;
  return make_error(ErrorId::kBadValue, report_of(local).message,
                    {{"next", "a local state of that name exists; to use it, give its path " + *folder}});
}

// Checks the options that name local files, whether they were typed or are in a job file.
Status check_paths(const CommandOptions& raw, const Console& console, io::Directory* files,
                   const Invocation& invocation) {
  const bool on_spark = !invocation.spark_master.empty() || invocation.command == Command::kExport;
  if (!on_spark || !spark::has_remote_checkpoint(invocation.run))
    RS_RETURN_IF_ERROR(check_state_name("--state", raw.state, console, files));
  RS_RETURN_IF_ERROR(
      io::check_local_path(raw.temp_folder.empty() ? "TMPDIR" : "--temp-dir", invocation.run.temp_folder, files));
  RS_RETURN_IF_ERROR(io::check_local_path("--save", raw.save, files));
  RS_RETURN_IF_ERROR(io::check_local_path("--profile", raw.profile, files));
  RS_RETURN_IF_ERROR(io::check_local_path("--cluster", raw.cluster, files));
  for (const std::string& path : raw.shipped_files) RS_RETURN_IF_ERROR(io::check_local_path("--file", path, files));
  const char* const connections = "RAINSTORM_CONNECTIONS";
  return io::check_local_path(connections, console.environment(connections).value_or(""), files);
}

// Applies an option of a job file, unless the command line has given it.
Status take_option(const JobOption& given, const Console& console, CommandOptions* raw) {
  if (std::ranges::count(kJobOptions, given.name) == 0) {
    const std::string near(nearest(given.name, kJobOptions));
    return make_error(ErrorId::kJobFile, given.place + ": unknown job option `" + given.name + "`",
                      {{"next", near.empty() ? "see rainstorm help job-file" : "did you mean `" + near + "`?"}});
  }
  const OptionField field = option_field("--" + given.name);
  if (const auto* flag = std::get_if<bool CommandOptions::*>(&field)) {
    if (given.value != "true" && given.value != "false")
      return make_error(ErrorId::kJobFile, given.place + ": `" + given.name + "` must be true or false", {});
    raw->** flag |= given.value == "true";
    return Ok();
  }
  const auto text = std::get<std::string CommandOptions::*>(field);
  CommandOptions alone;
  alone.*text = given.value;
  RunOptions unused;
  if (const Status wrong = read_values(alone, console, &unused); !wrong.ok()) {
    const ErrorReport report = report_of(wrong);
    return make_error(report.row->id, given.place + ": " + std::string(report.message), report.details);
  }
  if ((raw->*text).empty()) raw->*text = given.value;
  return Ok();
}

// kNoInput, kInputUnread; what is wrong with the job is in `faults`.
StatusOr<JobFile> read_job_file(const std::string& path, const Console& console, io::Directory* files,
                                CommandOptions* raw) {
  constexpr size_t kMostBytes = 1u << 20;
  RS_RETURN_IF_ERROR(io::check_local_path("a job file", path, files));
  const StatusOr<std::string> text = io::read_whole(path, kMostBytes, files);
  if (absl::IsNotFound(text.status()))
    return make_error(ErrorId::kNoInput, "job file " + path + " does not exist",
                      {{"next", "check the path, or create the file: rainstorm run --save " + path + " 'JOB'"}});
  if (!text.ok())
    return make_error(ErrorId::kInputUnread, "could not read the job file: " + std::string(text.status().message()),
                      {});
  JobFile file = parse_job_file(path, *text);
  for (const JobOption& option : file.options)
    if (const Status status = take_option(option, console, raw); !status.ok()) file.faults.push_back(status);
  return file;
}

// `argument` is a one-liner, or the name of a job file.
StatusOr<JobFile> read_verbs(const std::string& argument, const Console& console, io::Directory* files,
                             CommandOptions* raw) {
  if (names_job_file(argument)) return read_job_file(argument, console, files, raw);
  StatusOr<JobSpec> job = parse_job(argument);
  return job.ok() ? JobFile{.job = *std::move(job)} : JobFile{.faults = {job.status()}};
}

Status take_verbs(const Console& console, io::Directory* files, CommandOptions* raw, RunOptions* run) {
  RS_ASSIGN_OR_RETURN(file, read_verbs(raw->words[0], console, files, raw));
  if (!file.faults.empty()) return file.faults.front();
  run->job = std::move(file.job);
  run->name = file.name;
  run->line = names_job_file(raw->words[0]) ? one_line(run->job) : raw->words[0];
  return Ok();
}

// `script` is set if the command has found one already. Otherwise the job is the first of the words.
Status read_job(std::optional<Query> script, const Console& console, const ClientBackend& backend, CommandOptions* raw,
                Invocation* to) {
  RunOptions& run = to->run;
  if (!script) {
    RS_ASSIGN_OR_RETURN(found, script_in_argument(raw->words[0], console, backend));
    script = std::move(found);
  }
  if (script && !raw->bindings_file.empty()) {
    RS_RETURN_IF_ERROR(read_bindings(raw->bindings_file, backend.directory, &*script));
    if (run.state && !script->definitions.empty())
      return make_error(ErrorId::kOptionClash, "--state cannot be used with tables from Python, which do not last",
                        {{"next", "write the table to a Parquet file, and name that after FROM"}});
  }
  if (script) script->serves_views = !raw->listen.empty();
  if (script) return take_query(*script, *raw, console, backend, to);
  RS_RETURN_IF_ERROR(take_verbs(console, backend.directory, raw, &run));
  resolve_local_programs(&run.job, console, backend.directory);
  if (!sql::has_query_stage(run.job)) return raw->format.empty() ? Ok() : format_without_query();
  RS_RETURN_IF_ERROR(read_values(*raw, console, &run));  // A job file may name the state.
  return take_query({.text = run.line, .job = run.job}, *raw, console, backend, to);
}

// What can't be run whatever the files are. The plan needs no file to say so.
Status check_whole(const RunOptions& run) {
  const Status wrong = check_run(run, true);
  const bool needs_state = error_id(wrong) == ErrorId::kNeedsState;  // `run --state NAME job.yaml` can name one
  if (!wrong.ok() && !needs_state) return wrong;
  RS_RETURN_IF_ERROR(check_output_names(run.job, nullptr));
  return plan_job(run.job, {}, {.state = run.state || needs_state, .emit_changes = run.emit_changes}).status();
}

Status read_save(const CommandOptions& raw, Invocation* to) {
  RS_RETURN_IF_ERROR(check_whole(to->run));
  std::vector<std::pair<std::string, std::string>> options;
  for (const std::string_view name : kJobOptions) {
    const OptionField field = option_field("--" + std::string(name));
    const auto* flag = std::get_if<bool CommandOptions::*>(&field);
    const std::string value = flag == nullptr ? raw.*std::get<std::string CommandOptions::*>(field)
                              : raw.**flag    ? "true"
                                              : "";
    if (!value.empty()) options.emplace_back(name, value);
  }
  if (raw.save != "-" && !names_job_file(raw.save))
    return make_error(ErrorId::kBadValue, "--save " + raw.save + ": the file name must end in .yaml or .yml",
                      {{"next", "use --save " + raw.save + ".yaml"}});
  RS_ASSIGN_OR_RETURN(text, job_file_text(to->run.job, options));
  to->command = Command::kSave;
  to->save = raw.save;
  to->saved = std::move(text);
  return Ok();
}

Status read_engine(const CommandOptions& raw, Invocation* to) {
  constexpr std::string_view kWithMaster = "spark=";
  if (raw.engine == "spark") to->spark_master = "local[*]";
  if (raw.engine.starts_with(kWithMaster)) to->spark_master = raw.engine.substr(kWithMaster.size());
  if (to->spark_master.empty()) {
    if (raw.engine != "embedded") RS_RETURN_IF_ERROR(only("--engine", raw.engine, "spark"));
    if (raw.shipped_files.empty() || to->command == Command::kExport) return Ok();
    return usage("--file requires --engine spark",
                 "omit it: under run, programs use this machine's files, variables and packages");
  }
  const std::string other = raw.plan                 ? "--plan"
                            : !raw.profile.empty()   ? "--profile"
                            : !raw.ui.empty()        ? "--ui"
                            : !raw.save.empty()      ? "--save"
                            : !raw.format.empty()    ? "--format"
                            : raw.update             ? "--update"
                            : raw.skip_missing       ? "--skip-missing"
                            : !raw.retry_for.empty() ? "--retry-for"
                                                     : "";
  if (other.empty()) return Ok();
  return make_error(ErrorId::kOptionClash, other + " cannot be used with --engine spark",
                    {{"next", "remove one of them; to see what Spark would run, use rainstorm export spark 'JOB'"}});
}

Status read_ui(const CommandOptions& raw, Invocation* to) {
  if (raw.ui.empty()) return Ok();
  if (raw.plan || !raw.save.empty())
    return make_error(ErrorId::kOptionClash, std::string(raw.plan ? "--plan" : "--save") + " cannot be used with --ui",
                      {{"next", "remove one of them; --ui shows a job while it runs"}});
  uint32_t port = 0;
  if (raw.ui != "-" && (!absl::SimpleAtoi(raw.ui, &port) || port > UINT16_MAX))
    return make_error(ErrorId::kBadValue, "--ui=" + raw.ui + ": not a port",
                      {{"next", "give a number up to 65535, or --ui alone for any free port"}});
  to->ui_port = static_cast<uint16_t>(port);
  return Ok();
}

Status read_listen(const CommandOptions& raw, Invocation* to) {
  const bool has_views = to->run.job.any_sink(&SinkSpec::is_view);
  if (!has_views) return raw.listen.empty() ? Ok() : nothing_to_serve();
  if (!to->spark_master.empty() || to->command == Command::kExport)
    return make_error(ErrorId::kOptionClash, "Spark cannot serve views",
                      {{"next", "use the embedded engine, or a cluster"}});
  if (raw.listen.empty())
    return raw.plan || !raw.save.empty() ? Ok()
                                         : usage("a job that writes to view: needs --listen", "add --listen 5433");
  if (!raw.save.empty())
    return usage("--listen cannot be used with --save", "keep the script, and run it with --listen");
  const bool is_port = raw.listen.find(':') == std::string::npos;
  const StatusOr<io::Endpoint> at = io::parse_endpoint(is_port ? "127.0.0.1:" + raw.listen : raw.listen);
  if (!at.ok() || at->kind == io::Endpoint::Kind::kUnix || io::is_remote(*at))
    return make_error(ErrorId::kBadValue,
                      "--listen " + raw.listen + ": expected a port, or a loopback address with one",
                      {{"next", "write --listen 5433; to serve other machines, use a cluster and submit --serve"}});
  to->listen = *at;
  to->prompt_options = raw;
  return Ok();
}

Status check_resumption(const CommandOptions& raw, const RunOptions& run) {
  const std::string choice = raw.replay ? "--replay" : raw.from_now ? "--from-now" : "--accept-loss";
  if (!raw.update && (raw.from_now || raw.replay || (raw.accept_loss && !raw.fresh)))
    return make_error(ErrorId::kOptionClash, choice + " requires --update", {{"next", "add --update, or omit it"}});
  if (!raw.update && !raw.skip_missing) return Ok();
  const std::string option = raw.update ? "--update" : "--skip-missing";
  if (!run.state)
    return make_error(ErrorId::kOptionClash, option + " requires --state",
                      {{"next", "name the state of the job that you want to continue: --state NAME"}});
  if (!raw.fresh) return Ok();
  return make_error(ErrorId::kOptionClash, option + " cannot be used with --fresh",
                    {{"next", "omit --fresh to continue the job, or " + option + " to start over"}});
}

Status check_restored_run(const Snapshot& snapshot, const CommandOptions& raw, const Console& console,
                          const ClientBackend& backend, const RunOptions& run) {
  ClientCommand command;
  command.cluster = raw.cluster;
  command.node = raw.node;
  ApiClient client(command, console, backend);
  return check_restore(snapshot, {run.job, backend.directory, storage_calls(&client), !raw.overwrite}, raw, console);
}

Status read_run(CommandOptions raw, const Console& console, const ClientBackend& backend, Invocation* to,
                std::optional<Query> script = std::nullopt) {
  RunOptions& run = to->run;
  RS_ASSIGN_OR_RETURN(snapshot, prepare_restore(false, console, backend.directory, &raw));
  run.snapshot = snapshot;
  if (script && snapshot) raw.words.clear();
  if (script && snapshot && script->text.empty())
    script->text = served_script(listed_query(snapshot->job.definition.get())).value_or("");
  const bool lacks_job = raw.words.empty() && !script;
  if (lacks_job && raw.state.find_first_of("|>:") != std::string::npos)
    return usage("--state requires a name before the job", "rainstorm run --state NAME 'JOB'");
  RS_RETURN_IF_ERROR(read_values(raw, console, &run));  // as typed, before what a file says
  if (lacks_job) return usage("run requires a job", "rainstorm run 'file:a.txt | words | count > file:counts.tsv'");
  if (raw.words.size() > 1)
    return usage("unexpected argument `" + raw.words[1] + "` after the job",
                 "put the whole job in single quotes: rainstorm run 'SOURCE | STAGE > SINK'");
  RS_RETURN_IF_ERROR(read_job(std::move(script), console, backend, &raw, to));
  if (to->command == Command::kDescribeQuery || to->command == Command::kQueryJob) return Ok();
  RS_RETURN_IF_ERROR(read_values(raw, console, &run));
  run.working_directory = console.working_directory;
  RS_RETURN_IF_ERROR(check_resumption(raw, run));
  run.fresh = raw.fresh;
  run.update = raw.update;
  RS_ASSIGN_OR_RETURN(history, history_option(raw));
  run.history = history;
  run.accepts_loss = raw.accept_loss;
  run.skip_missing = raw.skip_missing;
  run.overwrite = raw.overwrite;
  run.no_chain = raw.no_chain || to->compiled.analyzes;
  run.at_least_once = raw.at_least_once;
  run.shipped_files = raw.shipped_files;
  run.emit_changes = !raw.emit.empty();
  run.stdin_resend = !raw.stdin_mode.empty();
  to->plan = raw.plan;
  RS_RETURN_IF_ERROR(read_engine(raw, to));
  RS_RETURN_IF_ERROR(check_paths(raw, console, backend.directory, *to));
  RS_RETURN_IF_ERROR(read_ui(raw, to));
  RS_RETURN_IF_ERROR(read_listen(raw, to));
  if (!raw.profile.empty()) to->profile = run.picture = raw.profile == "-" ? "" : raw.profile;
  to->run_cluster = raw.cluster;
  to->run_node = raw.node;
  run.force = raw.given.contains("--force");
  if (snapshot && !holds_job(run.state.value(), backend.directory)) {
    RS_RETURN_IF_ERROR(check_restored_run(*snapshot, raw, console, backend, run));
    const std::string listed = listed_query(snapshot->job.definition.get());  // Later statements edit this script.
    if (run.query.empty() && run.line == snapshot->text && served_script(listed)) run.query = listed;
  }
  return raw.save.empty() ? Ok() : read_save(raw, to);
}

Status read_prompt(const CommandOptions& raw, const Console& console, Invocation* to) {
  if (!raw.listen.empty()) return usage("--listen requires a script or a state", "add --state NAME, or -f FILE");
  if (!raw.state.empty() || !raw.save.empty())
    return usage(
        std::string(raw.state.empty() ? "--save" : "--state") + " belongs to one script, and not to the prompt",
        "add the script as an argument, or with -f FILE");
  RS_RETURN_IF_ERROR(read_values(raw, console, &to->run));
  RS_RETURN_IF_ERROR(check_resumption(raw, to->run));
  RS_RETURN_IF_ERROR(read_engine(raw, to));
  RS_RETURN_IF_ERROR(parse_result_format(raw.format).status());
  if (!raw.bindings_file.empty()) return usage("--bind requires a script", "add it as an argument, or with -f FILE");
  to->command = Command::kPrompt;
  to->prompt_options = raw;
  return Ok();
}

Query with_edits_of_state(Query given, const CommandOptions& raw, const Console& console, io::Directory* files) {
  if (raw.listen.empty() || raw.state.empty() || raw.update || raw.fresh) return given;
  const StatusOr<std::string> folder = state_folder(console, raw.state);
  const std::optional<std::string> edited =
      folder.ok() ? edited_script_of_state(*folder, given.text, files) : std::nullopt;
  return edited ? Query{.text = *edited} : std::move(given);
}

Status read_sql(CommandOptions raw, const Console& console, const ClientBackend& backend, Invocation* to) {
  to->command = Command::kRun;
  if (raw.words.size() > (raw.script_file.empty() ? 1 : 0))
    return usage("unexpected argument `" + raw.words[raw.script_file.empty() ? 1 : 0] + "`",
                 "put the whole script in double quotes, or read it from a file with -f FILE");
  const bool has_text = !raw.words.empty() && raw.words[0] != "-" && !names_script(raw.words[0], backend.directory);
  if (has_text)
    return read_run(raw, console, backend, to,
                    with_edits_of_state({.text = raw.words[0]}, raw, console, backend.directory));
  const std::string path = raw.words.empty() ? raw.script_file : raw.words[0];
  if (path.empty() && raw.state.find(' ') != std::string::npos && sql::looks_like_sql(raw.state))
    return usage("--state requires a name before the script", "rainstorm sql --state NAME \"SCRIPT\"");
  const bool may_resume = path.empty() && !raw.listen.empty() && !raw.state.empty();
  const bool is_at_terminal = path.empty() && backend.input_is_terminal;
  if (is_at_terminal && !may_resume) return read_prompt(raw, console, to);
  RS_ASSIGN_OR_RETURN(script, is_at_terminal ? Query() : read_script(path.empty() ? "-" : path, console, backend));
  script = with_edits_of_state(std::move(script), raw, console, backend.directory);
  if (may_resume && absl::StripAsciiWhitespace(script.text).empty()) {
    RS_ASSIGN_OR_RETURN(folder, state_folder(console, raw.state));
    RS_ASSIGN_OR_RETURN(stored, script_of_state(folder, backend.directory));
    script = {.text = std::move(stored)};
  }
  return read_run(std::move(raw), console, backend, to, std::move(script));
}

Status read_export(CommandOptions raw, const Console& console, const ClientBackend& backend, Invocation* to) {
  if (raw.words.size() != 2 || raw.words[0] != "spark")
    return usage("export requires the target `spark` and one job", "rainstorm export spark 'JOB' > job.py");
  raw.words.erase(raw.words.begin());
  to->command = Command::kExport;
  return read_run(std::move(raw), console, backend, to);
}

// Sets the job of `check`, or its faults. Only a file that cannot be read is an error.
Status read_checked_job(const Console& console, const ClientBackend& backend, CommandOptions* raw, Invocation* to) {
  RS_ASSIGN_OR_RETURN(query, script_in_argument(to->argument, console, backend));
  RS_ASSIGN_OR_RETURN(file, query ? JobFile() : read_verbs(to->argument, console, backend.directory, raw));
  if (query && query->path.empty()) to->argument = "the script";
  to->faults = std::move(file.faults);
  if (!to->faults.empty()) return Ok();
  JobSpec& job = to->run.job;
  job = std::move(file.job);
  resolve_local_programs(&job, console, backend.directory);
  if (sql::has_query_stage(job)) query = Query{.text = one_line(job), .job = job};
  const Status compiled = query ? take_query(*query, *raw, console, backend, to) : Ok();
  if (!compiled.ok()) to->faults.push_back(compiled);
  return Ok();
}

Status read_check(CommandOptions raw, const Console& console, const ClientBackend& backend, Invocation* to) {
  if (raw.words.size() != 1) return usage("check requires exactly one job", "rainstorm check job.yaml");
  to->command = Command::kCheck;
  to->argument = raw.words[0];
  RS_RETURN_IF_ERROR(read_checked_job(console, backend, &raw, to));
  if (!to->faults.empty()) return Ok();
  RunOptions& run = to->run;
  RS_RETURN_IF_ERROR(read_values(raw, console, &run));
  RS_RETURN_IF_ERROR(check_paths(raw, console, backend.directory, *to));
  run.emit_changes = !raw.emit.empty();
  run.stdin_resend = !raw.stdin_mode.empty();
  run.only_connects = raw.connect;
  run.working_directory = console.working_directory;
  to->run_cluster = raw.cluster;
  to->run_node = raw.node;
  const Status wrong = check_whole(run);
  if (!wrong.ok()) to->faults.push_back(names_job_file(to->argument) ? placed(wrong, to->argument) : wrong);
  return Ok();
}

Status read_test(const CommandOptions& raw, Invocation* to) {
  if (raw.words.empty()) return usage("test requires a job file or a script", "rainstorm test job.yaml");
  to->command = Command::kTest;
  to->words = raw.words;
  if (raw.given.contains("--junit")) to->junit = raw.given.at("--junit");
  return io::check_local_path("--junit", to->junit);
}

Status read_cutover(const std::string& name, const CommandOptions& raw, Invocation* to) {
  if (raw.words.size() != 1)
    return usage(name + " requires exactly one job",
                 "rainstorm " + name + " 'postgres://shop/public.* > postgres://replica/public.*'");
  to->command = name == "compare" ? Command::kCompare : Command::kSequences;
  to->argument = raw.words[0];
  if (!raw.lines.empty() && !absl::SimpleAtoi(raw.lines, &to->most_named_rows))
    return make_error(ErrorId::kBadValue, "--lines " + raw.lines + ": invalid value", {{"next", "give a number"}});
  if (raw.timeout.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(patience_ms, parse_duration_ms(raw.timeout));
  to->patience_ms = patience_ms;
  return Ok();
}

Status read_state(const CommandOptions& raw, const Console& console, io::Directory* files, Invocation* to) {
  constexpr std::array<std::string_view, 3> kActions = {"ls", "show", "rm"};
  constexpr const char* kForms = "rainstorm state ls | show NAME | rm NAME";
  if (raw.words.empty()) return usage("state requires an action", kForms);
  const auto* action = std::find(kActions.begin(), kActions.end(), raw.words[0]);
  if (action == kActions.end()) {
    const std::string near(nearest(raw.words[0], kActions));
    return usage("unknown action `" + raw.words[0] + "`", near.empty() ? kForms : "did you mean " + near + "?");
  }
  const bool list = *action == "ls";
  if (raw.words.size() != (list ? 1u : 2u))
    return usage(list ? "state ls does not accept a name" : "expected the name of one state", kForms);
  to->command = list ? Command::kStateList : *action == "show" ? Command::kStateShow : Command::kStateRemove;
  if (!list) to->argument = raw.words[1];
  return check_state_name("state " + raw.words[0], to->argument, console, files);
}

// The action behind `node` or `dev`.
StatusOr<std::string> read_action(const std::string& command, const CommandOptions& raw,
                                  std::span<const std::string_view> actions, const std::string& forms) {
  if (raw.words.empty()) return usage(command + " requires an action", forms);
  const std::string& action = raw.words[0];
  if (std::find(actions.begin(), actions.end(), action) != actions.end()) return action;
  const std::string near(nearest(action, actions));
  return usage("unknown action `" + action + "`", near.empty() ? forms : "did you mean " + near + "?");
}

Status read_node(const CommandOptions& raw, Invocation* to) {
  constexpr std::array<std::string_view, 1> kActions = {"run"};
  const auto action = read_action("node", raw, kActions, "rainstorm node run");
  if (!action.ok()) return action.status();
  if (raw.words.size() > 1) return usage("node run accepts only options", "see rainstorm help node-run");
  to->command = Command::kNodeRun;
  RS_RETURN_IF_ERROR(io::check_local_path("--config", raw.config_file));
  to->config_file = raw.config_file;
  for (const SettingRow& row : setting_rows()) {
    const auto given = raw.given.find(option_of(row));
    if (given != raw.given.end() && !given->second.empty()) to->settings[std::string(row.name)] = given->second;
  }
  return Ok();
}

Status read_dev(const CommandOptions& raw, Invocation* to) {
  constexpr std::array<std::string_view, 6> kActions = {"cluster", "kill", "pause", "resume", "start", "stop"};
  constexpr const char* kForms = "rainstorm dev cluster N | kill NODE | pause NODE | resume NODE | start NODE | stop";
  RS_ASSIGN_OR_RETURN(action, read_action("dev", raw, kActions, kForms));
  if (raw.words.size() != (action == "stop" ? 1u : 2u))
    return usage(action == "stop"
                     ? "dev stop does not accept arguments"
                     : "dev " + action +
                           (action == "cluster" ? " requires the number of nodes" : " requires the name of one node"),
                 kForms);
  if (action != "cluster" && (raw.detach || !raw.meta.empty()))
    return usage("--detach and --meta apply only to dev cluster", kForms);
  if (!raw.meta.empty() && raw.meta != "etcd" && raw.meta != "embedded")
    return make_error(ErrorId::kBadValue, "--meta " + raw.meta + ": invalid value",
                      {{"next", "use --meta embedded or --meta etcd"}});
  RS_RETURN_IF_ERROR(io::check_local_path("--dir", raw.folder));
  to->command = Command::kDev;
  to->words = raw.words;
  to->folder = raw.folder;
  to->detach = raw.detach;
  to->meta = raw.meta;
  return Ok();
}

// A command has one page for all its actions, except `node`.
std::string page_of(const std::string& command, const std::vector<std::string>& words) {
  for (const char* action : {"init", "join", "start", "stop"})
    if (command == "node" && std::ranges::count(words, action) > 0) return "machines";
  return command == "node" && std::ranges::count(words, "run") > 0 ? "node-run" : command;
}

Status read_command(const std::string& name, const CommandOptions& raw, const Console& console,
                    const ClientBackend& backend, Invocation* to) {
  if (raw.help || (name == "help" && raw.words.size() == 2)) {
    to->argument = page_of(raw.help ? name : raw.words[0], raw.words);
    return Ok();
  }
  if (raw.version) return to->command = Command::kVersion, Ok();
  if (name == "run") return to->command = Command::kRun, read_run(raw, console, backend, to);
  if (name == kSqlCommand) return read_sql(raw, console, backend, to);
  if (name == "export") return read_export(raw, console, backend, to);
  if (name == "check") return read_check(raw, console, backend, to);
  if (name == "test") return read_test(raw, to);
  if (name == "compare" || name == "sequences") return read_cutover(name, raw, to);
  if (name == "state") return read_state(raw, console, backend.directory, to);
  if (name == "node") return read_node(raw, to);
  if (name == "dev") return read_dev(raw, to);
  if (name == "version" && !raw.words.empty()) return usage("version does not accept arguments", "rainstorm version");
  if (raw.words.size() > 1) return usage(name + " accepts only one argument", "see rainstorm help " + name);
  if (!raw.words.empty()) to->argument = raw.words[0];
  if (name == "version") return to->command = Command::kVersion, Ok();
  if (name == "completion") return to->command = Command::kCompletion, Ok();
  if (name != "explain") return Ok();
  to->command = Command::kExplain;
  return to->argument.empty() ? usage("explain requires an error code", "rainstorm explain RS1012") : Ok();
}

bool is_option(const std::string& word) { return word.size() > 1 && word[0] == '-' && word[1] != ' '; }

// The command may stand behind options of its own, so a word that names one is it before any other word.
std::string take_command(std::vector<std::string>* arguments) {
  auto first = std::find_first_of(arguments->begin(), arguments->end(), kCommands.begin(), kCommands.end());
  // Earlier releases lacked these two commands, so their names may be values, as in --state sql.
  while (first != arguments->end() && first != arguments->begin() && (*first == "export" || *first == kSqlCommand) &&
         takes_next_word(first[-1]))
    first = std::find_first_of(first + 1, arguments->end(), kCommands.begin(), kCommands.end());
  const bool names_job =
      first != arguments->end() && *first == kSqlCommand && std::ranges::count(kJobCommands, arguments->front()) > 0;
  if (names_job || (!arguments->empty() && arguments->front() == "test"))
    first = arguments->begin();  // As in: stop sql --help.
  if (first == arguments->end()) first = std::ranges::find_first_of(*arguments, kJobCommands);
  if (first == arguments->end()) first = std::find_if_not(arguments->begin(), arguments->end(), is_option);
  if (first == arguments->end()) return {};
  std::string name = *first;
  arguments->erase(first);
  return name;
}

// Words such as -5, ---x and "- x" begin with a dash, but are arguments.
bool is_unknown_option(const std::string& word) {
  if (begins_with_sql_comment(word)) return false;
  const bool is_long = word.starts_with("--");
  return word.starts_with('-') && word.find_first_not_of(is_long ? "-! \n" : "-! \n0123456789") == (is_long ? 2 : 1);
}

Status parse(std::vector<std::string> arguments, const Console& console, const ClientBackend& backend, Invocation* to) {
  CommandOptions raw;
  const std::string name = take_command(&arguments);
  const bool known = name.empty() || std::find(kCommands.begin(), kCommands.end(), name) != kCommands.end() ||
                     std::find(kJobCommands.begin(), kJobCommands.end(), name) != kJobCommands.end();
  if (!known) return unknown_command(name);
  RS_ASSIGN_OR_RETURN(rest, parse_command_options(CommandGroup::kLocal, name, arguments, see_help(name), &raw));
  raw.words = std::move(rest);
  const auto stop = std::ranges::find(raw.words, "--");
  const auto unknown = std::find_if(raw.words.begin(), stop, is_unknown_option);
  if (unknown != stop && !raw.help) return unknown_option(typed_name(*unknown, arguments), name);
  if (stop != raw.words.end()) raw.words.erase(stop);
  RS_CHECK(to->command == Command::kHelp, "help is what remains");
  to->json |= raw.json;
  to->quiet |= raw.quiet;
  return read_command(name, raw, console, backend, to);
}
}  // namespace

bool names_job_file(std::string_view word) { return word.ends_with(".yaml") || word.ends_with(".yml"); }

StatusOr<JobFile> load_job(const std::string& argument, const Console& console, io::Directory* files) {
  CommandOptions unused;
  return read_verbs(argument, console, files, &unused);
}

Status load_job_with_options(const std::string& path, const Console& console, io::Directory* files, RunOptions* run) {
  CommandOptions raw;
  raw.words = {path};
  RS_RETURN_IF_ERROR(take_verbs(console, files, &raw, run));
  run->emit_changes = !raw.emit.empty();
  raw.state.clear();
  return read_values(raw, console, run);
}

Status parse_command_line(const std::vector<std::string>& arguments, const Console& console,
                          const ClientBackend& backend, Invocation* invocation) {
  const auto stop = std::find(arguments.begin(), arguments.end(), "--");
  const auto given = [&](std::string_view flag) { return std::find(arguments.begin(), stop, flag) != stop; };
  invocation->json = given("--json");
  invocation->quiet = given("-q") || given("--quiet");
  return parse(arguments, console, backend, invocation);
}

Status parse_changed_script(const Query& script, CommandOptions options, const Console& console,
                            const ClientBackend& backend, Invocation* invocation) {
  options.words.clear();
  options.from_snapshot.clear();
  options.fresh = options.from_now = options.replay = options.repeat_rows = options.restart_input = false;
  options.update = true;
  *invocation = {.command = Command::kRun, .json = options.json, .quiet = options.quiet};
  return read_run(std::move(options), console, backend, invocation, script);
}

Status parse_statement(const Query& statement, const CommandOptions& options, const Console& console,
                       const ClientBackend& backend, Invocation* invocation) {
  RS_CHECK(statement.is_at_prompt && options.words.empty(), "the prompt was started without a script");
  *invocation = {.command = Command::kRun, .json = options.json, .quiet = options.quiet};
  return read_run(options, console, backend, invocation, statement);
}
}  // namespace rs
