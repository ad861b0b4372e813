#include "cli/client/shell/shell_completion.h"

#include <gtest/gtest.h>

#include "cli/client/test_client.h"
#include "cli/help.h"

namespace rs {
namespace {
TEST_F(ClientTest, TabCompletesTheWordAtTheCursor) {
  const io::ScratchFolder local;
  console.working_directory = local.path();
  backend.now_ms = [] { return int64_t{0}; };
  std::filesystem::create_directory(local / "data");
  for (const char* name : {"data/my file", "xä", "xö"}) io::ScratchFolder::write(local / name, "");
  node().files.put("daily/log", "a");
  node().jobs.add({.text = "hydfs:a", .name = "nightly"});
  const std::map<std::string, std::string> inserted = {{"list_s", "elf "},
                                                       {"disp", "lay_"},
                                                       {"resc", "ale "},
                                                       {"fs me", "rge "},
                                                       {"resume ni", "ghtly "},
                                                       {"jobs rm j", "1 "},
                                                       {"get --no-", "clobber "},
                                                       {"status --node ", "n1 "},
                                                       {"switch ping n", "osuspect "},
                                                       {"create da", "ta/"},
                                                       {"create data/", "my\\ file "},
                                                       {"create data/my\\ ", "file "},
                                                       {"create x", ""},
                                                       {"get da", "ily/"},
                                                       {"cat daily/", "log "},
                                                       {"get a da", "ta/"},
                                                       {"append da", "ta/"},
                                                       {"fs append da", "ily/"},
                                                       {"getfromreplica n1 da", "ily/"},
                                                       {"cat 'da", ""},
                                                       {"-q ", ""},
                                                       {"nothing ", ""}};
  for (const auto& [line, insert] : inserted)
    EXPECT_EQ(complete_in_shell(line, {}, console, backend).insert, insert) << line;
  EXPECT_EQ(complete_in_shell("create x", {}, console, backend).choices, (Words{"xä", "xö"}));
}

TEST_F(ClientTest, EveryCommandOfTheShellHasHelp) {
  for (const std::string_view command : shell_commands()) {
    if (command == "exit") continue;
    EXPECT_EQ((*this)({"shell", "-c", std::string(command) + " -h"}), 0) << command << err;
    EXPECT_NE(out.find(command), std::string::npos) << command;
  }
  for (const char* line : {"help fs", "fs get a --help"}) {
    EXPECT_EQ((*this)({"shell", "-c", line}), 0) << err;
    EXPECT_EQ(out, *help_page("fs"));
  }
}
}  // namespace
}  // namespace rs
