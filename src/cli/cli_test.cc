#include "cli/cli.h"

#include <gtest/gtest.h>

#include <map>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "cli/client/options.h"
#include "cli/completion.h"
#include "cli/exit_codes.h"
#include "cli/help.h"
#include "io/sim/world.h"

namespace rs {
namespace {
// A command line whose terminal is two strings and whose node answers what a test says.
struct Shell {
  std::string out, err;
  std::map<std::string, std::string> environment = {{"HOME", "/h/a"}};
  Console console;
  Backend backend;
  RunOptions ran;
  RunReport report;
  Status failure;
  bool progress_asked = false;
  std::string state_asked;
  std::error_code fault;
  io::SimWorld world{1};
  std::unique_ptr<io::Directory> directory = world.disk.view(world.processes.start());

  Shell() {
    backend.client.directory = directory.get();
    console.out_fault = [this] { return fault; };
    console.out = [this](std::string_view text) { out += text; };
    console.err = [this](std::string_view text) { err += text; };
    console.environment = [this](const std::string& name) -> std::optional<std::string> {
      const auto found = environment.find(name);
      return found == environment.end() ? std::nullopt : std::optional<std::string>(found->second);
    };
    console.working_directory = "/w";
    backend.run = [this](const RunOptions& options, const RunWatch& watch) -> StatusOr<RunReport> {
      ran = options;
      progress_asked = watch.progress != nullptr;
      if (watch.note) watch.note("a note");
      if (watch.progress) watch.progress({1, 2, 3, 4, 5});
      if (!failure.ok()) return failure;
      return report;
    };
    backend.plan = [this](const RunOptions& options) -> StatusOr<Plan> {
      ran = options;
      Plan plan;
      plan.source = "the source";
      plan.sink = "the sink";
      plan.delivery = "all or nothing";
      return plan;
    };
    backend.list_states = [this](const std::string& root) -> StatusOr<std::vector<StateInfo>> {
      state_asked = root;
      return std::vector<StateInfo>{{"wc", root + "/wc", "the job", "stopped", 0, 3, 4, ""}};
    };
    backend.read_state = [this](const std::string& folder) -> StatusOr<StateInfo> {
      state_asked = folder;
      if (!failure.ok()) return failure;
      return StateInfo{"wc", folder, "the job", "finished", 0, 3, 4, "identity\n"};
    };
    backend.remove_state = [this](const std::string& folder) { return state_asked = folder, failure; };
  }

  int operator()(std::vector<std::string> arguments) {
    out.clear();
    err.clear();
    return run_cli(arguments, console, backend);
  }
};

using Words = std::vector<std::string>;

TEST(Cli, NoArgumentsIsAShortHelpWithTwoExamples) {
  Shell shell;
  EXPECT_EQ(shell({}), 0);
  EXPECT_EQ(shell.out, short_help());
  EXPECT_EQ(shell.err, "");
  size_t examples = 0;
  for (size_t at = shell.out.find("rainstorm run"); at != std::string::npos;
       at = shell.out.find("rainstorm run", at + 1))
    ++examples;
  EXPECT_EQ(examples, 2u);
}

TEST(Cli, AJobIsRunWithItsOptionsInAnyOrder) {
  const Words orders[] = {
      {"run", "--state", "wc", "--rate=100k/s", "--fresh", "--emit", "changes", "--grace", "2s", "--memory", "1GiB",
       "file:a | count > file:b"},
      {"run", "file:a | count > file:b", "--memory=1GiB", "--grace=2s", "--emit=changes", "--fresh", "--rate", "100k/s",
       "--state=wc"},
      {"--state", "wc", "--fresh", "run", "--rate", "100k/s", "--grace", "2s", "--emit", "changes", "--memory", "1GiB",
       "--", "file:a | count > file:b"},
  };
  for (const Words& words : orders) {
    Shell shell;
    EXPECT_EQ(shell(words), 0) << shell.err;
    EXPECT_EQ(shell.ran.line, "file:a | count > file:b");
    EXPECT_EQ(shell.ran.state, "/h/a/.local/state/rainstorm/wc");
    EXPECT_EQ(shell.ran.state_name, "wc");
    EXPECT_EQ(shell.ran.working_directory, "/w");
    EXPECT_DOUBLE_EQ(shell.ran.rate, 1e5);
    EXPECT_TRUE(shell.ran.fresh && shell.ran.emit_changes);
    EXPECT_FALSE(shell.ran.overwrite || shell.ran.no_chain || shell.ran.at_least_once || shell.ran.stdin_resend);
    EXPECT_EQ(shell.ran.grace_ms, 2000);
    EXPECT_EQ(shell.ran.memory_bytes, 1u << 30);
    EXPECT_EQ(shell.ran.job.stages.size(), 1u);
    EXPECT_EQ(shell.out, "");
    EXPECT_TRUE(shell.err.starts_with("note: a note\n0 tuples in, 0 out")) << shell.err;
  }
}

TEST(Cli, AJobIsKeptInAFileAndRunFromThere) {
  Shell shell;
  shell.world.disk.put("/w/anchor", "");
  EXPECT_EQ(shell({"run", "--rate", "10/s", "--no-chain", "--save", "/w/job.yaml", "file:a | 4x grep x > file:b"}), 0)
      << shell.err;
  EXPECT_EQ(shell.err, "saved; run it with: rainstorm run /w/job.yaml\n");
  EXPECT_EQ(shell.ran.line, "") << "nothing ran";
  EXPECT_EQ(shell({"run", "--save", "/w/job.yaml", "file:a"}), 5) << "it may hold a person's remarks";
  EXPECT_EQ(shell({"run", "--save", "-", "file:a > file:b"}), 0);
  EXPECT_TRUE(shell.out.starts_with("apiVersion: rainstorm/v1\n")) << shell.out;
  EXPECT_EQ(shell({"run", "/w/job.yaml"}), 0) << shell.err;
  EXPECT_EQ(shell.ran.line, "file:a | 4x grep x > file:b");
  EXPECT_EQ(shell.ran.rate, 10);
  EXPECT_TRUE(shell.ran.no_chain);
  EXPECT_EQ(shell({"run", "/w/job.yaml", "--rate=20/s"}), 0);
  EXPECT_EQ(shell.ran.rate, 20) << "what is typed comes first";
  EXPECT_EQ(shell({"check", "/w/job.yaml"}), 0);
  EXPECT_EQ(shell({"run", "--save", "job.txt", "file:a"}), 2);
}

TEST(Cli, CheckTellsAllFaultsOfAJobFile) {
  Shell shell;
  shell.world.disk.put("/w/bad.yaml", "apiVersion: rainstorm/v1\nsorce: {}\noptions: { rat: 1, memory: 4 }\n");
  EXPECT_EQ(shell({"check", "/w/bad.yaml"}), 9);
  for (const char* said : {"/w/bad.yaml:2:1: unknown field `sorce`", "/w/bad.yaml:3:12: unknown job option",
                           "did you mean `rate`?", "/w/bad.yaml:3:20: --memory 4"})
    EXPECT_NE(shell.err.find(said), std::string::npos) << said << shell.err;
  EXPECT_EQ(shell({"run", "/w/bad.yaml"}), 2);
  EXPECT_EQ(shell({"run", "/w/none.yaml"}), 4);
  EXPECT_EQ(shell({"check", "file:a | grp x | top"}), 9);
  EXPECT_EQ(shell({"check", "tail:a > file:b"}), 0) << "run --state NAME may come with it";
  EXPECT_EQ(shell({"check", "tail:a | sort > file:b"}), 9) << "and then it can't run";
  shell.world.disk.put("/w/odd.yaml", "apiVersion: rainstorm/v1\nsource: {tail: a}\nstages: [{run: [top, 3]}]\n");
  EXPECT_EQ(shell({"check", "/w/odd.yaml"}), 9) << "no input makes this run";
}

TEST(Cli, TheOtherRunOptions) {
  Shell shell;
  EXPECT_EQ(shell({"run", "--overwrite", "--no-chain", "--at-least-once", "--stdin=resend", "--on-error", "fail",
                   "--state", "./s", "> file:b"}),
            0);
  EXPECT_TRUE(shell.ran.overwrite && shell.ran.no_chain && shell.ran.at_least_once && shell.ran.stdin_resend);
  EXPECT_EQ(shell.ran.state, "/w/s");
  EXPECT_EQ(shell({"run", "file:a"}), 0);
  EXPECT_FALSE(shell.ran.state.has_value());
  EXPECT_EQ(shell.ran.rate, 0);
  EXPECT_EQ(shell.ran.grace_ms, 10'000);
  EXPECT_EQ(shell({"run", "- | count > -"}), 0) << shell.err;
}

TEST(Cli, QuietSaysNothing) {
  Shell shell;
  EXPECT_EQ(shell({"run", "-q", "file:a > file:b"}), 0);
  EXPECT_EQ(shell.err, "");
  EXPECT_EQ(shell.out, "");
  shell.failure = make_error(ErrorId::kNoInput, "there is no a");
  EXPECT_EQ(shell({"run", "--quiet", "file:a > file:b"}), 4);
  EXPECT_EQ(shell.err, "error[RS1100]: there is no a\n");
}

TEST(Cli, JsonGoesWhereNoDataGoes) {
  Shell shell;
  EXPECT_EQ(shell({"run", "--json", "file:a > file:b"}), 0);
  EXPECT_TRUE(shell.out.starts_with(R"({"job":"file:a > file:b","state":"finished")")) << shell.out;
  EXPECT_EQ(shell.err, "{\"note\":\"a note\"}\n");
  EXPECT_EQ(shell({"--json", "run", "file:a"}), 0);
  EXPECT_EQ(shell.out, "");
  EXPECT_NE(shell.err.find("\"state\":\"finished\""), std::string::npos);
  EXPECT_EQ(shell({"run", "file:a |", "--json"}), 2);
  EXPECT_TRUE(shell.err.starts_with(R"({"error":{"code":"RS1010","message":")")) << shell.err;
  EXPECT_EQ(shell({"rnu", "--json"}), 2);
  EXPECT_TRUE(shell.err.starts_with(R"({"error":{"code":"RS1001",)")) << shell.err;
}

TEST(Cli, ExitCodesOfARun) {
  Shell shell;
  const Words words = {"run", "file:a > file:b"};
  shell.report.quarantined = 1;
  EXPECT_EQ(shell(words), 10);
  shell.report = {};
  shell.report.end = RunEnd::kStopped;
  shell.report.signal = 2;
  EXPECT_EQ(shell(words), 130);
  shell.report.signal = 15;
  EXPECT_EQ(shell(words), 143);
  shell.report.end = RunEnd::kReaderGone;
  EXPECT_EQ(shell(words), 141);
  EXPECT_EQ(shell.err, "note: a note\n");
  shell.report.end = RunEnd::kAlreadyFinished;
  EXPECT_EQ(shell(words), 0);
  shell.failure = absl::InternalError("odd");
  EXPECT_EQ(shell(words), 1);
  EXPECT_EQ(shell.err, "note: a note\nerror[RS9001]: odd\n");
}

TEST(Cli, AnAnswerThatDoesNotArriveIsAnError) {
  Shell shell;
  shell.fault = std::make_error_code(std::errc::no_space_on_device);
  EXPECT_EQ(shell({"help"}), 1);
  EXPECT_EQ(shell.err,
            "error[RS1006]: could not write to standard output: No space left on device\n"
            "   next     free space on that device, or redirect the output elsewhere\n");
  EXPECT_EQ(shell({"rnu"}), 2) << "the first error counts";
  EXPECT_EQ(shell({"version", "--json"}), 1);
  EXPECT_TRUE(shell.err.starts_with(R"({"error":{"code":"RS1006",)")) << shell.err;
  shell.fault = std::make_error_code(std::errc::broken_pipe);
  EXPECT_EQ(shell({"help"}), 141);
  EXPECT_EQ(shell.err, "");
}

TEST(Cli, ProgressMovesOnTerminalsOnly) {
  Shell shell;
  shell({"run", "file:a > file:b"});
  EXPECT_FALSE(shell.progress_asked);
  shell.console.stderr_is_terminal = true;
  shell.environment["TERM"] = "xterm";
  shell({"run", "file:a > file:b"});
  EXPECT_TRUE(shell.progress_asked);
  EXPECT_NE(shell.err.find("\x1b[K"), std::string::npos);
  for (const Words& words : {Words{"run", "-q", "file:a > file:b"}, Words{"run", "--json", "file:a > file:b"}}) {
    shell(words);
    EXPECT_FALSE(shell.progress_asked);
  }
  shell.console.stdout_is_terminal = true;
  shell({"run", "file:a"});
  EXPECT_FALSE(shell.progress_asked);
  shell.environment["TERM"] = "dumb";
  shell({"run", "file:a > file:b"});
  EXPECT_FALSE(shell.progress_asked);
}

TEST(Cli, ColourIsForTerminalsThatWantIt) {
  Shell shell;
  const auto coloured = [&] { return shell({"rnu"}), shell.err.find('\x1b') != std::string::npos; };
  EXPECT_FALSE(coloured());
  shell.console.stderr_is_terminal = true;
  shell.environment["TERM"] = "xterm";
  EXPECT_TRUE(coloured());
  shell.environment["NO_COLOR"] = "1";
  EXPECT_FALSE(coloured());
  shell.environment["NO_COLOR"] = "";
  EXPECT_TRUE(coloured());
  shell.environment["TERM"] = "dumb";
  EXPECT_FALSE(coloured());
}

TEST(Cli, PlanRunsNothing) {
  Shell shell;
  for (const char* flag : {"-n", "--plan"}) {
    EXPECT_EQ(shell({"run", flag, "file:a > file:b"}), 0);
    EXPECT_NE(shell.out.find("the source"), std::string::npos);
    EXPECT_EQ(shell.err, "");
  }
  EXPECT_EQ(shell({"run", "-n", "--json", "file:a > file:b"}), 0);
  EXPECT_TRUE(shell.out.starts_with("{\"source\":\"the source\""));
}

struct Wrong {
  Words words;
  const char* code;
  const char* message;  // parts
  const char* next;
};

TEST(Cli, WrongUseIsToldWithACure) {
  const Wrong rows[] = {
      {{"rnu"}, "RS1001", "unknown command `rnu`", "did you mean run?"},
      {{"stae", "ls"}, "RS1001", "unknown command `stae`", "did you mean state?"},
      {{"stat", "ls"}, "RS1001", "unknown command `stat`", "rainstorm fs stat"},
      {{"file:a | count"}, "RS1001", "unknown command", "rainstorm run 'JOB'"},
      {{"list_mem"}, "RS1001", "unknown command `list_mem`", "rainstorm node ls"},
      {{"run", "--update", "file:a"}, "RS1123", "--update requires --state", "--state NAME"},
      {{"run", "--skip-missing", "--fresh", "--state=s", "file:a"}, "RS1123", "used with --fresh", "omit --fresh"},
      {{"run", "--retry-for=5", "file:a"}, "RS1002", "the unit is missing", "forever"},
      {{"run", "--name=x", "file:a"}, "RS1001", "unknown option --name", "use --state NAME"},
      {{"run", "--env=A", "file:a"}, "RS1001", "unknown option --env", "omit it"},
      {{"frobnicate"}, "RS1001", "unknown command", "`rainstorm help` to list"},
      {{"op", "x"}, "RS1005", "`op` is not supported in this version", "rainstorm help"},
      {{"run"}, "RS1001", "run requires a job", "rainstorm run '"},
      {{"run", "file:a", "count"}, "RS1001", "unexpected argument `count`", "single quotes"},
      {{"run", "--sate", "x", "file:a"}, "RS1001", "unknown option --sate", "did you mean --state?"},
      {{"run", "--parallel=3", "file:a"}, "RS1001", "unknown option --parallel", "see rainstorm help run"},
      {{"run", "-x", "file:a"}, "RS1001", "unknown option -x", "rainstorm help run"},
      {{"--jsn"}, "RS1001", "unknown option --jsn", "did you mean --json?"},
      {{"run", "--state", "file:a | count > file:b"},
       "RS1001",
       "--state requires a name before the job",
       "--state NAME 'JOB'"},
      {{"run", "file:a", "--state"}, "RS1001", "--state requires a value", "rainstorm help run"},
      {{"run", "--rate", "1/s", "--rate", "2/s", "file:a"},
       "RS1001",
       "--rate is given more than once",
       "rainstorm help run"},
      {{"run", "-n", "--plan", "file:a"}, "RS1001", "--plan is given more than once", "rainstorm help run"},
      {{"dev", "stop", "-x"}, "RS1001", "unknown option -x", "rainstorm help dev"},
      {{"node", "run", "-x"}, "RS1001", "unknown option -x", "rainstorm help node-run"},
      {{"run", "--rate", "100", "file:a"}, "RS1002", "--rate 100: the unit is missing", "100k/s"},
      {{"run", "--rate", "file:a"}, "RS1002", "--rate file:a: expected a number", "100k/s"},
      {{"run", "--grace", "10", "file:a"}, "RS1002", "--grace 10: the unit is missing", "250ms"},
      {{"run", "--memory", "4G", "file:a"}, "RS1002", "unknown unit G", "4GiB"},
      {{"run", "--emit", "all", "file:a"}, "RS1002", "--emit all", "--emit=changes"},
      {{"run", "--stdin=again", "file:a"}, "RS1002", "--stdin again", "--stdin=resend"},
      {{"run", "--on-error", "quarantin:f", "file:a"}, "RS1002", "invalid value", "quarantine:FILE"},
      {{"run", "--on-error", "ignore", "file:a"}, "RS1002", "invalid value", "--on-error=fail"},
      {{"run", "--state", "..", "file:a"}, "RS1002", "--state requires a name or a directory", "--state NAME"},
      {{"run", "a.txt | count"}, "RS1013", "looks like a path", "file:a.txt"},
      {{"state"}, "RS1001", "state requires an action", "state ls"},
      {{"state", "list"}, "RS1001", "unknown action `list`", "state ls"},
      {{"state", "shwo", "x"}, "RS1001", "unknown action `shwo`", "did you mean show?"},
      {{"state", "rm"}, "RS1001", "expected the name of one state", "rm NAME"},
      {{"state", "ls", "x"}, "RS1001", "does not accept a name", "state ls"},
      {{"state", "rm", "-x"}, "RS1001", "unknown option -x", "use only -h, -q or --json; put -- before a name"},
      {{"state", "rm", "--force", "x"}, "RS1001", "unknown option --force", "use only -h, -q or --json"},
      {{"state", "ls", "--jsno"}, "RS1001", "unknown option --jsno", "did you mean --json?"},
      {{"help", "-x"}, "RS1001", "unknown option -x", "use only -h, -q or --json"},
      {{"version", "--quit"}, "RS1001", "unknown option --quit", "did you mean --quiet?"},
      {{"version", "x"}, "RS1001", "version does not accept arguments", "rainstorm version"},
      {{"-x"}, "RS1001", "unknown option -x", "use only -h, -q or --json"},
      {{"explain"}, "RS1001", "requires an error code", "rainstorm explain RS1012"},
      {{"explain", "RS1", "RS2"}, "RS1001", "accepts only one argument", "rainstorm help"},
  };
  for (const Wrong& row : rows) {
    Shell shell;
    EXPECT_EQ(shell(row.words), 2) << row.message;
    EXPECT_EQ(shell.out, "");
    EXPECT_TRUE(shell.err.starts_with(std::string("error[") + row.code + "]: ")) << shell.err;
    EXPECT_NE(shell.err.find(row.message), std::string::npos) << shell.err;
    const size_t next = shell.err.find("   next     ");
    ASSERT_NE(next, std::string::npos) << shell.err;
    EXPECT_NE(shell.err.find(row.next, next), std::string::npos) << shell.err;
  }
}

TEST(Cli, ANameMayLookLikeAnOption) {
  Shell shell;
  EXPECT_EQ(shell({"state", "rm", "--", "-x"}), 0) << shell.err;
  EXPECT_EQ(shell.state_asked, "/h/a/.local/state/rainstorm/-x");
}

TEST(Cli, AnErrorInAJobLooksLikeThis) {
  Shell shell;
  EXPECT_EQ(shell({"run", "file:a.txt | grep x; sort > file:b"}), 2);
  EXPECT_EQ(shell.err,
            "error[RS1012]: `;` outside quotes is shell syntax, and no shell is started\n"
            "   where    column 20\n"
            "            file:a.txt | grep x; sort > file:b\n"
            "                               ^\n"
            "   next     quote it to use it literally; run two jobs as two commands\n");
}

TEST(Cli, Help) {
  Shell shell;
  EXPECT_EQ(shell({"help"}), 0);
  for (const std::string_view topic : help_topics()) EXPECT_NE(shell.out.find(topic), std::string::npos);
  for (const std::string_view topic : help_topics()) {
    EXPECT_EQ(shell({"help", std::string(topic)}), 0);
    EXPECT_FALSE(shell.out.empty());
    for (size_t begin = 0; topic != "man" && topic != "schema" && begin < shell.out.size();) {
      const size_t end = std::min(shell.out.find('\n', begin), shell.out.size());
      EXPECT_LE(end - begin, 80u) << shell.out.substr(begin, end - begin);
      begin = end + 1;
    }
  }
  const std::string run = (shell({"help", "run"}), shell.out);
  for (const char* flag : {"--help", "-h"}) EXPECT_EQ((shell({"run", flag}), shell.out), run);
  EXPECT_EQ(shell({"--help"}), 0);
  EXPECT_EQ(shell({"help", "piplines"}), 4);
  EXPECT_EQ(shell.err, "error[RS1003]: unknown help page `piplines`\n   next     did you mean pipeline?\n");
  EXPECT_EQ(shell({"help", "run", "--json"}), 0);
  EXPECT_TRUE(shell.out.starts_with("{\"page\":\"run\",\"text\":\"rainstorm run [OPTIONS]"));
}

TEST(Cli, EveryCommandHasItsPageAndIsInTheManPage) {
  Words commands;
  for (const CommandNode& node : command_tree()) {
    if (!node.words.empty()) commands.push_back(node.words);
    if (node.words == "dev" || node.words == "state")
      for (const std::string& action : node.next) commands.push_back(node.words + " " + action);
  }
  const std::string man = *help_page("man"),
                    synopsis = absl::StrReplaceAll(man.substr(0, man.find(".SH RUN")), {{"\\-", "-"}});
  for (const std::string& command : commands) {
    EXPECT_NE(synopsis.find("rainstorm " + command), std::string::npos) << command;
    EXPECT_NE(short_help().find(command.substr(0, command.find(' '))), std::string::npos) << command;
    for (const std::string& line :
         {command + " -h", command + " --help", "help " + command, "--node n1 " + command + " -h"}) {
      Shell shell;
      const Words words = absl::StrSplit(line, ' ');
      EXPECT_EQ(shell(words), 0) << line << shell.err;
      EXPECT_NE(shell.out.find("rainstorm " + command), std::string::npos) << line;
      EXPECT_EQ(shell.out == *help_page("node-run"), command == "node run") << line;
    }
  }
}

TEST(Cli, DashHStaysAnOptionOfGrepAndMayBeAValue) {
  for (const Words& words : {Words{"grep", "-h", "x"}, Words{"grep", "-e", "-h"}, Words{"grep", "-h", "--", "x"},
                             Words{"fs", "cat", "--", "-h"}, Words{"status", "--cluster", "-h"}})
    EXPECT_TRUE(is_client_command(words)) << testing::PrintToString(words);
}

TEST(Cli, HelpNamesEachRunOption) {
  Shell shell;
  shell({"help", "run"});
  for (const char* option :
       {"--state",    "--fresh",         "--overwrite", "--plan",   "--rate",      "--emit",        "--stdin=resend",
        "--no-chain", "--at-least-once", "--on-error",  "--grace",  "--memory",    "--temp-dir",    "--save",
        "--profile",  "--quiet",         "--json",      "--update", "--retry-for", "--skip-missing"})
    EXPECT_NE(shell.out.find(option), std::string::npos) << option;
}

TEST(Cli, ExitCodesHaveOneTable) {
  Shell shell;
  EXPECT_EQ(shell({"help", "exit-codes"}), 0);
  EXPECT_TRUE(shell.out.starts_with("    0  done\n    1  failure"));
  EXPECT_NE(shell.out.find("  130  stopped by Ctrl-C"), std::string::npos);
  EXPECT_EQ(shell({"help", "exit-codes", "--json"}), 0);
  EXPECT_TRUE(shell.out.starts_with("{\"exit_code\":0,\"meaning\":\"done\"}\n{\"exit_code\":1,"));
  for (const ErrorRow* row : all_errors()) {
    bool listed = false;
    for (const ExitRow& exit : exit_table()) listed |= static_cast<int>(exit.code) == row->exit_code;
    EXPECT_TRUE(listed) << row->title;
  }
}

TEST(Cli, EveryErrorIsExplained) {
  Shell shell;
  shell({"help", "errors"});
  const std::string list = shell.out;
  for (const ErrorRow* row : all_errors()) {
    EXPECT_NE(list.find(row->title), std::string::npos);
    EXPECT_EQ(shell({"explain", std::to_string(row->number)}), 0);
    EXPECT_NE(shell.out.find("exit code " + std::to_string(row->exit_code)), std::string::npos);
  }
  EXPECT_EQ(shell({"explain", "rs1123"}), 0);
  EXPECT_EQ(shell.out, "RS1123  conflicting options\n\nThe message names both. Remove one of them.\n\nexit code 2\n");
  EXPECT_EQ(shell({"explain", "RS1123", "--json"}), 0);
  EXPECT_TRUE(shell.out.starts_with(R"({"code":"RS1123","title":"conflicting options","text":")"));
  for (const char* code : {"RS0000", "RS99999999999", "fish", "RS", "-1"})
    EXPECT_NE(shell({"explain", code}), 0) << code;
  EXPECT_EQ(shell({"explain", "RS0007"}), 4);
}

TEST(Cli, Version) {
  Shell shell;
  for (const Words& words : {Words{"version"}, Words{"--version"}, Words{"run", "--version"}}) {
    EXPECT_EQ(shell(words), 0);
    EXPECT_TRUE(shell.out.starts_with("rainstorm ")) << shell.out;
  }
  EXPECT_EQ(shell({"version", "--json"}), 0);
  EXPECT_TRUE(shell.out.starts_with("{\"version\":\""));
}

TEST(Cli, States) {
  Shell shell;
  EXPECT_EQ(shell({"state", "ls"}), 0);
  EXPECT_EQ(shell.state_asked, "/h/a/.local/state/rainstorm");
  EXPECT_NE(shell.out.find("wc    stopped  3      4 B   the job"), std::string::npos) << shell.out;
  EXPECT_EQ(shell({"state", "ls", "--json"}), 0);
  EXPECT_TRUE(shell.out.starts_with(R"({"name":"wc","status":"stopped",)"));
  EXPECT_EQ(shell({"state", "show", "wc"}), 0);
  EXPECT_EQ(shell.state_asked, "/h/a/.local/state/rainstorm/wc");
  EXPECT_NE(shell.out.find("identity\n"), std::string::npos);
  EXPECT_EQ(shell({"state", "rm", "x/wc"}), 0);
  EXPECT_EQ(shell.state_asked, "/w/x/wc");
  EXPECT_NE(shell.err.find("removed state x/wc"), std::string::npos);
  EXPECT_EQ(shell({"state", "rm", "wc", "--json"}), 0);
  EXPECT_EQ(shell.out, "{\"removed\":\"wc\"}\n");
  shell.failure = make_error(ErrorId::kNoState, "there is no state wc");
  EXPECT_EQ(shell({"state", "show", "wc"}), 4);
  EXPECT_EQ(shell({"state", "rm", "wc"}), 4);
  shell.environment.clear();
  EXPECT_EQ(shell({"state", "ls"}), 2);
}
}  // namespace
}  // namespace rs
