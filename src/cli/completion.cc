#include "cli/completion.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/options.h"
#include "cli/connector_help.h"
#include "cli/help.h"
#include "operators/registry.h"

namespace rs {
namespace {
using List = std::vector<std::string>;

// A command lists the names of states; the shells ask for them when they need them.
constexpr std::string_view kStateNames = "$(rainstorm state ls 2>/dev/null | sed 1d | cut -d' ' -f1)";

std::string joined(const List& words, std::string_view before = "") {
  return absl::StrJoin(
      words, " ", [&](std::string* out, const std::string& word) { absl::StrAppend(out, std::string(before), word); });
}

constexpr std::string_view kBash = R"(# rainstorm completion bash > ~/.local/share/bash-completion/completions/rainstorm
_rainstorm() {
  local word=${COMP_WORDS[COMP_CWORD]} before= each next= options= head= sources= verbs= sinks=
  for each in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $each == -* ]] || before="$before${before:+ }$each"
  done
  case $before in
)";
constexpr std::string_view kBashEnd = R"(  esac
  [[ $word == -* ]] && next=$options
  if [[ $sources && $word == [\'\"]* ]]; then
    head=${word:1}
    word=${head##*[ |>]}
    head=${head%"$word"}
    case ${head// } in
      '') next=$sources ;;
      *\|) next=$verbs ;;
      *\>) next=$sinks ;;
      *) next= ;;
    esac
    compopt -o nospace 2>/dev/null
  fi
  COMPREPLY=()
  for each in $(compgen -W "$next" -- "$word"); do COMPREPLY+=("$head$each"); done
}
complete -o default -F _rainstorm rainstorm
)";

constexpr std::string_view kZsh = R"(#compdef rainstorm
# rainstorm completion zsh > "${fpath[1]}/_rainstorm"
_rainstorm() {
  local before= each next= options= sources= verbs= sinks=
  for each in ${words[2,CURRENT-1]}; do
    [[ $each == -* ]] || before="$before${before:+ }$each"
  done
  case $before in
)";
constexpr std::string_view kZshEnd = R"(  esac
  if [[ $PREFIX == -* ]]; then
    compadd -- ${=options}
  elif [[ -n $sources && -n $compstate[quote] ]]; then
    compset -P '*[ |>]'
    case ${IPREFIX// } in
      '') compadd -S '' -- ${=sources} ;;
      *\|) compadd -S '' -- ${=verbs} ;;
      *\>) compadd -S '' -- ${=sinks} ;;
    esac
  elif [[ -n $next ]]; then
    compadd -- ${=next}
  else
    _files
  fi
}
if [[ $funcstack[1] == _rainstorm ]]; then _rainstorm "$@"; else compdef _rainstorm rainstorm; fi
)";

// After these commands a quoted word is a job, which begins with its source.
bool starts_job(const CommandNode& node) {
  return node.words == "run" || node.words == "submit" || node.words == "update";
}

// Further assignments for the words that can begin a part of a job. The caller closes the last quote.
std::string job_words() {
  const std::vector<std::string_view> verbs = verb_names();
  return absl::StrCat("\"\n      sources=\"", joined(source_prefixes()), "\"\n      verbs=\"",
                      joined(List(verbs.begin(), verbs.end())), "\"\n      sinks=\"", joined(sink_prefixes()));
}

// bash and zsh agree on `case`.
std::string cases() {
  std::string text;
  for (const CommandNode& node : command_tree()) {
    const std::string pattern = node.words.empty() ? "''" : absl::StrCat("'", node.words, "' | '", node.words, " '*");
    absl::StrAppend(&text, "    ", pattern, ")\n      next=\"", joined(node.next), "\"\n      options=\"",
                    joined(node.options), starts_job(node) ? job_words() : "", "\" ;;\n");
  }
  return text;
}

std::string fish() {
  std::string text = R"fish(# rainstorm completion fish > ~/.config/fish/completions/rainstorm.fish
function __rainstorm_behind # the arguments so far, ignoring options, are exactly these
    set -l words (commandline -opc)
    test "$argv" = "$(string match -v -- '-*' $words[2..] | string join ' ')"
end
function __rainstorm_within # the arguments so far start with these
    set -l words (commandline -opc)
    string match -q -- "$argv *" "$(string match -v -- '-*' $words[2..] | string join ' ') "
end
)fish";
  for (const CommandNode& node : command_tree()) {
    const auto head = [&](const char* where) {
      return absl::StrCat("complete -c rainstorm -n \"__rainstorm_", where, " ", node.words, "\"");
    };
    std::string next = joined(node.next);
    if (next == kStateNames) next = next.substr(1);  // fish has no $ before the parenthesis
    if (!next.empty()) absl::StrAppend(&text, head("behind"), " -f -a \"", next, "\"\n");
    if (starts_job(node)) absl::StrAppend(&text, head("behind"), " -a \"", joined(source_prefixes()), "\"\n");
    for (const std::string& option : node.options)
      absl::StrAppend(&text, head("within"), " -l ", option.substr(2), "\n");
  }
  return text;
}
}  // namespace

std::vector<CommandNode> command_tree() {
  std::vector<CommandNode> tree;
  const auto add = [&](const std::string& words, List next, const std::string& command) {
    tree.push_back({words, std::move(next), option_names(CommandGroup::kLocal, command)});
  };
  CommandNode top{"",
                  {"run", "sql", "check", "test", "compare", "sequences", "export", "state", "dev", "help",
                   "completion", "explain", "version"},
                  {"--help"}};
  std::vector<CommandNode> commands;  // with the actions of each
  for (const ClientForm& form : client_forms()) {
    const std::string command(form.command), action(form.action);
    const List options = form.options();
    if (action.empty() && !commands.empty() && commands.back().words == command) {  // it has actions, and goes without
      commands.back().options.insert(commands.back().options.end(), options.begin(), options.end());
      continue;
    }
    tree.push_back({form.name(), {}, options});
    if (std::ranges::count(top.next, command) == 0) top.next.push_back(command);
    if (action.empty()) continue;
    if (commands.empty() || commands.back().words != command) commands.push_back({command, {}, {"--help"}});
    commands.back().next.push_back(action);
  }
  add("node run", {}, "node");
  const auto node = std::ranges::find(commands, "node", &CommandNode::words);
  RS_CHECK(node != commands.end(), "nodes have commands");
  node->next.push_back("run");
  tree.insert(tree.end(), commands.begin(), commands.end());
  for (const char* action : {"state show", "state rm"}) add(action, {std::string(kStateNames)}, "state");
  add("state", {"ls", "show", "rm"}, "state");
  add("dev", {"cluster", "kill", "pause", "resume", "start", "stop"}, "dev");
  const std::vector<std::string_view> topics = help_topics();
  add("help", {topics.begin(), topics.end()}, "help");
  add("export", {"spark"}, "export");
  add("completion", {"bash", "zsh", "fish"}, "completion");
  for (const char* command : {"run", "sql", "check", "test", "compare", "sequences", "explain", "version"})
    add(command, {}, command);
  tree.push_back(std::move(top));
  return tree;
}

StatusOr<std::string> completion_script(std::string_view shell) {
  if (shell == "bash") return absl::StrCat(std::string(kBash), cases(), std::string(kBashEnd));
  if (shell == "zsh") return absl::StrCat(std::string(kZsh), cases(), std::string(kZshEnd));
  if (shell == "fish") return fish();
  return make_error(
      ErrorId::kUsage,
      shell.empty() ? "completion requires the name of a shell" : "unsupported shell `" + std::string(shell) + "`",
      {{"next", "choose bash, zsh or fish, as in: rainstorm completion bash"}});
}
}  // namespace rs
