// Which words of a command may name files that it needs. Pure: the caller finds out which of them exist.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace rs {
enum class ScriptLanguage { kUnknown, kPython, kShell, kAwk, kPerl, kRuby, kJavaScript };

struct CommandFile {
  enum class Role {
    kScript,        // A program behind a wrapper such as env, an interpreter's script, or the operand of -f.
    kData,          // Any other argument.
    kPythonModule,  // The dotted name after -m.
    kInlineCode,    // The text after -c.
    kPythonPath,    // A directory in a PYTHONPATH that the command sets.
  };
  Role role = Role::kData;
  std::string word;
  ScriptLanguage language = ScriptLanguage::kUnknown;
  bool operator==(const CommandFile&) const = default;
};

// The result does not include argv[0] itself. Directories of PYTHONPATH come first.
std::vector<CommandFile> files_of_command(const std::vector<std::string>& argv);

// Whether `path` is an installed interpreter, such as /usr/bin/perl or venv/bin/python, of which a copy would not work.
bool is_interpreter_path(std::string_view path);

// Judges by the #! line, or else by the extension.
ScriptLanguage language_of_script(std::string_view path, std::string_view content);

// Splits shell code into simple commands and removes quotes. It expands nothing, and omits redirected output.
std::vector<std::vector<std::string>> shell_commands(std::string_view code);
}  // namespace rs
