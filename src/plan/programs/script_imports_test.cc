#include "plan/programs/script_imports.h"

#include <gtest/gtest.h>

#include <random>

namespace rs {
namespace {
using Names = std::vector<std::string>;

TEST(ScriptImports, FindsEachFormOfAPythonImport) {
  EXPECT_EQ(python_imports("import a, b.c as d; import e\ntry: import f\n"), Names({"a", "b.c", "e", "f"}));
  EXPECT_EQ(python_imports("from a import (b as c,  # why\n  d,\n)\nx = 1\n"), Names({"a.b", "a.d"}));
  EXPECT_EQ(python_imports("from . import a\r\nfrom ..b import \\\r\n c\nfrom d import *"),
            Names({".a", "..b.c", "d"}));
  EXPECT_EQ(python_imports("m = importlib.import_module('a.b')\n__all__ = [\n'c']\nx = 'd'"), Names({"a.b", ".c"}));
  EXPECT_EQ(python_imports("\xef\xbb\xbfimport a"), Names({"a"}));
}

TEST(ScriptImports, IgnoresCommentsAndStrings) {
  EXPECT_EQ(python_imports("# import a\n'''\nimport b\n'''\nx = \"\\\" import c\"\nyield from d\n"), Names());
}

TEST(ScriptImports, FindsWhatOtherLanguagesInclude) {
  using enum ScriptLanguage;
  EXPECT_EQ(included_paths(kShell, ". \"$(dirname \"$0\")/lib.sh\"\ncat key\nexec awk -f p.awk | ./next\n"),
            Names({"lib.sh", "p.awk", "./next"}));
  EXPECT_EQ(included_paths(kPerl, "use A::B;\nrequire './c.pl';"), Names({"A/B.pm", "./c.pl"}));
  EXPECT_EQ(included_paths(kRuby, "require_relative 'a'\n"), Names({"a.rb"}));
  EXPECT_EQ(included_paths(kJavaScript, "require('fs'); require('./a')"), Names({"./a", "./a.js", "./a/index.js"}));
  EXPECT_EQ(included_paths(kAwk, "@include \"a\"\n"), Names({"a", "a.awk"}));
}

TEST(ScriptImports, AnImportAfterAnyCommentIsFoundAndNoNameIsAPath) {
  const Names pieces = {"import", "from", " ", "a", ".", "/", "'", "\"\"\"", "\\", "(", ")", ",", "as", "*", "#", "\n"};
  for (uint32_t seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string source;
    for (size_t left = random() % 30; left > 0; --left) source += pieces[random() % pieces.size()];
    for (const std::string& name : python_imports(source)) EXPECT_EQ(name.find('/'), std::string::npos) << seed;
    for (const auto& command : shell_commands(source)) EXPECT_FALSE(command.empty()) << seed;
    std::erase(source, '\n');
    EXPECT_EQ(python_imports("#" + source + "\nimport b"), Names({"b"})) << seed;
  }
}
}  // namespace
}  // namespace rs
