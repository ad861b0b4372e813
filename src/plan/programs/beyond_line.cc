#include "plan/programs/beyond_line.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "re2/re2.h"

namespace rs {
namespace {
using Argv = std::vector<std::string>;

bool in_name(char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_'; }

// The words of an awk program, one blank between two: names and signs, without texts, patterns and comments.
std::string awk_words(std::string_view program) {
  std::string words = " ";
  auto skip_to = [&](size_t at, char end) {
    for (++at; at < program.size() && program[at] != end; ++at) {
      if (program[at] == '\\') {
        ++at;
      } else if (end == '/' && program[at] == '[') {  // A slash in brackets does not end a pattern.
        at = std::min(program.find(']', at + 2), program.size());
      }
    }
    return at + 1;
  };
  for (size_t at = 0; at < program.size();) {
    const char c = program[at];
    const char before = words.size() < 2 ? ' ' : words[words.size() - 2];
    if (c == '"') {
      at = skip_to(at, '"');
    } else if (c == '#') {
      at = std::min(program.find('\n', at), program.size());
    } else if (c == '/' && !in_name(before) && before != ')' && before != ']') {  // behind a value it divides
      at = skip_to(at, '/');
    } else if (std::isspace(static_cast<unsigned char>(c))) {
      if (c == '\n') words += "; ";
      ++at;
    } else {
      size_t end = at + 1;
      while (in_name(c) && end < program.size() && in_name(program[end])) ++end;
      words.append(program.substr(at, end - at)).append(" ");
      at = end;
    }
  }
  return words;
}

// A BEGIN that only sets variables is the same in each batch; one that prints or reads is not. `x[...]++` counts.
bool awk_program_looks(std::string_view program) {
  const std::string words = awk_words(program);
  const auto has = [](std::string_view text, std::string_view what) { return text.find(what) != text.npos; };
  for (const char* sign : {" END ", " NR ", " FNR ", " getline ", " ] + + "}) {
    if (has(words, sign)) return true;
  }
  const size_t begin = words.find(" BEGIN ");
  if (begin == std::string::npos) return false;
  const std::string_view block = std::string_view(words).substr(begin, words.find("}", begin) - begin);
  return has(block, " print ") || has(block, " printf ");
}

// Outside of all brackets a comma can only join the two patterns of a range.
bool has_awk_range(std::string_view program) {
  int depth = 0;
  for (const char c : awk_words(program)) {
    if (c == '(' || c == '[' || c == '{') ++depth;
    if (c == ')' || c == ']' || c == '}') --depth;
    if (c == ',' && depth == 0) return true;
  }
  return false;
}

bool awk_looks(const Argv& argv) {
  static const std::set<std::string_view> kWithValue = {"-F", "-v", "-f", "-W", "--assign", "--field-separator"};
  for (size_t i = 1; i < argv.size(); ++i) {
    const std::string& word = argv[i];
    if (kWithValue.contains(word)) {
      ++i;
    } else if (!word.starts_with("-F") && !word.starts_with("-v")) {
      const std::string_view behind_name(std::find_if_not(word.begin(), word.end(), in_name), word.end());
      const bool assigns = behind_name.starts_with('=') && !behind_name.starts_with("==");  // as in OFS=,
      if (awk_program_looks(word) || (!assigns && !word.starts_with('-') && has_awk_range(word))) return true;
    }
  }
  return false;
}

// Options that number lines or squeeze empty ones. Long options may be abbreviated.
bool cat_looks(const Argv& argv) {
  return std::any_of(argv.begin() + 1, std::find(argv.begin() + 1, argv.end(), "--"), [](const std::string& word) {
    if (word.starts_with("--")) return word.starts_with("--n") || word.starts_with("--sq");
    return word.starts_with('-') && word.find_first_of("nbs") != word.npos;
  });
}

// Behind `script[at]`, the sign that ends a pattern: its next bare appearance and one more.
size_t behind_pattern(std::string_view script, size_t at) {
  const char end = script[at];
  for (++at; at < script.size() && script[at] != end; ++at) {
    if (script[at] == '\\') ++at;
  }
  return std::min(at + 1, script.size());
}

// Addresses by number or `$`, ranges, and commands that join, count, keep or end lines.
bool sed_script_looks(std::string_view script) {
  constexpr std::string_view kBlank = " \t\n;{}!", kBeyond = "=nNDgGhHxPqQ,";
  for (size_t at = script.find_first_not_of(kBlank); at < script.size(); at = script.find_first_not_of(kBlank, at)) {
    const char c = script[at];
    if (c == '$' || std::isdigit(static_cast<unsigned char>(c))) return true;
    if (c == '/') {
      at = behind_pattern(script, at);
    } else if (c == 's' || c == 'y' || c == 'b' || c == 't') {  // a label ends as flags do
      if (c != 'b' && c != 't' && at + 1 < script.size())
        at = behind_pattern(script, behind_pattern(script, at + 1) - 1);
      at = std::min(script.find_first_of(";}\n", at), script.size());
    } else if (kBeyond.find(c) != kBeyond.npos) {
      return true;
    } else if (c == 'a' || c == 'i' || c == 'c' || c == 'w' || c == 'r' || c == ':' || c == '#') {
      do at = std::min(script.find('\n', at + 1), script.size());  // a text, which goes on behind a backslash; a name
      while (at < script.size() && script[at - 1] == '\\');
    } else {
      ++at;
    }
  }
  return false;
}

bool sed_looks(const Argv& argv) {
  bool by_option = false, looks = false;
  for (size_t i = 1; i < argv.size(); ++i) {
    if (argv[i] == "-e" && i + 1 < argv.size()) {
      by_option = true;
      looks |= sed_script_looks(argv[++i]);
    } else if (argv[i] == "-f") {
      by_option = true;
      ++i;
    } else if (argv[i].starts_with("--null") || argv[i].starts_with("--zero")) {
      return true;
    } else if (argv[i].size() > 1 && argv[i][0] == '-' && argv[i][1] != '-') {
      if (argv[i].substr(0, argv[i].find_first_of("efil")).find('z') != std::string::npos) return true;
    } else if (!argv[i].starts_with('-') && !by_option) {
      return looks || sed_script_looks(argv[i]);
    }
  }
  return looks;
}

// To translate another byte into a line's end is the work of one line; to take line ends away or squeeze them is not.
bool tr_looks(const Argv& argv) {
  std::string letters;
  std::vector<bool> newline;  // of each operand: does it name the line's end
  for (auto word = argv.begin() + 1; word != argv.end(); ++word) {
    if (word->size() > 1 && word->front() == '-') {
      letters += *word;
      continue;
    }
    const auto has = [&](const char* what) { return word->find(what) != word->npos; };
    newline.push_back(has("\\n") || has("\n") || has("\\012") || has("[:space:]") || has("[:cntrl:]"));
  }
  if (newline.empty()) return false;
  const auto asked = [&](const char* any) { return letters.find_first_of(any) != letters.npos; };
  const bool first = newline[0] != asked("cC");
  if (asked("s")) return first || newline.back();
  return first && (asked("d") || newline.size() < 2 || !newline[1]);
}

bool jq_looks(const Argv& argv) {
  return std::any_of(argv.begin() + 1, argv.end(), [](const std::string& word) {
    const bool letters = word.size() > 1 && word[0] == '-' && word[1] != '-';
    return word == "--slurp" || word == "--null-input" || (letters && word.find_first_of("sn") != word.npos);
  });
}

// One command for each line, or as many as fit.
bool xargs_looks(const Argv& argv) {
  return std::none_of(argv.begin() + 1, argv.end(), [&](const std::string& word) {
    const size_t next = static_cast<size_t>(&word - argv.data()) + 1;
    const bool one = next < argv.size() && argv[next] == "1";
    return word == "-L1" || word == "-n1" || word.starts_with("-I") || (one && (word == "-L" || word == "-n"));
  });
}

// A shell's script: any of its commands, each taken to end at a sign of the shell.
bool script_looks(const Argv& argv) {
  for (size_t i = 1; i + 1 < argv.size(); ++i) {
    if (!argv[i].starts_with('-') || !argv[i].ends_with('c')) continue;
    Argv command;
    std::string word;
    char quote = 0;
    for (const char c : argv[i + 1] + ";") {
      if (quote ? c == quote : c == '"' || c == '\'') {
        quote = quote ? '\0' : c;
        continue;
      }
      const bool sign = std::string_view("|;&()\n").find(c) != std::string_view::npos;
      if (quote || (!sign && c != ' ' && c != '\t')) {
        word += c;
        continue;
      }
      if (!word.empty()) command.push_back(std::exchange(word, {}));
      if (sign && !command.empty() && looks_beyond_a_line(command)) return true;
      if (sign) command.clear();
    }
  }
  return false;
}

// Options that count lines or show others beside the one that matches.
bool grep_looks(const Argv& argv) {
  for (size_t i = 1; i < argv.size() && argv[i] != "--"; ++i) {
    const std::string_view word = argv[i];
    if (word == "-e" || word == "-f" || word == "--regexp" || word == "--file") {
      ++i;
    } else if (word.starts_with("--")) {
      const std::string_view given = word.substr(0, word.find('='));  // or only its beginning, as getopt allows
      if (given == "--file" || given == "--regexp" || given == "--null") continue;
      for (const char* name : {"--count", "--max-count", "--line-number", "--byte-offset", "--after-context",
                               "--before-context", "--context", "--quiet", "--silent", "--files-with", "--null-data"}) {
        if (word.starts_with(name) || std::string_view(name).starts_with(given)) return true;
      }
    } else if (word.size() > 1 && word[0] == '-') {
      const std::string_view letters = word.substr(1, word.find_first_of("ef") - 1);  // a pattern follows these
      if (letters.find_first_of("cmnbzABCqlL0123456789") != letters.npos) return true;
    }
  }
  return false;
}

// True if a variable or a file might carry something from one line to the next. Only fields may be assigned.
bool awk_may_keep_state(const std::string& program) {
  static const RE2 kFieldAssignment(R"(\$ \w+ ([-+*/] )?=| O?FS =|[=!<>] =)");
  static const RE2 kState(
      R"(=|\+ \+|- -|\[| (exit|nextfile|rand|split|match|system) | printf? [^;}]*[>|]|sub \( ([^,]*,){2} [^$])");
  std::string words = awk_words(program);
  RE2::GlobalReplace(&words, "= =", "<");
  RE2::GlobalReplace(&words, kFieldAssignment, "");
  return RE2::PartialMatch(words, kState);
}
}  // namespace

Argv without_wrappers(const Argv& argv) {
  RS_CHECK(!argv.empty(), "a stage has a name");
  static const std::set<std::string> kWrappers = {"env",  "nice",   "stdbuf", "timeout",  "busybox", "command", "nohup",
                                                  "time", "ionice", "setsid", "unbuffer", "chrt",    "exec"};
  if (!kWrappers.contains(argv[0].substr(argv[0].rfind('/') + 1))) return argv;
  const auto command = std::find_if_not(argv.begin() + 1, argv.end(), [](const std::string& word) {
    const bool number = !word.empty() && std::isdigit(static_cast<unsigned char>(word[0]));
    return word.starts_with('-') || word.find('=') != word.npos || number;
  });
  return command == argv.end() ? argv : without_wrappers(Argv(command, argv.end()));
}

bool treats_lines_alone(const Argv& argv, bool gets_records) {
  if (looks_beyond_a_line(argv)) return false;
  const std::string& name = argv[0];
  const auto any_argument = [&](const char* pattern) {
    return std::any_of(argv.begin() + 1, argv.end(),
                       [&](const auto& word) { return RE2::PartialMatch(word, pattern); });
  };
  if (name == "cat" || name == "rev") return argv.size() == 1;
  if (name == "sed") return !any_argument(R"(^-\w*f|^--(f|e)|(^|[;{/\s])[gipI\d]*[wWR] )");
  if (name == "jq") return gets_records && !any_argument(R"(^-\w*[fej]|^--(from|exit|join)|(^|[^.\w])(input|halt))");
  if (name != "awk" && name != "mawk" && name != "gawk")
    return name == "cut" || name == "tr" || name == "grep" || name == "egrep" || name == "fgrep";
  size_t program = 1;
  while (program < argv.size() && (argv[program].starts_with("-F") || argv[program].starts_with("-v")))
    program += argv[program].size() == 2 ? 2 : 1;
  return program + 1 == argv.size() && !any_argument(R"(^-[^Fv]|RS=)") && !awk_may_keep_state(argv.back());
}

bool looks_beyond_a_line(const Argv& command) {
  const Argv argv = without_wrappers(command);
  static const std::set<std::string> kNames = {
      "sort",  "uniq",   "wc",  "head",  "tail",   "tac",    "nl",      "shuf",      "comm",      "join",     "paste",
      "split", "csplit", "sum", "cksum", "md5sum", "b2sum",  "sha1sum", "sha256sum", "sha512sum", "datamash", "tsort",
      "pr",    "fmt",    "od",  "xxd",   "base64", "column", "zip",     "gzip",      "zstd"};
  const std::string name = argv[0].substr(argv[0].rfind('/') + 1);
  if (kNames.contains(name)) return true;
  if (name == "awk" || name == "mawk" || name == "gawk" || name == "nawk") return awk_looks(argv);
  if (name == "sed" || name == "gsed") return sed_looks(argv);
  if (name == "tr") return tr_looks(argv);
  if (name == "jq") return jq_looks(argv);
  if (name == "xargs") return xargs_looks(argv);
  if (name == "sh" || name == "bash" || name == "dash") return script_looks(argv);
  if (name == "cut")
    return std::any_of(argv.begin() + 1, argv.end(), [](const std::string& word) {
      return word.starts_with("--z") ||
             (word.starts_with('-') && word.substr(0, word.find_first_of("bcdf")).ends_with('z'));
    });
  if (name == "cat") return cat_looks(argv);
  return (name == "grep" || name == "egrep" || name == "fgrep") && grep_looks(argv);
}
}  // namespace rs
