#include "cli/completion.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <fstream>

#include "base/check.h"
#include "io/real/scratch_folder.h"

namespace rs {
namespace {
// What bash offers at the end of `line`, asked as it asks: a space before the end begins a new word.
std::string offered(const std::string& line) {
  const io::ScratchFolder folder;
  io::ScratchFolder::write(folder / "script", completion_script("bash").value() + "\nCOMP_WORDS=(" + line + ")\n" +
                                                  "COMP_CWORD=$((${#COMP_WORDS[@]} - 1))\n_rainstorm\n"
                                                  "echo \"${COMPREPLY[*]}\"\n");
  FILE* pipe = popen(("bash '" + folder / "script" + "'").c_str(), "r");
  RS_CHECK(pipe != nullptr, "bash runs");
  std::string text;
  for (int c; (c = std::getc(pipe)) != EOF;) text += static_cast<char>(c);
  pclose(pipe);
  return text;
}

TEST(Completion, OffersWhatMayFollow) {
  EXPECT_EQ(offered("rainstorm ru"), "run\n");
  EXPECT_EQ(offered("rainstorm sq"), "sql\n");
  EXPECT_EQ(offered("rainstorm sql --sc"), "--script\n");
  EXPECT_EQ(offered("rainstorm sql --mem"), "--memory\n");
  EXPECT_EQ(offered("rainstorm fs me"), "merge\n");
  EXPECT_EQ(offered("rainstorm node ''").substr(0, 8), "ls self ");
  EXPECT_EQ(offered("rainstorm run --mem"), "--memory\n");
  EXPECT_EQ(offered("rainstorm run --state wc --profi"), "--profile\n");
  EXPECT_EQ(offered("rainstorm --json fs get --rep"), "--replica\n");
  EXPECT_EQ(offered("rainstorm node run --confi"), "--config\n");
  EXPECT_EQ(offered("rainstorm run fil"), "\n") << "then files are offered";
  EXPECT_EQ(offered("rainstorm submit \"'str\""), "stream:\n");
  EXPECT_EQ(offered("rainstorm run \"'js\""), "json:\n");
  EXPECT_EQ(offered("rainstorm run \"'json:a | by b | sta\""), "json:a | by b | stats\n");
  EXPECT_EQ(offered("rainstorm run \"'csv:a | count >js\""), "csv:a | count >json:\n");
  EXPECT_EQ(offered("rainstorm run \"'csv:a | by s\""), "\n");
  EXPECT_EQ(offered("rainstorm jobs r"), "rm\n");
  EXPECT_EQ(offered("rainstorm resume j1 --skip"), "--skip-missing\n");
  EXPECT_EQ(offered("rainstorm completion z"), "zsh\n");
}

TEST(Completion, KnowsThreeShells) {
  for (const char* shell : {"bash", "zsh", "fish"})
    EXPECT_NE(completion_script(shell)->find("merge"), std::string::npos);
  EXPECT_FALSE(completion_script("tcsh").ok());
}
}  // namespace
}  // namespace rs
