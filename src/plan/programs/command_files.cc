#include "plan/programs/command_files.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "plan/programs/beyond_line.h"

namespace rs {
namespace {
using FileRole = CommandFile::Role;

std::string_view last_part(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// A version is ignored, as in python3.11. Returns nullopt if `path` is not an interpreter.
std::optional<ScriptLanguage> interpreted_by(std::string_view path) {
  using enum ScriptLanguage;
  static const std::map<std::string_view, ScriptLanguage> kInterpreters = {
      {"python", kPython}, {"pypy", kPython},     {"sh", kShell},          {"bash", kShell},     {"dash", kShell},
      {"zsh", kShell},     {"ksh", kShell},       {"source", kShell},      {"awk", kAwk},        {"gawk", kAwk},
      {"mawk", kAwk},      {"nawk", kAwk},        {"perl", kPerl},         {"ruby", kRuby},      {"node", kJavaScript},
      {"php", kUnknown},   {"lua", kUnknown},     {"nodejs", kJavaScript}, {"luajit", kUnknown}, {"tclsh", kUnknown},
      {"java", kUnknown},  {"Rscript", kUnknown}, {"julia", kUnknown},     {"env", kUnknown}};
  if (path == ".") return kShell;
  const std::string_view name = last_part(path);
  const auto found = kInterpreters.find(name.substr(0, name.find_last_not_of("0123456789.") + 1));
  return found == kInterpreters.end() ? std::nullopt : std::optional(found->second);
}

// Reads the arguments of one command, after its wrappers.
class CommandReader {
 public:
  CommandReader(std::vector<std::string> argv, std::vector<CommandFile>* found)
      : argv_(std::move(argv)), found_(*found) {
    RS_CHECK(!argv_.empty(), "a command has a name");
  }

  void read() {
    static const std::set<std::string_view> kWithoutFiles = {"tr", "cut", "echo", "printf", "rev", "fold"};
    static const std::set<std::string_view> kGreps = {"grep", "egrep", "fgrep", "zgrep", "rg"};
    const std::string_view name = last_part(argv_[0]);
    const std::optional<ScriptLanguage> interpreter = interpreted_by(argv_[0]);
    language_ = interpreter.value_or(ScriptLanguage::kUnknown);
    if (kWithoutFiles.contains(name)) return;
    if (kGreps.contains(name)) return read_filter("efmABCdD");
    if (name == "sed") return read_filter("efl");
    if (name == "jq") return read_filter("fL");
    if (language_ == ScriptLanguage::kAwk) return read_filter("efFvW");
    if (language_ == ScriptLanguage::kPython) {
      read_script("cmWX");
    } else if (language_ == ScriptLanguage::kShell) {
      read_script("coO");
    } else if (interpreter) {
      read_script("eEIM");
    }
    while (next_ < argv_.size()) add_data(argv_[next_++]);
  }

 private:
  struct Option {
    char letter = 0;  // 0: it has no value.
    std::string value;
  };

  bool at_option() const { return next_ < argv_.size() && argv_[next_].starts_with('-') && argv_[next_] != "-"; }
  std::string take() { return next_ < argv_.size() ? argv_[next_++] : ""; }

  // Reads a word such as -Ff, -fPATH or --file=PATH. `with_value` has the letters that take a value.
  Option take_option(std::string_view with_value) {
    RS_CHECK(at_option(), "the caller has seen an option");
    const std::string word = take();
    if (word.starts_with("--")) {
      const size_t equals = word.find('=');
      const std::string name = word.substr(0, equals);
      const bool is_file = name == "--file" || name == "--from-file";
      if (!is_file && name != "--regexp" && name != "--expression") return {};
      return {is_file ? 'f' : 'e', equals == std::string::npos ? take() : word.substr(equals + 1)};
    }
    const size_t at = word.find_first_of(with_value);
    if (at == std::string::npos) return {};
    return {word[at], at + 1 < word.size() ? word.substr(at + 1) : take()};
  }

  // The first operand of grep, sed, awk or jq is a pattern or a program, unless an option has given one.
  void read_filter(std::string_view with_value) {
    bool has_program = false;
    while (next_ < argv_.size()) {
      if (!at_option()) {
        const std::string operand = take();
        if (std::exchange(has_program, true)) add_data(operand);
        continue;
      }
      const Option option = take_option(with_value);
      has_program |= option.letter == 'e' || option.letter == 'f';
      if (option.letter == 'f') add(FileRole::kScript, option.value);
      if (option.letter == 'v') add_data(option.value);
    }
  }

  void read_script(std::string_view with_value) {
    while (at_option()) {
      const Option option = take_option(with_value);
      if (option.letter == 'c') return add(FileRole::kInlineCode, option.value);
      if (option.letter == 'm') return add(FileRole::kPythonModule, option.value);
      if (option.letter == 'e' || option.letter == 'E') return;
    }
    add(FileRole::kScript, take());
  }

  void add(FileRole role, const std::string& word) {
    if (!word.empty() && word != "-") found_.push_back({role, word, language_});
  }

  void add_data(const std::string& word) {
    const std::string path = word.substr(word.find('=') + 1);
    if (!path.empty() && !path.starts_with('-')) found_.push_back({FileRole::kData, path});
  }

  const std::vector<std::string> argv_;
  std::vector<CommandFile>& found_;
  ScriptLanguage language_ = ScriptLanguage::kUnknown;
  size_t next_ = 1;
};

class ShellSplitter {
 public:
  std::vector<std::vector<std::string>> split(std::string_view code) {
    for (size_t at = 0; at < code.size(); ++at) {
      const char c = code[at];
      if (c == '\\' && at + 1 < code.size()) {
        if (code[++at] != '\n') word_ += code[at];
      } else if (c == '\'' || c == '"') {
        const size_t end = std::min(code.find(c, at + 1), code.size());
        word_ += code.substr(at + 1, end - at - 1);
        at = end;
      } else if (c == '#' && word_.empty()) {
        at = std::min(code.find('\n', at), code.size()) - 1;
      } else if (std::string_view(" \t<>").find(c) != std::string_view::npos) {
        end_word();
        is_output_ |= c == '>';
      } else if (std::string_view("\n;|&()`").find(c) != std::string_view::npos) {
        end_command();
      } else {
        word_ += c;
      }
    }
    end_command();
    return std::move(commands_);
  }

 private:
  void end_word() {
    static const std::set<std::string_view> kKeywords = {"if",    "then",  "else", "elif", "do",
                                                         "while", "until", "!",    "{"};
    if (word_.empty()) return;
    const std::string word = std::exchange(word_, "");
    if (std::exchange(is_output_, false) || (words_.empty() && kKeywords.contains(word))) return;
    if (words_.empty() && word.find('=') != std::string::npos) words_.emplace_back("env");
    words_.push_back(word);
  }

  void end_command() {
    end_word();
    is_output_ = false;
    if (!words_.empty()) commands_.push_back(std::exchange(words_, {}));
  }

  std::vector<std::vector<std::string>> commands_;
  std::vector<std::string> words_;
  std::string word_;
  bool is_output_ = false;  // The next word follows a '>'.
};
}  // namespace

std::vector<CommandFile> files_of_command(const std::vector<std::string>& argv) {
  std::vector<std::string> command = without_wrappers(argv);
  RS_CHECK(!command.empty() && command.size() <= argv.size(), "wrappers come before the command");
  const size_t wrappers = argv.size() - command.size();
  std::vector<CommandFile> found;
  for (size_t i = 0; i < wrappers; ++i) {
    if (!argv[i].starts_with("PYTHONPATH=")) continue;
    const std::string value = argv[i].substr(argv[i].find('=') + 1);
    const std::vector<std::string> directories = absl::StrSplit(value, ':');
    for (const std::string& directory : directories) found.push_back({FileRole::kPythonPath, directory});
  }
  const std::string& name = command[0];
  const bool is_installed = name.starts_with("/usr/") || name.starts_with("/bin/") || is_interpreter_path(name);
  if (wrappers > 0 && name.find('/') != std::string::npos && !is_installed) found.push_back({FileRole::kScript, name});
  CommandReader(std::move(command), &found).read();
  return found;
}

bool is_interpreter_path(std::string_view path) {
  const size_t slash = path.rfind('/');
  const std::optional<ScriptLanguage> language = interpreted_by(path);
  if (slash == std::string_view::npos || !language) return false;
  const std::string_view directory = last_part(path.substr(0, slash));
  return language == ScriptLanguage::kPython || directory == "bin" || directory == "shims";
}

ScriptLanguage language_of_script(std::string_view path, std::string_view content) {
  using enum ScriptLanguage;
  if (content.starts_with("#!")) {
    const std::string line(content.substr(2, content.find('\n') - 2));
    const std::vector<std::string> words = absl::StrSplit(line, absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (!words.empty()) return interpreted_by(without_wrappers(words)[0]).value_or(kUnknown);
  }
  static const std::map<std::string_view, ScriptLanguage> kExtensions = {
      {".py", kPython}, {".sh", kShell},      {".awk", kAwk},        {".pl", kPerl},       {".pm", kPerl},
      {".rb", kRuby},   {".js", kJavaScript}, {".mjs", kJavaScript}, {".cjs", kJavaScript}};
  const auto found = kExtensions.find(path.substr(std::min(path.rfind('.'), path.size())));
  return found == kExtensions.end() ? kUnknown : found->second;
}

std::vector<std::vector<std::string>> shell_commands(std::string_view code) { return ShellSplitter().split(code); }
}  // namespace rs
