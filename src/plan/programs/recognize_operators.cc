#include "plan/programs/recognize_operators.h"

#include <algorithm>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "operators/registry.h"
#include "plan/syntax/words.h"
#include "re2/re2.h"

namespace rs {
namespace {
using Command = std::span<const std::string>;
constexpr size_t kMaxScriptBytes = size_t{4} << 20;

std::string_view base_name(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// Matches python, python3.12, pypy3 and so on.
bool is_python(std::string_view program) {
  const std::string_view name = base_name(program);
  const std::string_view stem = name.substr(0, name.find_last_not_of("0123456789.") + 1);
  return stem == "python" || stem == "pypy";
}

// Skips a leading `env` with its options and assignments.
Command without_env(Command argv) {
  if (base_name(argv[0]) != "env") return argv;
  size_t at = 1;
  for (; at < argv.size() && (argv[at].starts_with('-') || argv[at].find('=') != std::string::npos); ++at) {
    if (argv[at] == "-u" || argv[at] == "--unset") ++at;
  }
  return argv.subspan(std::min(at, argv.size()));
}

// The script that the interpreter runs. Empty with -c and -m, which name no file.
std::string script_of(Command argv) {
  RS_CHECK(is_python(argv[0]), "only Python's options are known");
  for (size_t at = 1; at < argv.size(); ++at) {
    const std::string& word = argv[at];
    if (!word.starts_with('-')) return word;
    if (word.starts_with("-c") || word.starts_with("-m")) break;
    if (word == "-W" || word == "-X") ++at;
  }
  return "";
}

// Empty if the path is not a readable regular file. Opening a FIFO could block.
std::string read_script(const std::string& path, io::Directory* files) {
  const StatusOr<io::FileStat> stat = files->stat(path);
  if (!stat.ok() || stat->type != io::FileStat::Type::kRegular) return "";
  return io::read_whole(path, kMaxScriptBytes, files).value_or("");
}

bool is_package(absl::string_view module) { return module.substr(0, module.find('.')) == "rainstorm"; }

bool is_import_statement(absl::string_view statement) {
  using Words = std::vector<absl::string_view>;
  const Words words = absl::StrSplit(statement, absl::ByAnyChar(" \t\r,"), absl::SkipEmpty());
  if (words.size() < 2) return false;
  if (words[0] == "from") return is_package(words[1]) && words.size() > 2 && words[2].substr(0, 6) == "import";
  if (words[0] != "import") return false;
  for (size_t i = 1; i < words.size(); ++i) {
    if (is_package(words[i]) && words[i - 1] != "as") return true;
  }
  return false;
}

// The text of the local Python script that the command runs, or nothing.
std::string python_source(Command argv, io::Directory* files) {
  RS_CHECK(!argv.empty(), "a stage has a name");
  const Command command = without_env(argv);
  if (command.empty()) return "";
  if (is_python(command[0])) {
    const std::string script = script_of(command);
    return script.empty() ? "" : read_script(script, files);
  }
  const std::string& path = command[0];
  if (path.find('/') == std::string::npos && !path.ends_with(".py")) return "";
  std::string source = read_script(path, files);
  const bool runs_python = source.starts_with("#!") && source.find("python") < source.find('\n');
  return runs_python || path.ends_with(".py") ? source : "";
}
}  // namespace

bool imports_rainstorm(std::string_view source) {
  if (source.starts_with("\xef\xbb\xbf")) source.remove_prefix(3);
  for (const absl::string_view line : absl::StrSplit(absl::string_view(source.data(), source.size()), '\n')) {
    for (const absl::string_view statement : absl::StrSplit(line.substr(0, line.find('#')), ';')) {
      if (is_import_statement(statement)) return true;
    }
  }
  return false;
}

bool uses_row_operator(std::string_view source) {
  // A script of an earlier release may have a decorator of its own with this name.
  static const RE2 kOwn(R"(\bdef[ \t]+row_operator\b)", RE2::Latin1);
  static const RE2 kUse(R"((?m)^[ \t]*@(?:\w+\.)?row_operator\b|^[^#\n]*\brow_operator\()", RE2::Latin1);
  const re2::StringPiece text(source.data(), source.size());
  return RE2::PartialMatch(text, kUse) && !RE2::PartialMatch(text, kOwn);
}

void recognize_operators(JobSpec* job, io::Directory* files) {
  for (StageSpec& stage : job->stages) {
    if (stage.kind != StageSpec::Kind::kProgram || stage.framed) continue;
    const std::string source = python_source(stage.argv, files);
    stage.framed = imports_rainstorm(source);
    stage.rows = stage.framed && uses_row_operator(source);
  }
}

void add_classic_keys(JobSpec* job) {
  for (auto stage = job->stages.begin(); stage != job->stages.end(); ++stage) {
    const std::vector<std::string> by = {"by", stage->argv.back()};
    const bool names_field = stage->argv.size() > 1 && by[1].find(':') != std::string::npos && parse_verb(by).ok();
    if (!stage->framed || !names_field) continue;
    if (stage != job->stages.begin() && (stage - 1)->argv == by) continue;
    stage = job->stages.insert(stage, {.kind = StageSpec::Kind::kVerb, .argv = by, .text = "by " + quote_word(by[1])});
    ++stage;
  }
}
}  // namespace rs
