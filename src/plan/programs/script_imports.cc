#include "plan/programs/script_imports.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"

namespace rs {
namespace {
bool is_dotted_name_byte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || c == '.' || byte >= 0x80;
}

bool is_dotted_name(std::string_view token) {
  return !token.empty() && std::ranges::all_of(token, is_dotted_name_byte);
}

// Returns the offset after the string literal that starts at `begin`. One that is not closed ends with its line.
size_t end_of_python_string(std::string_view source, size_t begin) {
  RS_CHECK(source[begin] == '"' || source[begin] == '\'', "a literal starts with a quote");
  const std::string triple(3, source[begin]);
  const std::string quote = source.substr(begin).starts_with(triple) ? triple : triple.substr(2);
  for (size_t at = begin + quote.size(); at < source.size(); at += source[at] == '\\' ? 2 : 1) {
    if (source.substr(at).starts_with(quote)) return at + quote.size();
    if (source[at] == '\n' && quote.size() == 1) return at;
  }
  return source.size();
}

// A token is a dotted name, a string literal with its quotes, or one other byte. A newline within brackets is dropped.
std::vector<std::string_view> python_tokens(std::string_view source) {
  std::vector<std::string_view> tokens;
  size_t depth = 0;
  for (size_t at = source.starts_with("\xef\xbb\xbf") ? 3 : 0; at < source.size();) {
    const char c = source[at];
    size_t end = at + 1;
    if (c == '"' || c == '\'') end = end_of_python_string(source, at);
    if (c == '#') end = std::min(source.find('\n', at), source.size());
    if (c == '\\') end = std::min(source.find('\n', at), source.size() - 1) + 1;
    while (is_dotted_name_byte(c) && end < source.size() && is_dotted_name_byte(source[end])) ++end;
    if (c == '(' || c == '[' || c == '{') ++depth;
    if ((c == ')' || c == ']' || c == '}') && depth > 0) --depth;
    const bool dropped = std::string_view(" \t\r\f#\\()").find(c) != std::string_view::npos || (c == '\n' && depth > 0);
    if (!dropped) tokens.push_back(source.substr(at, end - at));
    RS_CHECK(end > at, "each token takes at least one byte");
    at = end;
  }
  return tokens;
}

class ImportReader {
 public:
  explicit ImportReader(std::string_view source) : tokens_(python_tokens(source)) {}

  std::vector<std::string> read() {
    while (next_ < tokens_.size()) {
      const std::string_view token = tokens_[next_++];
      if (token == "import") {
        read_names("");
      } else if (token == "from" && is_dotted_name(peek(0)) && peek(1) == "import") {
        const std::string module(peek(0));
        next_ += 2;
        if (peek(0) == "*") found_.push_back(module);
        read_names(module.ends_with('.') ? module : module + ".");
      } else if (token == "__import__" || token.ends_with("import_module")) {
        add_literal("", peek(0));
      } else if (token == "__all__") {
        while (next_ < tokens_.size() && peek(0) != "\n") add_literal(".", tokens_[next_++]);
      }
    }
    return std::move(found_);
  }

 private:
  std::string_view peek(size_t ahead) const { return next_ + ahead < tokens_.size() ? tokens_[next_ + ahead] : ""; }

  void read_names(const std::string& prefix) {
    while (is_dotted_name(peek(0))) {
      found_.push_back(prefix + std::string(peek(0)));
      next_ += peek(1) == "as" ? 3 : 1;
      if (peek(0) != ",") return;
      ++next_;
    }
  }

  void add_literal(const std::string& prefix, std::string_view token) {
    if (token.size() < 3 || (token[0] != '"' && token[0] != '\'')) return;
    const std::string_view name = token.substr(1, token.size() - 2);
    if (is_dotted_name(name)) found_.push_back(prefix + std::string(name));
  }

  const std::vector<std::string_view> tokens_;
  size_t next_ = 0;
  std::vector<std::string> found_;
};

// Only scripts count. The other arguments in a shell script are often its outputs, or files that exist on the nodes.
// A variable at the start of a path is taken for the script's directory.
std::vector<std::string> paths_in_shell_script(std::string_view source) {
  const std::string code = absl::StrReplaceAll(
      std::string(source), {{"$(dirname \"$0\")", "$D"}, {"$(dirname $0)", "$D"}, {"${0%/*}", "$D"}});
  std::vector<std::string> paths;
  for (std::vector<std::string>& command : shell_commands(code)) {
    command.insert(command.begin(), "exec");  // Behind a wrapper, the program itself is reported too.
    for (const CommandFile& file : files_of_command(command))
      if (file.role == CommandFile::Role::kScript)
        paths.push_back(file.word.starts_with('$') ? file.word.substr(file.word.find('/') + 1) : file.word);
  }
  return paths;
}

std::vector<std::string> paths_matching(const char* pattern, const std::vector<std::string>& suffixes,
                                        std::string_view source) {
  const RE2 regex(pattern, RE2::Latin1);
  RS_CHECK(regex.ok() && regex.NumberOfCapturingGroups() == 1, "a pattern captures the name");
  std::vector<std::string> paths;
  re2::StringPiece rest(source.data(), source.size());
  for (std::string name; RE2::FindAndConsume(&rest, regex, &name);)
    for (const std::string& suffix : suffixes) paths.push_back(absl::StrReplaceAll(name, {{"::", "/"}}) + suffix);
  return paths;
}
}  // namespace

std::vector<std::string> python_imports(std::string_view source) { return ImportReader(source).read(); }

std::vector<std::string> included_paths(ScriptLanguage language, std::string_view source) {
  switch (language) {
    case ScriptLanguage::kShell:
      return paths_in_shell_script(source);
    case ScriptLanguage::kAwk:
      return paths_matching(R"re((?m)^\s*@include\s+"([^"\n]+)")re", {"", ".awk"}, source);
    case ScriptLanguage::kPerl: {
      std::vector<std::string> paths =
          paths_matching(R"re((?m)(?:^|;)\s*(?:use|require)\s+([\w:]+))re", {".pm"}, source);
      for (std::string& path : paths_matching(R"re(\brequire[\s(]+["']([^"'\n]+)["'])re", {""}, source))
        paths.push_back(std::move(path));
      return paths;
    }
    case ScriptLanguage::kRuby:
      return paths_matching(R"re((?m)^\s*require(?:_relative)?[\s(]+["']([^"'\n]+?)(?:\.rb)?["'])re", {".rb"}, source);
    case ScriptLanguage::kJavaScript:
      return paths_matching(R"re(\b(?:require|import|from)[\s(]*["'](\.\.?/[^"'\n]+)["'])re", {"", ".js", "/index.js"},
                            source);
    case ScriptLanguage::kPython:
    case ScriptLanguage::kUnknown:
      break;
  }
  return {};
}
}  // namespace rs
