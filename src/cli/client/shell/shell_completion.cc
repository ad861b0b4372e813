#include "cli/client/shell/shell_completion.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "api/target.h"
#include "base/check.h"
#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "cli/client/shell/classic.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
using Words = std::vector<std::string>;

// Whether a job follows these words of a command.
bool expects_job(const Words& plain) {
  RS_CHECK(!plain.empty(), "the line names a command");
  if (plain.size() == 2) return plain[0] == "dlq" || plain == Words{"jobs", "rm"};
  const Words commands = {"jobs",   "resume", "update", "wait", "stop", "rescale",
                          "events", "logs",   "tasks",  "top",  "why",  "tap"};
  return plain.size() == 1 && std::ranges::count(commands, plain[0]) > 0;
}

struct Completer {
  const ClientCommand& shell;
  const Console& console;
  const ClientBackend& backend;
  const std::string& begun;  // the word at the cursor

  Words after(const Words& before) const {
    if (before.empty() || before == Words{"help"}) {
      const std::vector<std::string_view> commands = shell_commands();
      return {commands.begin(), commands.end()};
    }
    for (const char* word : {"--node", "--nodes", "--replica", "--via", "getfromreplica", "kill_task", "kill"})
      if (before.back() == word) return nodes();
    if (takes_value(before.back())) return {};
    const Words modern = modern_words(before);
    Words plain, offered;
    for (size_t i = 0; i < modern.size(); i += takes_value(modern[i]) ? 2 : 1)
      if (!is_client_option(modern[i])) plain.push_back(modern[i]);
    if (plain.empty()) return {};
    for (const ClientForm& form : client_forms()) {
      if (form.command != plain[0]) continue;
      const bool named = form.action.empty() || (plain.size() > 1 && form.action == plain[1]);
      if (named && begun.starts_with('-')) return form.options();
      if (!named && plain.size() == 1) offered.emplace_back(form.action);
    }
    if (expects_job(plain)) std::ranges::copy(jobs(), std::back_inserter(offered));
    return plain.size() == 1 || !offered.empty()
               ? offered
               : operands(plain[0] + " " + plain[1], plain.size() - 2, before[0] == "append");
  }

  // `swapped`: the classic append takes the local file first.
  Words operands(const std::string& command, size_t position, bool swapped) const {
    if (command == "node protocol") return position == 0 ? Words{"gossip", "ping"} : Words{"suspect", "nosuspect"};
    if (command == "fs put" || swapped) return position == 0 ? local_files() : cluster_files();
    if (command == "fs get" || command == "fs append") return position == 0 ? cluster_files() : local_files();
    return command.starts_with("fs ") ? cluster_files() : Words{};
  }

  Words nodes() const {
    const auto cluster = find_cluster(shell.cluster, console.environment, console.working_directory);
    return cluster.ok() ? backend.node_names(*cluster).value_or(Words{}) : Words{};
  }

  Words local_files() const {
    const std::string folder = begun.substr(0, begun.rfind('/') + 1);
    const std::string root = folder.starts_with('/') ? "" : console.working_directory + "/";
    Words paths;
    for (const std::string& name : backend.directory->list(root + folder).value_or(Words{})) {
      const std::string path = folder + name;
      if (!path.starts_with(begun) || (name.starts_with('.') && begun == folder)) continue;
      const auto stat = backend.directory->stat(root + path);
      paths.push_back(stat.ok() && stat->type == io::FileStat::Type::kDirectory ? path + "/" : path);
    }
    return paths;
  }

  // Returns nothing if the cluster does not answer soon.
  std::string ask_briefly(const std::string& target) const {
    constexpr int64_t kWaitMs = 2000;
    ApiClient client(shell, console, backend);
    client.set_cancelled([this, end_ms = backend.now_ms() + kWaitMs] { return backend.now_ms() > end_ms; });
    if (!client.choose(ApiClient::Whose::kAny).ok()) return {};
    return client.ask("GET", target).value_or("");
  }

  Words jobs() const {
    const Json answer = read_json(ask_briefly("/api/v1/jobs"));
    Words words;
    for (const Json& job : list_in(answer, "jobs")) {
      words.push_back(text_in(job, "job"));
      if (has(job, "name")) words.push_back(text_in(job, "name"));
    }
    return words;
  }

  // Names are offered up to their next slash, as if they were paths.
  Words cluster_files() const {
    const std::string rows = ask_briefly("/api/v1/files?prefix=" + encode_component(begun));
    Words names;
    for (const auto row : absl::StrSplit(rows, '\n')) {
      const std::string name = text_in(read_json({row.data(), row.size()}), "name");
      if (!name.empty()) names.push_back(name.substr(0, std::min(name.find('/', begun.size()), name.size()) + 1));
    }
    return names;
  }
};

// Extends `begun` by what all matching candidates share, escaped for the shell's quoting.
io::Completion extend_word(const std::string& begun, const Words& candidates) {
  std::set<std::string> matches;
  for (const std::string& word : candidates)
    if (word.starts_with(begun) && std::ranges::none_of(word, absl::ascii_iscntrl)) matches.insert(word);
  if (matches.empty()) return {};
  const std::string& first = *matches.begin();
  size_t shared = std::ranges::mismatch(first, *matches.rbegin()).in1 - first.begin();
  RS_CHECK(shared >= begun.size(), "all matches begin with the typed word");
  while (shared > begun.size() && (first[shared] & 0xC0) == 0x80) --shared;  // Never end inside a UTF-8 letter.
  io::Completion completion{.choices = {matches.begin(), matches.end()}};
  for (const char c : first.substr(begun.size(), shared - begun.size())) {
    if (std::string_view(" '\"\\|<>$~;&()`#*?[").find(c) != std::string_view::npos) completion.insert += '\\';
    completion.insert += c;
  }
  if (matches.size() == 1 && !first.ends_with('/')) completion.insert += ' ';
  return completion;
}
}  // namespace

std::vector<std::string_view> shell_commands() {
  std::vector<std::string_view> names = classic_names();
  for (const ClientForm& form : client_forms())
    if (form.command != "shell" && std::ranges::count(names, form.command) == 0) names.push_back(form.command);
  names.insert(names.end(), {"help", "exit"});
  return names;
}

io::Completion complete_in_shell(const std::string& line, const ClientCommand& shell, const Console& console,
                                 const ClientBackend& backend) {
  const auto tokens = split_words(line);
  if (!tokens.ok()) return {};
  Words before;
  std::string begun;
  for (const Token& token : *tokens) {
    if (token.end < line.size())
      before.push_back(token.text);
    else
      begun = token.text;
  }
  return extend_word(begun, Completer{shell, console, backend, begun}.after(before));
}
}  // namespace rs
