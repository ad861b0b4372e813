#include "cli/cli.h"

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/client.h"
#include "cli/client/cluster_call.h"
#include "cli/client/files/local_file.h"
#include "cli/client/jobs/cluster_check.h"
#include "cli/commit.h"
#include "cli/completion.h"
#include "cli/cutover.h"
#include "cli/dev.h"
#include "cli/dlq/dlq.h"
#include "cli/exit_codes.h"
#include "cli/format.h"
#include "cli/help.h"
#include "cli/notes.h"
#include "cli/options.h"
#include "cli/progress.h"
#include "cli/query/analysis.h"
#include "cli/query/prompt.h"
#include "cli/query/served_run.h"
#include "cli/reference/reference.h"
#include "cli/render.h"
#include "cli/render_profile.h"
#include "cli/result/display.h"
#include "cli/result/formatted.h"
#include "cli/run_ui/run_page.h"
#include "cli/testing/command.h"
#include "cli/values.h"
#include "embedded/check.h"
#include "engine/time/time_warnings.h"
#include "io/out_of_memory.h"
#include "node/variables.h"
#include "operators/over/over.h"
#include "plan/bind/external_plan.h"
#include "plan/bind/lookup_tables.h"
#include "plan/syntax/words.h"
#include "serve/local_server.h"
#include "spark/submit.h"

namespace rs {
namespace {
using Command = Invocation::Command;

class Commands {
 public:
  Commands(const Console& console, const Backend& backend) : console_(console), backend_(backend) {}
  int dispatch(const std::vector<std::string>& arguments);
  int end(int code);

 private:
  int perform();
  int describe_query();
  int query_job();
  int prompt();
  int help();
  int explain();
  int version();
  int run();
  int plan();
  int save();
  int export_spark();
  int check();
  int test();
  Status try_connections();
  int completion();
  int list_states();
  int show_state();
  int remove_state();
  int run_node();
  int dev();
  std::unique_ptr<ResultDisplay> take_display();  // Null if the output is printed as lines.
  RunWatch watch(ProgressLine* line, ResultDisplay* display);
  void report_omissions(const RunReport& report);
  int end_of_run(const RunReport& report);
  int show_profile(const RunReport& report);  // 0, or the exit code of what was told
  int fail(const Status& status);
  int exit_code(const StatusOr<Exit>& end) { return end.ok() ? static_cast<int>(*end) : fail(end.status()); }
  // Whole, or not at all. `name`: in a folder.
  Status write_file(const std::string& path, const std::string& name, std::string_view text);
  int say(const std::string& text) { return console_.out(text), static_cast<int>(Exit::kOk); }

  const Console& console_;
  const Backend& backend_;
  Invocation invocation_;
};

int Commands::dispatch(const std::vector<std::string>& arguments) {
  if (arguments.empty()) return say(short_help());
  io::set_out_of_memory_report(error_text(io::out_of_memory_error(), console_.may_colour()));
  if (const Status status = parse_command_line(arguments, console_, backend_.client, &invocation_); !status.ok())
    return fail(status);
  if (invocation_.json) io::set_out_of_memory_report(error_json(io::out_of_memory_error()));
  return perform();
}

int Commands::perform() {
  switch (invocation_.command) {
    case Command::kHelp:
      return help();
    case Command::kRun:
      return invocation_.plan ? plan() : run();
    case Command::kDescribeQuery:
      return describe_query();
    case Command::kQueryJob:
      return query_job();
    case Command::kPrompt:
      return prompt();
    case Command::kSave:
      return save();
    case Command::kExport:
      return export_spark();
    case Command::kCheck:
      return check();
    case Command::kTest:
      return test();
    case Command::kCompare:
      return exit_code(run_compare(invocation_, console_, backend_.client));
    case Command::kSequences:
      return exit_code(run_sequences(invocation_, console_, backend_.client));
    case Command::kCompletion:
      return completion();
    case Command::kExplain:
      return explain();
    case Command::kVersion:
      return version();
    case Command::kStateList:
      return list_states();
    case Command::kStateShow:
      return show_state();
    case Command::kStateRemove:
      return remove_state();
    case Command::kNodeRun:
      return run_node();
    case Command::kDev:
      return dev();
  }
  RS_CHECK(false, "all commands are served");
}

// What was said must have arrived, or the exit code would lie. A reader that left wanted no more.
int Commands::end(int code) {
  const std::error_code fault = code == 0 ? console_.out_fault() : std::error_code();
  if (!fault) return code;
  if (fault == std::errc::broken_pipe) return static_cast<int>(Exit::kReaderGone);
  return fail(make_error(ErrorId::kUnsaid, "could not write to standard output: " + fault.message(),
                         {{"next", "free space on that device, or redirect the output elsewhere"}}));
}

int Commands::fail(const Status& status) {
  if (absl::IsCancelled(status)) return static_cast<int>(Exit::kInterrupted);
  console_.err(invocation_.json ? error_json(status) : error_text(status, console_.may_colour()));
  const int code = report_of(status).row->exit_code;
  RS_CHECK(code != 0, "an error is no success");
  return code;
}

int Commands::describe_query() {
  if (!invocation_.compiled.explains) return 0;
  const Status printed = print_explanation(invocation_.compiled, invocation_.style, console_);
  return printed.ok() ? 0 : fail(printed);
}

int Commands::query_job() {
  const Status printed = print_job_query(invocation_.job_query, console_, backend_.client);
  return printed.ok() ? 0 : fail(printed);
}

int Commands::prompt() {
  const auto run_statement = [this](const Query& statement) {
    Commands commands(console_, backend_);
    const Status read =
        parse_statement(statement, invocation_.prompt_options, console_, backend_.client, &commands.invocation_);
    commands.end(read.ok() ? commands.perform() : commands.fail(read));
    const sql::CompiledQuery& compiled = commands.invocation_.compiled;
    return StatementOutcome{read.ok() && !compiled.job && !compiled.explains && invocation_.prompt_options.job.empty(),
                            compiled.names};
  };
  if (!invocation_.quiet && !invocation_.json)
    console_.err("End each statement with a semicolon. Tab completes, help explains, and Ctrl-D leaves.\n");
  run_sql_prompt(run_statement, console_, backend_.client);
  return static_cast<int>(Exit::kOk);
}

int Commands::help() {
  const auto page = help_page(invocation_.argument);
  if (!page.ok()) return fail(page.status());
  if (!invocation_.json) return say(*page);
  if (invocation_.argument != "exit-codes") {
    JsonObject object;
    object.text("page", invocation_.argument).text("text", *page);
    const std::vector<ReferenceGroup> groups = reference_of(invocation_.argument);
    if (!groups.empty()) object.array("groups", reference_json(groups));
    return say(object.str() + "\n");
  }
  for (const ExitRow& row : exit_table()) {
    JsonObject object;
    object.number("exit_code", static_cast<uint64_t>(row.code)).text("meaning", row.meaning);
    console_.out(object.str() + "\n");
  }
  return 0;
}

int Commands::explain() {
  const auto number = error_number(invocation_.argument);
  if (!number.ok()) return fail(number.status());
  if (!invocation_.json) return say(explain_page(*number));
  const ErrorRow& row = *find_error(*number);
  JsonObject object;
  object.text("code", error_code(*number)).text("title", row.title).text("text", row.text);
  object.number("exit_code", static_cast<uint64_t>(row.exit_code));
  return say(object.str() + "\n");
}

int Commands::version() {
  if (invocation_.json)
    return say(JsonObject().text("version", RAINSTORM_VERSION).text("commit", build_commit()).str() + "\n");
  return say(std::string("rainstorm " RAINSTORM_VERSION " (commit ") + build_commit() + ")\n");
}

int Commands::plan() {
  const std::unique_ptr<ResultDisplay> display = take_display();
  invocation_.run.connect = cluster_connector(invocation_.run_cluster, invocation_.run_node, console_, backend_.client);
  auto plan = backend_.plan(invocation_.run);
  if (!plan.ok()) return fail(plan.status());
  if (!invocation_.run.state && invocation_.run.job.sink.is_view())
    plan->delivery = "exactly once, while this process runs";
  for (const StageSpec& stage : display ? display->final_stages() : std::vector<StageSpec>())
    plan->stages.push_back(
        {.text = stage.text, .kind = "verb, applied by the table on this terminal", .chained = true});
  return say(invocation_.json ? plan_json(*plan) : plan_text(*plan));
}

int Commands::save() {
  if (invocation_.save == "-") return say(invocation_.saved);
  if (!invocation_.run.overwrite && backend_.client.directory->stat(invocation_.save).ok())
    return fail(make_error(ErrorId::kOutputExists, invocation_.save + " already exists",
                           {{"next", "choose another file, add --overwrite, or print the job with --save -"}}));
  const Status written = write_file(invocation_.save, "job.yaml", invocation_.saved);
  if (!written.ok()) return fail(written);
  if (!invocation_.quiet) console_.err("saved; run it with: rainstorm run " + quote_word(invocation_.save) + "\n");
  return 0;
}

int Commands::export_spark() {
  const auto program = export_for_spark(invocation_.run, *backend_.client.directory);
  if (!program.ok()) return fail(program.status());
  for (const std::string& note : program->notes) console_.err(warning_line(note, invocation_.json));
  return say(invocation_.json ? JsonObject().text("program", program->text).str() + "\n" : program->text);
}

Status Commands::try_connections() {
  const std::string &cluster = invocation_.run_cluster, &node = invocation_.run_node;
  if (!cluster.empty() || !node.empty())
    return check_on_cluster(cluster, node, invocation_.run, console_, backend_.client);
  invocation_.run.connect = cluster_connector(cluster, node, console_, backend_.client);
  // The command that runs the job can name a state. Planning does not open it.
  if (error_id(check_run(invocation_.run, true)) == ErrorId::kNeedsState) invocation_.run.state = "STATE";
  return backend_.plan(invocation_.run).status();
}

int Commands::test() {
  const std::vector<CaseOutcome> outcomes = run_job_tests(invocation_, console_, backend_.client);
  if (!invocation_.junit.empty())
    if (const Status written = write_file(invocation_.junit, "junit.xml", junit_xml(outcomes)); !written.ok())
      return fail(written);
  return static_cast<int>(
      std::ranges::all_of(outcomes, &std::string::empty, &CaseOutcome::failure) ? Exit::kOk : Exit::kCheckFailed);
}

int Commands::check() {
  for (const Status& fault : invocation_.faults) fail(fault);
  if (!invocation_.faults.empty()) return static_cast<int>(Exit::kCheckFailed);
  const bool connects = invocation_.run.only_connects && has_external_end(invocation_.run.job);
  const bool looks_up = invocation_.run.only_connects && std::ranges::any_of(invocation_.run.job.stages, is_lookup);
  if (const Status tried = connects || looks_up ? try_connections() : Ok(); !tried.ok()) {
    fail(tried);
    return static_cast<int>(Exit::kCheckFailed);
  }
  if (!invocation_.quiet)
    console_.err(invocation_.argument + (connects ? ": no errors, and its servers accept it\n" : ": no errors\n"));
  return 0;
}

int Commands::completion() {
  const auto script = completion_script(invocation_.argument);
  return script.ok() ? say(*script) : fail(script.status());
}

Status Commands::write_file(const std::string& path, const std::string& name, std::string_view text) {
  RS_ASSIGN_OR_RETURN(file, LocalOutput::open(path, name, console_, backend_.client));
  RS_RETURN_IF_ERROR(file.write(text));
  return file.publish();
}

std::unique_ptr<ResultDisplay> Commands::take_display() {
  if (invocation_.compiled.analyzes) return nullptr;
  if (const JobSpec& job = invocation_.run.job; invocation_.style.has_format() && writes_records(job))
    return formatted_display(job, invocation_.compiled, invocation_.style, console_, backend_.client);
  if (invocation_.json || invocation_.run.emit_changes || !invocation_.spark_master.empty()) return nullptr;
  return ResultDisplay::for_job(&invocation_.run.job, console_, backend_.client, invocation_.is_script);
}

RunWatch Commands::watch(ProgressLine* line, ResultDisplay* display) {
  const auto tell = [this, line, display](const std::string& message) {
    line->clear();
    if (display != nullptr) display->clear();
    console_.err(message);
  };
  RunWatch watch;
  watch.warn = [this, tell](const std::string& text) { tell(warning_line(text, invocation_.json)); };
  if (display != nullptr) {
    watch.open_result = [display, warn = watch.warn](const ResultShape& shape) {
      const StatusOr<std::vector<std::string>> warnings = display->open(shape);
      if (warnings.ok()) std::ranges::for_each(*warnings, warn);
      return warnings.status();
    };
    watch.open_other_result = [display](const JobSpec& job) { return display->open_other(job); };
    watch.result = [line, display](std::string_view bytes) {
      if (!bytes.empty()) line->clear();
      return display->take(bytes);
    };
  }
  if (invocation_.quiet) return watch;
  watch.note = [this, tell](const std::string& text) { tell(note_line(text, invocation_.json)); };
  // A server often runs in the background, where a moving line would overwrite the shell's prompt.
  if (invocation_.json || invocation_.listen || !console_.may_animate()) return watch;
  const bool data_on_terminal = invocation_.run.job.sink.is_stdout() && console_.stdout_is_terminal;
  if (!data_on_terminal) watch.progress = [line](const Progress& now) { line->show(now); };
  if (display != nullptr) watch.progress = [line, display](const Progress& now) { display->show_progress(now, line); };
  return watch;
}

int Commands::run() {
  ProgressLine line(console_);
  const std::unique_ptr<ResultDisplay> display = take_display();
  invocation_.run.connect = cluster_connector(invocation_.run_cluster, invocation_.run_node, console_, backend_.client);
  const bool on_spark = !invocation_.spark_master.empty();
  RunWatch watching = watch(&line, on_spark ? nullptr : display.get());
  std::optional<serve::LocalServer> server;
  std::optional<RunPage> page;
  if (invocation_.ui_port) {
    page.emplace(invocation_.run, *invocation_.ui_port, console_, backend_.client, [&](const std::string& text) {
      line.clear();
      if (display) display->clear();
      console_.err(note_line(text, invocation_.json));
    });
    page->attach(&watching);
  }
  if (invocation_.listen) {
    server.emplace(*invocation_.listen, &invocation_.run);
    if (const Status opened = server->open(); !opened.ok()) return fail(opened);
    if (page) page->show_views(&*server);
    watching.serve = [&]() -> Status {
      RS_ASSIGN_OR_RETURN(logins, server->start());
      for (const std::string& login : logins) console_.err(note_line(login, invocation_.json));
      return Ok();
    };
  } else if (invocation_.run.state && invocation_.run.fresh) {
    watching.serve = [this] { return serve::remove_views_of_state(*invocation_.run.state), Ok(); };
  }
  QueryAnalysis analysis;
  if (invocation_.compiled.analyzes) analysis.attach(invocation_.run.job, &watching);
  const auto report = on_spark ? run_on_spark(invocation_.run, invocation_.spark_master, watching)
                      : server ? run_served_job(&invocation_, watching, console_, backend_)
                               : backend_.run(invocation_.run, watching);
  line.clear();
  Status shown = display ? display->finish(report.ok() && report->end == RunEnd::kFinished) : Ok();
  if (invocation_.compiled.analyzes && report.ok()) shown = analysis.print(*report, invocation_.style, console_);
  if (console_.out_fault() == std::errc::broken_pipe) return static_cast<int>(Exit::kReaderGone);
  // The table of the prompt ends with the number of its rows, which takes the place of the job's summary.
  invocation_.quiet |= invocation_.style.has_summary && (display || invocation_.compiled.analyzes);
  const int code = !report.ok() ? fail(report.status()) : shown.ok() ? end_of_run(*report) : fail(shown);
  if (page) page->linger(report);
  return code;
}

int Commands::end_of_run(const RunReport& report) {
  constexpr int kSignalBase = 128;
  const bool data_on_stdout =
      invocation_.run.job.sink.is_stdout() || invocation_.style.has_format() || invocation_.compiled.analyzes;
  if (invocation_.json)
    (data_on_stdout ? console_.err : console_.out)(end_json(invocation_.run, report, invocation_.profile.has_value()));
  else if (!invocation_.quiet && report.end != RunEnd::kReaderGone)
    console_.err(end_line(invocation_.run, report));
  if (!invocation_.json) report_omissions(report);
  if (invocation_.profile && !report.profile.empty())
    if (const int failed = show_profile(report)) return failed;
  if (report.end == RunEnd::kStopped) return kSignalBase + report.signal;
  if (report.end == RunEnd::kReaderGone) return static_cast<int>(Exit::kReaderGone);
  return static_cast<int>(report.quarantined > 0 ? Exit::kQuarantined : Exit::kOk);
}

// With -q there is no summary, which otherwise has these counts.
void Commands::report_omissions(const RunReport& report) {
  if (invocation_.quiet) console_.err(missing_numbers_warning(report.missing_numbers));
  const std::string where =
      !invocation_.spark_master.empty() ? "Spark cannot keep them, and may have dropped more than it counted"
      : report.late_rows_file.empty()   ? "keep them with --state NAME, or with --on-error quarantine"
                                        : "list them with rainstorm dlq ls " + quote_word(report.late_rows_file);
  const std::string advice = with_inferred_time(inferred_event_time(invocation_.run.line), where);
  console_.err(late_rows_warning(report.time.late_rows, invocation_.run.job.query != nullptr, advice) +
               ahead_rows_warning(report.time.ahead_rows));
  if (report.quarantined == 0 || report.quarantine_files.empty()) return;
  const std::string command = absl::StrJoin(report.quarantine_files, "; ", [this](std::string* out, const auto& path) {
    *out += dlq_list_command(path, invocation_.run.quarantine, console_.working_directory);
  });
  if (invocation_.quiet)
    console_.err(warning_line("quarantined " + count_of(report.quarantined, "line", "lines") + ": " + command, false));
  else
    console_.err("list the quarantined lines with: " + command + "\n");
}

int Commands::show_profile(const RunReport& report) {
  if (!invocation_.json) console_.err(profile_table(report.profile));
  if (invocation_.profile->empty()) return 0;
  const Status written =
      write_file(*invocation_.profile, "profile.svg", profile_svg(invocation_.run.line, report.profile));
  return written.ok() ? 0 : fail(written);
}

int Commands::list_states() {
  const auto root = state_root(console_);
  if (!root.ok()) return fail(root.status());
  const auto states = backend_.list_states(*root);
  if (!states.ok()) return fail(states.status());
  if (!invocation_.json) return say(states_table(*states));
  for (const StateInfo& state : *states) console_.out(state_json(state));
  return 0;
}

int Commands::show_state() {
  const auto folder = state_folder(console_, invocation_.argument);
  if (!folder.ok()) return fail(folder.status());
  const auto state = backend_.read_state(*folder);
  if (!state.ok()) return fail(state.status());
  return say(invocation_.json ? state_json(*state) : state_text(*state));
}

int Commands::remove_state() {
  const auto folder = state_folder(console_, invocation_.argument);
  if (!folder.ok()) return fail(folder.status());
  if (const Status status = backend_.remove_state(*folder); !status.ok()) return fail(status);
  if (invocation_.json) return say(JsonObject().text("removed", invocation_.argument).str() + "\n");
  if (!invocation_.quiet) console_.err("removed state " + invocation_.argument + "; the job's output was kept\n");
  return 0;
}

int Commands::run_node() {
  DaemonOptions options{.version = RAINSTORM_VERSION};
  for (const UnknownVariable& variable : unknown_variables(console_.variables)) {
    if (variable.misspelt)
      return fail(make_error(ErrorId::kNodeConfig, variable.message, {{"next", "rainstorm help node-config"}}));
    if (variable.near) options.warnings.push_back(variable.message);
    if (!invocation_.json) console_.err("warning: " + variable.message + "\n");
  }
  options.sources = {invocation_.settings, console_.environment, invocation_.config_file, console_.working_directory};
  options.ready = [this](const DaemonReady& ready) {
    console_.out(invocation_.json ? ready_json(ready) : invocation_.quiet ? "" : ready_text(ready));
  };
  options.waits = [this](const Status& why) {
    console_.err(error_text(why, console_.may_colour()));
    if (invocation_.json) console_.out(JsonObject().text("waits", report_of(why).message).str() + "\n");
  };
  const Status end = backend_.run_node(options);
  return end.ok() ? static_cast<int>(Exit::kOk) : fail(end);
}

int Commands::dev() {
  const auto told = run_dev(invocation_, console_);
  if (!told.ok()) return fail(told.status());
  if (!told->empty()) console_.out(*told);
  return static_cast<int>(Exit::kOk);
}
}  // namespace

int run_cli(const std::vector<std::string>& arguments, const Console& console, const Backend& backend) {
  RS_CHECK(console.out && console.err && console.out_fault && console.environment, "a console is whole");
  Commands commands(console, backend);
  const bool speaks_to_node = is_client_command(arguments);
  if (speaks_to_node && std::count(arguments.begin(), arguments.end(), "--json") == 0)
    for (const UnknownVariable& variable : unknown_variables(console.variables))
      if (variable.misspelt) console.err("warning: " + variable.message + "\n");
  return commands.end(speaks_to_node ? run_client(arguments, console, backend.client) : commands.dispatch(arguments));
}
}  // namespace rs
