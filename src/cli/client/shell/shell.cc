#include "cli/client/shell/shell.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "cli/client/api_client.h"
#include "cli/client/client.h"
#include "cli/client/shell/classic.h"
#include "cli/client/shell/shell_completion.h"
#include "cli/exit_codes.h"
#include "cli/help.h"
#include "cli/values.h"
#include "io/path.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
constexpr std::string_view kPrompt = "rainstorm> ";

// A quote protects what would act in a job; here only words are wanted.
StatusOr<std::vector<std::string>> words_of(const std::string& line) {
  RS_ASSIGN_OR_RETURN(tokens, split_words(line));
  std::vector<std::string> words;
  for (const Token& token : tokens) {
    if (token.kind != Token::Kind::kWord)
      return error_at(ErrorId::kShellSyntax, line, token.begin, "this shell runs one command per line",
                      "quote it to use it literally");
    words.push_back(token.text);
  }
  return words;
}

Status unknown(const std::string& word) {
  const std::vector<std::string_view> names = shell_commands();
  const std::string near(nearest(word, names));
  return make_error(ErrorId::kUsage, "unknown command `" + word + "`",
                    {{"next", near.empty() ? "type help to list the commands" : "did you mean " + near + "?"}});
}

class ShellLoop {
 public:
  ShellLoop(const ClientCommand& shell, const Console& console, const ClientBackend& backend)
      : shell_(shell), console_(console), backend_(backend) {}

  int run() {
    if (shell_.script) return execute(*shell_.script, nullptr), code_;
    const bool talks = backend_.input_is_terminal && console_.stderr_is_terminal;
    if (backend_.input_is_terminal) backend_.interrupts();
    const io::ReadLine edit = talks ? line_editor() : nullptr;
    while (!over_) {
      if (talks && !edit) console_.err(kPrompt);
      const auto line = edit ? edit() : backend_.read_line();
      if (!line) break;
      if (!backend_.input_is_terminal) {
        execute(*line, nullptr);
        continue;
      }
      // Ctrl-C ends the command and not the shell.
      execute(*line, [this, before = backend_.interrupts()] { return backend_.interrupts() != before; });
    }
    return code_;
  }

 private:
  io::ReadLine line_editor() const {
    if (!backend_.line_editor) return nullptr;
    io::LineEditorOptions options{.prompt = std::string(kPrompt)};
    const StatusOr<std::string> root = state_root(console_);
    if (root.ok() && backend_.directory->make(io::folder_of(*root)).ok()) options.history_path = *root + "-history";
    options.complete = [this](const std::string& line) { return complete_in_shell(line, shell_, console_, backend_); };
    return backend_.line_editor(std::move(options));
  }

  // The classic names are explained on the shell's own page.
  void help(const std::string& topic) {
    const bool classic = topic != "grep" && std::ranges::count(classic_names(), topic) > 0;
    const StatusOr<std::string> page = help_page(classic || is_client_option(topic) ? "shell" : topic);
    if (!page.ok()) return fail(page.status());
    console_.out(*page);
    code_ = static_cast<int>(Exit::kOk);
  }

  void execute(const std::string& line, const std::function<bool()>& cancelled) {
    const auto words = words_of(line);
    if (!words.ok()) return fail(words.status());
    if (words->empty()) return;
    const std::string& first = words->front();
    if (first == "exit" || first == "quit") {
      over_ = true;
    } else if (first == "help") {
      help(words->size() > 1 ? (*words)[1] : "shell");
    } else if (words->size() == 2 && (words->back() == "--help" || words->back() == "-h")) {
      help(first);
    } else {
      command(*words, cancelled);
    }
  }

  void command(const std::vector<std::string>& words, const std::function<bool()>& cancelled) {
    std::vector<std::string> modern = modern_words(words);
    const bool appends = words[0] == "multiappend";
    if (appends || words[0] == "RainStorm") {
      auto found = appends ? multiappend(words) : modern_rainstorm({words.begin() + 1, words.end()});
      if (!found.ok()) return fail(found.status());
      modern = *std::move(found);
    }
    RS_CHECK(!modern.empty(), "a line of no words is no command");
    if (!is_client_command({modern[0]}) || modern[0] == "shell") return fail(unknown(words[0]));
    if (modern[0] != "grep" && has_help_option(modern)) return help(words[0]);
    ClientCommand command;
    command.cluster = shell_.cluster;
    command.node = shell_.node;
    command.json = shell_.json;
    command.quiet = shell_.quiet;
    if (const Status status = parse_client_command(modern, &command); !status.ok()) return fail(status);
    code_ = run_client(command, console_, backend_, cancelled);
  }

  // A node is one of the cluster's folder, one on another machine, or an endpoint.
  StatusOr<std::vector<std::string>> multiappend(const std::vector<std::string>& words) const {
    std::vector<std::string> names;
    if (const auto cluster = find_cluster(shell_.cluster, console_.environment, console_.working_directory);
        cluster.ok()) {
      RS_ASSIGN_OR_RETURN(found, backend_.node_names(*cluster));
      names = found;
    }
    ApiClient(shell_, console_, backend_).list_all_nodes(&names);
    return modern_multiappend({words.begin() + 1, words.end()}, [&](const std::string& word) {
      return std::find(names.begin(), names.end(), word) != names.end() || io::parse_address(word).ok();
    });
  }

  void fail(const Status& status) { code_ = client_failed(status, shell_.json, console_); }

  const ClientCommand& shell_;
  const Console& console_;
  const ClientBackend& backend_;
  int code_ = 0;
  bool over_ = false;
};
}  // namespace

int run_shell(const ClientCommand& shell, const Console& console, const ClientBackend& backend) {
  return ShellLoop(shell, console, backend).run();
}
}  // namespace rs
