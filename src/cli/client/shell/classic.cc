#include "cli/client/shell/classic.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "cli/client/options.h"

namespace rs {
namespace {
using Words = std::vector<std::string>;

struct Classic {
  std::string_view name;
  std::array<std::string_view, 3> modern;
};
constexpr std::array<Classic, 26> kClassic = {{{"list_mem", {"node", "ls"}},
                                               {"list_mem_ids", {"node", "ls", "--ring"}},
                                               {"create", {"fs", "put"}},
                                               {"get", {"fs", "get"}},
                                               {"getfromreplica", {"fs", "get"}},
                                               {"append", {"fs", "append"}},
                                               {"multiappend", {"fs", "append"}},
                                               {"merge", {"fs", "merge"}},
                                               {"ls", {"fs", "ls"}},
                                               {"list", {"fs", "ls", "--all"}},
                                               {"liststore", {"fs", "ls", "--store"}},
                                               {"store", {"fs", "ls", "--store"}},
                                               {"delete", {"fs", "rm"}},
                                               {"stat", {"fs", "stat"}},
                                               {"cat", {"fs", "cat"}},
                                               {"tail", {"fs", "tail"}},
                                               {"list_self", {"node", "self"}},
                                               {"join", {"node", "join"}},
                                               {"leave", {"node", "leave"}},
                                               {"display_suspects", {"node", "suspects"}},
                                               {"switch", {"node", "protocol"}},
                                               {"display_protocol", {"node", "protocol"}},
                                               {"drop", {"node", "drop"}},
                                               {"list_tasks", {"tasks"}},
                                               {"kill_task", {"tasks", "kill"}},
                                               {"grep", {"grep"}}}};
constexpr std::string_view kRainStorm = "RainStorm";

// Where the words stand that are no options, and no options' values.
std::vector<size_t> plain_words(const Words& words, size_t from) {
  std::vector<size_t> plain;
  for (size_t i = from; i < words.size(); ++i) {
    if (!is_client_option(words[i])) plain.push_back(i);
    i += takes_value(words[i]);
  }
  return plain;
}
}  // namespace

Words modern_words(const Words& words) {
  for (const Classic& classic : kClassic) {
    if (words.empty() || words[0] != classic.name) continue;
    Words modern;
    for (const std::string_view word : classic.modern)
      if (!word.empty()) modern.emplace_back(word);
    const size_t head = modern.size();
    modern.insert(modern.end(), words.begin() + 1, words.end());
    const std::vector<size_t> plain = plain_words(modern, head);
    if (classic.name == "append" && plain.size() == 2) std::swap(modern[plain[0]], modern[plain[1]]);
    if (classic.name == "getfromreplica" && !plain.empty()) modern[plain[0]].insert(0, "--replica=");
    return modern;
  }
  return words;
}

StatusOr<Words> modern_multiappend(const Words& words, const std::function<bool(const std::string&)>& is_node) {
  constexpr const char* kForm = "multiappend FILE NODE ... LOCAL ..., or multiappend FILE NODE LOCAL NODE LOCAL ...";
  const std::vector<size_t> plain = plain_words(words, 0);
  if (plain.size() < 3 || plain.size() % 2 == 0)
    return make_error(ErrorId::kUsage, "multiappend needs a file, and as many nodes as local files", {{"next", kForm}});
  const size_t count = plain.size() / 2;
  Words nodes, locals;
  for (const bool pairs : {false, true}) {
    nodes.clear();
    locals.clear();
    for (size_t i = 0; i < count; ++i) {
      nodes.push_back(words[plain[1 + (pairs ? 2 * i : i)]]);
      locals.push_back(words[plain[1 + (pairs ? 2 * i + 1 : count + i)]]);
    }
    if (!std::all_of(nodes.begin(), nodes.end(), is_node)) continue;
    std::string via = "--via=";
    for (size_t i = 0; i < count; ++i) via += (i ? "," : "") + nodes[i];
    Words modern = {"fs", "append", via};
    for (size_t i = 0; i < words.size(); ++i)
      if (std::find(plain.begin(), plain.end(), i) == plain.end()) modern.push_back(words[i]);
    modern.insert(modern.end(), {"--", words[plain[0]]});
    modern.insert(modern.end(), locals.begin(), locals.end());
    return modern;
  }
  return make_error(ErrorId::kUsage, "these are not the names of nodes, in either order", {{"next", kForm}});
}

std::string whole_command(const std::string& word) {
  if (word == kRainStorm) return "rainstorm shell -c 'RainStorm ...'";
  Words words = modern_words({word});
  for (const ClientForm& form : client_forms()) {  // A classic name wins, then the first command with that action.
    if (!word.empty() && form.action == word && words == Words{word}) words = {std::string(form.command), word};
  }
  if (words == Words{word}) return {};
  std::string whole = "rainstorm";
  for (const std::string& each : words) whole += " " + each;
  return whole;
}

std::vector<std::string_view> classic_names() {
  std::vector<std::string_view> names = {kRainStorm};
  for (const Classic& classic : kClassic) names.push_back(classic.name);
  return names;
}
}  // namespace rs
