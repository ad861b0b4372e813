#include "plan/programs/command_files.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "base/check.h"

namespace rs {
namespace {
// Each file with the first letter of its role.
std::string named_by(const std::string& line) {
  const auto commands = shell_commands(line);
  RS_CHECK(commands.size() == 1, "the line is one command");
  std::vector<std::string> found;
  for (const CommandFile& file : files_of_command(commands[0]))
    found.push_back(std::string(1, "SDMCP"[static_cast<int>(file.role)]) + ":" + file.word);
  return absl::StrJoin(found, " ");
}

TEST(CommandFiles, FindsTheScriptOfAnInterpreter) {
  EXPECT_EQ(named_by("python3 -u -W ignore x.py --table=t.csv"), "S:x.py D:t.csv");
  EXPECT_EQ(named_by("/opt/venv/bin/python3.11 -um pkg.tool a"), "M:pkg.tool D:a");
  EXPECT_EQ(named_by("env PYTHONPATH=lib:more nice python3 -c 'import x'"), "P:lib P:more C:import x");
  EXPECT_EQ(named_by("bash -eo pipefail ../x.sh"), "S:../x.sh");
  EXPECT_EQ(named_by("env A=1 ./op in"), "S:./op D:in");
  EXPECT_EQ(named_by("env A=1 /usr/bin/perl -pe s/a/b/"), "");
}

TEST(CommandFiles, APatternIsNotAFile) {
  EXPECT_EQ(named_by("grep -o .env"), "");
  EXPECT_EQ(named_by("grep -e secret -Ff patterns --file=more"), "S:patterns S:more");
  EXPECT_EQ(named_by("awk -F f -v t=table -fp.awk lookup -"), "D:table S:p.awk D:lookup");
  EXPECT_EQ(named_by("sed -n --file x.sed"), "S:x.sed");
  EXPECT_EQ(named_by("jq -e -f x.jq"), "S:x.jq");
  EXPECT_EQ(named_by("tr a b"), "");
}

TEST(CommandFiles, KnowsInterpretersFromOwnPrograms) {
  for (const char* path : {"/usr/bin/python3", "venv/bin/python", "/bin/sh", "/usr/bin/env", "/opt/py/python3.12"})
    EXPECT_TRUE(is_interpreter_path(path)) << path;
  for (const char* path : {"python3", "./node", "bin/op", "./python.py", "/bin/cat"})
    EXPECT_FALSE(is_interpreter_path(path)) << path;
}

TEST(CommandFiles, TheFirstLineDecidesTheLanguage) {
  EXPECT_EQ(language_of_script("x.py", "#!/bin/sh\n"), ScriptLanguage::kShell);
  EXPECT_EQ(language_of_script("op", "#!/usr/bin/env -S python3 -u"), ScriptLanguage::kPython);
  EXPECT_EQ(language_of_script("x.rb", "#!\n"), ScriptLanguage::kRuby);
  EXPECT_EQ(language_of_script("op", ""), ScriptLanguage::kUnknown);
}

TEST(CommandFiles, SplitsShellCode) {
  using Commands = std::vector<std::vector<std::string>>;
  EXPECT_EQ(shell_commands("if A=1 ./a 'b c' <in >>out; then # ./no\n x\\\n y | z; fi"),
            Commands({{"env", "A=1", "./a", "b c", "in"}, {"x", "y"}, {"z"}, {"fi"}}));
}
}  // namespace
}  // namespace rs
