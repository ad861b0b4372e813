#include <gtest/gtest.h>

#include "base/error.h"
#include "cli/client/shell/classic.h"
#include "plan/job.h"

namespace rs {
namespace {
using Words = std::vector<std::string>;

std::string modern(const Words& words) {
  const auto found = modern_rainstorm(words);
  if (!found.ok()) return std::string(found.status().message());
  EXPECT_TRUE(parse_job(found->back()).ok()) << found->back();
  std::string text;
  for (const std::string& word : *found) text += (text.empty() ? "" : " ") + word;
  return text;
}

TEST(ClassicJob, BecomesASubmission) {
  EXPECT_EQ(modern({"2", "3", "grep", "Sign", "count", "csv:7", "signs.csv", "counts", "true", "false", "100"}),
            "submit --classic --rate=100/s -- hydfs:signs.csv | 3x grep Sign | 3x count csv:7 > hydfs:counts");
  EXPECT_EQ(
      modern({"1", "1", "identity", "", "logs/", "hydfs:out", "0", "no", "0", "35", "50", "--json", "--node", "n2"}),
      "submit --classic --at-least-once --json --node n2 -- hydfs:logs/ | 1x identity > hydfs:out");
  EXPECT_EQ(modern({"--detach", "1", "2", "./op.py", "--fast", "a b", "c", "YES", "0", "0"}),
            "submit --classic --detach -- hydfs:'a b' | 2x ./op.py --fast > hydfs:c");
}

TEST(ClassicJob, ArgumentsAreOneWord) {
  const auto stage = [](const std::string& name, const std::string& arguments) {
    const std::string text = modern({"1", "1", name, arguments, "a", "b", "true", "false", "0"});
    const size_t begin = text.find("1x ") + 3;
    return text.substr(begin, text.find(" > hydfs") - begin);
  };
  EXPECT_EQ(stage("grep", "No Outlet"), "grep 'No Outlet'") << "a pattern needs no second quotes";
  EXPECT_EQ(stage("awk", "{print $1 \",\"}"), "awk '{print $1 \",\"}'") << "nor does a script";
  EXPECT_EQ(stage("sed", "s/a b/c/"), "sed 's/a b/c/'");
  EXPECT_EQ(stage("sed", "-E 's/a b/c/'"), "sed -E 's/a b/c/'");
  EXPECT_EQ(stage("grep", "-i 'No Outlet'"), "grep -i 'No Outlet'");
  EXPECT_EQ(stage("grep", R"(^\d+|x$)"), R"(grep '^\d+|x$')") << "nothing of it acts in the job";
  EXPECT_EQ(stage("replace", R"(THE "a  b")"), "replace THE 'a  b'");
  EXPECT_EQ(stage("replace", "x ''"), "replace x ''");
  EXPECT_EQ(stage("my op", "  1   2 "), "'my op' 1 2");
}

TEST(ClassicJob, TheWordThatIsWrongIsNamed) {
  const Words good = {"1", "2", "grep", "x", "a", "b", "true", "false", "100"};
  const std::pair<size_t, const char*> places[] = {{0, "STAGES"}, {1, "TASKS"},        {2, "OP1"},       {4, "SOURCE"},
                                                   {5, "OUTPUT"}, {6, "EXACTLY_ONCE"}, {7, "AUTOSCALE"}, {8, "RATE"}};
  for (const auto& [place, name] : places) {
    Words words = good;
    words[place] = "";
    EXPECT_TRUE(modern(words).starts_with("RainStorm: " + std::string(name) + " is ``, and wanted is "))
        << modern(words);
    words = {good.begin(), good.begin() + static_cast<std::ptrdiff_t>(place)};
    EXPECT_EQ(modern(words), "RainStorm: it ends before " + std::string(name));
  }
  EXPECT_EQ(modern({"1", "2", "grep", "'x", "a", "b", "true", "false", "100"}),
            "RainStorm: ARGS1 is `'x`, and wanted is a word whose quotes have an end");
  EXPECT_EQ(modern({"1", "2", "grep", "x", "a", "b", "true", "false", "100", "1", "2", "3"}),
            "RainStorm: `3` is one word too many");
  EXPECT_EQ(modern({"1", "2", "grep", "x", "a", "b", "true", "false", "100", "1"}), "RainStorm: it ends before HIGH");
  EXPECT_EQ(report_of(modern_rainstorm({"2", "3", "identity", "", "a", "b", "true", "false", "0"}).status())
                .details[0]
                .second,
            "STAGES=2 TASKS=3 OP1=identity ARGS1='' OP2=a ARGS2=b SOURCE=true OUTPUT=false EXACTLY_ONCE=0")
      << "a stage too many";
  EXPECT_EQ(modern({"1", "2", "grep", "x", "a", "b", "true", "true", "450"}), "RainStorm: it ends before LOW");
  EXPECT_EQ(modern({"1", "2", "grep", "x", "a", "b", "true", "true", "450", "50", "35"}),
            "RainStorm: HIGH is `35`, and wanted is a number from 50 to 1000000000000");
}

TEST(ClassicJob, MarksScaleTheJob) {
  const auto words = modern_rainstorm({"1", "2", "grep", "x", "a", "b", "true", "true", "450", "35", "50"});
  ASSERT_TRUE(words.ok());
  EXPECT_NE(std::find(words->begin(), words->end(), "--autoscale=35-50"), words->end());
}
}  // namespace
}  // namespace rs
