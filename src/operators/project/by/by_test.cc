#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "base/error.h"
#include "operators/drive_test.h"

namespace rs {
namespace {
TEST(By, MakesTheKeyAwkSeesBeforeACarriageReturn) {
  Dice dice(23);
  for (size_t round = 0; round < rounds(60); ++round) {
    const std::string column = std::to_string(1 + dice() % 5), text = random_lines(dice, "ab \t", 60);
    const Answer whole = run_verb({"by", column}, text);
    std::string keys;
    for (const Keyed& line : whole.keyed) keys += line.key + "\n";
    EXPECT_EQ(whole.text, text) << "only the key changes";
    ASSERT_EQ(keys, run_program({"awk", "{ sub(/\\r$/, \"\"); print $" + column + " }"}, text)) << "field " << column;
    ASSERT_EQ(run_verb({"by", column}, text, &dice).keyed, whole.keyed);
  }
}

TEST(By, ReadsCsvAndTsv) {
  const std::vector<Keyed> csv = {
      {"b,c", "a,\"b,c\""}, {"d\"e", "x,\"d\"\"e\",y"}, {"", "alone"}, {"f\"g", ",\"f\"\"g\""}};
  EXPECT_EQ(run_verb({"by", "csv:2"}, "a,\"b,c\"\nx,\"d\"\"e\",y\nalone\n,\"f\"\"g\"\n").keyed, csv);
  EXPECT_EQ(run_verb({"by", "tsv:2"}, "a b\tc\n").keyed, (std::vector<Keyed>{{"c", "a b\tc"}}));
  EXPECT_EQ(error_id(run_verb({"by", "csv:1"}, "a,b\na,\"b\n").status), ErrorId::kBrokenCsv);
}

TEST(By, ReadsJson) {
  const std::string text = "{\"u\":{\"n\":\"a\\tb\"}}\n{}\n";
  EXPECT_EQ(run_verb({"by", "json:.u.n"}, text).keyed,
            (std::vector<Keyed>{{"a\tb", "{\"u\":{\"n\":\"a\\tb\"}}"}, {"", "{}"}}));
  const Answer broken = run_verb({"by", "json:.u"}, "{\"u\":1}\n{\"u\":\n");
  EXPECT_EQ(error_id(broken.status), ErrorId::kBrokenJson);
  EXPECT_EQ(report_of(broken.status).details[0].second, "{\"u\":");
}

TEST(By, ReplacesTheKeyThatWasThere) {
  EXPECT_EQ(run_verb({"by", "1"}, "a b\n", nullptr, true).keyed, (std::vector<Keyed>{{"a", "a b"}}));
}

TEST(PublicData, StopSignsByMessage) {
  const std::filesystem::path path = "../shared/data/dataset1.csv";  // tests run at the root of the checkout
  if (!std::filesystem::exists(path)) GTEST_SKIP() << "the data set is not on this machine: " << path;
  std::stringstream file;
  file << std::ifstream(path, std::ios::binary).rdbuf();
  const Answer stops = run_verb({"by", "csv:4"}, run_verb({"grep", "STOP"}, file.str()).text);
  std::map<std::string, int> counts;
  for (const Keyed& line : stops.keyed) ++counts[line.key];
  EXPECT_EQ(stops.keyed.size(), 34u);
  EXPECT_EQ(counts.size(), 14u);
}
}  // namespace
}  // namespace rs
